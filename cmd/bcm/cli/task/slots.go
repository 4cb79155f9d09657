package task

import (
	"fmt"
	"net/url"
	"strconv"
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

// list requests the planned times and prints them.
func (s *slotFlags) list(a *command.App, cmd *cobra.Command, method, path string, body any) error {
	g, err := a.Grid()
	if err != nil {
		return err
	}

	p, _, err := command.Decode[command.Page](g.Call(
		cmd.Context(),
		method,
		path,
		url.Values{"count": {strconv.Itoa(s.count)}},
		body,
	))
	if err != nil {
		return err
	}

	return command.Listing[client.Slot]{What: "slots", Columns: slotColumns}.Print(
		a,
		cmd,
		command.Output{JSON: s.json},
		p,
	)
}

func slotColumns(a *command.App) []format.Column[client.Slot] {
	return []format.Column[client.Slot]{
		{Title: "at", Of: func(s client.Slot) string { return s.Local.Format("Mon 2006-01-02 15:04 -0700") }},
		{Title: "utc", Of: func(s client.Slot) string { return s.At.UTC().Format(time.RFC3339) }},
		{Title: "from now", Of: func(s client.Slot) string { return a.Ago(s.At) }},
		{
			Title: "other tasks",
			Of:    func(s client.Slot) string { return format.NonZero(s.Others, format.Count) },
			Right: true,
		},
		{Title: "started in the same minute", Of: collisions},
	}
}

// collisions lists the other tasks that start in the same minute.
func collisions(s client.Slot) string {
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
			return s.list(a, cmd, "GET", command.Path("schedules", args[0], "next"), nil)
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

			body["name"] = "preview"
			return s.list(a, cmd, "POST", command.Path("schedules", "preview"), body)
		},
	}

	schedule.flags(cmd)
	s.flags(cmd)
	return cmd
}

func schedulePause(a *command.App) *cobra.Command {
	var r command.Output
	var until string
	cmd := &cobra.Command{
		Use:     "pause SCHEDULE",
		Short:   "Pause a schedule; runs skipped during the pause are not caught up",
		Example: "  bcm schedule pause nightly --until 2026-12-27\n  bcm schedule pause nightly --until 12h",
		Args:    usage.Args("SCHEDULE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := command.Changes{"paused": true}
			if until != "" {
				at, err := usage.FutureTime(a.Now(), "until", until)
				if err != nil {
					return err
				}
				body["paused_until"] = at
			}

			return patch(a, cmd, schedulePath(args[0]), body, &r, "schedule "+args[0]+" is paused")
		},
	}

	cmd.Flags().StringVar(&until, "until", "",
		"resume automatically: at a date or time, or after a duration such as 12h or 3d (default: never)")
	r.Flags(cmd)

	return cmd
}

func scheduleResume(a *command.App) *cobra.Command {
	var r command.Output
	cmd := &cobra.Command{
		Use:   "resume SCHEDULE",
		Short: "Resume a paused schedule with its next planned run",
		Args:  usage.Args("SCHEDULE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return patch(a, cmd, schedulePath(args[0]), command.Changes{"paused": false}, &r,
				"schedule "+args[0]+" is resumed")
		},
	}

	r.Flags(cmd)
	return cmd
}

// patch changes an object and prints the message.
func patch(
	a *command.App,
	cmd *cobra.Command,
	path string,
	body command.Changes,
	r *command.Output,
	message string,
) error {
	data, err := a.Send(cmd, "PATCH", path, body)
	if err != nil {
		return err
	}
	return r.Write(cmd, data, "%s", message)
}
