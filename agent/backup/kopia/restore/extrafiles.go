package restore

import (
	"context"
	"errors"
	"io"
	"iter"
	"os"

	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
)

// namesPerRead is how many names of a directory on disk are read at once.
const namesPerRead = 1024

// removeExtraFiles removes what was added to a directory after the backup, if the restore is exact.
// It returns the names that it removed because their type differs from that in the backup.
func (r *restorer) removeExtraFiles(
	ctx context.Context, dir target.Dir, p *tree.Selection, children iter.Seq2[*tree.Selection, error],
) map[string]bool {
	if r.extraFiles == nil || dir.New {
		return nil
	}

	next, stop := iter.Pull2(children)
	defer stop()

	child, err, more := next()
	lookUp := func(name string) (target.StoredAs, error) {
		name = tree.StoredName(name)
		for more && err == nil && child.Entry.Name < name {
			child, err, more = next()
		}

		// The directories above the selected paths aren't cleaned up.
		switch found := more && err == nil && child.Entry.Name == name && child.Whole(); {
		case !found:
			return target.NotStored, err
		case child.Entry.Mode().IsDir():
			return target.StoredAsDir, nil
		}

		return target.StoredAsFile, nil
	}

	return r.extraFiles.CleanDir(ctx, dir.Path, lookUp, p.Whole())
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
				err = sorter.Add(tree.StoredName(names[i]))
			}
		}

		if !errors.Is(err, io.EOF) {
			yield("", err)
			return
		}

		for name, err := range sorter.All() {
			if err == nil {
				name, err = tree.DiskName(name)
			}
			if !yield(name, err) || err != nil {
				return
			}
		}
	}
}
