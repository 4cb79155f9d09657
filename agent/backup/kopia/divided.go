package kopia

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/divide"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// This file has the steps of a divided backup on the backup's own node. It lets package divide cut the
// source, waits for the parts, and prepares the join: an ordinary backup that reuses what the parts have
// stored.

// joinRun is the end of a divided backup, in which its own node joins the parts.
type joinRun struct {
	*divide.Join
	backupStart time.Time // by the repository's clock
	joinStart   time.Time // by this node's clock
}

// runParts divides the backup if that is worthwhile, and waits for its parts. It returns the writer
// for the rest of the backup.
func (b *backupRun) runParts(
	ctx context.Context,
	direct repo.DirectRepositoryWriter,
	w repo.RepositoryWriter,
) (repo.RepositoryWriter, error) {
	started := w.Time()
	coordinator, err := b.planParts(ctx, w)
	if err != nil || coordinator == nil {
		return w, err
	}

	if b.repairWriter != nil { // the readers need the repaired list of snapshots
		if err := w.Flush(ctx); err != nil {
			return nil, err
		}
	}

	stop := make(chan struct{})
	b.op.OnStop(sync.OnceFunc(func() { close(stop) }))
	b.meter.SetPhase(fsm.PhaseParts)

	if err := coordinator.Run(ctx, stop, b.engine.opt.CancelGrace*3/4); err != nil {
		return nil, errors.Join(b.op.Err(), err)
	}

	w, stored, err := b.prepareJoin(ctx, direct)
	if err != nil {
		return nil, err
	}

	b.join = &joinRun{coordinator.Join(stored), started, time.Now()}
	b.meter.SetPhase("upload")
	b.meter.AddParts(b.join.Files, b.join.Bytes, b.join.Unchanged)
	b.meter.AddUploaded(b.join.NewBytes)

	if b.repairWriter != nil {
		b.repairWriter.repairedCount.Add(b.join.Repaired)
	}
	for _, warning := range b.join.Warnings {
		b.warnings.AddWarning(warning)
	}

	return w, nil
}

// planParts cuts the source into parts and returns their coordinator, or nil if the backup isn't divided.
func (b *backupRun) planParts(ctx context.Context, w repo.RepositoryWriter) (*divide.Coordinator, error) {
	stored, err := b.storedManifests(ctx, b.catalog(ctx))
	if err != nil {
		return nil, err
	}

	cfg := divide.Config{
		Tuning:   b.engine.opt.Division,
		Division: b.opt.Division,
		Source:   b.src,
		Repo:     w,
		Meter:    b.meter,
		Full:     b.opt.Full,
		Repair:   b.repairWriter != nil,

		Began:           time.Now(),
		CtimeResolution: b.engine.opt.ctimeResolution,
		OneFileSystem:   b.source.OneFileSystem,
		Throttled:       b.opt.Throttle != nil,
	}

	last := lastComplete(stored)
	if last != nil && last.RootEntry != nil {
		cfg.Previous = &divide.Previous{Root: tree.Root(last)}
		cfg.Previous.Work, cfg.Previous.Divided = manifests.Work(last)
	}

	return divide.Plan(ctx, cfg), nil
}

// prepareJoin returns the writer for the join, and the snapshots from which the join may take entries. It
// returns no snapshots if the storage has lost packs while the parts were read, because the parts may refer
// to these packs. The join then checks the data of each file.
func (b *backupRun) prepareJoin(
	ctx context.Context,
	direct repo.DirectRepositoryWriter,
) (repo.RepositoryWriter, []*snapshot.Manifest, error) {
	if err := direct.Refresh(ctx); err != nil {
		return nil, nil, provider.ClassifyRead(err)
	}

	before := b.repairWriter
	w, err := b.chooseWriter(ctx, direct)
	if err != nil {
		return nil, nil, err
	}

	if now := b.repairWriter; now != before {
		if before == nil {
			return w, nil, nil
		}

		now.repairedCount.Add(before.repairedCount.Load())
		isNew := func(pack kopiablob.ID) bool { return !before.lostPackIDs[pack] }
		if slices.ContainsFunc(slices.Collect(maps.Keys(now.lostPackIDs)), isNew) {
			return w, nil, nil
		}
	}

	stored, err := b.storedManifests(ctx, b.catalog(ctx))
	return w, stored, err
}

// warnings returns the warnings of the parts. j may be nil.
func (j *joinRun) warnings() []backup.Warning {
	if j == nil {
		return nil
	}
	return j.Warnings
}

// addTo makes a pass over the source take the results of the parts.
func (j *joinRun) addTo(o *source.Options) {
	o.Divided, o.PartSummaries = j.Begin(), j.Summaries

	warn := o.Warn
	o.Warn = func(w backup.Warning) {
		if !j.HasWarning(w) {
			warn(w)
		}
	}
}

// finish makes the manifest and the progress describe the whole backup.
func (j *joinRun) finish(m *snapshot.Manifest, meter *backup.Meter) {
	m.Stats.NonCachedFiles += int32(j.Stored)
	m.Stats.CachedFiles += int32(j.Unchanged)
	if m.IncompleteReason != "" {
		return
	}

	m.StartTime = fs.UTCTimestampFromTime(j.backupStart)
	manifests.SetWork(m.Tags, j.Work+time.Since(j.joinStart))

	// Files that the join has looked at again were counted twice.
	sum := m.RootEntry.DirSummary
	files, bytes := meter.Done()
	meter.AddDone(sum.TotalFileCount-files, sum.TotalFileSize-bytes)
}
