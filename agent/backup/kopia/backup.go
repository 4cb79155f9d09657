package kopia

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/upload"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/stall"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// errStopped is returned when kopia ends a backup on its own.
var errStopped = errors.New("kopia ended the backup")

// Backup makes a snapshot of the source.
func (e *Engine) Backup(
	ctx context.Context,
	r backup.Repo,
	s fsm.Source,
	o backup.BackupOptions,
	ev backup.Events,
) (backup.Snapshot, error) {
	meter := backup.NewMeter("upload", ev)
	defer meter.Stop()

	return runAbandonable(ctx, e, "source", func() (backup.Snapshot, error) {
		b := e.newBackupRun(r, s, o, meter)
		if kind, ok := workloads[s.Kind().Name]; ok {
			return b.runWorkload(ctx, kind)
		}

		return b.run(ctx)
	})
}

// sourceInfo returns the key under which kopia groups the snapshots of one client and task.
func sourceInfo(o backup.BackupOptions, sourceKey string) snapshot.SourceInfo {
	info := snapshot.SourceInfo{
		Host:     o.Client,
		UserName: maintainer,
		Path:     o.Task,
	}
	if info.Host == "" {
		info.Host = "-"
	}
	if info.Path == "" {
		info.Path = sourceKey
	}

	return info
}

// backupRun is a running backup, or a part of one.
type backupRun struct {
	engine         *Engine
	repo           backup.Repo
	op             *provider.Operation
	source         fsm.Source
	src            *source.Source
	opt            backup.BackupOptions
	info           snapshot.SourceInfo
	tags           map[string]string
	meter          *backup.Meter
	warnings       backup.WarningList
	repairWriter   *repairWriter // nil if the storage has lost no data
	join           *joinRun      // nil unless parts were read
	isPart         bool
	hasCheckpoints bool // the last one may not be flushed
	evidence       evidence
	sizes          *fsm.Sizes
	screening      *fsm.Screening
	handle         *handle
}

func (e *Engine) newBackupRun(r backup.Repo, s fsm.Source, o backup.BackupOptions, m *backup.Meter) *backupRun {
	return &backupRun{
		engine:   e,
		repo:     r,
		source:   s,
		opt:      o,
		tags:     manifests.Tags(o),
		meter:    m,
		warnings: backup.WarningList{OnAdd: o.Warn},
	}
}

func (b *backupRun) useSource(src *source.Source) { b.src, b.info = src, sourceInfo(b.opt, src.Key) }

// withWriter opens the repository and calls work. Unless that fails, it flushes what work has written,
// and proves a complete snapshot.
func (b *backupRun) withWriter(
	ctx context.Context,
	work func(context.Context, repo.DirectRepositoryWriter) error,
) error {
	e := b.engine
	op, inner, end := provider.Start(provider.OnlyAddingIndexes(ctx), b.repo, e.opt.CancelGrace)
	defer end()

	b.op = op
	inner = withLogger(blob.WithPacer(inner, b.meter.Pace(b.opt.Throttle)), e.opt.Log)
	inner = provider.WithObserver(inner, b.evidence.addBlob)
	provider.UploadInBackground(inner, b.opt.Throttle != nil)
	h, err := b.open(inner)
	if err != nil {
		return err
	}
	defer e.release(h)

	session := repo.WriteSessionOptions{Purpose: "backup", OnUpload: b.meter.AddUploaded}
	write := func(ctx context.Context, w repo.DirectRepositoryWriter) error {
		b.evidence.index, b.handle = w, h
		if err := h.ensureKeepAllPolicy(ctx, b.catalog(ctx)); err != nil {
			return err
		}

		return work(ctx, w)
	}
	if err := classifyWrite(inner, repo.DirectWriteSession(inner, h.rep, session, write)); err != nil {
		return err
	}

	return b.prove(inner, h)
}

