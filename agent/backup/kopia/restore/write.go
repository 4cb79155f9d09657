package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/target"
	"bcm/fsm"
	"bcm/internal/credential"
	"bcm/internal/panics"
)

// commitInterval is how long a written file waits for its final name if the restore is slow.
const commitInterval = 5 * time.Second

// write runs the writers until they have restored everything that walk queues.
func (r *restorer) write(ctx context.Context, walk func(context.Context) error) error {
	ctx, r.abort = context.WithCancelCause(ctx)
	defer r.abort(nil)
	defer r.fileReader.Close() // hard links come later, but are not read ahead

	var writing, committing sync.WaitGroup
	written := make(chan struct{})
	committing.Go(func() { r.commitUntil(written) })

	for range r.writers {
		writing.Go(func() { r.runWriter(ctx, r.abort) })
	}

	var err error
	func() {
		defer panics.Recover(r.abort)
		if err = walk(ctx); err == nil {
			err = r.packOrder.Flush(ctx)
		}
	}()

	r.walking.Wait()
	close(r.queue)
	writing.Wait()
	close(written)
	committing.Wait()

	return cmp.Or(context.Cause(ctx), err)
}

// commitUntil commits the batch regularly, and once more at the end. So a restore that is stopped keeps its
// complete files.
func (r *restorer) commitUntil(end <-chan struct{}) {
	defer panics.Recover(r.abort)

	for ended := false; !ended; {
		select {
		case <-end:
			ended = true
		case <-time.After(commitInterval):
		}

		if err := r.batch.Commit(); err != nil {
			r.abort(err)
		}
	}
}

// runWriter restores files and links from the queue. It stops the whole restore on an error that
// would occur for all further files, too.
func (r *restorer) runWriter(ctx context.Context, abort context.CancelCauseFunc) {
	defer panics.Recover(abort)

	w := target.NewWorker()
	defer func() {
		if err := w.Close(); err != nil {
			abort(fmt.Errorf("%w: %w", backup.ErrTarget, err))
		}
	}()
	for j := range r.queue {
		if ctx.Err() != nil || r.saveHardLink(j) {
			continue
		}

		r.meter.SetItem(j.displayPath())
		if err := r.restoreEntry(ctx, j, w, r.recordChange); err != nil {
			abort(err)
		}
	}
}

// restoreEntry restores a file or link, unless the existing one is to be kept. On success it calls done with
// what it did, at the latest when the batch is committed. It returns an error only if the restore has to stop.
func (r *restorer) restoreEntry(ctx context.Context, j job, w *target.Worker, done func(fsm.ChangeKind, job)) error {
	content := cmp.Or(j.content, r.fileReader.Open(ctx, j.entry.ObjectID))
	j.content = nil
	defer content.Close()

	to, err := linkTarget(j, content)
	if err != nil {
		return r.failEntry(ctx, j, err)
	}

	f := r.targetFile(j, to)
	kind, rel, err := j.dest.Decide(ctx, f)
	if err != nil {
		return r.failEntry(ctx, j, err)
	}

	placed := j
	placed.rel, f.Path = rel, rel
	if kind == fsm.SameFile || kind == fsm.SkippedFile || r.dryRun {
		kind = reportedKind(kind, j.rel, rel)
		if kind == fsm.BesideFile && !r.dryRun { // no download has counted the bytes
			r.meter.AddDone(0, j.dataSize())
		}

		done(kind, placed)
		return nil
	}

	release, err := r.spare.reserve(ctx, f)
	if err != nil {
		return err
	}

	finish := func(err error) error {
		release()

		switch {
		case errors.Is(err, target.ErrNewer):
			r.meter.AddDone(0, -j.dataSize()) // it is counted again as skipped
			done(fsm.SkippedFile, placed)
		case err != nil:
			j.dest.MarkUnwritten(rel)
			return r.failWrite(ctx, j, err)
		default:
			r.bytes.Add(j.dataSize())
			done(kind, placed)
		}

		return nil
	}

	written, err := r.download(j, content, f, w)
	if err != nil {
		return finish(err)
	}

	return cmp.Or(r.batch.Add(w, written, finish), r.spare.commitIfAwaited())
}

