package backup

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/mount"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/advice"
)

func backups(a *command.App) *cobra.Command {
	var filter client.ListBackupsParams
	cmd := usage.Group("backup", "Run and inspect backups",
		command.List(a, command.Listing[client.Backup]{
			Noun:    "backups",
			Request: command.Query(command.API.ListBackups, &filter),
			Columns: backupColumns,
			ID:      func(b client.Backup) string { return b.Id },
			Filters: []command.Filter{
				command.RoutineFilter(&filter.Routine),
				command.TextFilter(&filter.Status, "status", "filter by status", statuses()...),
				command.TextFilter(&filter.Condition, "condition", "filter by condition or flag",
					fsm.ConditionNames()...),
				command.TextFilter(&filter.Client, "client", "filter by client"),
				command.TextFilter(&filter.Task, "task", "filter by task"),
				command.LabelFilter(&filter.Label),
				command.TextFilter(&filter.Node, "node", "filter by the node that ran it"),
				command.YesNoFilter(&filter.Pinned, "pinned", "true: only pinned backups; false: only others"),
				command.YesNoFilter(&filter.Lost, "lost",
					"true: only backups whose data is lost on all storages; false: only others"),
				command.SwitchFilter(&filter.Bin, "bin",
					"only deleted backups that can be undeleted, and undo backups"),
				command.TimeFilter(&filter.From, "from",
					"started at or after this time: 2026-01-31, RFC 3339, or an age such as 24h or 7d"),
				command.TimeFilter(&filter.To, "to", "started before this time"),
				command.OriginFilter(&filter.Origin),
			},
		}),
		command.Show(a, command.Object[client.Backup]{
			Noun:    "backup",
			Short:   "Show one backup, given by its ID, the start of its ID, or a task for its newest backup",
			Request: command.ByRef(command.API.GetBackup),
			Fields:  backupFields,
		}),
		RunCommand(a, "run [TASK]", "Start a backup now, of a task or of a client's paths"),
		backupLog(a), backupWatch(a), cancelCommand(a, "backup", command.ByRef(command.API.CancelBackup)),
		backupRerun(a), backupRestore(a),
		backupDownload(a), backupFiles(a), backupDiff(a), backupHistory(a),
		backupVerify(a), backupDrill(a), backupUndelete(a), backupEmptyBin(a),
		mount.Command(a), backupUnmount(a), backupLayout(a),
		explainCommand(a, "backup", command.ByRef(command.API.GetBackupDivision)),
		command.Remove(a, command.Removal{
			Noun:     "backup",
			Request:  command.ByRef(command.API.DeleteBackup),
			Short:    "Delete a backup; it can be undeleted while it is in the bin",
			Question: "delete backup %s and its data",
			Warn:     lastBackupsWarning,
			Undo:     undeleteAdvice,
		}),
	)

	cmd.AddCommand(protectionCommands(a)...)
	return cmd
}

// anomalyText describes an unusual result, and how to accept it.
func anomalyText(b client.Backup) string {
	if format.Value(b.Anomaly) == "" {
		return ""
	}

	lines := []string{format.Line(*b.Anomaly)}
	if format.Value(b.Screening).EncryptedFiles > 0 {
		lines = append(lines, "to list the files: bcm backup diff "+b.Id+" --change encrypted")
	}
	if b.GoodBackup != nil {
		lines = append(lines, "the last good backup is "+b.GoodBackup.Id)
	}

	return strings.Join(append(lines, "if this is expected: bcm backup accept "+b.Id), "\n")
}

// escapesText lists the links that hide a backup from limited users.
func escapesText(b client.Backup) (text string) {
	for _, e := range format.Value(b.Escapes) {
		line := format.Line(e.Path + " leads to " + e.Target)
		if format.Value(e.OtherClient) {
			line += ", where another client has its files"
		}
		text += line + "\n"
	}
	if text == "" {
		return ""
	}

	return text + "to give these files to the client's limited users: bcm client update " + advice.Quote(b.Client) +
		" --add-folder " + advice.Quote((*b.Escapes)[0].Target)
}

