package task

import (
	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

func schedulePause(a *command.App) *cobra.Command {
	var r command.Output
	var until string
	cmd := &cobra.Command{
		Use:     "pause SCHEDULE",
		Short:   "Pause a schedule; runs skipped during the pause are not caught up",
		Example: "  bcm schedule pause nightly --until 2026-12-27\n  bcm schedule pause nightly --until 12h",
		Args:    usage.Args("SCHEDULE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.ScheduleChange{Paused: new(true)}
			if until != "" {
				at, err := usage.FutureTime(a.Now(), "until", until)
				if err != nil {
					return err
				}
				body.PausedUntil = &at
			}

			data, err := command.Read(a.API().UpdateSchedule(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "schedule %s is paused", args[0])
		},
	}

	cmd.Flags().StringVar(&until, "until", "",
		"resume automatically: at a date or time, or after a duration such as 12h or 3d (default: never)")
	r.Flags(cmd)

	return cmd
}

func scheduleResume(a *command.App) *cobra.Command {
	return command.Act(a, command.Action{
		Use:     "resume SCHEDULE",
		Short:   "Resume a paused schedule with its next planned run",
		Request: command.SendByRef(command.API.UpdateSchedule, client.ScheduleChange{Paused: new(false)}),
		Done:    "resumed",
	})
}
