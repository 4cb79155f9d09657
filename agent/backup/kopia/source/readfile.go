package source

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"sync"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/fileclass"
)

var errNotRegular = errors.New("no longer a regular file")

// changedWhileRead is the warning for a file whose stored content may be a mix of two states.
const changedWhileRead = "it changed while it was read"

// bufferSize is how much of a file is read at once.
const bufferSize = 128 << 10

var buffers = sync.Pool{New: func() any {
	b := make([]byte, bufferSize)
	return &b
}}

// openFile is a file that is being read.
type openFile struct {
	fd       int
	splitter string             // see splitterFor
	sampler  *fileclass.Sampler // nil if only a part is read
}

// FileOptions returns the options for storing file content.
func FileOptions(splitter string) object.WriterOptions {
	return object.WriterOptions{
		Splitter:           splitter,
		Description:        "FILE",
		Compressor:         compression,
		MetadataCompressor: compression,
		AsyncWrites:        1,
	}
}

// store reads a file and stores it in the repository. If the file changes in the meantime,
// store reads it again. If it changes every time, store adds a warning. ranges is nil unless the file
// is put together from ranges.
func (s *reader) store(
	ctx context.Context,
	f *fileNode,
	ranges *JoinedFile,
) (e *snapshot.DirEntry, a attributes.Attributes, err error) {
	free, err := s.limits.reserveMemory(ctx, f.size)
	if err != nil {
		return nil, a, err
	}
	defer free()

	err = f.tryTwice(func() (err error) {
		e, a, err = s.storeUntilStable(ctx, f, ranges)
		return err
	})

	return e, a, err
}

func (s *reader) storeUntilStable(
	ctx context.Context,
	f *fileNode,
	ranges *JoinedFile,
) (*snapshot.DirEntry, attributes.Attributes, error) {
	if s.Stopping() { // many files may have waited for their turn
		return nil, attributes.Attributes{}, backup.ErrCanceled
	}

	if ranges != nil {
		if e, a, err := s.storeJoined(ctx, f, ranges); !errors.Is(err, errReplaced) {
			return e, a, err
		}
	}

	for readsLeft := maxReads(f.size); ; readsLeft-- {
		id, size, a, stable, err := s.storeOnce(ctx, f)
		if err != nil {
			return nil, a, err
		}
		if !stable && readsLeft > 1 {
			continue
		}

		if !stable {
			a.Inode, a.ChangeTime = 0, 0 // so that the next backup reads it again
			f.noteUnstable()
		}

		return dirEntry(&f.node, id, size), a, nil
	}
}

// maxReads returns how often a file is read that changes while it is read. Large ones are read
// less often, because they take long and would change again.
func maxReads(size int64) int {
	if size < 16<<20 {
		return 4
	}
	return 2
}

// storeOnce reads a file once and reports whether it stayed unchanged.
func (s *reader) storeOnce(
	ctx context.Context,
	f *fileNode,
) (id object.ID, size int64, a attributes.Attributes, stable bool, err error) {
	s.TestHook()
	fd, err := f.openFD(unix.O_NONBLOCK)
	if err != nil {
		return id, 0, a, false, err
	}
	defer func() { _ = unix.Close(fd) }() // it was only read from

	var before unix.Stat_t
	began, err := s.statAfterQuietPeriod(fd, &before)
	if err != nil {
		return id, 0, a, false, f.statError(err)
	}

	if before.Mode&unix.S_IFMT != unix.S_IFREG {
		return id, 0, a, false, fmt.Errorf("%s: %w", f.snapshotPath(), errNotRegular)
	}

	noticeMappedWrites(fd, &before, f.remote)
	s.recordOpened(inodeOf(&f.stat), inodeOf(&before))
	f.applyStat(&before)
	a, attributesErr := f.readAttributes(fd)
	a.Splitter = f.splitter

	file := openFile{fd, f.splitter, &fileclass.Sampler{}}
	id, size, err = s.storeContent(ctx, file, &before)
	if errors.Is(err, errFalseHole) {
		a.Inode, a.ChangeTime = 0, 0 // the next backup finds the true holes
		file.sampler = nil
		id, size, err = s.storeDense(ctx, file, 0, -1)
	}

	if err != nil {
		return id, 0, a, false, err
	}

	a.Needs, a.Class = f.noteContent(fd), classOf(file, size)

	// One request has read a small file, so it isn't worth another. The next backup sees a change.
	stable, err = isAsBefore(fd, &before, size >= bufferSize)
	if err != nil {
		return id, 0, a, false, f.statError(err)
	}

	if attributesErr != nil {
		f.attributesFailed(f.snapshotPath(), attributesErr)
	}
	if attributesErr != nil || s.justChanged(&before, began) {
		a.Inode, a.ChangeTime = 0, 0 // so that the next backup reads it again
	}

	return id, size, a, stable && size == before.Size, nil
}

