package task

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/fsm/standard"
)

// useStandard gives a new task the standard schedule and retention, where no flag sets another.
func useStandard(body *taskBody) {
	body.Schedule = cmp.Or(body.Schedule, new(standard.Nightly))
	body.nested.Retention = cmp.Or(body.nested.Retention, new(standard.Retention()))
}

// hintAtStandard says so if a new task has neither a schedule nor a retention.
func hintAtStandard(cmd *cobra.Command, body taskBody) {
	if body.Schedule == nil && body.nested.Retention == nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "note: no schedule starts it, and it keeps all backups; see --standard")
	}
}

// withSchedule calls send. If that fails only because a standard schedule is missing, it creates the schedule, and
// calls send again.
func withSchedule(a *command.App, cmd *cobra.Command, name string, send func() error) error {
	err := send()
	refusal, isRefusal := errors.AsType[*fsm.Error](err)
	_, isStandard := standard.Schedule(name)
	isAboutSchedule := func(f fsm.FieldError) bool { return f.Field == "schedule" }
	if !isRefusal || !isStandard || !slices.ContainsFunc(refusal.Fields, isAboutSchedule) {
		return err
	}

	input := client.ScheduleInput{Name: name, Standard: new(true), Zone: new(a.LocalZone())}
	made, _, createErr := command.Decode[client.Schedule](a.API().CreateSchedule(cmd.Context(), nil, input))
	if createErr != nil {
		return err // the schedule exists, or the user may not create it
	}

	if err := send(); err != nil {
		_, _ = command.Read(a.API().RemoveSchedule(cmd.Context(), made.Id, nil)) // it stays if a task uses it by now
		return err
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "note: the schedule %s is new; see bcm schedule show %s\n", name, advice.Quote(name))
	return nil
}

// groupTaskFlags arranges the help of a command that describes a task.
func groupTaskFlags(cmd *cobra.Command) {
	for _, g := range []struct{ title, flags string }{
		{"Source", "client path exclude add-exclude one-file-system exclude-snapshots as node " +
			"shell command file postgres slot disk vm track-changes"},
		{"Schedule", "standard schedule zone disabled level priority retry retry-pause max-age"},
		{"Retention", "keep-last keep-hourly keep-daily keep-weekly keep-monthly keep-yearly keep-log"},
		{"Commands", "pre post command-timeout command-user secret secret-file no-secret"},
		{"Limits", "limit max-runtime max-reads readers"},
		{"Drills", "drill-check drill-node drill-timeout"},
		{"SEP sesam", "pool"},
	} {
		usage.GroupFlags(cmd, g.title, strings.Fields(g.flags)...)
	}
}
