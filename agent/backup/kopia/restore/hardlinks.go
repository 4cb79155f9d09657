package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"

	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// Files with several names (hard links) are restored last and in rounds, so that the first name is on
// the disk when the others are linked to it.

// linkedFilesAtOnce is the number of such files that share their rounds.
const linkedFilesAtOnce = 1024

// linkedFile is a file with several names that is being restored.
type linkedFile struct {
	first    string              // display path of its first name
	names    []job               // not yet restored
	original target.PathInTarget // has the content from the backup; zero until a name does
	isStale  bool                // the original lacks that content, because a dry run has not replaced it
	exposure target.Above        // of all names, which share one mode
}

func newLinkedFile(names []job) *linkedFile {
	f := &linkedFile{first: names[0].displayPath(), names: names}
	for _, j := range names {
		for _, dir := range j.dest.ExposureOf(path.Dir(j.rel)) {
			if !slices.Contains(f.exposure, dir) {
				f.exposure = append(f.exposure, dir)
			}
		}
	}

	return f
}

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

	var files []*linkedFile
	err = byFirstName.eachGroup(func(names []job) (err error) {
		files = append(files, newLinkedFile(names))
		if len(files) == linkedFilesAtOnce {
			err, files = r.writeInRounds(ctx, files), nil
		}

		return err
	})
	if err != nil {
		return err
	}

	return r.writeInRounds(ctx, files)
}

// writeInRounds restores all names of some files. It returns an error only if the restore has to stop.
func (r *restorer) writeInRounds(ctx context.Context, files []*linkedFile) (err error) {
	w := target.NewWorker()
	for len(files) > 0 && err == nil {
		for i := 0; i < len(files) && err == nil; i++ {
			err = cmp.Or(r.writeNames(ctx, files[i], w), context.Cause(ctx))
		}

		err = cmp.Or(err, r.batch.Commit())
		files = slices.DeleteFunc(files, func(f *linkedFile) bool { return len(f.names) == 0 })
	}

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

// writeNames links names to the original. If there is no original yet, or a link fails, it restores that
// name as the new original and leaves the others to the next round.
func (r *restorer) writeNames(ctx context.Context, f *linkedFile, w *target.Worker) error {
	for len(f.names) > 0 && ctx.Err() == nil {
		j := f.names[0]
		j.firstLink, f.names = f.first, f.names[1:]
		j.exposure = f.exposure
		if f.original.Target == nil {
			return r.writeOriginal(ctx, j, f, w)
		}

		done, err := r.link(ctx, j, f, w)
		if err != nil {
			if err := r.failEntry(ctx, j, err); err != nil {
				return err
			}
		} else if !done {
			r.omissions.Add("hard links", j.dest.FinalPath(j.rel))
			return r.writeOriginal(ctx, j, f, w)
		}
	}

	return nil
}

func (r *restorer) writeOriginal(ctx context.Context, j job, f *linkedFile, w *target.Worker) error {
	return r.restoreEntry(ctx, j, w, func(kind fsm.ChangeKind, j job) {
		r.recordChange(kind, j)

		if kind != fsm.SkippedFile {
			f.original = target.PathInTarget{Target: j.dest, Path: j.rel}
			f.isStale = r.dryRun && kind == fsm.ReplacedFile
		}
	})
}

// link links a name to the original, unless an existing file stays. done is false if the target
// refuses the link.
func (r *restorer) link(ctx context.Context, j job, file *linkedFile, w *target.Worker) (done bool, err error) {
	original := file.original
	content := r.fileReader.Open(ctx, j.entry.ObjectID)
	defer content.Close()

	to, err := linkTarget(j, content)
	if err != nil {
		return false, err
	}

	f := r.targetFile(j, to)
	if original.SameFile(target.PathInTarget{Target: j.dest, Path: j.rel}) {
		f.HasContent = func(io.ReadSeeker) bool { return !file.isStale } // it was compared under its first name
	}

	kind, rel, err := j.dest.Decide(ctx, f)
	if err != nil {
		return false, err
	}

	name := target.PathInTarget{Target: j.dest, Path: rel}
	switch {
	case kind == fsm.SkippedFile, original.SameFile(name):
	case original.Link(w, name, kind == fsm.NewFile || kind == fsm.BesideFile) != nil:
		return false, nil //nolint:nilerr // the caller writes a separate file instead
	case kind == fsm.SameFile: // it had the same content, but wasn't linked
		kind = fsm.ReplacedFile
	}

	kind = reportedKind(kind, j.rel, rel)
	j.rel = rel
	r.recordChange(kind, j)
	return true, nil
}
