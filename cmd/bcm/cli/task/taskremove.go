package task

import (
	"fmt"
	"net/url"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/fsm"
)

func taskRemove(a *command.App) *cobra.Command {
	return command.Remove(a, command.Removal{
		Noun:      "task",
		Path:      taskPath,
		Short:     "Remove a task; its backups stay",
		Question:  "remove task %s (its backups stay)",
		Leftovers: remainingBackups,
	})
}

// remainingBackups says how many backups of a task stay, and how to delete them. It returns "" if
// there are none, or if the user may not list them.
func remainingBackups(cmd *cobra.Command, g *command.Grid, ref string) string {
	task, _, err := command.Decode[client.Task](g.Call(cmd.Context(), "GET", taskPath(ref), nil, nil))
	if err != nil {
		return ""
	}

	query := url.Values{
		"task":   {task.Id},
		"status": {string(fsm.Succeeded), string(fsm.Warning)},
		"limit":  {"1"},
	}

	list, _, err := command.Decode[struct {
		Total int `json:"total"`
	}](g.Call(cmd.Context(), "GET", command.Path("backups"), query, nil))
	if err != nil || list.Total == 0 {
		return ""
	}

	stay := fsm.Plural(list.Total, "backup") + " stay until you remove them"
	if list.Total == 1 {
		stay = "1 backup stays until you remove it"
	}

	// The name would also select the backups of other tasks that have had it, or get it later.
	return fmt.Sprintf("%s: bcm backup remove $(bcm backup list --task %s --status succeeded,warning -q)",
		stay, task.Id)
}
