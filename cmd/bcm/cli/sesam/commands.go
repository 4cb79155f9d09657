package sesam

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Commands returns the commands for syncing and for credentials. See also [ServerCommands].
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{SyncCommand(a), credentials(a)}
}

// ServerCommands returns the subcommands of "bcm server" and "bcm node" that only take SEP sesam servers. run is the
// name of the one that runs a task.
func ServerCommands(a *command.App, run string) []*cobra.Command {
	return append(switchCommands(a),
		nodeCheck(a), nodeObjects(a), runCommand(a, run), nodeAccount(a), nodeEntrances(a))
}
