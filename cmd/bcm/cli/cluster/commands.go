package cluster

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Commands returns the commands for nodes, certificates, managers, settings, alerts and auditing.
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{
		nodes(a), certificates(a), operator(a), settingsCommands(a), export(a), apply(a), alerts(a), audit(a),
	}
}
