package sesam

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
)

// switchCommands returns the commands that disable and enable a server.
func switchCommands(a *command.App) []*cobra.Command {
	return []*cobra.Command{
		WarnOfMissed(a, command.Act(a, command.Action{
			Use:     "disable SERVER",
			Short:   "Stop contacting and proxying a SEP sesam server; its own backups and logins go on",
			Request: command.SendByRef(command.API.UpdateNode, client.NodeChange{Enabled: new(false)}),
			Done:    "disabled",
		})),
		command.Act(a, command.Action{
			Use:     "enable SERVER",
			Short:   "Contact a disabled SEP sesam server again, and send it the changes that it has missed",
			Request: command.SendByRef(command.API.UpdateNode, client.NodeChange{Enabled: new(true)}),
			Done:    "enabled",
		}),
	}
}

// WarnOfMissed makes a command about a node name the withdrawals that it has missed, if it is a server.
func WarnOfMissed(a *command.App, cmd *cobra.Command) *cobra.Command {
	cmd.PostRun = func(cmd *cobra.Command, refs []string) {
		if missed := missedText(a, cmd, refs[0]); missed != "" {
			fmt.Fprintln(cmd.ErrOrStderr(), format.Line("warning: "+refs[0]+" "+missed))
		}
	}

	return cmd
}

// missedText names the withdrawals that a server has missed. It returns "" if there are none.
func missedText(a *command.App, cmd *cobra.Command, server string) string {
	d, _, err := command.Decode[client.SyncDiff](a.API().GetSyncDiff(cmd.Context(), server, nil))
	if err != nil || d.MissedWithdrawals == nil { // the node is no server, or the caller may not see users
		return ""
	}

	return "has missed these withdrawals: " + strings.Join(*d.MissedWithdrawals, "; ")
}
