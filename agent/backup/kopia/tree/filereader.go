package tree

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
)

// Restores and verifications decrypt and decompress the contents of packs themselves, because kopia's
// own functions copy them several times. For formats that this code doesn't know, it calls kopia.

// FileReader reads the files of a repository for one restore or verification.
type FileReader struct {
	rep        repo.DirectRepository
	packs      *packReader // nil if only kopia can read them
	largeSlots chan struct{}
}

// NewFileReader returns a reader of the files in a repository. It is safe for concurrent use.
func NewFileReader(rep repo.DirectRepository) *FileReader {
	return &FileReader{
		rep:        rep,
		packs:      newPackReader(rep),
		largeSlots: make(chan struct{}, max(3, runtime.NumCPU())),
	}
}

// LargeFileSize is the minimum size of the files of which only a few are read at once.
const LargeFileSize = 1 << 20

// Reserve waits until a file of the given size may be read. The caller must call release after
// reading it. Only large files wait, because each needs several times the size of a chunk in
// memory.
func (r *FileReader) Reserve(size int64) (release func()) {
	if size < LargeFileSize {
		return func() {}
	}
	r.largeSlots <- struct{}{}
	return func() { <-r.largeSlots }
}

// Open opens the content of a file. kopia stores a large file in chunks.
func (r *FileReader) Open(ctx context.Context, id object.ID) (io.ReadCloser, error) {
	list, ok := id.IndexObjectID()
	if !ok {
		chunk, compressed, ok := id.ContentID()
		if ok && !compressed && !chunk.HasPrefix() && r.packs != nil {
			return r.packs.open(ctx, chunk)
		}
		return r.rep.OpenObject(ctx, id) // metadata, or in a format of old repositories
	}

	chunks, err := r.Chunks(ctx, list)
	if err != nil {
		return nil, err
	}

	return &chunkReader{
		ctx:    ctx,
		reader: r,
		chunks: chunks,
	}, nil
}

// Chunks reads the list of the chunks of a large file.
func (r *FileReader) Chunks(ctx context.Context, id object.ID) ([]object.IndirectObjectEntry, error) {
	encoded, err := r.Open(ctx, id) // a very long list has chunks itself
	if err != nil {
		return nil, err
	}

	var list struct {
		Entries []object.IndirectObjectEntry `json:"entries"`
	}
	if err := errors.Join(json.NewDecoder(encoded).Decode(&list), encoded.Close()); err != nil {
		return nil, fmt.Errorf("%w: read the list of chunks: %w", backup.ErrCorrupt, err)
	}

	return list.Entries, nil
}

// chunkReader reads a file that consists of chunks.
type chunkReader struct {
	ctx       context.Context
	reader    *FileReader
	chunks    []object.IndirectObjectEntry // not opened yet
	chunk     io.ReadCloser                // nil between two chunks
	remaining int64                        // bytes left in the chunk
}

// Read implements [io.Reader].
func (c *chunkReader) Read(p []byte) (n int, err error) {
	for n == 0 && err == nil && len(p) > 0 {
		if c.chunk == nil {
			if len(c.chunks) == 0 {
				return 0, io.EOF
			}
			if err := c.openNextChunk(); err != nil {
				return 0, err
			}
		}

		n, err = c.chunk.Read(p)
		c.remaining -= int64(n)
		if errors.Is(err, io.EOF) {
			err = c.closeChunk()
		}
	}

	return n, err
}

// WriteTo implements [io.WriterTo]. It saves copying the chunks to a buffer.
func (c *chunkReader) WriteTo(w io.Writer) (total int64, err error) {
	for err == nil && (c.chunk != nil || len(c.chunks) > 0) {
		if c.chunk == nil {
			if err := c.openNextChunk(); err != nil {
				return total, err
			}
		}

		var n int64
		n, err = io.Copy(w, c.chunk)
		total += n
		c.remaining -= n
		if err == nil {
			err = c.closeChunk()
		}
	}

	return total, err
}

// openNextChunk opens the next chunk.
func (c *chunkReader) openNextChunk() error {
	chunk, err := c.reader.Open(c.ctx, c.chunks[0].Object)
	if err != nil {
		return err
	}

	c.chunk = chunk
	c.remaining = c.chunks[0].Length
	c.chunks = c.chunks[1:]

	return nil
}

// closeChunk closes a chunk that was read to its end.
func (c *chunkReader) closeChunk() error {
	if c.remaining != 0 {
		return fmt.Errorf("%w: a chunk of the file has another length than expected", backup.ErrCorrupt)
	}
	return c.Close()
}

// Close implements [io.Closer].
func (c *chunkReader) Close() error {
	if c.chunk == nil {
		return nil
	}

	err := c.chunk.Close()
	c.chunk = nil
	return err
}
