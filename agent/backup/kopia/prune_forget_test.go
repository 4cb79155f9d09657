package kopia

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/fsm"
)

// backupOfRun makes a backup of a run that has a task of the same name.
func (w *testEnv) backupOfRun(run, dir string) backup.Snapshot {
	w.t.Helper()
	o := backup.BackupOptions{Client: "c1", Task: run, Run: run}
	s, err := w.engine.Backup(w.t.Context(), w.repo, fsm.Source{Paths: []string{dir}}, o, nil)
	noError(w.t, err)

	return s
}

// partOfRun leaves what a divided backup leaves if it is cancelled.
func (w *testEnv) partOfRun(run, dir string) {
	w.t.Helper()
	complete := w.backupOfRun(run, dir)
	w.write(func(ctx context.Context, rw repo.RepositoryWriter) error {
		m, err := manifests.LoadComplete(ctx, rw, complete.ID)
		if err != nil {
			return err
		}

		manifests.MarkAsPart(m)
		return snapshot.UpdateSnapshot(ctx, rw, m)
	})
}

func (w *testEnv) runsWithSnapshots() (runs []string) {
	for _, s := range w.list(backup.Filter{Incomplete: true}) {
		runs = append(runs, s.Run)
	}

	slices.Sort(runs)
	return runs
}

func TestPruneForgetsOnlyWhatTheClusterKnowsToBeUnneeded(t *testing.T) {
	t.Parallel()

	p := newPrunedEnv(t, Options{})
	small, large := t.TempDir(), t.TempDir()
	writeRandomFiles(t, small, 2, 1000)
	writeRandomFiles(t, large, 20, 120_000)

	ahead := p.withoutCache()
	ahead.engine = newEngine(t, Options{now: func() time.Time { return p.clock.now().Add(400 * oneDay) }})
	ahead.backupOfRun("deleted, clock ahead", small)
	ahead.partOfRun("ended, clock ahead", t.TempDir())

	for _, run := range []string{"unknown part", "unfinished", "resumable"} {
		p.partOfRun(run, small)
	}

	p.partOfRun("ended", large)
	p.partOfRun("renamed", large)
	p.backupOfRun("deleted", large)
	p.backupOfRun("deleted after a recovery", small)
	p.backupOfRun("unknown", small)
	p.backupOfRun("failed after saving", small)
	good := p.backupOfRun("wrong tag", small)

	resumable := func(run, task string) fsm.KnownBackup {
		b := fsm.KnownBackup{ID: run, State: fsm.ResumableBackup}
		b.Client, b.Task = "c1", task

		return b
	}

	known := []fsm.KnownBackup{
		{ID: "deleted", State: fsm.ErasedBackup},
		{ID: "deleted, clock ahead", State: fsm.ErasedBackup},
		{ID: "deleted after a recovery", State: fsm.ErasedBackup, Epoch: 2},
		{ID: "ended", State: fsm.EndedBackup},
		{ID: "ended, clock ahead", State: fsm.EndedBackup},
		{ID: "failed after saving", State: fsm.EndedBackup},
		{ID: "wrong tag", State: fsm.ErasedBackup},
		{ID: "good", State: fsm.EndedBackup, Snapshot: string(good.ID)},
		resumable("resumable", "resumable"),
		resumable("renamed", "new name"),
	}

	size, running := p.used(), p.unfinished()
	running.ID = "unfinished"
	stats, err := p.pruneAfter(time.Minute, append(known, running)...)
	if err != nil || stats.Forgotten != 5 {
		t.Errorf("got %+v, %v, want 5 forgotten snapshots", stats, err)
	}

	p.pruneDaily(known...)
	kept := []string{
		"deleted after a recovery", "failed after saving", "resumable", "unfinished", "unknown", "unknown part",
		"wrong tag",
	}
	if got := p.withoutCache().runsWithSnapshots(); !slices.Equal(got, kept) {
		t.Errorf("got the snapshots of %q, want %q", got, kept)
	}
	if p.used() > size/2 {
		t.Errorf("%d bytes became %d", size, p.used())
	}

	p.assertRestorable(small)
}

func TestForgetIgnoresTheClockOfTheWriter(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	ahead := w.withoutCache()
	ahead.engine = newEngine(t, Options{now: func() time.Time { return time.Now().Add(2 * time.Hour) }})

	_, err := w.engine.Forget(t.Context(), w.repo, ahead.backupOfRun("run", t.TempDir()).ID)
	left := w.withoutCache().runsWithSnapshots()
	if err != nil || len(left) > 0 {
		t.Errorf("got the snapshots of %q, %v, want none", left, err)
	}
}
