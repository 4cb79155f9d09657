package source

import (
	"context"
	"encoding/binary"
	"hash/maphash"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"bcm/internal/filename"
)

// If a file is moved during a backup from a directory that hasn't been read yet to one that
// has, the backup contains neither name of it. So at the end, the backup looks for such files.

// inodeID tells apart equal inode numbers on different file systems. It is a hash, because a backup
// keeps one for each file in memory.
type inodeID uint64

var inodeSeed = maphash.MakeSeed()

func inodeOf(st *unix.Stat_t) inodeID {
	return inodeID(maphash.Comparable(inodeSeed, [2]uint64{st.Dev, st.Ino}))
}

func inodeOfStatx(st *unix.Statx_t) inodeID {
	return inodeOf(&unix.Stat_t{Dev: unix.Mkdev(st.Dev_major, st.Dev_minor), Ino: st.Ino})
}

// seenDir is the state of a directory when it was read.
type seenDir struct {
	rel     string
	changed int64
	inode   inodeID
}

// seenDirNumbers is the length of an encoded seenDir without its path.
const seenDirNumbers = 16

// encode begins with the path, so that neighbours on disk stay together when the records are sorted.
func (d seenDir) encode() string {
	record := binary.BigEndian.AppendUint64([]byte(d.rel), uint64(d.inode))
	return string(binary.BigEndian.AppendUint64(record, uint64(d.changed)))
}

func decodeSeenDir(record string) seenDir {
	rel := record[:len(record)-seenDirNumbers]
	numbers := []byte(record[len(rel):])

	return seenDir{
		rel:     rel,
		changed: int64(binary.BigEndian.Uint64(numbers[8:])),
		inode:   inodeID(binary.BigEndian.Uint64(numbers)),
	}
}

// recordDir records a directory that is about to be read.
func (s *reader) recordDir(d *dirNode) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.seenDirs.Add(seenDir{d.rel, d.stat.Ctim.Nano(), inodeOf(&d.stat)}.encode()); err != nil {
		s.fail(err)
	}
}

// recordListed records an entry found in a directory, whether it is excluded or not.
func (s *reader) recordListed(inode inodeID) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.listedInodes.Add(uint64(inode)); err != nil {
		s.fail(err)
	}
}

// closeSeen frees the temporary files with the directories and inodes that were seen.
func (s *reader) closeSeen() {
	if s.seenDirs != nil {
		s.seenDirs.Close()
		s.listedInodes.Close()
	}
}

// eachSeenDirs calls visit with one group of the recorded directories after the other.
func (s *reader) eachSeenDirs(visit func([]seenDir)) {
	var group []seenDir
	for record, err := range s.seenDirs.All() {
		if err != nil {
			s.fail(err)
			return
		}

		if group = append(group, decodeSeenDir(record)); len(group) >= s.HugeFolder {
			visit(group)
			group = group[:0]
		}
	}

	visit(group)
}

// recordVanished records an entry that was found in a directory but was gone when it was to be
// read.
func (s *reader) recordVanished(inode inodeID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.vanishedInodes[inode] = true
}

// recordOpened records the inode that was opened for a listed entry. If it is another one, the
// listed inode counts as missed.
func (s *reader) recordOpened(found, inode inodeID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if found != inode {
		s.vanishedInodes[found] = true
	}

	delete(s.vanishedInodes, inode)
}

