package divide

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/tree"
)

// An entry is finished if a part has stored it completely, with everything below it. The join, and a part
// that continues another one, copy such entries instead of reading them again. This file finds them in the
// snapshots of the parts.

// windowSize is how many entries of a large stored folder are held at once.
const windowSize = 1024

// exceptions are the paths whose entries the join must not take from a part, because the reader may
// have seen other files there.
type exceptions struct {
	reread map[string]bool // paths that are read again, with everything below them
	relist map[string]bool // folders that are listed again; their finished entries may still be taken
}

// addReread makes the backup read a path and everything below it.
func (d *exceptions) addReread(at string) {
	if d.reread == nil {
		d.reread = map[string]bool{}
	}

	d.reread[at] = true
	d.addRelist(path.Dir(at))
}

// addRelist makes the backup list a folder and all folders above it.
func (d *exceptions) addRelist(folder string) {
	if d.relist == nil {
		d.relist = map[string]bool{}
	}

	for ; !d.relist[folder]; folder = path.Dir(folder) {
		d.relist[folder] = true
	}
}

// isReread reports whether a path or a folder above it is read again.
func (d *exceptions) isReread(at string) bool {
	for ; len(d.reread) > 0 && at != "." && at != "/"; at = path.Dir(at) {
		if d.reread[at] {
			return true
		}
	}

	return false
}

// storedPart is the snapshot of a part.
type storedPart struct {
	root       *tree.Entry
	within     cut.Range
	exceptions exceptions
}

// finishedSet finds the entries that parts have finished. Folders must be opened from the top down.
type finishedSet struct {
	repo repo.Repository

	mu      sync.Mutex
	entered map[string][]*storedFolder // by path: unfinished folders that wait to be opened
}

// newFinishedSet returns the entries of parts. If several have an entry, the first part's is used.
func newFinishedSet(rep repo.Repository, parts []*storedPart) *finishedSet {
	r := &finishedSet{repo: rep, entered: map[string][]*storedFolder{}}
	for _, p := range parts {
		r.entered["."] = append(r.entered["."], &storedFolder{part: p, entry: p.root})
	}

	return r
}

// open returns a function that finds the finished entries of a folder by their names, or nil if no
// part has the folder. The function returns nil for other names. It is not safe for concurrent use.
func (r *finishedSet) open(ctx context.Context, folder string) func(name string) *tree.Entry {
	r.mu.Lock()
	stored := r.entered[folder]
	delete(r.entered, folder)
	r.mu.Unlock()

	if len(stored) == 0 {
		return nil
	}

	return func(name string) *tree.Entry { return r.find(ctx, stored, cut.Join(folder, name), name) }
}

func (r *finishedSet) find(ctx context.Context, stored []*storedFolder, at, name string) *tree.Entry {
	var unfinished []*storedFolder
	for _, f := range stored {
		if !f.part.within.Overlaps(at) || f.part.exceptions.reread[at] {
			continue
		}

		switch e := f.lookUp(ctx, r.repo, name); {
		case e == nil:
		case f.part.within.Contains(at) && !f.part.exceptions.relist[at] && isFinished(e):
			return e
		case e.Type == snapshot.EntryTypeDirectory:
			unfinished = append(unfinished, &storedFolder{part: f.part, entry: e})
		}
	}

	if len(unfinished) > 0 {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.entered[at] = unfinished
	}

	return nil
}

// isFinished reports whether a reader has stored everything in an entry. The summary of a folder
// counts each entry that was left out because of an error.
func isFinished(e *tree.Entry) bool {
	if e.Type != snapshot.EntryTypeDirectory {
		return true
	}

	sum := e.DirSummary
	return sum != nil && sum.IncompleteReason == "" && sum.IgnoredErrorCount+sum.FatalErrorCount == 0
}

// storedFolder is a folder in the snapshot of a part.
type storedFolder struct {
	part  *storedPart
	entry *tree.Entry

	listing *tree.Listing
	window  []*tree.Entry // consecutive entries of the listing, beginning at the name f.from
	from    string
	atEnd   bool // no entries follow the window
}

// lookUp returns the entry with a name. An unreadable folder has none, so its files are read again.
func (f *storedFolder) lookUp(ctx context.Context, rep repo.Repository, name string) *tree.Entry {
	switch {
	case f.listing == nil && !f.atEnd:
		var err error
		if f.listing, err = tree.Open(ctx, rep, f.entry); err != nil {
			f.listing, f.atEnd = nil, true
			return nil
		}

		f.load(name, windowSize)
	case name < f.from: // names come unsorted only from folders that fit in memory, so load all
		f.load("", -1)
	case !f.atEnd && name > f.window[len(f.window)-1].Name:
		f.load(name, windowSize)
	}

	i, found := slices.BinarySearchFunc(f.window, name, func(e *tree.Entry, name string) int {
		return strings.Compare(e.Name, name)
	})
	if !found {
		return nil
	}

	return f.window[i]
}

// load replaces the window with n entries that begin at the name from, or with all of them if n is negative.
func (f *storedFolder) load(from string, n int) {
	f.from, f.window = from, nil
	f.atEnd = true

	for e, err := range f.listing.From(from) {
		if err != nil {
			return
		}
		if len(f.window) == n {
			f.atEnd = false
			return
		}

		f.window = append(f.window, e)
	}
}
