package source

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/tree"
)

// In a divided backup, several readers store a huge file together, each a range of its bytes. The join then
// concatenates the ranges into one object, and reads those that are missing.

var (
	// errPostponed leaves a file out of a part.
	errPostponed = fmt.Errorf("left to further parts: %w", ErrLeftOut)
	errReplaced  = fmt.Errorf("%w: the file was replaced or has become shorter", backup.ErrNotFound)
)

// HugeFile is one state of a file that a divided backup reads in ranges, so that several readers can
// work on it.
type HugeFile struct {
	Path              string
	Inode             uint64
	Size              int64
	Changed, Modified int64  // in nanoseconds
	RangeBytes        int64  // the size of all ranges but the last; 0 until it is chosen
	Splitter          string `cbor:",omitempty"` // see splitterFor
}

// hugeFileOf describes a file.
func hugeFileOf(f *fileNode, rangeBytes int64) HugeFile {
	return HugeFile{
		Path:       f.snapshotPath(),
		Inode:      f.stat.Ino,
		Size:       f.stat.Size,
		Changed:    f.stat.Ctim.Nano(),
		Modified:   f.stat.Mtim.Nano(),
		RangeBytes: rangeBytes,
		Splitter:   f.splitter,
	}
}

// Matches reports whether the file is still in this state.
func (f HugeFile) Matches(st *unix.Stat_t) bool {
	return st.Ino == f.Inode && st.Size == f.Size && st.Ctim.Nano() == f.Changed && st.Mtim.Nano() == f.Modified
}

// Precedes reports whether st is this state of the file or a later one.
func (f HugeFile) Precedes(st *unix.Stat_t) bool {
	return st.Mode&unix.S_IFMT == unix.S_IFREG && st.Ino == f.Inode && st.Ctim.Nano() >= f.Changed
}

// RangeCount returns the number of ranges.
func (f HugeFile) RangeCount() int { return int((f.Size + f.RangeBytes - 1) / f.RangeBytes) }

// FileRange is a range of a huge file.
type FileRange struct {
	HugeFile
	Offset       int64
	AllowChanges bool // it is read even if the file is in a later state
}

// Length returns the number of bytes in the range.
func (r FileRange) Length() int64 { return min(r.RangeBytes, r.Size-r.Offset) }

// StoredRange is the result of reading a range.
type StoredRange struct {
	Object  string // empty if it wasn't read
	Changed bool   // before or after the reading, the file differed from its HugeFile
	Recent  bool   // the file had just changed, so the next backup must read it again

	Splitter string `cbor:",omitempty"` // the one that was used; readers of older versions know only one
}

// JoinedFile is a huge file with the ranges that were read.
type JoinedFile struct {
	HugeFile
	Ranges []StoredRange
}

// StoreRange stores a range of a huge file, instead of reading the source.
func (s *Source) StoreRange(
	ctx context.Context,
	w repo.RepositoryWriter,
	o Options,
	r FileRange,
) (StoredRange, error) {
	s.reader.begin(ctx, w, o)
	fd, err := s.Inspector().Open(r.Path, unix.O_NONBLOCK)
	if err != nil {
		return StoredRange{}, fmt.Errorf("%w: %s: %w", backup.ErrSource, r.Path, err)
	}
	defer func() { _ = unix.Close(fd) }() // it was only read from

	return s.reader.readRange(ctx, fd, r)
}

// readRange stores a range of an open file.
func (s *reader) readRange(ctx context.Context, fd int, r FileRange) (stored StoredRange, err error) {
	var before unix.Stat_t
	began, err := s.statAfterQuietPeriod(fd, &before)
	if err != nil {
		return stored, err
	}
	if !r.Precedes(&before) {
		return stored, errReplaced
	}

	stored.Changed = !r.Matches(&before)
	if stored.Changed && !r.AllowChanges {
		return stored, nil
	}

	noticeMappedWrites(fd, &before, s.limits.hasRemote)

	var id object.ID
	var size int64
	file := openFile{fd: fd, splitter: r.Splitter}
	if hasHoles(&before) {
		id, size, err = s.storeSparse(ctx, file, &before, r.Offset, r.Offset+r.Length())
	}

	falseHole := errors.Is(err, errFalseHole)
	if falseHole || !hasHoles(&before) {
		id, size, err = s.storeDense(ctx, file, r.Offset, r.Length())
	}
	if err != nil {
		return stored, err
	}

	stable, err := isAsBefore(fd, &before, true)
	if err != nil {
		return stored, err
	}

	stored.Changed, stored.Splitter = stored.Changed || !stable, r.Splitter
	stored.Recent = falseHole || s.justChanged(&before, began)
	if size == r.Length() {
		stored.Object = id.String()
	}

	return stored, nil
}

