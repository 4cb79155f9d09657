package divide

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kopia/kopia/repo"
	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
)

// A file that is moved from a folder that is still unread to one that is already stored ends up in no part.
// This file finds such files after the join. A move changes the time of the old folder, which its reader then
// notices. So the search only runs if a reader, or the join itself, has seen a folder that changed during the
// backup.

// searchBatch is how many folders or names are looked up at once.
const searchBatch = 256

// noCreationTimes is the note for a source on which moved files can't be told from new ones.
const noCreationTimes = "folders changed during the backup, and this file system doesn't tell moved files from " +
	"new ones: a file that was moved at that time may be missing; back up a snapshot of the file system to be sure"

// FindMoved returns a folder into which unread files were moved during the backup. If there is one, the join
// needs another pass over the source, which reads those files. root is the result of the last pass.
func (j *Join) FindMoved(ctx context.Context, root *tree.Entry) (folder string, found bool) {
	reports := append([]*Report{&j.reader.report}, j.reports...)
	if !slices.ContainsFunc(reports, func(r *Report) bool { return r.SawChange }) {
		return "", false
	}

	c := j.coordinator
	s := &search{
		inspector: c.inspector,
		repo:      c.Repo,
		began:     c.Began,
		since:     c.spec.since(),
	}

	for _, r := range reports {
		s.read = append(s.read, r.Folders...)
	}

	s.run(ctx, root, c.scan(ctx, root))
	if s.lacksTimes && !slices.Contains(j.Notes, noCreationTimes) {
		j.Notes = append(j.Notes, noCreationTimes)
	}

	// The first search treats every suspected entry as moved, which costs one more pass. On a busy source,
	// each pass would find new suspects, so later searches keep only folders whose files may really be
	// missing.
	if j.searches++; j.searches > 1 {
		s.suspected = slices.DeleteFunc(s.suspected, func(at string) bool { return !s.isMissingFolder(ctx, at) })
	}

	s.moved = append(s.moved, s.suspected...)
	if len(s.moved) == 0 {
		return "", false
	}

	for _, p := range j.parts {
		s.markForRereading(p)
	}

	return path.Dir(slices.Min(s.moved)), true
}

// search compares the folders of a snapshot with the source.
type search struct {
	inspector *source.Inspector
	repo      repo.Repository
	began     time.Time
	since     time.Time // see Spec.Since

	mu         sync.Mutex
	read       []uint64 // the IDs of all files and folders that were read
	changed    []folder
	moved      []string // unread entries that were created before the backup
	suspected  []string // unread entries without a creation time, and folders that the snapshot lacks
	lacksTimes bool     // the file system has no creation times
}

// folder is a folder of the snapshot.
type folder struct {
	path  string
	entry *tree.Entry // nil if it can't be read
}

// run looks at the entries of the changed folders.
func (s *search) run(ctx context.Context, root *tree.Entry, scan Scan) {
	var skipped []string // folders whose content was left out, sorted
	r, err := tree.ReadRoot(ctx, s.repo, root)
	if err == nil && r.Coverage != nil {
		skipped = r.Coverage.Skipped
	}

	for _, at := range scan.Changed {
		_, isSkipped := slices.BinarySearch(skipped, at)
		if !isSkipped || at == "." {
			s.changed = append(s.changed, folder{at, s.lookup(ctx, root, at)})
		}
	}

	s.read = append(s.read, scan.Files...)
	slices.Sort(s.read)

	list := s.inspector.Lister()
	s.inspector.InParallel(len(s.changed), func(i int) {
		var names []string
		list(s.changed[i].path, func(name string, _ bool) bool {
			if names = append(names, name); len(names) == searchBatch {
				s.checkNames(ctx, s.changed[i], names)
				names = nil
			}
			return ctx.Err() == nil
		})

		s.checkNames(ctx, s.changed[i], names)
	})
}

// lookup returns the entry at a path below a folder. After an error it returns nil, and the entry counts as
// unread.
func (s *search) lookup(ctx context.Context, e *tree.Entry, at string) *tree.Entry {
	for name := range strings.SplitSeq(at, "/") {
		if e != nil && name != "." {
			e, _ = tree.Lookup(ctx, s.repo, e, name)
		}
	}

	return e
}

