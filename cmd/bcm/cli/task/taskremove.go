package task

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/fsm"
)

func taskRemove(a *command.App) *cobra.Command {
	return command.Remove(a, command.Removal{
		Noun:      "task",
		Request:   withServerNames(fsm.ServerTask, command.ByRef(command.API.RemoveTask)),
		Short:     "Remove a task; its backups stay",
		Question:  "remove task %s (its backups stay)",
		Leftovers: leftoversOfTask,
	})
}

func leftoversOfTask(cmd *cobra.Command, g *command.Grid, ref string) string {
	task, _, err := command.Decode[client.Task](g.API.GetTask(cmd.Context(), ref, nil))
	if err != nil {
		return ""
	}

	return strings.Trim(remainingBackups(cmd, g, task)+"; "+leftAtSource(task), "; ")
}

// remainingBackups says how many backups of a task stay, and how to delete them. It returns "" if
// there are none, or if the user may not list them.
func remainingBackups(cmd *cobra.Command, g *command.Grid, task client.Task) string {
	list, _, err := command.Decode[client.ListBackup](g.API.ListBackups(cmd.Context(), &client.ListBackupsParams{
		Task:   &[]string{task.Id},
		Status: &[]string{string(fsm.Succeeded), string(fsm.Warning)},
		Limit:  new(1),
	}))
	if err != nil || list.Total == 0 {
		return ""
	}

	stay := fsm.Plural(int(list.Total), "backup") + " stay until you remove them"
	if list.Total == 1 {
		stay = "1 backup stays until you remove it"
	}

	// The name would also select the backups of other tasks that have had it, or get it later.
	return fmt.Sprintf("%s: bcm backup remove $(bcm backup list --task %s --status succeeded,warning -q)",
		stay, task.Id)
}
