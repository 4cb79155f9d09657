package backup

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"path"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// maxIdentical limits the memory for identical files to about 100 MB. Further ones are compared twice.
const maxIdentical = 4 << 20

// Replaced has the entries that a restore replaces or removes, by absolute paths without symlinks. A rehearsal of the
// restore adds them, the undo backup stores them, and the restore destroys only what is stored. It keeps hashes in
// place of paths and states, because there may be millions. It is safe for concurrent use.
type Replaced struct {
	mu        sync.Mutex
	marks     ReplacedMarks
	folders   []string
	identical int
}

// ReplacedMarks is what a [Replaced] knows about each path. A coordinator sends it to its readers.
type ReplacedMarks map[uint64]mark

// mark has a kind in its lowest bits. The other bits are the hash of a state, if the kind has one.
type mark uint64

const (
	markPassage   mark = iota // a directory that only leads to replaced entries
	markWanted                // it is yet to be stored
	markStored                // in this state
	markIdentical             // the rehearsal has compared its content, in this state

	markKinds mark = 3
)

// NewReplaced returns a set with the given marks, which may be nil.
func NewReplaced(marks ReplacedMarks) *Replaced {
	if marks == nil {
		marks = ReplacedMarks{}
	}
	return &Replaced{marks: marks}
}

// Marks returns a copy of the marks, or nil for a nil set.
func (r *Replaced) Marks() ReplacedMarks {
	if r == nil {
		return nil
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.marks)
}

// Add adds an entry in the target folder of a restore, or that folder itself for ".".
func (r *Replaced) Add(folder, rel string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if !slices.Contains(r.folders, folder) {
		r.folders = append(r.folders, folder)
	}

	at := path.Join(folder, rel)
	r.marks[shortSum([]byte(at))] = markWanted

	for at != "/" {
		at = path.Dir(at)
		key := shortSum([]byte(at))
		if _, isKnown := r.marks[key]; isKnown {
			return
		}
		r.marks[key] = markPassage
	}
}

// Folders returns the target folders that have entries.
func (r *Replaced) Folders() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(slices.Values(r.folders))
}

// Reaches reports whether a path is an entry, or a directory above one.
func (r *Replaced) Reaches(at string) bool {
	m, ok := r.markOf(at)
	return ok && m&markKinds != markIdentical
}

// IsPassage reports whether a directory only leads to entries, and is none itself.
func (r *Replaced) IsPassage(at string) bool {
	m, ok := r.markOf(at)
	return ok && m == markPassage
}

// MarkStored records in which state the undo backup has read a path.
func (r *Replaced) MarkStored(at string, st *unix.Stat_t) {
	r.mu.Lock()
	defer r.mu.Unlock()

	key := shortSum([]byte(at))
	if r.marks[key] != markPassage {
		r.marks[key] = storedMark(st)
	}
}

// IsStored reports whether the undo backup has a path in its present state.
func (r *Replaced) IsStored(at string, st *unix.Stat_t) bool {
	m, _ := r.markOf(at)
	return m == storedMark(st)
}

// MarkIdentical records that a file has the content and the attributes of the backup.
func (r *Replaced) MarkIdentical(at string, st *unix.Stat_t) {
	key := shortSum([]byte(at))

	r.mu.Lock()
	defer r.mu.Unlock()
	_, isKnown := r.marks[key]
	if !isKnown && r.identical < maxIdentical {
		r.identical++
		r.marks[key] = identicalMark(st)
	}
}

// IsStillIdentical reports whether a file was identical, and has not changed since. It calls stat only if it was.
func (r *Replaced) IsStillIdentical(at string, stat func() (*unix.Stat_t, error)) bool {
	m, _ := r.markOf(at)
	if m&markKinds != markIdentical {
		return false
	}

	st, err := stat()
	return err == nil && m == identicalMark(st)
}

func (r *Replaced) markOf(at string) (mark, bool) {
	key := shortSum([]byte(at))

	r.mu.Lock()
	defer r.mu.Unlock()
	m, ok := r.marks[key]
	return m, ok
}

// storedMark leaves out the change time, because the removal of one hard link changes it for all links. The restore
// itself changes the size and the time of a directory.
func storedMark(st *unix.Stat_t) mark {
	if st.Mode&unix.S_IFMT == unix.S_IFDIR {
		return newMark(markStored)
	}
	return newMark(markStored, int64(st.Mode), int64(st.Uid), int64(st.Gid), st.Size, st.Mtim.Nano())
}

func identicalMark(st *unix.Stat_t) mark {
	return newMark(markIdentical, int64(st.Ino), st.Size, st.Mtim.Nano(), st.Ctim.Nano())
}

func newMark(kind mark, state ...int64) mark {
	data := make([]byte, 0, 64)
	for _, n := range state {
		data = binary.LittleEndian.AppendUint64(data, uint64(n))
	}

	return mark(shortSum(data))&^markKinds | kind
}

// shortSum is the same on all nodes, and users can't choose a name that has the hash of another.
func shortSum(data []byte) uint64 {
	sum := sha256.Sum256(data)
	return binary.LittleEndian.Uint64(sum[:])
}
