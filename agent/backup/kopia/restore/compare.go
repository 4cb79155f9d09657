package restore

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/kopia/kopia/repo"

	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/stall"
)

// compareBlock is how many bytes of a file are compared at once.
const compareBlock = 64 << 10

// contentTest reports whether a file on disk has the content of an entry. A file that can't be read differs.
type contentTest func(e *tree.Entry, found io.ReadSeeker) bool

// newContentTest returns a test that downloads nothing for most equal files.
func newContentTest(ctx context.Context, rep repo.DirectRepository, files *tree.FileReader) (contentTest, error) {
	objectIDOf, err := source.NewObjectIDFunc(ctx, rep)
	if err != nil {
		return nil, err
	}

	return func(e *tree.Entry, found io.ReadSeeker) bool {
		id, err := objectIDOf(watchedReader{ctx, found}, e)
		if err == nil && id == e.ObjectID {
			return true
		}

		// Another ID proves nothing. For example, the ID of a sparse file depends on its holes.
		if _, err := found.Seek(0, io.SeekStart); err != nil {
			return false
		}

		defer files.Reserve(e.FileSize)()
		stored := files.Open(ctx, e.ObjectID)
		defer func() { _ = stored.Close() }() // it was only read from

		return sameBytes(watchedReader{ctx, found}, stored, e.FileSize)
	}, nil
}

// sameBytes reports whether two readers have the same content of a size. It stops at the first difference.
func sameBytes(a, b io.Reader, size int64) bool {
	blockA := make([]byte, compareBlock)
	blockB := make([]byte, compareBlock)

	for ; size > 0; size -= compareBlock {
		n := min(size, compareBlock)
		_, errA := io.ReadFull(a, blockA[:n])
		_, errB := io.ReadFull(b, blockB[:n])
		if errors.Join(errA, errB) != nil || !bytes.Equal(blockA[:n], blockB[:n]) {
			return false
		}
	}

	return true
}

// watchedReader lets a restore be cancelled while it reads a large file, and keeps it from counting as stalled.
type watchedReader struct {
	ctx  context.Context
	file io.Reader
}

func (r watchedReader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}

	stall.Of(r.ctx).Moved()
	return r.file.Read(p)
}
