package kopia

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent"
	"bcm/agent/backup"
	"bcm/agent/backup/kopia/chunks"
	"bcm/agent/backup/kopia/divide"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/stall"
	"bcm/fsm"
	"bcm/internal/panics"
)

// This file has the reader's side of a divided backup. A part is a range of paths, or a range of bytes of a
// huge file; see package divide.

// BackupPart stores a part of a divided backup as an incomplete snapshot.
func (e *Engine) BackupPart(
	ctx context.Context,
	r backup.Repo,
	s fsm.Source,
	p backup.Part,
	o backup.BackupOptions,
	ev backup.Events,
) (backup.PartResult, error) {
	meter := backup.NewMeter("upload", ev)
	defer meter.Stop()

	meter.SetTotal(p.Files, p.Bytes)
	patient, release := finishIfNearlyDone(ctx, p, meter)
	defer release()

	result, err := runAbandonable(ctx, e, "source", func() (backup.PartResult, error) {
		return e.newBackupRun(r, s, o, meter).readPart(patient, p)
	})

	result.Number = p.Number
	result.NewBytes = meter.UploadedBytes()
	if result.Data != nil { // without a report, the files are read and counted again elsewhere
		result.Files, result.Bytes = meter.Done()
	}

	return result, err
}

// maxFinishTime is the longest time for which a part goes on after it was asked to stop.
const maxFinishTime = time.Second

// finishIfNearlyDone returns a context that ends with ctx, or a moment later if the part is about to
// end. Splitting the little that is left would take longer than reading it.
func finishIfNearlyDone(ctx context.Context, p backup.Part, meter *backup.Meter) (_ context.Context, release func()) {
	began := time.Now()
	patient, cancel := context.WithCancelCause(context.WithoutCancel(ctx))

	stop := context.AfterFunc(ctx, func() {
		files, _ := meter.Done()
		fraction := float64(files) / float64(max(p.Files, 1))
		nearlyDone := fraction >= 0.75 && fraction <= 1.25 // beyond that, the estimate was wrong

		cause := context.Cause(ctx)
		if nearlyDone && !errors.Is(cause, agent.ErrWithdrawn) {
			time.AfterFunc(min(time.Since(began)/3, maxFinishTime), func() { cancel(cause) })
		} else {
			cancel(cause)
		}
	})

	return patient, func() {
		stop()
		cancel(nil)
	}
}

// partRun is a running part of a divided backup.
type partRun struct {
	*backupRun
	spec  *divide.Spec
	began time.Time
}

// readPart does the work of BackupPart. It returns only when everything has stopped.
func (b *backupRun) readPart(ctx context.Context, part backup.Part) (result backup.PartResult, err error) {
	b.isPart = true
	p := &partRun{backupRun: b, began: time.Now()}
	if p.spec, err = divide.ParseSpec(part.Spec); err != nil {
		return result, err
	}

	// The source is checked while the repository is opened, because both mostly wait.
	open := func() (*source.Source, error) { return p.openSource(ctx) }
	checked := sync.OnceValues(func() (*source.Source, error) { return panics.Catch(open) })
	go checked() //nolint:errcheck // the later calls return the error
	defer func() {
		if src, err := checked(); err == nil {
			src.Close()
		}
	}()

	var report *divide.Report
	err = b.withWriter(ctx, func(ctx context.Context, w repo.DirectRepositoryWriter) error {
		src, err := checked()
		if err != nil {
			return err
		}

		b.useSource(src)
		work := p.store
		if p.spec.Search != "" {
			work = p.scan
		}
		if report, err = work(ctx, w); err != nil {
			return err
		}

		result.Data, err = report.Encode(ctx, w)
		return err
	})

	if err != nil {
		return backup.PartResult{}, err
	}
	if result.NewFiles = report.Stored; report.Stopped {
		return result, backup.ErrCanceled
	}

	return result, nil
}

// openSource opens the source if it is the one that the backup's own node sees.
func (p *partRun) openSource(ctx context.Context) (*source.Source, error) {
	src, err := source.OpenPart(p.source, p.spec.Roots)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", backup.ErrOtherFiles, err)
	}

	src.LimitReads(p.opt.MaxReads, p.engine.opt.Parallel, stall.Of(ctx))
	src.ExpectLatency(p.spec.Latency)
	if err := p.spec.Check(src.Inspector()); err != nil {
		src.Close()
		return nil, err
	}

	return src, nil
}

// scan looks for changed folders.
func (p *partRun) scan(ctx context.Context, w repo.DirectRepositoryWriter) (*divide.Report, error) {
	report, err := p.spec.RunScan(ctx, p.src.Inspector(), w)
	return report, cmp.Or(p.spec.Check(p.src.Inspector()), err)
}

