package restore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strconv"

	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// Files with several names (hard links) are restored last and one at a time, so that the first name
// exists when the others are linked to it.

// saveHardLink saves a job for later if its file has several names, and reports whether it did.
func (r *restorer) saveHardLink(j job) bool {
	a := &j.entry.Attributes
	if a.LinkKey == "" {
		return false
	}
	if r.isReader() { // the other names may be in other parts
		r.handover.addEntry(j)
		return true
	}

	candidates := strconv.Quote(a.LinkKey) // equal for all names that may belong to one file
	if a.HasOldLinkKey() {
		candidates = fmt.Sprint(j.entry.ObjectID, " ", j.entry.Modified().UnixNano())
	}

	if err := r.hardLinks.add(candidates+"\x00"+j.displayPath(), pendingDir{job: j}); err != nil {
		r.abort(err)
	}

	return true
}

// writeHardLinks restores the files with several names. It does so in the order of their first
// names, because neighbours in the tree are in the same packs.
func (r *restorer) writeHardLinks(ctx context.Context) error {
	byFirstName := &jobSorter{records: r.newSorter()}
	defer byFirstName.close()

	err := r.hardLinks.eachGroup(func(candidates []job) error {
		return cmp.Or(context.Cause(ctx), groupByFile(candidates, byFirstName))
	})
	if err != nil {
		return err
	}

	w := target.NewWorker()
	err = byFirstName.eachGroup(func(names []job) error { return r.writeNames(ctx, names, w) })

	return errors.Join(err, w.Close())
}

// groupByFile adds jobs to a sorter so that the names of each file make a group.
func groupByFile(jobs []job, into *jobSorter) error {
	entries := make([]*tree.Entry, len(jobs))
	for i, j := range jobs {
		entries[i] = j.entry
	}

	for _, names := range tree.GroupLinks(entries) {
		first := jobs[names[0]]
		file := first.displayPath() + "\x01" + strconv.Quote(first.entry.Attributes.LinkKey)
		for _, i := range names {
			if err := into.add(file+"\x00"+jobs[i].displayPath(), pendingDir{job: jobs[i]}); err != nil {
				return err
			}
		}
	}

	return nil
}

// writeNames restores the names of one file. It returns an error only if the restore has to stop.
func (r *restorer) writeNames(ctx context.Context, names []job, w *target.Worker) error {
	var original target.PathInTarget
	for _, j := range names {
		j.firstLink = names[0].displayPath()
		err := r.writeHardLink(ctx, j, &original, w)
		if ctx.Err() != nil || isFatal(err) {
			return cmp.Or(context.Cause(ctx), err)
		}
		if err != nil {
			r.recordFailure(j, err, 1)
		}
	}

	return nil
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
	case original.Link(w, name, kind == fsm.NewFile || kind == fsm.BesideFile) != nil:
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
