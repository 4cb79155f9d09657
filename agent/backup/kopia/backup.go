package kopia

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/panics"
	"bcm/agent/storage/blob"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/upload"
)

// errStopped is returned when kopia ends a backup on its own.
var errStopped = errors.New("kopia ended the backup")

// Backup makes a snapshot of the source.
func (e *Engine) Backup(
	ctx context.Context,
	r backup.Repo,
	s backup.Source,
	o backup.BackupOptions,
	ev backup.Events,
) (backup.Snapshot, error) {
	meter := backup.NewMeter("upload", ev)
	defer meter.Stop()
	return runAbandonable(ctx, e, "source", func() (backup.Snapshot, error) { return e.backup(ctx, r, s, o, meter) })
}

// backup does the work of Backup. It returns only when everything has stopped.
func (e *Engine) backup(
	ctx context.Context,
	r backup.Repo,
	s backup.Source,
	o backup.BackupOptions,
	meter *backup.Meter,
) (backup.Snapshot, error) {
	src, err := source.Open(s, o.Commands)
	if err != nil {
		return backup.Snapshot{}, err
	}
	defer src.Close()

	src.LimitReads(o.MaxReads, e.opt.Parallel)
	op, inner, end := provider.Start(ctx, r, e.opt.CancelGrace)
	defer end()

	inner = withLogger(blob.WithPacer(inner, o.Throttle.Take), e.opt.Log)
	h, err := e.acquire(inner, r, modeWritable)
	if err != nil {
		return backup.Snapshot{}, err
	}
	defer e.release(h)

	// Other nodes may have stored something since, or the storage may have been restored from
	// an older copy and lack data that this node has seen there.
	if err := h.rep.Refresh(inner); err != nil {
		return backup.Snapshot{}, errors.Join(op.Err(), provider.ClassifyRead(err))
	}
	if err := h.ensureKeepAllPolicy(inner); err != nil {
		return backup.Snapshot{}, err
	}

	b := &backupRun{
		engine:   e,
		op:       op,
		source:   s,
		src:      src,
		opt:      o,
		tempDir:  r.CacheDir,
		meter:    meter,
		info:     sourceInfo(o, src),
		warnings: backup.WarningList{OnAdd: o.Warn},
	}

	for _, w := range src.Missing {
		b.warnings.AddWarning(w)
	}

	return b.run(inner, h)
}

// sourceInfo returns kopia's key for the snapshots of the same data.
func sourceInfo(o backup.BackupOptions, src *source.Source) snapshot.SourceInfo {
	info := snapshot.SourceInfo{
		Host:     o.Client,
		UserName: maintainer,
		Path:     o.Task,
	}
	if info.Host == "" {
		info.Host = "-"
	}
	if info.Path == "" {
		info.Path = src.Key
	}

	return info
}

// backupRun is a running backup.
type backupRun struct {
	engine       *Engine
	op           *provider.Operation
	source       backup.Source
	src          *source.Source
	opt          backup.BackupOptions
	info         snapshot.SourceInfo
	tempDir      string
	meter        *backup.Meter
	warnings     backup.WarningList
	repairWriter *repairWriter // nil if the storage has lost no data
}

// run makes the snapshot and stores it.
func (b *backupRun) run(ctx context.Context, h *handle) (backup.Snapshot, error) {
	var manifest *snapshot.Manifest
	err := repo.DirectWriteSession(
		ctx,
		h.rep,
		repo.WriteSessionOptions{Purpose: "backup", OnUpload: b.meter.AddUploaded},
		func(ctx context.Context, direct repo.DirectRepositoryWriter) error {
			w, err := b.chooseWriter(ctx, direct)
			if err != nil {
				return err
			}
			if b.opt.Attempt > 1 {
				w = provider.FlushEarly(w, b.meter.UploadedBytes)
			}

			manifest, err = b.upload(ctx, w)
			return err
		},
	)

	b.reportRepairs()
	err = classifyWrite(ctx, err)
	if manifest == nil {
		if err == nil {
			err = fmt.Errorf("%w: before anything was stored", backup.ErrCanceled)
		}
		return backup.Snapshot{Notes: b.src.Notes(false)}, err
	}

	snap := manifests.Describe(manifest)
	snap.NewBytes = b.meter.UploadedBytes()
	snap.Warnings, snap.WarningCount = b.warnings.All()
	snap.MissingPaths = len(b.src.Missing)

	snap.Notes = b.src.Notes(!snap.Incomplete)
	if err != nil { // nothing was stored, or only a part
		snap.ID = ""
		return snap, err
	}

	if snap.Incomplete {
		return snap, backup.ErrCanceled
	}

	return snap, nil
}