// sourceWriter returns the writer for the data of the source. It flushes early if the backup was interrupted before.
func (b *backupRun) sourceWriter(w repo.RepositoryWriter) repo.RepositoryWriter {
	w = provider.WatchProcessing(w)
	if b.opt.Attempt > 1 {
		return provider.FlushEarly(w, b.meter.UploadedBytes)
	}
	return w
}

// run does the work of Backup. It returns only when everything has stopped.
func (b *backupRun) run(ctx context.Context) (backup.Snapshot, error) {
	if err := source.CheckCopies(b.source, !b.opt.Taken.IsZero()); err != nil {
		return backup.Snapshot{}, err
	}

	src, err := source.Open(b.source, b.opt.Commands)
	if err != nil {
		return backup.Snapshot{}, err
	}
	defer src.Close()

	src.LimitReads(b.opt.MaxReads, b.engine.opt.Parallel, stall.Of(ctx))
	b.useSource(src)
	if b.opt.Only != nil {
		if err := src.CheckUndoPaths(); err != nil {
			return backup.Snapshot{}, err
		}
	}

	var manifest *snapshot.Manifest
	err = b.withWriter(ctx, func(ctx context.Context, direct repo.DirectRepositoryWriter) error {
		for _, w := range src.Missing {
			b.warnings.AddWarning(w)
		}

		w, err := b.chooseWriter(ctx, direct)
		if err == nil && b.opt.Division != nil {
			w, err = b.runParts(ctx, direct, w)
		}
		if err != nil {
			return err
		}

		manifest, err = b.upload(ctx, b.sourceWriter(w))
		return err
	})

	b.reportRepairs()
	if manifest == nil {
		if err == nil {
			err = fmt.Errorf("%w: before anything was stored", backup.ErrCanceled)
		}
		return backup.Snapshot{Notes: b.src.Notes(false), Followed: b.src.Links}, err
	}

	snap := manifests.Describe(manifest)
	snap.NewBytes = b.meter.UploadedBytes()
	snap.Warnings, snap.WarningCount = b.warnings.All()
	snap.MissingPaths, snap.Sizes = len(b.src.Missing), b.sizes
	snap.Omissions, snap.Screening = b.src.Omissions(snap.Warnings), b.screening

	snap.Notes = b.src.Notes(!snap.Incomplete)
	if b.join != nil {
		snap.Notes = append(snap.Notes, b.join.Notes...)
	}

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
	earlier, err := b.storedManifests(ctx, b.catalog(ctx))
	if err != nil {
		return nil, err
	}

	previous := b.previousRoots(earlier)
	defer b.estimate(ctx, previous)()

	checkpoints := &manifests.CheckpointWriter{RepositoryWriter: w}
	manifest, err := b.readSource(ctx, checkpoints, b.sourceOptions(previous))
	for pass := 1; err == nil && manifest.IncompleteReason == ""; pass++ {
		folder, moved := b.findMoved(ctx, manifest)
		if !moved {
			break
		}

		if pass == maxPasses {
			b.warnings.Add(folder, "files kept being moved here during the backup, so some may be missing from it")
			b.tags[manifests.TagMoved] = "true"
			break
		}

		b.engine.opt.Log.Info(
			"files were moved during the backup: reading the changed directories again", "run", b.opt.Run)
		b.warnings.Reset(slices.Concat(b.src.Missing, b.join.warnings()))

		roots := append([]*tree.Entry{tree.Root(manifest)}, previous...)
		manifest, err = b.readSource(ctx, checkpoints, b.sourceOptions(roots))
	}

	if err := b.explainFailure(ctx, manifest, err); err != nil {
		return nil, err
	}
	if manifest.IncompleteReason != "" && b.src.IsCommand {
		return nil, nil
	}

	manifest.Tags = b.tags
	b.correctStats(manifest)
	if b.join != nil {
		b.join.finish(manifest, b.meter)
	}

	err = errors.Join(
		manifests.SetSourcePaths(manifest.Tags, b.src.Paths),
		manifests.SetLinks(manifest.Tags, b.src.Links))
	if err != nil {
		return nil, err
	}

	if manifest.IncompleteReason == "" {
		if err := b.examine(ctx, w, tree.Root(manifest)); err != nil {
			return nil, err
		}

		b.screen(ctx, manifest, previous)
	}

	b.meter.SetPhase("save")
	if err := checkpoints.Finish(ctx); err != nil {
		return nil, err
	}

	b.hasCheckpoints = checkpoints.WasUsed
	return manifest, b.save(ctx, w, manifest)
}