// findMoved returns a directory into which files were moved during the backup, so that the backup
// hasn't read them.
func (s *reader) findMoved(ctx context.Context) (folder string, found bool) {
	entered := map[inodeID]bool{}
	var changed []string
	dirMoved := false // a directory was moved or replaced
	var mu sync.Mutex
	check := func(seen seenDir) {
		if ctx.Err() != nil {
			return
		}

		fd, inside := s.locateOnDisk(seen.rel)
		var st unix.Stat_t
		exists := fd >= 0 && unix.Fstatat(fd, inside, &st, unix.AT_SYMLINK_NOFOLLOW) == nil

		mu.Lock()
		defer mu.Unlock()

		if !exists || inodeOf(&st) != seen.inode {
			dirMoved = true
		} else if st.Ctim.Nano() != seen.changed {
			changed = append(changed, seen.rel)
		}
	}

	s.eachSeenDirs(func(group []seenDir) {
		s.limits.forEach(len(group), func(i int) { check(group[i]) })
	})

	slices.Sort(changed)
	if dirMoved {
		s.eachSeenDirs(func(group []seenDir) {
			for _, seen := range group {
				entered[seen.inode] = true
			}
		})

		changed = s.topFolders()
	}

	for _, rel := range changed {
		fd, inside := s.locateOnDisk(rel)
		if fd >= 0 && s.hasUnread(ctx, fd, inside, entered) {
			return rel, true
		}
	}

	return "", false
}

// topFolders returns the top directories of the source.
func (s *reader) topFolders() []string {
	if s.source.singleDir {
		return []string{"."}
	}

	var all []string
	for _, t := range s.source.sourcePaths {
		all = append(all, filename.Stored(t.name))
	}

	return all
}

// locateOnDisk returns an open directory and a path in it for a directory of the snapshot.
func (s *reader) locateOnDisk(rel string) (fd int, inside string) {
	paths := s.source.sourcePaths
	if !s.source.singleDir {
		name, rest, _ := strings.Cut(rel, "/")
		i := slices.IndexFunc(paths, func(t sourcePath) bool { return filename.Stored(t.name) == name })
		if i < 0 {
			return -1, ""
		}

		paths, rel = paths[i:], path.Join(".", rest)
	}

	parts := strings.Split(rel, "/")
	for i, part := range parts {
		if name, err := filename.OnDisk(part); err == nil {
			parts[i] = name
		}
	}

	return int(paths[0].fd.Fd()), path.Join(parts...)
}

// hasUnread reports whether a directory, or one of the entered directories below it, contains
// an unread file.
func (s *reader) hasUnread(ctx context.Context, in int, inside string, entered map[inodeID]bool) bool {
	fd, err := unix.Openat(in, inside, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}

	f := os.NewFile(uintptr(fd), inside)
	defer func() { _ = f.Close() }() // it was only read from

	for ctx.Err() == nil {
		names, err := f.Readdirnames(readdirBatch)
		for i, st := range s.statAll(fd, names) {
			if st.Mask == 0 {
				continue
			}

			wasEntered := entered[inodeOfStatx(&st)] && st.Mode&unix.S_IFMT == unix.S_IFDIR
			if s.isUnread(&st) {
				return true
			}
			if wasEntered && s.hasUnread(ctx, fd, names[i], entered) {
				return true
			}
		}

		if err != nil { // usually io.EOF
			return false
		}
	}

	return false
}

// statAll returns the states of names in an open directory. A state is empty if it can't be read.
func (s *reader) statAll(dir int, names []string) []unix.Statx_t {
	states := make([]unix.Statx_t, len(names))
	s.limits.forEach(len(names), func(i int) {
		_ = unix.Statx(dir, names[i], unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS|unix.STATX_BTIME, &states[i])
	})

	return states
}

// isUnread reports whether a file existed elsewhere when the backup began and wasn't read there.
// It is always false on file systems without creation times.
func (s *reader) isUnread(st *unix.Statx_t) bool {
	created := time.Unix(st.Btime.Sec, int64(st.Btime.Nsec))
	changed := time.Unix(st.Ctime.Sec, int64(st.Ctime.Nsec))
	mayHaveMoved := created.Before(s.began) && !changed.Before(s.began.Add(-s.CtimeResolution))
	if !mayHaveMoved || st.Mask&unix.STATX_BTIME == 0 {
		return false
	}

	id := inodeOfStatx(st)
	listed, err := s.listedInodes.Contains(uint64(id))
	if err != nil {
		s.fail(err)
	}

	return !listed || s.vanishedInodes[id]
}