// upload reads the source and saves the manifest. It returns no manifest if there is nothing
// worth saving.
func (b *backupRun) upload(ctx context.Context, w repo.RepositoryWriter) (*snapshot.Manifest, error) {
	stored, err := b.storedManifests(ctx, w)
	if err != nil {
		return nil, err
	}

	previous := b.previousRoots(stored)
	defer b.estimate(ctx, previous)()

	tags := manifests.Tags(b.opt)
	manifest, err := b.readSource(ctx, w, previous)
	for pass := 1; err == nil && manifest.IncompleteReason == ""; pass++ {
		folder, moved := b.src.FindMoved(ctx)
		if !moved {
			break
		}

		if pass == maxPasses {
			b.warnings.Add(folder, "files kept being moved here during the backup, so some may be missing from it")
			tags[manifests.TagMoved] = "true"
			break
		}

		b.engine.opt.Log.Info(
			"files were moved during the backup: reading the changed directories again", "run", b.opt.Run)
		b.warnings.Reset(b.src.Missing)
		manifest, err = b.readSource(ctx, w, append([]*tree.Entry{tree.Root(manifest)}, previous...))
	}

	switch failure := b.op.Err(); {
	case failure != nil: // kopia may have replaced this error with a vaguer one
		return nil, failure
	case err != nil && ctx.Err() != nil:
		return nil, provider.Classify(context.Cause(ctx))
	case provider.IsDiskError(err):
		return nil, provider.Classify(err)
	case err != nil: // all other errors come from the source
		return nil, fmt.Errorf("%w: %w", backup.ErrSource, err)
	case manifest.IncompleteReason != "" && !b.op.Stopping():
		return nil, fmt.Errorf("%w: %s", errStopped, manifest.IncompleteReason)
	case manifest.IncompleteReason != "" && b.src.IsCommand:
		return nil, nil
	}

	manifest.Tags = tags
	b.correctStats(manifest)
	if err := manifests.SetSourcePaths(manifest.Tags, b.src.Paths); err != nil {
		return nil, err
	}

	b.meter.SetPhase("save")
	return manifest, b.save(ctx, w, manifest)
}

// maxPasses is how often a source is read if files are moved during the backup.
const maxPasses = 3

// readSource reads the source once.
func (b *backupRun) readSource(
	ctx context.Context,
	w repo.RepositoryWriter,
	previous []*tree.Entry,
) (*snapshot.Manifest, error) {
	o := source.Options{
		Previous:        previous,
		Full:            b.opt.Full,
		RecheckPercent:  b.opt.RecheckPercent,
		CtimeResolution: b.engine.opt.ctimeResolution,
		HugeFolder:      b.engine.opt.HugeFolder,
		TempDir:         b.tempDir,
		Meter:           b.meter,
		Warn:            b.warnings.Add,
		Stopping:        b.op.Stopping,
		TestHook:        b.engine.opt.testHook,
		Warnings:        b.warnings.All,
	}
	if b.repairWriter != nil {
		o.IsIntact = b.repairWriter.isIntact
	}

	root, into, err := b.src.Begin(ctx, w, o)
	if err != nil {
		return nil, err
	}
	defer root.Close()

	u := upload.NewUploader(into)
	u.Progress = &progress{
		op:       b.op,
		meter:    b.meter,
		warnings: &b.warnings,
		stream:   b.src.IsCommand,
		cancel:   u.Cancel,
	}

	u.ParallelUploads = b.src.Workers()
	u.CheckpointInterval = provider.CheckpointInterval(b.engine.opt.CheckpointInterval, b.opt.Attempt)
	u.CheckpointLabels = manifests.Tags(b.opt)
	u.EnableActions = false     // never run commands found in a source
	u.DisableIgnoreRules = true // the source applies the excludes
	b.op.OnStop(u.Cancel)

	return u.Upload(ctx, provider.WithPanicRecovery(root), source.Policies(), b.info)
}

