package command

import (
	"strings"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// Object describes a show command.
type Object[T any] struct {
	Noun    string // "node"
	Request Request
	Fields  func(a *App, row T) []format.Field
}

// Show returns a show command.
func Show[T any](a *App, s Object[T]) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "show " + strings.ToUpper(s.Noun),
		Short: "Show one " + s.Noun + ", given by name or ID",
		Args:  usage.Args(strings.ToUpper(s.Noun)),
		RunE: func(cmd *cobra.Command, args []string) error {
			data, err := Read(s.Request(cmd.Context(), a.API(cmd), args[0]))
			if err != nil {
				return err
			}
			return PrintObject(a, cmd, asJSON, data, s.Fields)
		},
	}

	JSONFlag(cmd, &asJSON)
	return cmd
}
