package kopia

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime"

	"bcm/agent/backup"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
)

// files reads the files of a repository for one restore or verification.
type files struct {
	rep   repo.DirectRepository
	packs *packs // nil if only kopia can read them
	large chan struct{}
}

func newFiles(rep repo.DirectRepository) *files {
	return &files{
		rep:   rep,
		packs: newPacks(rep),
		large: make(chan struct{}, max(3, runtime.NumCPU())),
	}
}

// largeFile is the size from which on the number of files read at once is limited.
const largeFile = 1 << 20

// enter waits for a place for a file of the given size. The caller must call the returned function
// after reading it. Each large file needs several times the size of a part in memory, whereas
// waiting for small files costs only time.
func (f *files) enter(size int64) (leave func()) {
	if size < largeFile {
		return func() {}
	}
	f.large <- struct{}{}
	return func() { <-f.large }
}

// open opens the content of a file. kopia stores a large file in parts.
func (f *files) open(ctx context.Context, id object.ID) (io.ReadCloser, error) {
	list, ok := id.IndexObjectID()
	if !ok {
		part, zipped, ok := id.ContentID()
		if ok && !zipped && !part.HasPrefix() && f.packs != nil {
			return f.packs.open(ctx, part)
		}
		return f.rep.OpenObject(ctx, id) // metadata, or in a format of old repositories
	}

	parts, err := f.partsOf(ctx, list)
	if err != nil {
		return nil, err
	}

	return &largeContent{
		ctx:   ctx,
		files: f,
		parts: parts,
	}, nil
}

// partsOf reads the list of the parts of a large file.
func (f *files) partsOf(ctx context.Context, id object.ID) ([]object.IndirectObjectEntry, error) {
	r, err := f.open(ctx, id) // a very long list has parts itself
	if err != nil {
		return nil, err
	}

	var list struct {
		Entries []object.IndirectObjectEntry `json:"entries"`
	}
	if err := errors.Join(json.NewDecoder(r).Decode(&list), r.Close()); err != nil {
		return nil, fmt.Errorf("%w: read the list of parts: %w", backup.ErrCorrupt, err)
	}

	return list.Entries, nil
}

// largeContent reads a file that consists of parts.
type largeContent struct {
	ctx   context.Context
	files *files
	parts []object.IndirectObjectEntry // not opened yet
	part  io.ReadCloser                // nil between two parts
	left  int64                        // bytes left in the part
}

// Read implements [io.Reader].
func (c *largeContent) Read(p []byte) (n int, err error) {
	for n == 0 && err == nil && len(p) > 0 {
		if c.part == nil {
			if len(c.parts) == 0 {
				return 0, io.EOF
			}
			if err := c.next(); err != nil {
				return 0, err
			}
		}

		n, err = c.part.Read(p)
		c.left -= int64(n)
		if errors.Is(err, io.EOF) {
			err = c.end()
		}
	}

	return n, err
}

// WriteTo implements [io.WriterTo]. It saves copying the parts to a buffer.
func (c *largeContent) WriteTo(w io.Writer) (all int64, err error) {
	for err == nil && (c.part != nil || len(c.parts) > 0) {
		if c.part == nil {
			if err := c.next(); err != nil {
				return all, err
			}
		}

		var n int64
		n, err = io.Copy(w, c.part)
		all += n
		c.left -= n
		if err == nil {
			err = c.end()
		}
	}

	return all, err
}

// next opens the next part.
func (c *largeContent) next() error {
	part, err := c.files.open(c.ctx, c.parts[0].Object)
	if err != nil {
		return err
	}

	c.part, c.left, c.parts = part, c.parts[0].Length, c.parts[1:]
	return nil
}

// end closes a part that was read to its end.
func (c *largeContent) end() error {
	if c.left != 0 {
		return fmt.Errorf("%w: a part of the file has another length than expected", backup.ErrCorrupt)
	}
	return c.Close()
}

// Close implements [io.Closer].
func (c *largeContent) Close() error {
	if c.part == nil {
		return nil
	}

	err := c.part.Close()
	c.part = nil
	return err
}