// store reads the part and saves its snapshot.
func (p *partRun) store(ctx context.Context, direct repo.DirectRepositoryWriter) (report *divide.Report, err error) {
	var w repo.RepositoryWriter = chunks.Wrap(direct)
	if p.spec.Repair { // the backup's own node has found that the storage has lost packs
		if w, err = p.chooseWriter(ctx, direct); err != nil {
			return nil, err
		}
	}

	stored, err := p.storedManifests(ctx, p.catalog(ctx))
	if err != nil {
		return nil, err
	}

	read := p.readPaths
	if p.spec.File != nil {
		read = p.readFileRange
	}

	checkpoints := &manifests.CheckpointWriter{RepositoryWriter: p.sourceWriter(w), IsPart: true}
	manifest, report, err := read(ctx, checkpoints, stored)
	if p.op.Err() == nil { // check again: if a mount was lost, that is the cause of any read error
		err = cmp.Or(p.spec.Check(p.src.Inspector()), err)
	}
	if err != nil {
		return nil, err
	}

	if manifest != nil {
		manifests.MarkAsPart(manifest)
		if err := errors.Join(checkpoints.Finish(ctx), p.save(ctx, w, manifest)); err != nil {
			return nil, err
		}

		report.Snapshot = manifest.ID
	}

	report.Took = time.Since(p.began)
	if p.repairWriter != nil {
		report.Repaired = p.repairWriter.repairedCount.Load()
	}

	return report, nil
}

// readPaths reads a range of paths.
func (p *partRun) readPaths(
	ctx context.Context,
	w repo.RepositoryWriter,
	stored []*snapshot.Manifest,
) (*snapshot.Manifest, *divide.Report, error) {
	var bases []*tree.Entry
	stored = slices.DeleteFunc(stored, func(m *snapshot.Manifest) bool {
		isBase := slices.Contains(p.spec.Bases, m.ID)
		if isBase {
			bases = append(bases, tree.Root(m))
		}
		return isBase || !manifests.Range(m).Intersects(p.spec.Range)
	})

	reader := divide.NewReader(p.src.Inspector(), w, p.spec, bases)
	p.warnings.OnAdd = func(warning backup.Warning) {
		reader.Warn(warning)
		if p.opt.Warn != nil && !warning.Missing { // the join tries unreadable files again
			p.opt.Warn(warning)
		}
	}

	manifests.SetRange(p.tags, p.spec.Range)
	o := p.sourceOptions(p.previousRoots(stored))
	o.Divided, o.IsPart = reader, true

	manifest, err := p.readSource(ctx, w, o)
	if err := p.explainFailure(ctx, manifest, err); err != nil {
		return nil, nil, err
	}

	manifest.Tags = p.tags
	report := reader.Report()
	report.Stopped = manifest.IncompleteReason != ""
	report.Summary = p.src.PartSummary()
	report.Files = manifest.RootEntry.DirSummary.TotalFileCount
	report.Stored, report.Unchanged = p.src.FileCounts()

	return manifest, report, nil
}

// readFileRange reads a range of a huge file. Its snapshot has the range as its root. There is no
// new snapshot if the file has changed, or an earlier attempt has stored the range.
func (p *partRun) readFileRange(
	ctx context.Context,
	w repo.RepositoryWriter,
	stored []*snapshot.Manifest,
) (*snapshot.Manifest, *divide.Report, error) {
	r := *p.spec.File
	key := fmt.Sprint(r.HugeFile, r.Offset)
	report := &divide.Report{}

	i := slices.IndexFunc(stored, func(m *snapshot.Manifest) bool { return m.Tags[manifests.TagFileRange] == key })
	if i >= 0 && !p.opt.Full && !p.spec.Repair && p.isIntact(ctx, stored[i].RootObjectID()) {
		report.Snapshot, report.Range.Object = stored[i].ID, stored[i].RootObjectID().String()
		p.meter.AddDone(0, r.Length())
		return nil, report, nil
	}

	manifest := &snapshot.Manifest{
		Source:    p.info,
		StartTime: fs.UTCTimestampFromTime(w.Time()),
		Tags:      p.tags,
	}

	var err error
	p.meter.SetItem(r.Path)
	p.op.OnStop(func() {}) // with a handler, a stop leaves time for the flush below

	report.Range, err = p.src.StoreRange(ctx, w, p.sourceOptions(nil), r)
	if errors.Is(err, backup.ErrCanceled) { // flush, so that the next reader needn't upload the same data
		return nil, nil, errors.Join(err, provider.Classify(w.Flush(ctx)))
	}

	err = p.explainFailure(ctx, manifest, err)
	if err != nil || report.Range.Object == "" {
		return nil, report, err
	}

	if !report.Range.Changed && !report.Range.Recent {
		manifest.Tags[manifests.TagFileRange] = key
	}

	id, err := object.ParseID(report.Range.Object)
	manifest.EndTime = fs.UTCTimestampFromTime(w.Time())
	manifest.RootEntry = &snapshot.DirEntry{
		Name:     "range",
		Type:     snapshot.EntryTypeFile,
		FileSize: r.Length(),
		ObjectID: id,
	}

	return manifest, report, err
}
