package report

import (
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func upcoming(a *command.App) *cobra.Command {
	var s selection
	var hours int
	var o command.Output

	cmd := &cobra.Command{
		Use:   "upcoming",
		Short: "List the backups that start in the next 24 hours",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.Check(cmd); err != nil {
				return err
			}

			query := &client.ListUpcomingParams{
				Client: nonEmpty(s.clients),
				Label:  nonEmpty(s.labels),
				Hours:  &hours,
			}
			page, _, err := command.Decode[command.Page](a.API().ListUpcoming(cmd.Context(), query))
			if err != nil {
				return err
			}

			l := command.Listing[client.Upcoming]{Noun: "upcoming backups", Columns: upcomingColumns}
			return l.Print(a, cmd, o, page)
		},
	}

	s.flags(cmd)
	cmd.Flags().IntVar(&hours, "hours", 24, "how far to look ahead, at most 744")
	command.JSONFlag(cmd, &o.JSON)
	command.CSVFlag(cmd, &o.CSV)

	return cmd
}

func upcomingColumns(a *command.App) []format.Column[client.Upcoming] {
	return []format.Column[client.Upcoming]{
		{Title: "start", Cell: func(u client.Upcoming) string { return startText(a, u) }},
		{Title: "task", Cell: func(u client.Upcoming) string { return qualifiedTask(u) }},
		{Title: "client", Cell: func(u client.Upcoming) string { return u.Client }},
		{Title: "schedule", Cell: func(u client.Upcoming) string { return u.Schedule }},
		{Title: "runs", Cell: func(u client.Upcoming) string { return format.Count(u.Runs) }, AlignRight: true},
		{Title: "usual duration", Cell: usualDuration, AlignRight: true},
	}
}

func usualDuration(u client.Upcoming) string {
	if u.UsualSeconds == nil {
		return ""
	}
	return format.Elapsed(time.Duration(*u.UsualSeconds) * time.Second)
}

// startText writes a start in the time zone of its schedule.
func startText(a *command.App, u client.Upcoming) string {
	zone, err := time.LoadLocation(format.Value(u.Zone))
	if err != nil {
		return a.Time(u.At)
	}

	return u.At.In(zone).Format(time.RFC3339) + " (" + a.Ago(u.At) + ")"
}

// qualifiedTask returns the name of a task, as SERVER/NAME if a SEP sesam server runs it.
func qualifiedTask(u client.Upcoming) string {
	if u.Origin == nil {
		return u.Task
	}
	return *u.Origin + "/" + u.Task
}
