package restore

import (
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"os"
	"path"
	"sync"

	"bcm/agent/backup/kopia/tree"
	"bcm/internal/filename"
)

// namesPerRead is how many names of a directory on disk are read at once.
const namesPerRead = 1024

// findExtraFiles notes what was added to a directory after the backup, if the restore is exact. It must look
// before files are written there, because some targets list a new file under another spelling.
func (r *restorer) findExtraFiles(dir pendingDir, children iter.Seq2[*tree.Selection, error]) {
	remover := dir.dest.ExtraFiles
	if !r.exact || remover == nil || dir.dir.New {
		return
	}

	next, stop := iter.Pull2(children)
	defer stop()

	child, err, more := next()
	for name, listErr := range remover.Find(dir.rel) {
		stored := filename.Stored(name)
		for more && err == nil && child.Entry.Name < stored {
			child, err, more = next()
		}

		if err := cmp.Or(listErr, err); err != nil {
			remover.Fail(dir.rel, err)
			return
		}

		if !more || child.Entry.Name != stored {
			r.addExtraFile(job{dest: dir.dest, rel: path.Join(dir.rel, name)})
		}
	}
}

func (r *restorer) addExtraFile(j job) {
	if r.isReader() {
		r.handover.addExtra(j)
	} else if err := r.extraFiles.add(j.rel, pendingDir{job: j}); err != nil {
		r.abort(err)
	}
}

// removeExtraFiles removes the noted files. They may be the only other copy of restored files, so it first
// flushes all targets.
func (r *restorer) removeExtraFiles(ctx context.Context) error {
	flush := sync.OnceValue(r.flush)
	for j, err := range r.extraFiles.all() {
		if err := cmp.Or(context.Cause(ctx), err, flush()); err != nil {
			return err
		}

		r.meter.SetItem(j.displayPath())
		j.dest.ExtraFiles.Remove(ctx, j.rel)
	}

	return context.Cause(ctx)
}

// sortedNames returns the names in an open directory, in the order that they have in a backup. An
// error ends the sequence.
func (r *restorer) sortedNames(dir *os.File) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		sorter := r.newSorter()
		defer sorter.Close()

		var err error
		for err == nil {
			var names []string
			names, err = dir.Readdirnames(namesPerRead)
			for i := 0; i < len(names) && err == nil; i++ {
				err = sorter.Add(filename.Stored(names[i]))
			}
		}

		if !errors.Is(err, io.EOF) {
			yield("", err)
			return
		}

		for name, err := range sorter.All() {
			if err == nil {
				name, err = filename.OnDisk(name)
			}
			if !yield(name, err) || err != nil {
				return
			}
		}
	}
}
