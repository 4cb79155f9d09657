package task

import (
	"github.com/spf13/cobra"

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