// omissionsText lists what a backup lacks, and how to accept that.
func omissionsText(b client.Backup) string {
	var lines []string
	advice := ""
	for _, o := range format.Value(b.Omissions) {
		kind := fsm.OmissionKind(format.Value(o.Kind))
		line := format.Line(fsm.Omission{Path: o.Path, Entries: format.Value(o.Entries), Kind: kind}.String())
		if o.Accepted {
			line += " (accepted)"
		} else if b.Anomaly == nil {
			advice = "\nif this is expected: bcm backup accept " + b.Id
		}
		lines = append(lines, line)
	}

	return strings.Join(lines, "\n") + advice
}

// lastBackupsWarning returns a warning if refs are all the restorable backups of a client, or if times are lost.
func lastBackupsWarning(cmd *cobra.Command, g *command.Grid, refs []string) (string, error) {
	b, _, err := command.Decode[client.Backup](g.API.GetBackup(cmd.Context(), refs[0], nil))
	if err != nil {
		return "", err
	}

	good, _, err := command.Decode[client.ListBackup](g.API.ListBackups(cmd.Context(), &client.ListBackupsParams{
		Client: &[]string{b.Client},
		Usable: &[]string{"true"},
		Limit:  new(len(refs) + 1),
	}))
	if err != nil {
		return "", err
	}

	stays := func(b client.Backup) bool { return !slices.Contains(refs, b.Id) }
	if slices.ContainsFunc(good.Items, stays) {
		return lostTimesWarning(b), nil
	}

	return "Client " + b.Client + " has no other backup: afterwards none of its data can be restored.", nil
}

func statuses() []string {
	all := []fsm.Status{
		fsm.Queued, fsm.Assigned, fsm.Running, fsm.Succeeded, fsm.Warning, fsm.Failed, fsm.Cancelled,
		fsm.Interrupted, fsm.Deleted,
	}

	names := make([]string, len(all))
	for i, s := range all {
		names[i] = string(s)
	}

	return names
}

func backupColumns(a *command.App) []format.Column[client.Backup] {
	return []format.Column[client.Backup]{
		{Title: "id", Cell: func(b client.Backup) string { return b.Id }},
		{Title: "task", Cell: func(b client.Backup) string { return b.Task }},
		{Title: "client", Cell: func(b client.Backup) string { return b.Client }},
		{
			Title:    "status",
			Cell:     backupState,
			IsStatus: true,
		},
		{Title: "node", Cell: func(b client.Backup) string { return b.Node }},
		{Title: "started", Cell: func(b client.Backup) string {
			if b.TakenAt != nil {
				return b.TakenAt.UTC().Format(time.DateOnly) + " (imported)"
			}
			return a.Ago(startTime(b))
		}},
		{
			Title:      "duration",
			Cell:       func(b client.Backup) string { return durationText(b, a.Now()) },
			AlignRight: true,
		},
		{
			Title: "files",
			Cell: func(b client.Backup) string {
				n, _ := processedAmount(b)
				return format.NonZero(n, format.Count)
			},
			AlignRight: true,
		},
		{
			Title: "size",
			Cell: func(b client.Backup) string {
				_, n := processedAmount(b)
				return format.NonZero(n, format.Size)
			},
			AlignRight: true,
		},
		{
			Title:      "new",
			Cell:       func(b client.Backup) string { return format.NonZero(b.Stats.NewBytes, format.Size) },
			AlignRight: true,
		},
		{Title: "problem", Cell: func(b client.Backup) string { return problemText(a, b) }},
	}
}

// backupState returns the status with the percentage done of a running backup, or why the backup is not usable.
func backupState(b client.Backup) string {
	c := command.ConditionOf(b)
	if !c.Usable && len(c.Warnings()) > 0 {
		return inWords(c.Warnings())
	}

	p := b.Progress
	if p != nil && p.TotalBytes > 0 {
		return fmt.Sprintf("%s %d%%", b.Status, command.Percent(p))
	}

	return b.Status
}

