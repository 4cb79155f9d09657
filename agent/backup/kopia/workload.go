package kopia

import (
	"cmp"
	"context"
	"errors"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/assemble"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/backup/workload"
	"bcm/agent/backup/workload/disk"
	"bcm/agent/backup/workload/postgres"
	"bcm/agent/backup/workload/vm"
	"bcm/fsm"
)

// workloads has the kinds of sources that package source doesn't read.
var workloads = map[string]workload.Kind{
	fsm.PostgresSource: {Backup: postgres.Backup, Restore: postgres.Restore},
	fsm.DiskSource:     {Backup: disk.Backup},
	fsm.VMSource:       {Backup: vm.Backup, Release: vm.Release},
}

// Release implements [backup.Engine].
func (*Engine) Release(ctx context.Context, s fsm.Source) error {
	if release := workloads[s.Kind().Name].Release; release != nil {
		return release(ctx, s)
	}
	return nil
}

// runWorkload is like run. It leaves no incomplete snapshot, because a part of a database or a disk is worthless.
func (b *backupRun) runWorkload(ctx context.Context, kind workload.Kind) (snap backup.Snapshot, _ error) {
	b.info = sourceInfo(b.opt, b.source.Describe())
	run := &workload.Run{
		Source:   b.source,
		TaskID:   b.opt.TaskID,
		Full:     b.opt.Full,
		Secret:   b.opt.Commands.Secret,
		Meter:    b.meter,
		Warnings: &b.warnings,
	}

	err := b.withWriter(ctx, func(ctx context.Context, direct repo.DirectRepositoryWriter) (err error) {
		snap, err = b.storeWorkload(ctx, direct, kind, run)
		return err
	})
	if err != nil {
		return backup.Snapshot{Notes: run.Notes}, err
	}

	b.reportRepairs()
	snap.NewBytes = b.meter.UploadedBytes()
	snap.Warnings, snap.WarningCount = b.warnings.All()
	snap.Omissions, snap.Notes = run.Omissions, run.Notes

	return snap, nil
}

func (b *backupRun) storeWorkload(
	ctx context.Context, direct repo.DirectRepositoryWriter, kind workload.Kind, run *workload.Run,
) (snap backup.Snapshot, _ error) {
	w, err := b.chooseWriter(ctx, direct)
	if err != nil {
		return snap, err
	}

	earlier, listErr := b.listEarlier(ctx, w)
	parent, err := b.findParent(ctx, w, run)
	if err := cmp.Or(listErr, err); err != nil {
		return snap, err
	}

	files := tree.NewFileReader(ctx, direct)
	defer files.Close()

	builder := assemble.New(assemble.Options{
		Writer:   b.sourceWriter(w),
		Files:    files,
		Meter:    b.meter,
		Parent:   parent,
		IsIntact: b.isIntact,
	})
	run.Builder = builder

	m := &snapshot.Manifest{Source: b.info, Tags: b.tags, StartTime: fs.UTCTimestampFromTime(w.Time())}
	cursor, err := kind.Backup(ctx, run)
	if err := b.explainFailure(ctx, m, err); err != nil {
		return snap, err
	}

	b.meter.SetPhase("save")
	cursor.Kind = b.source.Kind().Name
	m.RootEntry, err = builder.Finish(ctx)
	if err := cmp.Or(err, manifests.SetCursor(m, cursor)); err != nil {
		return snap, err
	}

	m.EndTime, m.Stats.NonCachedFiles = fs.UTCTimestampFromTime(w.Time()), builder.NewFiles
	err = b.save(ctx, w, m, earlier)
	snap = manifests.Describe(m)
	snap.Cursor = &cursor.Cursor

	return snap, err
}

// findParent sets the cursors of a run, and returns the root of its parent, or nil. If the storage has lost the
// newest backup, the run continues from the one that all copies have.
func (b *backupRun) findParent(
	ctx context.Context, rep repo.Repository, run *workload.Run,
) (root *tree.Entry, _ error) {
	for _, id := range []backup.SnapshotID{b.opt.Copied, b.opt.Parent} {
		m, err := manifests.LoadComplete(ctx, rep, id)
		if err != nil && !errors.Is(err, backup.ErrNotFound) {
			return nil, err
		}
		if err != nil || manifests.Cursor(m).Kind != b.source.Kind().Name {
			continue
		}

		if run.Parent, root = manifests.Cursor(m), tree.Root(m); id == b.opt.Copied {
			run.Copied = run.Parent
		}
	}

	return root, nil
}
