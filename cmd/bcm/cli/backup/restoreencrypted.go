package backup

import (
	"encoding/json"
	"fmt"
	"slices"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// encryptedFlags are the flags that go with --encrypted.
var encryptedFlags = []string{
	"encrypted", "origin", "where", "exact", "dry-run", "yes", "no-undo", "no-room-check", "json",
}

// recovery is a restore of one task after an attack. The JSON is what --json prints.
type recovery struct {
	Client   string               `json:"client"`
	Task     string               `json:"task"`
	From     *client.RecoveryStep `json:"source"`
	Job      json.RawMessage      `json:"restore,omitempty"` // its dry run, or the restore itself
	Obstacle string               `json:"obstacle,omitempty"`

	isExact bool
	after   *recovery // the one before it in its queue, or nil
	round   int
	run     command.Run
}

// restoreEncrypted restores all tasks whose files look encrypted, each from its last good backup. The restores run side
// by side in the grid, so a failure of one stops no other.
func (s *restoreSearch) restoreEncrypted(args []string) error {
	if err := s.checkEncryptedArguments(args); err != nil {
		return err
	}

	all, err := s.findAttacked(args)
	if err != nil {
		return err
	}

	if err := s.runRecoveries(all, true); err != nil {
		return err
	}
	if s.dryRun {
		return s.printRecoveries(all)
	}

	if err := s.confirmRecoveries(all); err != nil {
		return err
	}
	if err := s.runRecoveries(all, false); err != nil {
		return err
	}

	return s.printRecoveries(all)
}

func (s *restoreSearch) checkEncryptedArguments(args []string) error {
	if flag := flagOtherThan(s.cmd, encryptedFlags); flag != "" {
		return usage.Errorf("--encrypted restores whole tasks to their origin, so leave out --%s; "+
			"for another target, restore each client by itself", flag)
	}
	if !s.toOrigin {
		return usage.Errorf("--encrypted needs --origin, because it replaces the files where they are")
	}

	return usage.Args("[CLIENT...]")(s.cmd, args)
}

// findAttacked returns a recovery for each affected task of some clients, or of all.
func (s *restoreSearch) findAttacked(clients []string) (all []*recovery, _ error) {
	query := &client.ListBackupsParams{Encrypted: &[]string{"true"}, Sort: new("client"), Consistent: new(true)}
	if len(clients) > 0 {
		query.Client = &clients
	}

	backups, err := listAll[client.Backup](s, command.Query(command.API.ListBackups, query))
	if err != nil {
		return nil, err
	}

	if len(s.where) > 0 {
		labelled := command.Query(command.API.ListTasks, &client.ListTasksParams{Label: &s.where})
		tasks, err := listAll[client.Task](s, labelled)
		if err != nil {
			return nil, err
		}

		backups = slices.DeleteFunc(backups, func(b client.Backup) bool {
			return !slices.ContainsFunc(tasks, func(t client.Task) bool { return t.Name == b.Task })
		})
	}

	for _, b := range backups {
		all = append(all, s.recoveriesOf(b)...)
	}

	if len(all) == 0 {
		return nil, fsm.Errorf(fsm.NotFound, "no task of that selection has a newest backup that looks encrypted; "+
			"if you know better, mark the first bad backup with bcm backup reject")
	}

	putInQueues(all)
	return all, nil
}

// recoveriesOf leaves out the work after the good backup if the restore is exact.
func (s *restoreSearch) recoveriesOf(b client.Backup) (all []*recovery) {
	if b.Recovery == nil {
		obstacle := "it has no good backup; look for a deleted one with bcm backup undelete"
		return []*recovery{{Client: b.Client, Task: b.Task, Obstacle: obstacle}}
	}

	for _, from := range *b.Recovery {
		if !s.exact || !from.StartedAt.After(b.GoodBackup.StartedAt) {
			all = append(all, &recovery{
				Client:  b.Client,
				Task:    b.Task,
				From:    &from,
				isExact: s.exact && from.EncryptedIn == nil,
			})
		}
	}

	return all
}

// putInQueues lets the newest version of each file win. An exact restore replaces everything, so these come first, with
// the newest last. The others leave readable files alone, so they begin with the newest.
func putInQueues(all []*recovery) {
	ordered := slices.SortedStableFunc(slices.Values(unhindered(all)), func(a, b *recovery) int {
		switch {
		case a.isExact && b.isExact:
			return a.From.StartedAt.Compare(b.From.StartedAt)
		case a.isExact:
			return -1
		case b.isExact:
			return 1
		}

		return b.From.StartedAt.Compare(a.From.StartedAt)
	})

	last := map[string]*recovery{}
	for _, r := range ordered {
		if r.after = last[r.From.Queue]; r.after != nil {
			r.round = r.after.round + 1
		}
		last[r.From.Queue] = r
	}
}

func listAll[T any](s *restoreSearch, list command.Request) ([]T, error) {
	g, err := s.app.Grid()
	if err != nil {
		return nil, err
	}

	page, err := g.Rows(s.cmd.Context(), list, 0)
	if err != nil {
		return nil, err
	}

	rows := make([]T, len(page.Items))
	for i, item := range page.Items {
		if err := command.Unmarshal(item, &rows[i]); err != nil {
			return nil, err
		}
	}

	return rows, nil
}

func unhindered(all []*recovery) []*recovery {
	return slices.DeleteFunc(slices.Clone(all), func(r *recovery) bool { return r.Obstacle != "" })
}

// runRecoveries runs a restore or its dry run for each recovery without an obstacle.
func (s *restoreSearch) runRecoveries(all []*recovery, dryRun bool) error {
	for round := 0; ; round++ {
		passOnObstacles(all)

		due := slices.DeleteFunc(slices.Clone(all), func(r *recovery) bool { return r.round != round })
		if len(due) == 0 {
			return nil
		}
		if err := s.runTogether(due, dryRun); err != nil {
			return err
		}
	}
}

// passOnObstacles keeps an older backup from taking the place of the newer versions that could not be restored.
func passOnObstacles(all []*recovery) {
	for _, r := range all {
		if r.after != nil && r.Obstacle == "" && r.after.Obstacle != "" {
			r.Obstacle = "the restore before it must succeed first"
		}
	}
}

// runTogether starts some recoveries, and waits for them all.
func (s *restoreSearch) runTogether(all []*recovery, dryRun bool) error {
	ctx, api := s.cmd.Context(), s.app.API()
	for _, r := range unhindered(all) {
		body := client.RestoreInput{
			Origin:      new(true),
			Exact:       &r.isExact,
			EncryptedIn: r.From.EncryptedIn,
			DryRun:      &dryRun,
			NoUndo:      &s.noUndo,
			CheckRoom:   new(!s.noRoomCheck),
		}
		if !r.isExact {
			body.Overwrite = new(string(fsm.IfEncrypted))
		}

		var err error
		r.run, r.Job, err = command.Decode[command.Run](api.RestoreBackup(ctx, r.From.Backup, nil, body))
		if err != nil {
			r.Obstacle = err.Error()
		}
	}

	said := ""
	return s.app.Poll(ctx, s.cmd.ErrOrStderr(), func() (bool, error) {
		open := slices.DeleteFunc(unhindered(all), func(r *recovery) bool { return r.run.Status.Ended() })
		text := describeOpen(open, dryRun)
		if text != said && len(open) > 0 {
			said = text
			fmt.Fprintln(s.cmd.ErrOrStderr(), format.Line(text))
		}

		for _, r := range open {
			if err := s.update(r, dryRun); err != nil {
				return false, err
			}
		}

		return len(open) == 0, nil
	})
}

func describeOpen(open []*recovery, dryRun bool) string {
	text := "restoring " + format.Plural(len(open), "task")
	if dryRun {
		text = "comparing the files of " + format.Plural(len(open), "task")
	}

	for _, r := range open {
		if r.run.WaitsFor != nil && !format.Value(r.run.WaitsFor.InTurn) {
			return text + "; " + r.Task + " waits: " + r.run.WaitsFor.Text
		}
	}

	return text
}

// update reads the job of a recovery again. It cancels a dry run that waits for more than its turn, or one machine
// that is switched off would hold up all others.
func (s *restoreSearch) update(r *recovery, dryRun bool) error {
	ctx, api := s.cmd.Context(), s.app.API()
	run, data, err := command.Decode[command.Run](api.GetRestore(ctx, r.run.ID, nil))
	if err != nil {
		return err
	}

	r.run, r.Job = run, data
	isBlocked := run.Status.Waits() && run.WaitsFor != nil && !format.Value(run.WaitsFor.InTurn)

	switch {
	case run.Status == fsm.Failed || run.Status == fsm.Cancelled:
		r.Obstacle = fmt.Sprintf("job %s %s: %s", run.ID, run.Status, run.Error)
	case dryRun && run.NeedsNoUndo != "":
		r.Obstacle = "it needs --no-undo: " + run.NeedsNoUndo
	case dryRun && isBlocked:
		r.Obstacle = run.WaitsFor.Text
		_, _ = command.Read(api.CancelRestore(ctx, run.ID, nil)) // a dry run that stays does no harm
	}

	return nil
}

func (s *restoreSearch) confirmRecoveries(all []*recovery) error {
	ready := unhindered(all)
	if s.yes || len(ready) == 0 {
		return nil
	}

	if err := format.Table(s.cmd.ErrOrStderr(), false, s.recoveryColumns(), all); err != nil {
		return err
	}
	fmt.Fprintln(s.cmd.ErrOrStderr(), "Remove the attacker first, or the files may be encrypted again.")

	return s.app.Confirm(s.cmd, false, "restore %s to the origin, replace %s and remove %s",
		format.Plural(len(ready), "backup"), format.Plural(sumChanges(ready, fsm.ReplacedFile), "file"),
		format.Plural(sumChanges(ready, fsm.RemovedFile), "item"))
}

func sumChanges(all []*recovery, kind fsm.ChangeKind) (sum int64) {
	for _, r := range all {
		sum += countChanges(r.run, kind)
	}

	return sum
}

func (s *restoreSearch) recoveryColumns() []format.Column[*recovery] {
	count := func(title string, kinds ...fsm.ChangeKind) format.Column[*recovery] {
		return format.Column[*recovery]{Title: title, AlignRight: true, Cell: func(r *recovery) string {
			var sum int64
			for _, kind := range kinds {
				sum += countChanges(r.run, kind)
			}

			return format.NonZero(sum, format.Count)
		}}
	}

	return []format.Column[*recovery]{
		{Title: "client", Cell: func(r *recovery) string { return r.Client }},
		{Title: "task", Cell: func(r *recovery) string { return r.Task }},
		{Title: "backup of", Cell: s.dateOfGood},
		count("brought back", fsm.NewFile, fsm.ReplacedFile),
		count("later work kept", fsm.SkippedFile),
		count("removed", fsm.RemovedFile),
		{Title: "job", Cell: func(r *recovery) string { return r.run.ID }},
		{Title: "obstacle", Cell: func(r *recovery) string { return r.Obstacle }, IsOptional: true},
	}
}

func (s *restoreSearch) dateOfGood(r *recovery) string {
	if r.From == nil {
		return ""
	}

	if r.From.EncryptedIn != nil {
		return s.formatTime(r.From.StartedAt) + ", only what a slow attack encrypted"
	}

	return s.formatTime(r.From.StartedAt)
}

// printRecoveries prints the results. The error has exit code 3 if a person has more to do.
func (s *restoreSearch) printRecoveries(all []*recovery) (err error) {
	if s.output.JSON {
		err = format.JSON(s.cmd.OutOrStdout(), map[string]any{"items": all})
	} else {
		err = command.Table(s.app, s.cmd, s.recoveryColumns(), all)
	}

	if !s.dryRun {
		fmt.Fprintln(s.cmd.ErrOrStderr(), "Work since the good backups that was lost or encrypted is only in the "+
			"suspicious backups, which stay for 30 days. Look for it with bcm backup diff, and restore what you trust.")
	}

	// The step for a slow attack skips what the good backup has just brought back.
	whole := slices.DeleteFunc(unhindered(all), func(r *recovery) bool { return r.From.EncryptedIn != nil })
	hindered, kept := len(all)-len(unhindered(all)), sumChanges(whole, fsm.SkippedFile)
	switch {
	case err != nil:
		return err
	case hindered > 0:
		return usage.Unmetf("%s of %d can't be restored now; remove the obstacles and repeat the command, "+
			"or restore to a --target", format.Plural(hindered, "backup"), len(all))
	case kept > 0 && !s.dryRun:
		return usage.Unmetf("kept %s that may be later work; check those that bcm job show JOB lists",
			format.Plural(kept, "changed file"))
	}

	return nil
}
