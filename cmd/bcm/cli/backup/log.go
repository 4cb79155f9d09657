package backup

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func backupLog(a *command.App) *cobra.Command {
	cmd := logCommand(a, "backup",
		command.QueryByRef(command.API.GetBackupLog, &client.GetBackupLogParams{All: new(true)}))
	cmd.Short = "Show the log of a backup: its attempts, its result and all skipped files"
	return cmd
}

func jobLog(a *command.App) *cobra.Command {
	cmd := logCommand(a, "job", command.QueryByRef(command.API.GetJobLog, &client.GetJobLogParams{All: new(true)}))
	cmd.Short = "Show the log of a job, such as the files that a restore could not restore"
	return cmd
}

// logCommand returns the command that shows the log of a backup or job.
func logCommand(a *command.App, noun string, get command.Request) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:  "log " + strings.ToUpper(noun),
		Args: usage.Args(strings.ToUpper(noun)),
		RunE: func(cmd *cobra.Command, args []string) error {
			g, err := a.Grid()
			if err != nil {
				return err
			}

			data, err := command.Read(get(cmd.Context(), g.API, args[0]))
			if err != nil {
				return err
			}

			var log struct {
				Items json.RawMessage `json:"items"`
			}
			var lines []client.Line
			if err := command.Unmarshal(data, &log); err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), log.Items)
			}
			if err := command.Unmarshal(log.Items, &lines); err != nil {
				return err
			}

			for _, l := range lines {
				fmt.Fprintf(cmd.OutOrStdout(), "%s  %-7s  %s\n",
					l.At.UTC().Format(time.RFC3339), format.Line(l.Level), format.Line(l.Text))
			}

			return nil
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}
