package filedata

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

// Reader reads the files of a repository for one restore or verification.
type Reader struct {
	rep        repo.DirectRepository
	packs      *packReader // nil if only kopia can read them
	largeSlots chan struct{}
}

// NewReader returns a reader of the files in a repository. It is safe for concurrent use.
func NewReader(rep repo.DirectRepository) *Reader {
	return &Reader{
		rep:        rep,
		packs:      newPackReader(rep),
		largeSlots: make(chan struct{}, max(3, runtime.NumCPU())),
	}
}

// LargeFileSize is the minimum size of the files of which only a few are read at once.
const LargeFileSize = 1 << 20

// Reserve waits until a file of the given size may be read. The caller must call release after
// reading it. Only large files wait, because each needs several times the size of a part in memory.
func (r *Reader) Reserve(size int64) (release func()) {
	if size < LargeFileSize {
		return func() {}
	}
	r.largeSlots <- struct{}{}
	return func() { <-r.largeSlots }
}

// Open opens the content of a file. kopia stores a large file in parts.
func (r *Reader) Open(ctx context.Context, id object.ID) (io.ReadCloser, error) {
	list, ok := id.IndexObjectID()
	if !ok {
		part, compressed, ok := id.ContentID()
		if ok && !compressed && !part.HasPrefix() && r.packs != nil {
			return r.packs.open(ctx, part)
		}
		return r.rep.OpenObject(ctx, id) // metadata, or in a format of old repositories
	}

	parts, err := r.readPartList(ctx, list)
	if err != nil {
		return nil, err
	}

	return &multipartReader{
		ctx:    ctx,
		reader: r,
		parts:  parts,
	}, nil
}

// readPartList reads the list of the parts of a large file.
func (r *Reader) readPartList(ctx context.Context, id object.ID) ([]object.IndirectObjectEntry, error) {
	encoded, err := r.Open(ctx, id) // a very long list has parts itself
	if err != nil {
		return nil, err
	}

	var list struct {
		Entries []object.IndirectObjectEntry `json:"entries"`
	}
	if err := errors.Join(json.NewDecoder(encoded).Decode(&list), encoded.Close()); err != nil {
		return nil, fmt.Errorf("%w: read the list of parts: %w", backup.ErrCorrupt, err)
	}

	return list.Entries, nil
}

// multipartReader reads a file that consists of parts.
type multipartReader struct {
	ctx       context.Context
	reader    *Reader
	parts     []object.IndirectObjectEntry // not opened yet
	part      io.ReadCloser                // nil between two parts
	remaining int64                        // bytes left in the part
}

// Read implements [io.Reader].
func (c *multipartReader) Read(p []byte) (n int, err error) {
	for n == 0 && err == nil && len(p) > 0 {
		if c.part == nil {
			if len(c.parts) == 0 {
				return 0, io.EOF
			}
			if err := c.openNextPart(); err != nil {
				return 0, err
			}
		}

		n, err = c.part.Read(p)
		c.remaining -= int64(n)
		if errors.Is(err, io.EOF) {
			err = c.closePart()
		}
	}

	return n, err
}

// WriteTo implements [io.WriterTo]. It saves copying the parts to a buffer.
func (c *multipartReader) WriteTo(w io.Writer) (total int64, err error) {
	for err == nil && (c.part != nil || len(c.parts) > 0) {
		if c.part == nil {
			if err := c.openNextPart(); err != nil {
				return total, err
			}
		}

		var n int64
		n, err = io.Copy(w, c.part)
		total += n
		c.remaining -= n
		if err == nil {
			err = c.closePart()
		}
	}

	return total, err
}

// openNextPart opens the next part.
func (c *multipartReader) openNextPart() error {
	part, err := c.reader.Open(c.ctx, c.parts[0].Object)
	if err != nil {
		return err
	}

	c.part = part
	c.remaining = c.parts[0].Length
	c.parts = c.parts[1:]

	return nil
}

// closePart closes a part that was read to its end.
func (c *multipartReader) closePart() error {
	if c.remaining != 0 {
		return fmt.Errorf("%w: a part of the file has another length than expected", backup.ErrCorrupt)
	}
	return c.Close()
}

// Close implements [io.Closer].
func (c *multipartReader) Close() error {
	if c.part == nil {
		return nil
	}

	err := c.part.Close()
	c.part = nil
	return err
}
