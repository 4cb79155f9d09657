package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	_ "time/tzdata" // time zones for schedules, on any host

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/dial"
)

// version is set by the linker: the number in the file VERSION and the commit, as in
// 0.5.0+328a9bce.
var version = "unknown"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	cmd, err := newRoot().ExecuteContextC(ctx)
	stop()
	dial.Flush()

	if err != nil && !errors.Is(err, context.Canceled) { // a signal needs no message
		usage.ReportError(errorOutput(), cmd, os.Args, err)
	}

	os.Exit(exitCode(err))
}

// newRoot returns the root command.
func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:     "bcm",
		Short:   "Backup Cluster Manager: run many backup servers as one system",
		Version: version,
	}

	usage.RequireSubcommand(root)

	root.AddCommand(nodeCommands()...)
	root.AddCommand(newVersion(), newManPageCommand())
	root.AddCommand(cli.Commands(newApp())...)
	root.SetHelpCommand(newHelp())
	root.InitDefaultCompletionCmd()
	arrangeHelp(root)

	for _, c := range root.Commands() {
		if c.Name() == "completion" {
			usage.RequireSubcommand(c)
		}
	}

	return root
}

func newVersion() *cobra.Command {
	asJSON := false
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(currentBuild())
			}
			_, err := fmt.Fprintln(cmd.OutOrStdout(), "bcm", version)
			return err
		},
	}

	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON, with details of the build")
	return cmd
}

// buildInfo describes the program's build.
type buildInfo struct {
	Version      string `json:"version"`
	Go           string `json:"go"`
	Platform     string `json:"platform"`
	NewestFormat int    `json:"understands"` // newest supported version of the stored formats
}

func currentBuild() buildInfo {
	return buildInfo{
		Version:      version,
		Go:           runtime.Version(),
		Platform:     runtime.GOOS + "/" + runtime.GOARCH,
		NewestFormat: fsm.Version,
	}
}
