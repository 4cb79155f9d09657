package backup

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

func drills(a *command.App) *cobra.Command {
	var filter client.ListDrillsParams
	return usage.Group("drill", "Show restore drills, which test a sample of a backup",
		command.List(a, command.Listing[client.Job]{
			Noun:    "drills",
			Request: command.Query(command.API.ListDrills, &filter),
			Columns: drillColumns,
			ID:      func(j client.Job) string { return j.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Status, "status", "filter by status", statuses()...),
				command.TextFilter(&filter.Backup, "backup", "filter by backup"),
				command.TextFilter(&filter.Node, "node", "filter by node"),
				command.TimeFilter(&filter.From, "from",
					"started at or after this time: 2026-01-31, RFC 3339, or an age such as 24h or 7d"),
				command.TimeFilter(&filter.To, "to", "started before this time"),
			},
		}),
		command.Show(a, command.Object[client.Job]{
			Noun:    "drill",
			Request: command.ByRef(command.API.GetDrill),
			Fields:  drillFields,
		}),
	)
}

func drillColumns(a *command.App) []format.Column[client.Job] {
	return []format.Column[client.Job]{
		{Title: "id", Cell: func(j client.Job) string { return j.Id }},
		{Title: "backup", Cell: func(j client.Job) string { return j.Backup }},
		{Title: "client", Cell: func(j client.Job) string { return j.Client }},
		{
			Title:    "status",
			Cell:     func(j client.Job) string { return j.Status },
			IsStatus: true,
		},
		{Title: "node", Cell: func(j client.Job) string { return j.Node }},
		{Title: "finished", Cell: func(j client.Job) string { return a.Ago(format.Value(j.FinishedAt)) }},
		{
			Title:      "files",
			Cell:       func(j client.Job) string { return format.NonZero(j.Stats.Files, format.Count) },
			AlignRight: true,
		},
		{
			Title:      "size",
			Cell:       func(j client.Job) string { return format.NonZero(j.Stats.Bytes, format.Size) },
			AlignRight: true,
		},
		{Title: "signature", Cell: func(j client.Job) string { return signatureStatus(j.Report) }},
		{Title: "check", Cell: checkResult},
	}
}

func checkResult(j client.Job) string {
	return strings.ReplaceAll(format.Value(format.Value(j.Report).Check).Result, "_", " ")
}

func restoreTime(c *client.CheckReport) string {
	if c.RestoreSeconds == 0 {
		return ""
	}
	return format.Elapsed(time.Duration(c.RestoreSeconds * float64(time.Second)))
}

// signatureStatus reports whether the node's signature of a drill report is valid.
func signatureStatus(r *client.DrillReport) string {
	switch {
	case r == nil:
		return ""
	case r.SignatureValid:
		return "valid"
	}

	return "invalid"
}

func drillFields(a *command.App, j client.Job) []format.Field {
	fields := []format.Field{
		{"ID", j.Id},
		{"Status", j.Status},
		{"Backup", j.Backup},
		{"Client", j.Client},
		{"Node", j.Node},
		{"Requested by", j.By},
		{"Waits for", waitText(a, j.WaitsFor)},
		{"Error", format.Value(j.Error)},
		{"Queued", a.Time(j.CreatedAt)},
		{"Finished", a.Time(format.Value(j.FinishedAt))},
	}

	r := j.Report
	if r == nil {
		return fields
	}

	if c := r.Check; c != nil {
		fields = append(fields, []format.Field{
			{"Check", checkResult(j)},
			{"Script's SHA-256", c.ScriptHash},
			{"Exit code", format.NonZero(max(c.ExitCode, 0), format.Count)},
			{"Output", strings.TrimSpace(c.Output)},
			{"Whole restore took", restoreTime(c)},
		}...)
	}

	took := time.Duration(r.Seconds * float64(time.Second))
	return append(fields,
		format.Field{
			Name: "Restored correctly",
			Value: fmt.Sprintf("%s, %s in %s",
				format.Plural(r.Files, "file"), format.Size(r.Bytes), format.Elapsed(took)),
		},
		format.Field{"Mismatches", format.NonZero(r.Mismatches, format.Count)},
		format.Field{"Snapshot", r.Snapshot},
		format.Field{"Tested", a.Time(r.At)},
		format.Field{"Signature", signatureStatus(r)})
}

func backupDrill(a *command.App) *cobra.Command {
	var r command.Output
	var node string
	var files int
	var wait bool

	cmd := &cobra.Command{
		Use:   "drill BACKUP",
		Short: "Run a restore drill: restore a sample of a backup and compare it",
		Long: `Restore a sample of a backup to a temporary directory of a backup manager, compare it
with the repository, and keep a report that the node signs. If the task has a --drill-check,
the drill also restores the whole backup and runs that.`,
		Args:        usage.Args("BACKUP"),
		Annotations: command.ArgumentNouns{"BACKUP": "restorable backup"},
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.DrillInput{
				Files: command.Given(cmd, "files", int64(files)),
				Node:  command.Given(cmd, "node", node),
			}

			done := func(j command.Run) string {
				if c := j.Report.Check; c != nil {
					return fmt.Sprintf("backup %s was restored in %s, and passed its check", args[0], restoreTime(c))
				}
				return fmt.Sprintf("a sample of backup %s was restored: %s", args[0], j.Summary())
			}

			job := command.FollowedJob{
				Noun:  "drill",
				Ref:   args[0],
				Start: command.SendByRef(command.API.DrillBackup, body),
				Get:   command.ByRef(command.API.GetDrill),
			}

			return command.StartRun(a, cmd, job, wait, &r, done)
		},
	}

	f := cmd.Flags()
	f.IntVar(&files, "files", 0, "number of files to restore (default: the cluster's setting)")
	f.StringVar(&node, "node", "", "backup manager to restore on (default: any)")
	command.WaitFlag(cmd, &wait)
	command.FlagNoun(cmd, "node", "backup manager")
	r.Flags(cmd)

	return cmd
}