// processedAmount returns how many files and bytes a backup has processed.
func processedAmount(b client.Backup) (files, bytes int64) {
	if b.Progress != nil {
		return b.Progress.Files, b.Progress.Bytes
	}
	return b.Stats.Files, b.Stats.Bytes
}

// durationText returns how long a backup took, or has been running.
func durationText(b client.Backup, now time.Time) string {
	if b.StartedAt == nil {
		return ""
	}
	if b.FinishedAt != nil {
		return format.Elapsed(b.FinishedAt.Sub(*b.StartedAt))
	}
	if b.Status != "running" {
		return "" // SEP sesam servers don't always report the end
	}

	return format.Elapsed(now.Sub(*b.StartedAt))
}

// startTime returns the date of an import, the start of a backup, or else when it was queued.
func startTime(b client.Backup) time.Time { return *cmp.Or(b.TakenAt, b.StartedAt, &b.CreatedAt) }

func backupFields(a *command.App, b client.Backup) []format.Field {
	attempt := ""
	if b.Attempt > 1 {
		attempt = strconv.Itoa(int(b.Attempt))
	}

	progressText := ""
	if b.Progress != nil {
		progressText = b.Progress.Phase + ": " + command.ProgressText(b.Progress)
	}

	figures := ""
	if b.Stats.Files > 0 {
		figures = command.RunSummary(b.Stats, format.Value(b.StartedAt), format.Value(b.FinishedAt))
	}

	stored := ""
	processed := figures
	errorText := format.Value(b.Error)
	warnings := format.NonZero(b.Stats.Warnings, format.Count)
	switch fsm.Status(b.Status) {
	case fsm.Succeeded:
		stored, processed = figures, ""
	case fsm.Warning: // the API returns the first warning as the error
		stored, processed = figures, ""
		warnings = strings.Trim(warnings+": "+errorText, ": ")
		errorText = ""
	}

	status, proved := b.Status, a.Time(format.Value(b.ProvedAt))
	c := command.ConditionOf(b)
	if c.Integrity != "" && !c.Usable {
		status, proved = backupState(b), ""
	}

	return []format.Field{
		{"ID", b.Id},
		{"Status", status},
		{"Condition", conditionField(b)},
		{"In the bin", binText(a, b)},
		{"Task", b.Task},
		{"Client", b.Client},
		{"Imported, taken", a.Time(format.Value(b.TakenAt))},
		{"Level", b.Level},
		{"Node", b.Node},
		{"Read on", command.MachineText(b.Machine)},
		{"Read from", format.Value(b.ReadFrom)},
		{"Storages", strings.Join(b.Storages, ", ")},
		{"Attempt", attempt},
		{"Progress", progressText},
		{"Divided", dividedText("backup", b.Id, b.Division)},
		{"Waits for", waitText(a, b.WaitsFor)},
		{"Stored", stored},
		{"Restorable times", SpansText(b.Covers)},
		{"Unusual", anomalyText(b)},
		{"Links", escapesText(b)},
		{"Lacks", omissionsText(b)},
		{"Protected", protectionText(a, b)},
		{"Mounted by", mountsText(a, b)},
		{"Proved", proved},
		{"Restore tested", a.Time(format.Value(b.RestoreTestedAt))},
		{"Failed drill", format.Value(b.DrillError)},
		{"Processed", processed},
		{"Warnings", warnings},
		{"Error", errorText},
		{"Next attempt", a.Time(format.Value(b.RetryAt))},
		{"Queued", a.Time(b.CreatedAt)},
		{"Started", a.Time(format.Value(b.StartedAt))},
		{"Finished", a.Time(format.Value(b.FinishedAt))},
	}
}

// waitText returns what a run waits for, and since when.
func waitText(a *command.App, w *client.Wait) string {
	switch {
	case w == nil:
		return ""
	case w.Since == nil:
		return w.Text
	case w.Node == nil:
		return fmt.Sprintf("%s (last progress %s)", w.Text, a.Ago(*w.Since))
	}

	return fmt.Sprintf("%s (last seen %s)", w.Text, a.Ago(*w.Since))
}
