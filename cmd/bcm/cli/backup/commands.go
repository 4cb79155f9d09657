package backup

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Commands returns the commands for backups, restores, searches, jobs and drills.
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{backups(a), jobs(a), drills(a), restore(a), backupFind(a)}
}
