package main

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"bcm/cmd/bcm/cli/usage"
)

// newManPageCommand returns a command that writes a man page for each command of the program it belongs to.
// It is hidden, because only the installation needs it.
func newManPageCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "manpages DIR",
		Short:  "Write the man pages to a directory",
		Hidden: true,
		Args:   usage.Args("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			root := cmd.Root()
			root.DisableAutoGenTag = true // no line about how the pages were made
			header := &doc.GenManHeader{Source: root.Name() + " " + root.Version, Manual: "Backup Cluster Manager"}
			if err := doc.GenManTree(root, header, args[0]); err != nil {
				return fmt.Errorf("writing the man pages: %w", err)
			}

			return nil
		},
	}
}
