package previous

import (
	"iter"

	"bcm/agent/backup/kopia/tree"
)

// hugeDir reads a stored directory once, in the order of its names. A read error ends it early.
type hugeDir struct {
	dir    *tree.Entry
	first  string // its first name
	from   func(name string) iter.Seq2[*tree.Entry, error]
	loaded bool

	next    func() (*tree.Entry, error, bool) // nil until a name can be in the directory
	stop    func()
	current *tree.Entry // nil at the end
}

// read returns the entries with some sorted names.
func (h *hugeDir) read(names []string) []*tree.Entry {
	var found []*tree.Entry
	for _, name := range names {
		if name < h.first {
			continue
		}

		if h.next == nil {
			h.next, h.stop = iter.Pull2(h.from(name))
			h.current, _, _ = h.next()
		}

		for h.current != nil && h.current.Name < name {
			h.current, _, _ = h.next()
		}

		if h.current != nil && h.current.Name == name {
			found = append(found, h.current)
		}
	}

	return found
}

// lookup searches for one name. It returns nil if there is no such entry or it can't be read.
func (h *hugeDir) lookup(name string) *tree.Entry {
	if name < h.first {
		return nil
	}

	for e, err := range h.from(name) {
		if err == nil && e.Name == name {
			return e
		}
		break
	}

	return nil
}

// isUnfinished reports whether a checkpoint or a cancelled backup has stored the directory. It is
// false for nil.
func (h *hugeDir) isUnfinished() bool {
	return h != nil && h.dir.DirSummary != nil && h.dir.DirSummary.IncompleteReason != ""
}

// count returns the number of entries in the directory and below.
func (h *hugeDir) count() int64 {
	files, others, _ := h.dir.TreeSize()
	return files + others
}
