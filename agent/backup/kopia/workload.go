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
	"bcm/agent/backup/kopia/chunks"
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
	fsm.VMSource:       {Backup: vm.Backup, CleanUp: vm.CleanUp},
}

// CleanUp implements [backup.Engine].
func (*Engine) CleanUp(ctx context.Context, s fsm.Source) error {
	if release := workloads[s.Kind().Name].CleanUp; release != nil {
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

		LogOnly:   b.opt.LogOnly,
		BeginCopy: b.opt.BeginCopy,
	}

	err := b.withWriter(ctx, func(ctx context.Context, direct repo.DirectRepositoryWriter) (err error) {
		snap, err = b.storeWorkload(ctx, direct, kind, run)
		return err
	})
	if err != nil {
		return backup.Snapshot{Notes: run.Notes, Promotion: run.Promotion}, err
	}

	if run.WhenStored != nil {
		run.WhenStored(ctx)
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

	catalog := b.catalog(ctx)
	_, fenced := b.storedManifests(ctx, catalog)
	parent, err := b.findParent(ctx, catalog, run)
	if err := cmp.Or(fenced, err); err != nil {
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

		Ahead:      b.findAhead(ctx, catalog, run),
		WithWriter: b.furtherWriters(direct),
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

	m.EndTime, m.Stats.NonCachedFiles = fs.UTCTimestampFromTime(w.Time()), builder.NewFiles.Load()
	err = b.save(ctx, w, m)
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

// findAhead sets [workload.Run.Ahead], and returns its root, or nil. The run can do without it.
func (b *backupRun) findAhead(ctx context.Context, rep repo.Repository, run *workload.Run) *tree.Entry {
	if b.opt.Ahead == "" {
		return nil
	}

	m, err := manifests.LoadComplete(ctx, rep, b.opt.Ahead)
	if err != nil {
		return nil
	}

	run.Ahead = manifests.Cursor(m)
	return tree.Root(m)
}

// furtherWriters returns [assemble.Options.WithWriter]. kopia blocks all writes of a session while it flushes that.
func (b *backupRun) furtherWriters(
	rep repo.DirectRepository,
) func(context.Context, func(context.Context, repo.RepositoryWriter) error) error {
	session := repo.WriteSessionOptions{Purpose: "backup", OnUpload: b.meter.AddUploaded}

	return func(ctx context.Context, work func(context.Context, repo.RepositoryWriter) error) error {
		write := func(ctx context.Context, w repo.DirectRepositoryWriter) error {
			if b.repairWriter == nil {
				return work(ctx, b.sourceWriter(chunks.Wrap(w)))
			}

			repairing, err := newRepairWriter(ctx, w, b.repairWriter.lostPackIDs)
			if err != nil {
				return err
			}
			defer func() { b.repairWriter.repairedCount.Add(repairing.repairedCount.Load()) }()

			return work(ctx, b.sourceWriter(repairing))
		}

		return repo.DirectWriteSession(ctx, rep, session, write)
	}
}