// estimate sets the expected size of the backup: that of the previous one, or else the result
// of a count that runs during the backup. The returned function stops the count.
func (b *backupRun) estimate(ctx context.Context, previous []*tree.Entry) (end func()) {
	for _, root := range previous {
		sum := root.DirSummary
		if sum != nil && sum.IncompleteReason == "" {
			b.meter.SetTotal(sum.TotalFileCount, sum.TotalFileSize)
			return func() {}
		}
	}

	if b.src.IsCommand {
		return func() {}
	}

	ctx, cancel := context.WithCancel(ctx)
	var counting sync.WaitGroup
	counting.Go(func() {
		defer panics.Recover(b.op.Fail)
		if files, bytes, err := b.src.Size(ctx, b.source); err == nil { // the backup itself reports errors
			b.meter.SetTotal(files, bytes)
		}
	})

	return func() {
		cancel()
		counting.Wait()
	}
}

// correctStats replaces kopia's statistics with those of this package: kopia doesn't know which
// files are unchanged, and counts deleted ones as errors.
func (b *backupRun) correctStats(manifest *snapshot.Manifest) {
	if b.src.IsCommand || manifest.RootEntry == nil || manifest.RootEntry.DirSummary == nil {
		return
	}

	stored, unchanged := b.src.FileCounts()
	manifest.Stats.NonCachedFiles = int32(stored)
	manifest.Stats.CachedFiles = int32(unchanged)
	list, count := b.warnings.All()
	sum := manifest.RootEntry.DirSummary
	sum.FatalErrorCount = 0
	sum.IgnoredErrorCount = int(count)

	sum.FailedEntries = nil
	for _, w := range list[:min(len(list), fs.MaxFailedEntriesPerDirectorySummary)] {
		sum.FailedEntries = append(sum.FailedEntries, &fs.EntryWithError{EntryPath: w.Path, Error: w.Reason})
	}
}

// previousRoots returns the roots of the snapshots to continue from: the last complete one and all
// incomplete ones since.
func (b *backupRun) previousRoots(stored []*snapshot.Manifest) []*tree.Entry {
	var last *snapshot.Manifest
	for _, m := range stored {
		if m.IncompleteReason == "" && (last == nil || m.StartTime.After(last.StartTime)) {
			last = m
		}
	}

	var previous []*tree.Entry
	for _, m := range stored {
		afterLast := last == nil || m.StartTime.After(last.StartTime)
		resumable := m.IncompleteReason != "" && afterLast
		if m.RootEntry != nil && (m == last || resumable) {
			previous = append(previous, tree.Root(m))
		}
	}

	return previous
}

// save saves the manifest and deletes those that it replaces: earlier incomplete ones, and
// those of earlier attempts of the run.
func (b *backupRun) save(ctx context.Context, w repo.RepositoryWriter, manifest *snapshot.Manifest) error {
	if err := w.Refresh(ctx); err != nil {
		return provider.ClassifyRead(err)
	}

	stored, err := b.storedManifests(ctx, w)
	if err != nil {
		return err
	}
	if _, err := snapshot.SaveSnapshot(ctx, w, manifest); err != nil {
		return provider.ClassifyRead(err)
	}
	if manifest.IncompleteReason != "" {
		return nil
	}

	for _, m := range stored {
		if m.IncompleteReason != "" || b.isOwnSnapshot(m) {
			if err := w.DeleteManifest(ctx, m.ID); err != nil {
				return provider.ClassifyRead(err)
			}
		}
	}

	return nil
}

// storedManifests returns the stored manifests of the same data. It returns [backup.ErrFenced] if
// one of them is from a later attempt of the run.
func (b *backupRun) storedManifests(ctx context.Context, w repo.RepositoryWriter) ([]*snapshot.Manifest, error) {
	stored, err := manifests.OfSource(ctx, w, b.info)
	if err != nil {
		return nil, err
	}

	for _, m := range stored {
		if b.isOwnSnapshot(m) && b.opt.Fence.Less(manifests.Fence(m)) {
			return nil, fmt.Errorf("%w: attempt %s of run %s",
				backup.ErrFenced, m.Tags[manifests.TagAttempt], b.opt.Run)
		}
	}

	return stored, nil
}

// isOwnSnapshot reports whether a snapshot was stored by an attempt of this run.
func (b *backupRun) isOwnSnapshot(m *snapshot.Manifest) bool {
	return b.opt.Run != "" && m.Tags[manifests.TagRun] == b.opt.Run
}
