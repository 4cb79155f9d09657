package main

import (
	"errors"
	"io"
	"os"

	"github.com/spf13/cobra"

	"bcm/api"
	"bcm/cluster"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/daemon"
	"bcm/cmd/bcm/dev"
	"bcm/cmd/bcm/founding"
	"bcm/cmd/bcm/recovery"
	"bcm/cmd/bcm/service"
	"bcm/cmd/bcm/setup"
)

func init() { daemon.Version = version }

// nodeCommands returns the commands that need the code of a node.
func nodeCommands() []*cobra.Command {
	manager := daemon.NewManagerCommand()
	manager.AddCommand(recovery.NewPasswordsCommand())

	return []*cobra.Command{
		manager,
		daemon.NewAgentCommand(setup.JoinAsService),
		setup.NewCommand(),
		dev.NewCommand(),
		founding.NewCommand(),
		newOpenAPI(),
	}
}

func errorOutput() io.Writer { return service.ErrorWriter(os.Stderr) }

// newOpenAPI returns the command that prints the API's OpenAPI document, from which clients
// can be generated.
func newOpenAPI() *cobra.Command {
	return &cobra.Command{
		Use:    "openapi",
		Short:  "Print the OpenAPI document",
		Hidden: true,
		Args:   usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			doc, err := api.Document()
			if err != nil {
				return err
			}

			_, err = cmd.OutOrStdout().Write(doc)
			return err
		},
	}
}

// exitRemoved is the exit code of a manager that was removed from its grid. The systemd
// unit does not restart it.
const exitRemoved = 4

func exitCode(err error) int {
	if errors.Is(err, cluster.ErrRemoved) {
		return exitRemoved
	}
	return usage.ExitCode(err)
}

// newApp returns the environment of the commands, in which root needs no login on the machine of a manager.
func newApp() *command.App {
	app := command.New()
	app.LocalLogin = recovery.RootLogin

	return app
}