// examine measures a complete snapshot, and looks for torn or partial data in it.
func (b *backupRun) examine(ctx context.Context, rep repo.Repository, root *tree.Entry) (err error) {
	if b.opt.Only != nil {
		return b.checkAllRead()
	}

	b.sizes, err = b.src.Sizes(ctx, rep, root, b.source)
	if err != nil || !b.opt.Taken.IsZero() { // today's machine says nothing about an import
		return err
	}

	return b.src.Examine(ctx, rep, root, b.opt.OtherSources)
}

// maxPasses is how often a source is read if files are moved during the backup.
const maxPasses = 3

// findMoved returns a directory into which unread files were moved during the backup.
func (b *backupRun) findMoved(ctx context.Context, manifest *snapshot.Manifest) (folder string, found bool) {
	if b.opt.Only != nil { // its restore leaves a moved file alone
		return "", false
	}
	if b.join != nil {
		return b.join.FindMoved(ctx, tree.Root(manifest))
	}
	return b.src.FindMoved(ctx)
}

// explainFailure returns why reading the source has failed, or nil if it hasn't.
func (b *backupRun) explainFailure(ctx context.Context, manifest *snapshot.Manifest, err error) error {
	switch failure := b.op.Err(); {
	case failure != nil: // kopia may have replaced this error with a vaguer one
		return failure
	case err != nil && ctx.Err() != nil:
		return provider.Classify(context.Cause(ctx))
	case provider.IsDiskError(err):
		return provider.Classify(err)
	case errors.Is(err, backup.ErrSource):
		return err
	case err != nil: // all other errors come from the source
		return fmt.Errorf("%w: %w", backup.ErrSource, err)
	case manifest.IncompleteReason != "" && !b.op.Stopping():
		return fmt.Errorf("%w: %s", errStopped, manifest.IncompleteReason)
	}

	return nil
}

// sourceOptions returns the options for reading the source once.
func (b *backupRun) sourceOptions(previous []*tree.Entry) source.Options {
	o := source.Options{
		Previous:        previous,
		Full:            b.opt.Full,
		RecheckPercent:  b.opt.RecheckPercent,
		CtimeResolution: b.engine.opt.ctimeResolution,
		HugeFolder:      b.engine.opt.HugeFolder,
		TempDir:         b.repo.CacheDir,
		Meter:           b.meter,
		Warn:            b.warnings.AddWarning,
		Stopping:        b.op.Stopping,
		TestHook:        b.engine.opt.testHook,
		Warnings:        b.warnings.All,
		IsIntact:        b.isIntact,
		Only:            b.opt.Only,
	}
	if b.join != nil {
		b.join.addTo(&o)
	}

	return o
}

// readSource reads the source once.
func (b *backupRun) readSource(
	ctx context.Context,
	w repo.RepositoryWriter,
	o source.Options,
) (*snapshot.Manifest, error) {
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
	u.CheckpointLabels = maps.Clone(b.tags)
	u.EnableActions = false     // never run commands found in a source
	u.DisableIgnoreRules = true // the source applies the excludes
	b.op.OnStop(u.Cancel)
	if hook := b.engine.opt.stopHook; hook != nil {
		b.op.OnStop(hook)
	}

	manifest, err := u.Upload(ctx, provider.WithPanicRecovery(root), source.Policies(), b.info)
	if err != nil || manifest.IncompleteReason != "" {
		return manifest, err
	}
	if err := b.src.CheckPresent(); err != nil {
		return nil, err
	}

	return manifest, nil
}
