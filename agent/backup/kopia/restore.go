package kopia

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/panics"
	"bcm/fsm"

	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
)

// minWriters is the minimum number of files restored at once. Restores wait for the network
// more than for the CPU.
const minWriters = 8

// Restore restores a file, or the content of a directory, to the target directory.
func (e *Engine) Restore(
	ctx context.Context,
	r backup.Repo,
	id backup.SnapshotID,
	at string,
	t backup.Target,
	ev backup.Events,
) (backup.RestoreStats, error) {
	meter := backup.NewMeter(map[bool]string{false: "restore", true: "dry run"}[t.DryRun], ev)
	defer meter.Stop()
	return abandonable(ctx, e, "target", func() (backup.RestoreStats, error) {
		return e.restore(ctx, r, id, at, t, meter)
	})
}

// restore does the work of Restore. It returns only when everything has stopped.
func (e *Engine) restore(
	ctx context.Context,
	r backup.Repo,
	id backup.SnapshotID,
	at string,
	t backup.Target,
	meter *backup.Meter,
) (backup.RestoreStats, error) {
	var stats backup.RestoreStats
	err := e.inspect(ctx, r, fresh, func(ctx context.Context, h *handle) error {
		all, err := selectParts(ctx, h, id, at, t)
		if err != nil {
			return err
		}

		work := &restore{
			h:        h,
			meter:    meter,
			dry:      t.DryRun,
			entries:  make(chan job, 256),
			content:  newFiles(h.rep),
			problems: warnings{tell: t.Warn},
		}
		if work.identify, err = source.Identify(ctx, h.rep); err != nil {
			return provider.ClassifyRead(err)
		}
		if err := work.prepare(ctx, id, at, t); err != nil {
			return err
		}

		err = work.do(ctx, all, max(minWriters, e.opt.Parallel, runtime.NumCPU()))
		stats = work.stats()
		return err
	})

	return stats, err
}

// restore is a running restore.
type restore struct {
	h        *handle
	meter    *backup.Meter
	entries  chan job // files and links
	content  *files
	identify func(io.Reader) (object.ID, error)
	owners   *attributes.LocalOwners // nil to restore numeric IDs
	dry      bool

	parents map[string]attributes.Parent // only for a restore to the origin
	scope   *source.Scope                // empty for backups of older versions
	cleanup *target.Cleanup              // of the target that an exact restore is walking

	files, dirs, links, bytes, skipped, same, failed, corrupt, omitted atomic.Int64
	changes                                                            target.Changes
	problems                                                           warnings

	finish    []madeDir // directories to get their attributes after their content was restored
	linked    hardLinks
	omissions target.Omissions
}

// job is an entry to restore and its path relative to the target.
type job struct {
	entry *tree.Entry
	out   *target.Target
	rel   string
	alone bool   // see target.File
	first string // see target.File
}

// madeDir is a directory of the snapshot and its place in the target.
type madeDir struct {
	job
	made target.Dir
}

// file returns the entry as its target needs it. link is the target of a symbolic link.
func (r *restore) file(j job, link string) *target.File {
	e := j.entry
	files, others, _ := e.TreeSize()

	return &target.File{
		Path:       j.rel,
		Mode:       e.Mode(),
		Size:       e.FileSize,
		Modified:   e.Modified(),
		User:       e.UserID,
		Group:      e.GroupID,
		Link:       link,
		Attributes: &e.Attributes,
		Virtual:    e.Name == tree.VirtualRoot,
		Empty:      e.Mode().IsDir() && files+others == 1,
		Alone:      j.alone,
		First:      j.first,
		Same: func(content io.Reader) bool { // compares the IDs, without downloading anything
			id, err := r.identify(content)
			return err == nil && id == e.ObjectID
		},
	}
}

