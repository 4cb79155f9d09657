package task

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// slotFlags are the flags of commands that list the planned times of a schedule.
type slotFlags struct {
	json  bool
	count int
}

func (s *slotFlags) flags(cmd *cobra.Command) {
	command.JSONFlag(cmd, &s.json)
	cmd.Flags().IntVarP(&s.count, "count", "n", 10, "number of times to list, at most 100")
}

// print prints the planned times.
func (s *slotFlags) print(a *command.App, cmd *cobra.Command, p command.Page) error {
	listing := command.Listing[client.Slot]{Noun: "slots", Columns: slotColumns}
	return listing.Print(a, cmd, command.Output{JSON: s.json}, p)
}

func slotColumns(a *command.App) []format.Column[client.Slot] {
	return []format.Column[client.Slot]{
		{Title: "at", Cell: func(s client.Slot) string { return s.Local.Format("Mon 2006-01-02 15:04 -0700") }},
		{Title: "utc", Cell: func(s client.Slot) string { return s.At.UTC().Format(time.RFC3339) }},
		{Title: "from now", Cell: func(s client.Slot) string { return a.Ago(s.At) }},
		{
			Title:      "other tasks",
			Cell:       func(s client.Slot) string { return format.NonZero(s.Others, format.Count) },
			AlignRight: true,
		},
		{Title: "started in the same minute", Cell: concurrentTasksText},
	}
}

// concurrentTasksText lists the other tasks that start in the same minute.
func concurrentTasksText(s client.Slot) string {
	names := strings.Join(s.Tasks, ", ")
	if more := s.Others - int64(len(s.Tasks)); more > 0 {
		return fmt.Sprintf("%s and %d more", names, more)
	}
	return names
}

func scheduleNext(a *command.App) *cobra.Command {
	var s slotFlags
	cmd := &cobra.Command{
		Use:   "next SCHEDULE",
		Short: "Show when a schedule starts its tasks next, and which others start then",
		Args:  usage.Args("SCHEDULE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			g, err := a.Grid()
			if err != nil {
				return err
			}

			query := &client.NextSlotsParams{Count: &s.count}
			p, _, err := command.Decode[command.Page](g.API.NextSlots(cmd.Context(), args[0], query))
			if err != nil {
				return err
			}

			return s.print(a, cmd, p)
		},
	}

	s.flags(cmd)
	return cmd
}

func schedulePreview(a *command.App) *cobra.Command {
	var s slotFlags
	var schedule scheduleFlags
	cmd := &cobra.Command{
		Use:     "preview --cron EXPRESSION",
		Short:   "Preview when a schedule would start its tasks, and which others start then",
		Example: "  bcm schedule preview --on 'first sun 02:30' --zone Europe/Berlin",
		Args:    usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			body, err := schedule.creationBody(cmd)
			if err != nil {
				return err
			}

			query := &client.PreviewScheduleParams{Count: &s.count}
			p, _, err := command.Decode[command.Page](
				a.API().PreviewSchedule(cmd.Context(), query, body.input("preview"), body.nested.Add))
			if err != nil {
				return err
			}

			return s.print(a, cmd, p)
		},
	}

	schedule.flags(cmd)
	s.flags(cmd)
	return cmd
}
