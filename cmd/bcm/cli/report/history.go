package report

import (
	"encoding/json"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func history(a *command.App) *cobra.Command {
	var s selection
	var task, storage string
	var days int
	var asJSON, asCSV bool

	cmd := &cobra.Command{
		Use:   "history",
		Short: "Show the results, durations and growth of each day",
		Long: "Show the results, durations and growth of each day, in the grid's time zone.\n" +
			"The duration is the mean of the backups.",
		Example: `  bcm history --client web-1
  bcm history --storage storage-1 --days 365 --csv`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := usage.ExclusiveFlags(cmd, "json", "csv"); err != nil {
				return err
			}

			data, err := command.Read(a.API().GetHistory(cmd.Context(), &client.GetHistoryParams{
				Client:  nonEmpty(s.clients),
				Label:   nonEmpty(s.labels),
				Origin:  nonEmpty(s.origins),
				Task:    command.Optional(task),
				Storage: command.Optional(storage),
				Days:    &days,
			}))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			return printHistory(a, cmd, data, asCSV)
		},
	}

	s.flags(cmd)
	s.originFlag(cmd)
	f := cmd.Flags()
	f.StringVar(&task, "task", "", "only this task")
	f.StringVar(&storage, "storage", "", "show this storage instead of clients")
	f.IntVar(&days, "days", 30, "number of days up to today, at most 400")
	command.JSONFlag(cmd, &asJSON)
	command.CSVFlag(cmd, &asCSV)

	return cmd
}

func printHistory(a *command.App, cmd *cobra.Command, data []byte, asCSV bool) error {
	var h struct {
		client.History
		Days []json.RawMessage `json:"days"`
	}
	if err := command.Unmarshal(data, &h); err != nil {
		return err
	}

	defer warnIfIncomplete(cmd, h.CompleteSince)
	if asCSV {
		return command.PrintCSV[client.HistoryDay](a, cmd, h.Days)
	}

	var rows []row
	for _, raw := range h.Days {
		var day struct {
			Day string `json:"day"`
			client.Figures
		}
		if err := command.Unmarshal(raw, &day); err != nil {
			return err
		}

		rows = append(rows, row{day.Day, day.Figures})
	}

	return command.Table(a, cmd, figureColumns("day"), append(rows, row{"total", h.Total}))
}
