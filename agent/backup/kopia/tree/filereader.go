package tree

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"runtime"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/readahead"
)

const (
	// LargeFileSize is the minimum size of the files of which only a few are read at once.
	LargeFileSize = 1 << 20

	// A file has a queue of its own if it is so large, or if the common one is so long.
	ownQueueSize = 32 << 20
	longQueue    = 100_000
)

// FileReader reads the files of a repository for one operation. It is safe for concurrent use.
type FileReader struct {
	rep        repo.DirectRepository
	packs      *packReader // nil if only kopia can read them
	source     readahead.Source
	queue      *readahead.Queue // of the expected files
	largeSlots chan struct{}
}

// NewFileReader returns a reader for the operation of ctx. It must be closed after its files.
func NewFileReader(ctx context.Context, rep repo.DirectRepository) *FileReader {
	source := provider.PackSource(ctx, rep.BlobReader())
	return &FileReader{
		rep:        rep,
		packs:      newPackReader(rep),
		source:     source,
		queue:      readahead.NewQueue(ctx, source, readahead.ToTheEnd),
		largeSlots: make(chan struct{}, max(3, runtime.NumCPU())),
	}
}

// Volumes returns the number of volumes from which it reads at once.
func (r *FileReader) Volumes() int { return r.source.Volumes }

// Close ends the reading ahead.
func (r *FileReader) Close() { r.queue.Close() }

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

// Open returns the content of a file or link. Its reads report all errors.
func (r *FileReader) Open(ctx context.Context, id object.ID) *File {
	return &File{ctx: ctx, reader: r, id: id}
}

// Expect is like Open for one of many entries, which are read ahead in the order of the calls.
func (r *FileReader) Expect(ctx context.Context, e *Entry) *File {
	f := r.Open(ctx, e.ObjectID)
	if e.FileSize < ownQueueSize && r.queue.Len() < longQueue && f.load() == nil {
		for range f.chunks {
			f.expectNext(r.queue)
		}
	}

	return f
}

// Chunks reads the list of the chunks of a large file.
func (r *FileReader) Chunks(ctx context.Context, id object.ID) (all []object.IndirectObjectEntry, _ error) {
	err := r.EachChunk(ctx, id, func(c object.IndirectObjectEntry) bool {
		all = append(all, c)
		return true
	})
	if err != nil {
		return nil, err
	}

	return all, nil
}

// EachChunk is like [FileReader.Chunks], but needs little memory. It stops when yield returns false.
func (r *FileReader) EachChunk(ctx context.Context, id object.ID, yield func(object.IndirectObjectEntry) bool) error {
	encoded := r.Open(ctx, id) // a very long list has chunks itself
	defer encoded.Close()

	list := json.NewDecoder(encoded)
	token, err := list.Token()
	for err == nil && token != json.Delim('[') {
		token, err = list.Token()
	}

	for err == nil && list.More() {
		var c object.IndirectObjectEntry
		err = list.Decode(&c)
		if err == nil && !yield(c) {
			return nil
		}
	}

	_, end := list.Token()
	if err != nil || end != nil { // More hides errors
		return fmt.Errorf("%w: read the list of chunks: %w", backup.ErrCorrupt, cmp.Or(err, end))
	}

	return nil
}

// Check reads chunks, and calls done with the result of each.
func (r *FileReader) Check(
	ctx context.Context, chunks []object.IndirectObjectEntry, done func(object.IndirectObjectEntry, error),
) {
	f := &File{ctx: ctx, reader: r, chunks: chunks}
	defer f.Close()

	for i := 0; i < len(chunks) && ctx.Err() == nil; i++ {
		err := f.openNext()
		if err == nil {
			_, err = f.discardChunk()
		}

		done(chunks[i], err)
	}
}

// packed returns the content of an object, if this package reads it from its pack. kopia reads metadata, and
// the formats of old repositories.
func (r *FileReader) packed(id object.ID) (content.ID, bool) {
	chunk, compressed, ok := id.ContentID()
	return chunk, ok && !compressed && !chunk.HasPrefix() && r.packs != nil
}