// do restores all parts and compares the result with the expected number of entries.
func (r *restore) do(ctx context.Context, all []restorePart, writers int) error {
	var expected int64
	for _, l := range all {
		files, others, bytes := l.pick.Size()
		r.meter.AddTotal(files, bytes)
		expected += files + others
	}

	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)

	var writing sync.WaitGroup
	for range writers {
		writing.Go(func() { r.write(ctx, abort) })
	}

	targets, err := r.walkAll(ctx, all)
	close(r.entries)
	writing.Wait()

	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err == nil {
		err = r.writeHardLinks(ctx)
	}
	if err == nil {
		r.finishDirs()
	}

	for _, t := range targets {
		err = errors.Join(err, t.Close())
	}

	if err != nil {
		return err
	}

	err = r.verdict(expected)
	if text := r.omissions.String(); text != "" {
		r.problems.add(".", text)
	}
	if names := r.owners.Unknown(); len(names) > 0 {
		r.problems.add(".", "these owners are unknown on this node and keep their numbers: "+strings.Join(names, ", "))
	}

	return err
}

// finishDirs sets the attributes of the directories, the deepest first.
func (r *restore) finishDirs() {
	for _, d := range slices.Backward(r.finish) {
		if err := d.out.FinishDir(d.made, r.file(d.job, "")); err != nil {
			r.fault(d.job, err, 0)
		}
	}
}

// walkAll creates the directories and queues their content. The caller must close the returned
// targets.
func (r *restore) walkAll(ctx context.Context, all []restorePart) (targets []*target.Target, err error) {
	for _, l := range all {
		l = r.behindLink(l)
		out, err := r.openTarget(l)
		if err != nil {
			return targets, err
		}

		targets = append(targets, out)
		if l.pick.Entry.Type == snapshot.EntryTypeDirectory {
			err = r.walkDir(ctx, l.pick, job{
				entry: l.pick.Entry,
				out:   out,
				rel:   ".",
			})
		} else {
			err = r.handOne(ctx, l, out)
		}

		if err != nil {
			return targets, err
		}
	}

	return targets, nil
}

// handOne queues a single file or link.
func (r *restore) handOne(ctx context.Context, l restorePart, out *target.Target) error {
	name := l.name
	if name == "" {
		var err error
		if name, err = tree.DiskName(l.pick.Entry.Name); err != nil {
			return fmt.Errorf("%w: %w", backup.ErrCorrupt, err)
		}
	}

	return r.hand(ctx, job{
		entry: l.pick.Entry,
		out:   out,
		rel:   name,
	})
}

