package backup

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// Commands returns the commands for backups, restores, searches, jobs, drills and repositories.
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{backups(a), jobs(a), drills(a), RepositoryCommand(a), restore(a), backupFind(a)}
}
