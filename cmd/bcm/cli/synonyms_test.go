package cli_test

import (
	"testing"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli"
	"bcm/cmd/bcm/cli/command"
)

func TestAddAndCreateAreTheSame(t *testing.T) {
	root := &cobra.Command{Use: "bcm"}
	root.AddCommand(cli.Commands(command.New())...)

	nouns := []string{"client", "credential", "group", "node", "receiver", "schedule", "task", "token", "user"}
	for _, noun := range nouns {
		add, _, _ := root.Find([]string{noun, "add"})
		create, _, _ := root.Find([]string{noun, "create"})

		if add != create || add.HasSubCommands() {
			t.Errorf("%s add runs %q and %s create runs %q, want the same subcommand",
				noun, add.CommandPath(), noun, create.CommandPath())
		}
	}
}
