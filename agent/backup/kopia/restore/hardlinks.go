package restore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"sync"

	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// hardLinkQueue collects the files that have several names (hard links). They are restored last and
// one at a time, so that the first name exists when the others are linked to it.
type hardLinkQueue struct {
	mu   sync.Mutex
	jobs []job
}

// add saves a job for later if its file has several names, and reports whether it did.
func (h *hardLinkQueue) add(j job) bool {
	if j.entry.Attributes.LinkKey == "" {
		return false
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	h.jobs = append(h.jobs, j)
	return true
}

// writeHardLinks restores the files with several names.
func (r *restorer) writeHardLinks(ctx context.Context) error {
	jobs := r.hardLinks.jobs
	slices.SortFunc(jobs, func(a, b job) int { return cmp.Compare(a.displayPath(), b.displayPath()) })
	entries := make([]*tree.Entry, len(jobs))
	for i, j := range jobs {
		entries[i] = j.entry
	}

	w := target.NewWorker()
	for _, names := range tree.GroupLinks(entries) {
		var original target.PathInTarget
		for _, i := range names {
			jobs[i].firstLink = jobs[names[0]].displayPath()
			err := r.writeHardLink(ctx, jobs[i], &original, w)
			if ctx.Err() != nil || isFatal(err) {
				return errors.Join(cmp.Or(context.Cause(ctx), err), w.Close())
			}
			if err != nil {
				r.recordFailure(jobs[i], err, 1)
			}
		}
	}

	return w.Close()
}

// writeHardLink restores one name as a link to the original, which has the content from the backup.
// If there is no original yet, or the link fails, this name becomes the original.
func (r *restorer) writeHardLink(ctx context.Context, j job, original *target.PathInTarget, w *target.Worker) error {
	if original.Target != nil {
		done, err := r.link(ctx, j, *original, w)
		if done || err != nil {
			return err
		}
		r.omissions.Add("hard links", j.rel)
	}

	kind, rel, err := r.restoreEntry(ctx, j, w)
	if err != nil || kind == fsm.SkippedFile {
		return err
	}

	name := target.PathInTarget{Target: j.dest, Path: rel}
	if kind != fsm.SameFile || r.hasContent(ctx, j, name) {
		*original = name
	}

	return nil
}

// link links a name to the original, unless an existing file stays. done is false if the target
// refuses the link.
func (r *restorer) link(
	ctx context.Context,
	j job,
	original target.PathInTarget,
	w *target.Worker,
) (done bool, err error) {
	to, err := r.linkTarget(ctx, j)
	if err != nil {
		return false, err
	}

	kind, rel, err := j.dest.Decide(r.targetFile(j, to))
	if err != nil {
		return false, err
	}

	name := target.PathInTarget{Target: j.dest, Path: rel}
	switch {
	case kind == fsm.SkippedFile, original.SameFile(name):
	case kind == fsm.SameFile && !r.hasContent(ctx, j, name):
		kind = fsm.SkippedFile
	case original.Link(w, name) != nil:
		return false, nil //nolint:nilerr // the caller writes a separate file instead
	case kind == fsm.SameFile: // it had the same content, but wasn't linked
		kind = fsm.ReplacedFile
	}

	j.rel = rel
	r.recordChange(kind, j)
	return true, nil
}

// hasContent reports whether a file with the right size and time also has the right content.
func (r *restorer) hasContent(ctx context.Context, j job, name target.PathInTarget) bool {
	if !j.entry.Mode().IsRegular() || name.CheckContent(r.targetFile(j, "").HasContent) {
		return true
	}

	stored, err := r.fileReader.Open(ctx, j.entry.ObjectID) // the ID of a sparse file depends on its holes
	if err != nil {
		return false
	}
	defer func() { _ = stored.Close() }() // it was only read from

	return name.CheckContent(func(found io.Reader) bool {
		want, got := sha256.New(), sha256.New()
		_, errStored := io.Copy(want, stored)
		_, errFound := io.Copy(got, found)
		return errStored == nil && errFound == nil && bytes.Equal(got.Sum(nil), want.Sum(nil))
	})
}
