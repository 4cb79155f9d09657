package backup

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func jobs(a *command.App) *cobra.Command {
	var filter client.ListJobsParams
	return usage.Group("job", "Manage restores, verifications and other jobs",
		command.List(a, command.Listing[client.Job]{
			Noun:    "jobs",
			Request: command.Query(command.API.ListJobs, &filter),
			Columns: jobColumns,
			ID:      func(j client.Job) string { return j.Id },
			Filters: []command.Filter{
				command.RoutineFilter(&filter.Routine),
				command.TextFilter(&filter.Kind, "kind", "filter by kind",
					"restore", "verify", "forget", "prune", "copy", "scrub", "sync", "certify", "launch"),
				command.TextFilter(&filter.Status, "status", "filter by status", statuses()...),
				command.TextFilter(&filter.Repository, "repository", "filter by repository"),
				command.TextFilter(&filter.Backup, "backup", "filter by backup"),
				command.TextFilter(&filter.Node, "node", "filter by the node that runs it"),
				command.TimeFilter(&filter.From, "from",
					"started at or after this time: 2026-01-31, RFC 3339, or an age such as 24h or 7d"),
				command.TimeFilter(&filter.To, "to", "started before this time"),
			},
		}),
		command.Show(a, command.Object[client.Job]{
			Noun:    "job",
			Request: command.ByRef(command.API.GetJob),
			Fields:  jobFields,
		}),
		jobLog(a), jobWatch(a), cancelCommand(a, "job", command.ByRef(command.API.CancelJob)),
		explainCommand(a, "job", command.ByRef(command.API.GetJobDivision)),
	)
}

func jobColumns(a *command.App) []format.Column[client.Job] {
	return []format.Column[client.Job]{
		{Title: "id", Cell: func(j client.Job) string { return j.Id }},
		{Title: "kind", Cell: func(j client.Job) string { return j.Kind }},
		{Title: "object", Cell: func(j client.Job) string { return cmp.Or(j.Repository, format.Value(j.Server)) }},
		{Title: "backup", Cell: func(j client.Job) string { return j.Backup }},
		{
			Title:    "status",
			Cell:     jobState,
			IsStatus: true,
		},
		{Title: "node", Cell: func(j client.Job) string { return cmp.Or(j.Node, format.Value(j.WantedNode)) }},
		{Title: "requested", Cell: func(j client.Job) string { return a.Ago(j.CreatedAt) }},
		{Title: "by", Cell: func(j client.Job) string { return j.By }},
		{
			Title:      "size",
			Cell:       func(j client.Job) string { return format.NonZero(j.Stats.Bytes, format.Size) },
			AlignRight: true,
		},
	}
}

// jobState returns the status, with the percentage done of a running job.
func jobState(j client.Job) string {
	p := j.Progress
	if p != nil && p.TotalBytes > 0 {
		return fmt.Sprintf("%s %d%%", j.Status, command.Percent(p))
	}
	return jobResult(j)
}

// jobResult returns the status, or that a restore has skipped files.
func jobResult(j client.Job) string { return cmp.Or(format.Value(j.Result), j.Status) }

func jobFields(a *command.App, j client.Job) []format.Field {
	progressText, figures := "", ""
	if j.Progress != nil {
		progressText = j.Progress.Phase + ": " + command.ProgressText(j.Progress)
	}
	if j.Stats.Files > 0 {
		figures = command.RunSummary(j.Stats, format.Value(j.StartedAt), format.Value(j.FinishedAt))
	}

	return []format.Field{
		{"ID", j.Id},
		{"Kind", j.Kind},
		{"Status", jobResult(j)},
		{"Repository", j.Repository},
		{"Backup", j.Backup},
		{"Client", j.Client},
		{"Server", format.Value(j.Server)},
		{"Task", format.Value(j.Task)},
		{"Node", cmp.Or(j.Node, format.Value(j.WantedNode))},
		{"Source storage", format.Value(j.Storage)},
		{"Target", cmp.Or(format.Value(j.Target), format.Value(j.Disk))},
		{"Exclude", strings.Join(format.Value(j.Exclude), ", ")},
		{"Undo of", format.Value(j.Undoes)},
		{"Can be undone", undoText(a, j)},
		{"As of", a.Time(format.Value(j.AsOf))},
		{"Damaged backups", strings.Join(format.Value(j.DamagedBackups), ", ")},
		{"Requested by", j.By},
		{"Waits for", waitText(a, j.WaitsFor)},
		{"Progress", progressText},
		{"Divided", dividedText("job", j.Id, j.Division)},
		{"Processed", figures},
		{"Warnings", format.NonZero(j.Stats.Warnings, format.Count)},
		{"Error", format.Value(j.Error)},
		{"Note", format.Value(j.Note)},
		{"Requested", a.Time(j.CreatedAt)},
		{"Started", a.Time(format.Value(j.StartedAt))},
		{"Finished", a.Time(format.Value(j.FinishedAt))},
	}
}

// undoText says until when a restore can be undone, or why not. It is "" for other jobs.
func undoText(a *command.App, j client.Job) string {
	switch {
	case j.UndoUntil != nil:
		return fmt.Sprintf("until %s, with: bcm restore --undo %s", a.Time(*j.UndoUntil), j.Id)
	case j.UndoObstacle != nil:
		return "no: " + *j.UndoObstacle
	}

	return ""
}

func jobWatch(a *command.App) *cobra.Command {
	var r command.Output
	cmd := &cobra.Command{
		Use:   "watch JOB",
		Short: "Wait until a job finishes, and show its progress",
		Long: "Wait until a job finishes, and show its progress.\n" +
			"The exit code is 3 if the job fails, or if a restore leaves files out.",
		Args:        usage.Args("JOB"),
		Annotations: command.ArgumentNouns{"JOB": "active job"},
		RunE: func(cmd *cobra.Command, args []string) error {
			g, err := a.Grid()
			if err != nil {
				return err
			}

			var ended command.Run
			err = command.Follow(a, cmd, g, command.Watched{
				Noun: "job",
				ID:   args[0],
				Get:  command.ByRef(command.API.GetJob),
				SuccessText: func(j command.Run) string {
					return fmt.Sprintf("job %s %s: %s", j.ID, j.Status, j.Summary()) + undoAdvice(j)
				},
				OnEnd: func(j command.Run) { ended = j },
			}, &r)
			err = cmp.Or(err, checkWithheld(countChanges(ended, fsm.WithheldFile), "bcm job log "+ended.ID+" names"))
			if err != nil || ended.Overwrite != fsm.Never || ended.DryRun {
				return err
			}

			return checkSkipped(format.Value(ended.Stats.Skipped), "")
		},
	}

	command.JSONFlag(cmd, &r.JSON)
	return cmd
}

// cancelCommand returns the command that cancels a backup or a job.
func cancelCommand(a *command.App, noun string, cancel command.Request) *cobra.Command {
	argument := strings.ToUpper(noun)
	cmd := command.Act(a, command.Action{
		Use:     "cancel " + argument,
		Short:   "Cancel a queued or running " + noun,
		Request: cancel,
		Done:    "being cancelled",
	})

	cmd.Annotations = command.ArgumentNouns{argument: "active " + noun}
	return cmd
}