// postpone reports whether a file is left to additional parts, which read it in ranges. earlier is its
// entry in an earlier snapshot if it is unchanged. A file with hard links is read in one piece,
// because a restore only links names with the same object ID.
func (s *reader) postpone(f *fileNode, earlier *tree.Entry) bool {
	if !s.IsPart || f.stat.Nlink > 1 {
		return false
	}

	huge := hugeFileOf(f, 0)
	if earlier != nil {
		huge.RangeBytes = earlier.Attributes.RangeBytes
	}

	rechecksOnePiece := earlier != nil && huge.RangeBytes == 0 && !s.Full
	return !rechecksOnePiece && s.Divided.Postpone(huge)
}

// earlierRanges returns the ranges in which an unchanged file was stored, or nil. If the file is read again
// to check it, it is cut into the same ranges, so that the object IDs can be compared.
func earlierRanges(f *fileNode, earlier *tree.Entry) *JoinedFile {
	if earlier == nil || earlier.Attributes.RangeBytes <= 0 || f.size == 0 {
		return nil
	}

	huge := hugeFileOf(f, earlier.Attributes.RangeBytes)
	return &JoinedFile{HugeFile: huge, Ranges: make([]StoredRange, huge.RangeCount())}
}

// storeJoined puts a file together from its ranges, and reads those that are missing. It returns
// errReplaced if the file has to be read anew.
func (s *reader) storeJoined(
	ctx context.Context,
	f *fileNode,
	j *JoinedFile,
) (_ *snapshot.DirEntry, a attributes.Attributes, err error) {
	fd, err := f.openFD(unix.O_NONBLOCK)
	if err != nil {
		return nil, a, err
	}
	defer func() { _ = unix.Close(fd) }() // it was only read from

	var now unix.Stat_t
	if unix.Fstat(fd, &now) != nil || !j.Precedes(&now) {
		return nil, a, errReplaced
	}

	id, all, err := s.joinRanges(ctx, fd, j)
	if err != nil {
		return nil, a, err
	}

	f.applyStat(&now)
	if a, err = f.readAttributes(fd); err != nil {
		f.attributesFailed(j.Path, err)
		a.Inode = 0 // so that the next backup tries again
	}

	a.RangeBytes, a.Splitter = j.RangeBytes, j.Splitter
	a.ChangeTime, a.Needs = j.Changed, f.noteContent(fd)
	a.Class = classOf(openFile{fd: fd}, j.Size)
	if !j.Matches(&now) { // it has changed since its ranges were read
		f.modified, a.Modified = time.Unix(0, j.Modified), nil
	}
	if all.Changed || all.Recent {
		a.Inode, a.ChangeTime = 0, 0 // so that the next backup reads it again
	}
	if all.Changed {
		f.noteUnstable()
	}

	return dirEntry(&f.node, id, j.Size), a, nil
}

// joinRanges returns the object of a whole file, and what was noticed in any of its ranges.
func (s *reader) joinRanges(
	ctx context.Context,
	fd int,
	j *JoinedFile,
) (id object.ID, all StoredRange, err error) {
	ids := make([]object.ID, len(j.Ranges))
	for i, r := range j.Ranges {
		if r.Object == "" {
			missing := FileRange{HugeFile: j.HugeFile, Offset: int64(i) * j.RangeBytes}
			if r, err = s.readRange(ctx, fd, missing); err != nil {
				return id, all, err
			}
			if r.Changed || r.Object == "" {
				return id, all, errReplaced
			}
		}

		all.Changed = all.Changed || r.Changed
		all.Recent = all.Recent || r.Recent || r.Splitter != j.Splitter
		if ids[i], err = object.ParseID(r.Object); err != nil {
			return id, all, err
		}
	}

	id, err = s.writer.ConcatenateObjects(ctx, ids, repo.ConcatenateOptions{Compressor: compression})
	return id, all, err
}