// checkNames looks for entries of a changed folder that were elsewhere when the backup began.
func (s *search) checkNames(ctx context.Context, f folder, names []string) {
	s.inspector.InParallel(len(names), func(i int) {
		at := cut.Join(f.path, names[i])
		st, err := s.inspector.Stat(at, unix.STATX_BTIME)
		if err != nil || !source.IsSince(source.Nanoseconds(st.Ctime), s.since) {
			return
		}

		hasTimes := hasCreationTime(&st)
		moved, suspected := s.classify(ctx, f, names[i], &st)

		s.mu.Lock()
		defer s.mu.Unlock()

		s.lacksTimes = s.lacksTimes || !hasTimes
		if moved && hasTimes {
			s.moved = append(s.moved, at)
		} else if moved || suspected {
			s.suspected = append(s.suspected, at)
		}
	})
}

// classify judges an entry that has changed during the backup. moved means that it wasn't read, and isn't
// known to be new. suspected means that it is a folder that the snapshot lacks under this name, so the search
// hasn't looked inside it.
func (s *search) classify(ctx context.Context, f folder, name string, st *unix.Statx_t) (moved, suspected bool) {
	isFolder := st.Mode&unix.S_IFMT == unix.S_IFDIR
	read := s.wasRead(st)
	if s.isNew(st) || (read && !isFolder) {
		return false, false
	}

	stored := s.lookup(ctx, f.entry, name)
	if isFolder {
		return !read, stored == nil
	}

	// Links, special files and files that changed while they were read are stored without an inode, so
	// their IDs can't be compared. For them, a stored entry of the same name shows that they were read.
	return stored == nil || stored.Attributes.Inode != 0, false
}

// isMissingFolder reports whether a renamed folder may be missing from the snapshot. That happens if a
// pass lists its old parent again after the move, and takes its new parent from a part. The folder
// is safe if the snapshot has its files under any name.
func (s *search) isMissingFolder(ctx context.Context, at string) bool {
	st, err := s.inspector.Stat(at, 0)
	if err != nil || s.lacksTimes || st.Mode&unix.S_IFMT != unix.S_IFDIR {
		return false
	}

	var stored, missing atomic.Bool
	list := s.inspector.Lister()

	for waiting := []string{at}; len(waiting) > 0 && !missing.Load() && ctx.Err() == nil; waiting = waiting[1:] {
		var files []string
		list(waiting[0], func(name string, isFolder bool) bool {
			if isFolder {
				waiting = append(waiting, cut.Join(waiting[0], name))
			} else {
				files = append(files, cut.Join(waiting[0], name))
			}
			return ctx.Err() == nil
		})

		s.inspector.InParallel(len(files), func(i int) {
			st, err := s.inspector.Stat(files[i], unix.STATX_BTIME)
			switch {
			case err != nil, st.Mode&unix.S_IFMT != unix.S_IFREG, s.isNew(&st):
			case s.wasRead(&st):
				stored.Store(true)
			default:
				missing.Store(true)
			}
		})
	}

	return missing.Load() || !stored.Load()
}

// wasRead reports whether a file is in the snapshot, or a folder was read, under any name.
func (s *search) wasRead(st *unix.Statx_t) bool {
	_, found := slices.BinarySearch(s.read, fileID(s.inspector, unix.Mkdev(st.Dev_major, st.Dev_minor), st.Ino))
	return found
}

// isNew reports whether an entry is known to have been created during the backup.
func (s *search) isNew(st *unix.Statx_t) bool {
	return hasCreationTime(st) && source.Nanoseconds(st.Btime) >= s.began.UnixNano()
}

func hasCreationTime(st *unix.Statx_t) bool {
	return st.Mask&unix.STATX_BTIME != 0 && st.Btime.Sec != 0
}

// markForRereading makes the next pass list the changed folders of a part, and read the moved entries.
func (s *search) markForRereading(p *storedPart) {
	for _, f := range s.changed {
		if p.within.Overlaps(f.path) {
			p.exceptions.addRelist(f.path)
		}
	}

	for _, at := range s.moved {
		if p.within.Overlaps(at) {
			p.exceptions.addReread(at)
		}
	}
}