// reportedKind returns what to report for an entry that belongs at one path and was placed at another. If an earlier
// restore has left an identical copy beside a file, the file itself still differs.
func reportedKind(kind fsm.ChangeKind, wanted, placed string) fsm.ChangeKind {
	if kind == fsm.SameFile && placed != wanted {
		return fsm.BesideFile
	}

	return kind
}

// failWrite is like failEntry, but omits withheld files, and the types of entries that the target doesn't support.
func (r *restorer) failWrite(ctx context.Context, j job, err error) error {
	if errors.Is(err, credential.ErrFound) && !r.isReader() {
		r.changes.Add(fsm.WithheldFile, j.displayPath(), 1)
		r.problems.Add(j.displayPath(), "not restored: "+credential.ErrFound.Error()+", except at its origin")
		r.omitted.Add(1)
		r.meter.AddDone(1, 0)

		return nil
	}

	refusedByTarget := errors.Is(err, backup.ErrTarget) && !isFatal(err)
	if j.optionalKind() == "" || !refusedByTarget {
		return r.failEntry(ctx, j, err)
	}

	kind := j.optionalKind()
	if errors.Is(err, target.ErrNoDevices) {
		kind = target.ErrNoDevices.Error()
	}

	r.omissions.Add(kind, j.dest.FinalPath(j.rel))
	r.omitted.Add(1)
	r.meter.AddDone(1, 0)

	return nil
}

// failEntry handles the error of a file or link. It returns an error if the restore has to stop.
func (r *restorer) failEntry(ctx context.Context, j job, err error) error {
	switch {
	case ctx.Err() != nil || isFatal(err):
		return cmp.Or(context.Cause(ctx), err)
	case r.isReader():
		r.handover.addEntry(j)
	default:
		r.recordFailure(j, err, 1)
	}

	return nil
}

// dataSize returns the size of a regular file, and 0 for other entries.
func (j job) dataSize() int64 {
	if j.optionalKind() != "" {
		return 0
	}
	return j.entry.FileSize
}

// linkTarget returns the target of a symbolic link, and "" for a file.
func linkTarget(j job, content io.Reader) (string, error) {
	switch j.entry.Type {
	case snapshot.EntryTypeFile:
		return "", nil
	case snapshot.EntryTypeSymlink:
		to, err := io.ReadAll(content)
		return string(to), err
	}

	return "", fmt.Errorf("%w: entry of type %q", backup.ErrCorrupt, j.entry.Type)
}

// optionalKind returns the type of an entry that some targets don't support, and "" for normal
// files.
func (j job) optionalKind() string {
	switch {
	case j.entry.Type == snapshot.EntryTypeSymlink:
		return "symbolic links"
	case j.entry.Attributes.SpecialType != 0:
		return "pipes, sockets and devices"
	}

	return ""
}

// download downloads and writes a file or link.
func (r *restorer) download(j job, content io.Reader, f *target.File, w *target.Worker) (*target.Written, error) {
	if j.entry.Type == snapshot.EntryTypeSymlink {
		return j.dest.WriteLink(w, f)
	}
	if j.entry.Attributes.SpecialType != 0 {
		return j.dest.WriteSpecial(w, f)
	}
	defer r.fileReader.Reserve(j.entry.FileSize)()

	if r.withholds {
		guarded, err := credential.Guard(j.entry.Name, j.entry.FileSize, content)
		if err != nil {
			return nil, err
		}
		content = guarded
	}

	return j.dest.WriteFile(w, f, content, func(n int64) { r.meter.AddDone(0, n) })
}

// isFatal reports whether an error would occur for all other files, too.
func isFatal(err error) bool {
	return provider.IsDiskError(err) ||
		errors.Is(err, target.ErrFlush) ||
		errors.Is(err, backup.ErrForbidden) ||
		errors.Is(err, backup.ErrUnavailable) ||
		errors.Is(err, backup.ErrOtherFiles) ||
		errors.Is(err, backup.ErrCanceled)
}
