package sesam

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Commands returns the commands for credentials. See also [ServerCommands].
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{credentials(a)}
}

// ServerCommands returns the subcommands of "bcm server" that "bcm node" lacks.
func ServerCommands(a *command.App) []*cobra.Command {
	return append(switchCommands(a),
		syncCommand(a), serverCheck(a), serverObjects(a), serverRun(a), serverAccount(a), serverEntrances(a))
}