// statAfterQuietPeriod returns the state of a file before it is read. If the file has just changed,
// it waits for a moment: another change could get the same timestamp and remain unnoticed.
func (s *reader) statAfterQuietPeriod(fd int, st *unix.Stat_t) (began time.Time, err error) {
	began = time.Now()
	if err := unix.Fstat(fd, st); err != nil {
		return began, err
	}
	if st.Ctim.Nsec == 0 || !s.justChanged(st, began) {
		return began, nil
	}

	time.Sleep(s.CtimeResolution)
	began = time.Now()
	return began, unix.Fstat(fd, st)
}

// justChanged reports whether a file changed so recently that a later change may get the same
// timestamp.
func (s *reader) justChanged(st *unix.Stat_t, began time.Time) bool {
	tick := s.CtimeResolution
	if st.Ctim.Nsec == 0 { // the file system stores whole seconds only
		tick = 2 * time.Second
	}
	return began.Sub(time.Unix(st.Ctim.Unix())) < tick
}

// storeContent stores the content of an open file.
func (s *reader) storeContent(ctx context.Context, file openFile, st *unix.Stat_t) (object.ID, int64, error) {
	if hasHoles(st) {
		return s.storeSparse(ctx, file, st, 0, math.MaxInt64)
	}
	if s.limits.hasRemote && st.Size < writerMemory {
		return s.storeSmall(ctx, file, st.Size)
	}

	return s.storeRange(ctx, file, -1)
}

// storeRange stores the next length bytes of an open file, or all if length is negative.
func (s *reader) storeRange(ctx context.Context, file openFile, length int64) (object.ID, int64, error) {
	out := s.writer.NewObjectWriter(ctx, FileOptions(file.splitter))
	defer func() { _ = out.Close() }()

	n, err := s.copy(ctx, file.sampled(out), file.fd, length)
	if err != nil {
		return object.EmptyID, n, err
	}

	id, err := out.Result()
	return id, n, err
}

// StoreData stores data as the content of a file. See [FileOptions] for the splitter.
func StoreData(ctx context.Context, w repo.RepositoryWriter, splitter string, data []byte) (object.ID, error) {
	options := FileOptions(splitter)
	options.AsyncWrites = 0

	out := w.NewObjectWriter(ctx, options)
	defer func() { _ = out.Close() }()
	if _, err := out.Write(data); err != nil {
		return object.EmptyID, err
	}

	return out.Result()
}

// copy copies the next length bytes of an open file, or all if length is negative.
func (s *reader) copy(ctx context.Context, out io.Writer, fd int, length int64) (int64, error) {
	return s.copyExpecting(ctx, out, fd, length, -1)
}

// copyExpecting is like copy for a file that probably ends after size bytes. A read that ends there
// although it had room for more counts as the end of the file, which saves a round trip.
func (s *reader) copyExpecting(ctx context.Context, out io.Writer, fd int, length, size int64) (int64, error) {
	buf := buffers.Get().(*[]byte)
	defer buffers.Put(buf)

	var done int64
	for length < 0 || done < length {
		if s.Stopping() {
			return done, backup.ErrCanceled
		}
		if ctx.Err() != nil {
			return done, context.Cause(ctx)
		}

		piece := *buf
		if length >= 0 {
			piece = piece[:min(int64(len(piece)), length-done)]
		}

		n, err := unix.Read(fd, piece)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return done, &os.PathError{Op: "read", Err: err}
		}
		if n == 0 {
			break
		}
		if _, err := out.Write(piece[:n]); err != nil {
			return done, err
		}

		s.Meter.AddDone(0, int64(n))
		done += int64(n)
		s.TestHook()
		if done == size && n < len(piece) {
			break
		}
	}

	return done, nil
}
