package task

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Commands returns the commands for clients, protection, tasks, schedules and assignments.
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{clients(a), protection(a), tasks(a), schedules(a), assignments(a)}
}
