package tree

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
)

// objectReader reads the text of a directory at any position. kopia keeps the block that was read
// last, so each sequential reader needs an objectReader of its own. Readers of objects hold only
// memory, and need not be closed.
type objectReader struct {
	ctx    context.Context
	rep    repo.Repository
	dir    *Entry
	opened object.Reader // nil before the first read and after an error
}

// openDirectory opens the object of a directory, and returns its length in bytes.
func openDirectory(ctx context.Context, rep repo.Repository, dir *Entry) (*objectReader, int64, error) {
	if dir.Type != snapshot.EntryTypeDirectory {
		return nil, 0, fmt.Errorf("%w: %s: %w", backup.ErrNotFound, dir.Name, errNoDir)
	}

	r := &objectReader{ctx: ctx, rep: rep, dir: dir}
	length, err := provider.Retry(ctx, func() (int64, error) {
		if err := r.open(); err != nil {
			return 0, err
		}
		return r.opened.Length(), nil
	})

	return r, length, err
}

func (r *objectReader) open() (err error) {
	if r.opened == nil {
		r.opened, err = r.rep.OpenObject(r.ctx, r.dir.ObjectID)
	}
	return provider.ClassifyRead(err)
}

// clone returns an independent reader of the same object.
func (r *objectReader) clone() *objectReader {
	return &objectReader{
		ctx: r.ctx,
		rep: r.rep,
		dir: r.dir,
	}
}

// ReadAt implements io.ReaderAt, but is not safe for concurrent use. p must lie within the object.
func (r *objectReader) ReadAt(p []byte, offset int64) (int, error) {
	if r.ctx.Err() != nil { // cached blocks can be read without a request that would notice it
		return 0, provider.Classify(context.Cause(r.ctx))
	}

	return provider.Retry(r.ctx, func() (int, error) {
		if err := r.open(); err != nil {
			return 0, err
		}

		_, err := r.opened.Seek(offset, io.SeekStart)
		if err == nil {
			_, err = io.ReadFull(r.opened, p)
		}
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}

		if err != nil {
			r.opened = nil
			return 0, provider.ClassifyRead(err)
		}

		return len(p), nil
	})
}

// read returns the text between two positions.
func (r *objectReader) read(from, to int64) ([]byte, error) {
	text := make([]byte, to-from)
	_, err := r.ReadAt(text, from)
	return text, err
}

// wrap classifies an error and adds the name of the directory to it.
func (r *objectReader) wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("directory %s: %w", r.dir.Name, provider.ClassifyRead(err))
}
