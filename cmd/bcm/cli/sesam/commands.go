package sesam

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Commands returns the commands for syncing and for credentials. See also [NodeCommands].
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{syncs(a), credentials(a)}
}

// NodeCommands returns the subcommands of "bcm node" for SEP sesam servers. One of them, "bcm
// node update", also changes other nodes.
func NodeCommands(a *command.App) []*cobra.Command {
	return []*cobra.Command{
		nodeAdd(a), nodeCheck(a), nodeUpdate(a), nodeObjects(a), nodeStart(a), nodeAccount(a), nodeEntrances(a),
	}
}
