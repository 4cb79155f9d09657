package report

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func report(a *command.App) *cobra.Command {
	var s selection
	var month string
	var asJSON, asHTML, asCSV bool

	cmd := &cobra.Command{
		Use:   "report",
		Short: "Report a month of backups, drills, restores, downloads and deletions",
		Example: `  bcm report --html >report.html
  bcm report --month 2026-01 --label team=shop --csv`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := usage.ExclusiveFlags(cmd, "json", "html", "csv"); err != nil {
				return err
			}

			query := client.GetReportParams{
				Client: nonEmpty(s.clients),
				Label:  nonEmpty(s.labels),
				Origin: nonEmpty(s.origins),
				Month:  command.Optional(month),
			}
			request := command.Query(command.API.GetReport, &query)
			if asHTML {
				request = command.Query(command.API.GetReportPage, new(client.GetReportPageParams(query)))
			} else if asCSV {
				request = command.Query(command.API.GetReportTable, new(client.GetReportTableParams(query)))
			}

			data, err := command.Read(request(cmd.Context(), a.API(), ""))
			switch {
			case err != nil:
				return err
			case asJSON:
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			case asHTML || asCSV:
				_, err := a.TextOutput(cmd).Write(data)
				return err
			}

			return printReport(a, cmd, data)
		},
	}

	s.flags(cmd)
	s.originFlag(cmd)
	cmd.Flags().StringVar(&month, "month", "", "such as 2026-01 (default: the last whole month)")
	cmd.Flags().BoolVar(&asHTML, "html", false, "print one page with all details, ready to be printed")
	command.JSONFlag(cmd, &asJSON)
	command.CSVFlag(cmd, &asCSV)

	return cmd
}

func printReport(a *command.App, cmd *cobra.Command, data []byte) error {
	var r client.Report
	if err := command.Unmarshal(data, &r); err != nil {
		return err
	}

	fmt.Fprintln(cmd.OutOrStdout(), format.Line(r.Month+": "+format.Value(r.Summary)))
	for _, problem := range format.Value(r.Problems) {
		fmt.Fprintln(cmd.OutOrStdout(), "  "+format.Line(problem))
	}
	fmt.Fprintln(cmd.OutOrStdout())

	var rows []row
	for _, c := range r.Clients {
		rows = append(rows, row{format.Qualified(c.Origin, c.Name) + " (" + c.Status + ")", c.Total})
	}

	t := r.Total
	if err := command.Table(a, cmd, figureColumns("client"), append(rows, row{"total of " + r.Month, t})); err != nil {
		return err
	}

	fmt.Fprintf(cmd.OutOrStdout(), "\n%s passed and %d failed; %s, %s, %s. For details, add --html.\n",
		format.Plural(t.DrillsPassed, "drill"), t.DrillsFailed, format.Plural(t.Restores, "restore"),
		format.Plural(t.Downloads, "download"), format.Plural(t.Deleted, "deleted backup"))
	for _, note := range format.Value(r.Notes) {
		fmt.Fprintln(cmd.OutOrStdout(), format.Line(note))
	}
	warnIfIncomplete(cmd, r.CompleteSince)

	return nil
}
