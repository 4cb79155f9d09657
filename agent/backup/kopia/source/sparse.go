package source

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"golang.org/x/sys/unix"
)

// minHoleSize is the minimum size of a hole that isn't read.
const minHoleSize = 4 << 20

// hasHoles reports whether a file may have a hole that is worth skipping.
func hasHoles(st *unix.Stat_t) bool { return 512*st.Blocks < st.Size-minHoleSize }

// storeSparse stores a file with holes from one offset up to another, or to its end. Instead of
// reading the holes, it refers to objects with zeros that are stored once. Unless the holes are
// trusted, it checks that they contain only zeros.
func (s *reader) storeSparse(
	ctx context.Context, file openFile, st *unix.Stat_t, from, to int64,
) (object.ID, int64, error) {
	fd := file.fd
	trusted := trustsHoles(fileSystemOf(fd), time.Since(time.Unix(st.Ctim.Unix())))

	var parts []object.ID
	at := from
	for {
		data, err := unix.Seek(fd, at, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) { // no more data
			data, err = unix.Seek(fd, 0, unix.SEEK_END)
		}
		if err != nil {
			return object.EmptyID, at, err
		}

		data = min(data, to)
		if hole := (data - at) / minHoleSize * minHoleSize; hole > 0 {
			if err := s.skipHole(ctx, fd, at, hole, trusted); err != nil {
				return object.EmptyID, at, err
			}

			ids, err := s.zeros.forSize(ctx, hole)
			if err != nil {
				return object.EmptyID, at, err
			}

			parts = append(parts, ids...)
			at += hole
		}

		id, n, err := s.storeUntilHole(ctx, file, at, data, to)
		if err != nil {
			return object.EmptyID, at, err
		}
		if n == 0 {
			break
		}

		parts = append(parts, id)
		at += n
	}

	if len(parts) == 0 {
		id, err := s.emptyObject()
		return id, 0, err
	}

	id, err := s.writer.ConcatenateObjects(ctx, parts, repo.ConcatenateOptions{Compressor: compression})
	return id, at - from, err
}

// storeUntilHole stores the part of a file from the offset from up to the first large hole after
// the offset beyond, but at most up to limit.
func (s *reader) storeUntilHole(
	ctx context.Context, file openFile, from, beyond, limit int64,
) (object.ID, int64, error) {
	end, err := endOfData(file.fd, beyond, limit)
	if err != nil {
		return object.EmptyID, 0, err
	}
	if end = min(end, limit); end <= from {
		return object.EmptyID, 0, nil
	}

	return s.storeDense(ctx, file, from, end-from)
}

// endOfData returns where the next large hole begins, or the end of the file. It doesn't search
// beyond limit.
func endOfData(fd int, from, limit int64) (int64, error) {
	for from < limit {
		hole, err := unix.Seek(fd, from, unix.SEEK_HOLE)
		if errors.Is(err, unix.ENXIO) {
			return unix.Seek(fd, 0, unix.SEEK_END)
		}
		if err != nil {
			return 0, err
		}

		next, err := unix.Seek(fd, hole, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) { // the hole reaches to the end of the file
			return hole, nil
		}
		if err != nil || next-hole >= minHoleSize {
			return hole, err
		}

		from = next
	}

	return limit, nil
}

// zeroObjects creates objects that contain only zeros, one for each power of two times
// minHoleSize.
type zeroObjects struct {
	writer repo.RepositoryWriter

	mu  sync.Mutex
	ids []object.ID // of minHoleSize << i bytes
}

// forSize returns objects with size zeros in total. size must be a multiple of minHoleSize.
func (z *zeroObjects) forSize(ctx context.Context, size int64) ([]object.ID, error) {
	z.mu.Lock()
	defer z.mu.Unlock()

	var ids []object.ID
	for i, left := 0, size/minHoleSize; left > 0; i, left = i+1, left>>1 {
		if i == len(z.ids) {
			if err := z.grow(ctx); err != nil {
				return nil, err
			}
		}

		if left&1 == 1 {
			ids = append(ids, z.ids[i])
		}
	}

	return ids, nil
}

func (z *zeroObjects) grow(ctx context.Context) error {
	if n := len(z.ids); n > 0 {
		half := z.ids[n-1]
		id, err := z.writer.ConcatenateObjects(
			ctx,
			[]object.ID{half, half},
			repo.ConcatenateOptions{Compressor: compression},
		)

		z.ids = append(z.ids, id)
		return err
	}

	id, err := StoreData(ctx, z.writer, "", make([]byte, minHoleSize))
	z.ids = append(z.ids, id)
	return err
}