// walkDir creates a directory and the selected ones below it, and queues their content. It
// returns an error only if the whole restore has to stop.
func (r *restore) walkDir(ctx context.Context, p *tree.Selection, dir job) error {
	made, err := dir.out.MakeDir(r.file(dir, ""), p.Whole())
	files, others, _ := p.Size()
	if errors.Is(err, target.ErrOwnData) && files+others == 1 {
		r.dirs.Add(1) // the backup left its content out
		return nil
	}

	if err != nil {
		r.faultBelow(dir, p, err)
		return nil
	}

	dir.rel = made.Path
	if made.Replaced {
		r.changes.Add(fsm.ReplacedFile, dir.shown(), 1)
	}

	parts, err := p.Parts(ctx, r.h.rep)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	if err != nil {
		r.faultBelow(dir, p, err)
		return nil
	}

	r.dirs.Add(1)
	r.finish = append(r.finish, madeDir{dir, made})
	vacated := r.cleanUp(ctx, made, p, parts)
	seen := make(map[string]bool, len(parts))
	for _, part := range parts {
		name, err := tree.DiskName(part.Entry.Name)
		if err == nil && seen[name] {
			err = fmt.Errorf("%w: the name occurs twice in one directory", tree.ErrName)
		}

		seen[name] = true
		child := job{
			entry: part.Entry,
			out:   dir.out,
			rel:   path.Join(dir.rel, name),
			alone: made.Alone || vacated[name],
		}

		if err != nil {
			child.rel = path.Join(dir.rel, fmt.Sprintf("%q", part.Entry.Name))
			r.faultBelow(child, part, fmt.Errorf("%w: %w", backup.ErrCorrupt, err))
			continue
		}

		if part.Entry.Type == snapshot.EntryTypeDirectory {
			err = r.walkDir(ctx, part, child)
		} else {
			err = r.hand(ctx, child)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// hand queues a file or link for the writers.
func (r *restore) hand(ctx context.Context, j job) error {
	select {
	case r.entries <- j:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// write restores files and links from the queue. It stops the whole restore on an error that
// would occur for all further files, too.
func (r *restore) write(ctx context.Context, abort context.CancelCauseFunc) {
	defer panics.Recover(abort)

	w := target.NewWorker()
	defer func() {
		if err := w.Close(); err != nil {
			abort(fmt.Errorf("%w: %w", backup.ErrTarget, err))
		}
	}()
	for j := range r.entries {
		if ctx.Err() != nil || r.linked.add(j) {
			continue
		}

		r.meter.Item(j.shown())
		_, _, err := r.writeOne(ctx, j, w)
		switch {
		case err != nil && (ctx.Err() != nil || isFatal(err)):
			abort(err)
		case err != nil:
			r.fault(j, err, 1)
		}
	}
}

// writeOne restores a file or link, unless the existing one is to be kept. It returns what it
// did and the path.
func (r *restore) writeOne(ctx context.Context, j job, w *target.Worker) (kind fsm.ChangeKind, rel string, err error) {
	to, err := r.linkTarget(ctx, j)
	if err != nil {
		return "", "", err
	}

	f := r.file(j, to)
	if kind, rel, err = j.out.Decide(f); err != nil {
		return "", "", err
	}

	j.rel, f.Path = rel, rel
	if kind != fsm.SameFile && kind != fsm.SkippedFile && !r.dry {
		err := r.fetch(ctx, j, f, w)
		what := j.kind()
		if what != "" && err != nil && !isFatal(err) && errors.Is(err, backup.ErrTarget) {
			r.omissions.Add(what, rel)
			r.omitted.Add(1)
			r.meter.Done(1, 0)
			return fsm.SkippedFile, rel, nil
		}

		if err != nil {
			return "", "", err
		}
	}

	r.tally(kind, j)
	return kind, rel, nil
}

// linkTarget returns the target of a symbolic link, and "" for a file.
func (r *restore) linkTarget(ctx context.Context, j job) (string, error) {
	switch j.entry.Type {
	case snapshot.EntryTypeFile:
		return "", nil
	case snapshot.EntryTypeSymlink:
		return tree.ReadLink(ctx, r.h.rep, j.entry)
	}

	return "", fmt.Errorf("%w: entry of type %q", backup.ErrCorrupt, j.entry.Type)
}

// kind returns the type of an entry that some targets don't support, and "" for normal files.
func (j job) kind() string {
	switch {
	case j.entry.Type == snapshot.EntryTypeSymlink:
		return "symbolic links"
	case j.entry.Attributes.Special != 0:
		return "pipes, sockets and devices"
	}

	return ""
}

// fetch downloads and writes a file or link.
func (r *restore) fetch(ctx context.Context, j job, f *target.File, w *target.Worker) error {
	if j.entry.Type == snapshot.EntryTypeSymlink {
		return j.out.WriteLink(w, f)
	}
	if j.entry.Attributes.Special != 0 {
		return j.out.WriteSpecial(w, f)
	}
	defer r.content.enter(j.entry.FileSize)()

	content, err := r.content.open(ctx, j.entry.ObjectID)
	if err != nil {
		return provider.ClassifyRead(err)
	}

	err = j.out.WriteFile(w, f, contents{content}, func(n int64) {
		r.meter.Done(0, n)
		r.bytes.Add(n)
	})

	return errors.Join(err, content.Close())
}

// contents reads the content of a file. It returns the errors of package backup.
type contents struct{ io.ReadCloser }

func (c contents) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = provider.ClassifyRead(err)
	}
	return n, err
}

// isFatal reports whether an error would occur for all other files, too.
func isFatal(err error) bool {
	return provider.OfDisk(err) ||
		errors.Is(err, backup.ErrForbidden) ||
		errors.Is(err, backup.ErrUnavailable) ||
		errors.Is(err, backup.ErrCanceled)
}

// shown returns the path for messages.
func (j job) shown() string { return j.out.Shown(j.rel) }
