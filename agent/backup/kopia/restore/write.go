package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
	"bcm/internal/panics"
)

// write runs the writers until they have restored everything that walk queues.
func (r *restorer) write(ctx context.Context, walk func(context.Context) error) error {
	ctx, r.abort = context.WithCancelCause(ctx)
	defer r.abort(nil)

	var writing sync.WaitGroup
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

	return cmp.Or(context.Cause(ctx), err)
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
		_, _, err := r.restoreEntry(ctx, j, w)
		switch {
		case err != nil && (ctx.Err() != nil || isFatal(err)):
			abort(err)
		case err != nil && r.isReader():
			r.handover.addEntry(j)
		case err != nil:
			r.recordFailure(j, err, 1)
		}
	}
}

// restoreEntry restores a file or link, unless the existing one is to be kept. It returns what it
// did and the path.
func (r *restorer) restoreEntry(
	ctx context.Context,
	j job,
	w *target.Worker,
) (kind fsm.ChangeKind, rel string, err error) {
	to, err := r.linkTarget(ctx, j)
	if err != nil {
		return "", "", err
	}

	f := r.targetFile(j, to)
	if kind, rel, err = j.dest.Decide(f); err != nil {
		return "", "", err
	}

	j.rel, f.Path = rel, rel
	if kind != fsm.SameFile && kind != fsm.SkippedFile && !r.dryRun {
		err := r.download(ctx, j, f, w)
		optionalKind := j.optionalKind()
		refusedByTarget := errors.Is(err, backup.ErrTarget) && !isFatal(err)
		if optionalKind != "" && refusedByTarget {
			r.omissions.Add(optionalKind, rel)
			r.omitted.Add(1)
			r.meter.AddDone(1, 0)
			return fsm.SkippedFile, rel, nil
		}

		if err != nil {
			return "", "", err
		}
	}

	r.recordChange(kind, j)
	return kind, rel, nil
}

// linkTarget returns the target of a symbolic link, and "" for a file.
func (r *restorer) linkTarget(ctx context.Context, j job) (string, error) {
	switch j.entry.Type {
	case snapshot.EntryTypeFile:
		return "", nil
	case snapshot.EntryTypeSymlink:
		return tree.ReadLink(ctx, r.rep, j.entry)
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
func (r *restorer) download(ctx context.Context, j job, f *target.File, w *target.Worker) error {
	if j.entry.Type == snapshot.EntryTypeSymlink {
		return j.dest.WriteLink(w, f)
	}
	if j.entry.Attributes.SpecialType != 0 {
		return j.dest.WriteSpecial(w, f)
	}
	defer r.fileReader.Reserve(j.entry.FileSize)()

	content, err := r.fileReader.Open(ctx, j.entry.ObjectID)
	if err != nil {
		return provider.ClassifyRead(err)
	}

	err = j.dest.WriteFile(w, f, classifyingReader{content}, func(n int64) { r.meter.AddDone(0, n) })
	if err := errors.Join(err, content.Close()); err != nil {
		return err
	}

	r.bytes.Add(f.Size)
	return nil
}

// classifyingReader reads the content of a file. It returns the errors of package backup.
type classifyingReader struct{ io.ReadCloser }

func (c classifyingReader) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = provider.ClassifyRead(err)
	}
	return n, err
}

// isFatal reports whether an error would occur for all other files, too.
func isFatal(err error) bool {
	return provider.IsDiskError(err) ||
		errors.Is(err, backup.ErrForbidden) ||
		errors.Is(err, backup.ErrUnavailable) ||
		errors.Is(err, backup.ErrOtherFiles) ||
		errors.Is(err, backup.ErrCanceled)
}
