package backup

import (
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
)

func backupUnmount(a *command.App) *cobra.Command {
	cmd := command.Act(a, command.Action{
		Use:     "unmount BACKUP",
		Short:   "End everybody's mounts of a backup, so that it can be deleted",
		Request: command.ByRef(command.API.EndMounts),
		Done:    "no longer mounted",
	})

	cmd.Annotations = command.ArgumentNouns{"BACKUP": "restorable backup"}
	cmd.Long = `End everybody's mounts of a backup, so that it can be deleted. These mounts also release
the other backups of the client. To end a running mount of your own, press Ctrl-C there.`

	return cmd
}

func mountsText(a *command.App, b client.Backup) string {
	var lines []string
	for _, m := range format.Value(b.Mounts) {
		lines = append(lines, format.Line(m.User)+", until "+a.Time(m.Until)+" unless it is renewed")
	}
	return strings.Join(lines, "\n")
}
