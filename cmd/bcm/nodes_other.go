//go:build !linux

package main

import (
	"io"
	"os"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

// nodeCommands returns commands that only say why they don't work here.
func nodeCommands() (all []*cobra.Command) {
	for _, name := range []string{"manager", "agent", "setup", "dev", "secrets", "openapi"} {
		all = append(all, &cobra.Command{
			Use:                name,
			Short:              "Needs Linux",
			Hidden:             name == "openapi",
			DisableFlagParsing: true,
			RunE: func(*cobra.Command, []string) error {
				return usage.Errorf("bcm %s needs Linux; to use a grid from this computer, run bcm login", name)
			},
		})
	}

	return all
}

func errorOutput() io.Writer { return os.Stderr }

func exitCode(err error) int { return usage.ExitCode(err) }

func newApp() *command.App { return command.New() }
