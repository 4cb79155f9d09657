package chunks

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/compression"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/object"

	"bcm/internal/panics"
)

// maxAhead is how far a file gets ahead of its oldest chunk that is not stored yet. That chunk may wait until the
// storage takes a full pack. The limit is less than a pack, so further full ones don't pile up in memory.
const maxAhead = 16 << 20

// workers has a ticket for each chunk that is stored in the background, in all backups of the process together.
var workers = make(chan struct{}, runtime.GOMAXPROCS(0))

// Wrap returns a repository writer whose files pass through this package.
func Wrap(w repo.DirectRepositoryWriter) repo.DirectRepositoryWriter { return repository{w} }

type repository struct{ repo.DirectRepositoryWriter }

// NewObjectWriter leaves folders and unusual formats to kopia.
func (r repository) NewObjectWriter(ctx context.Context, o object.WriterOptions) object.Writer {
	average := averageSizes[cmp.Or(o.Splitter, r.ObjectFormat().Splitter)]
	compressor := compression.ByName[o.Compressor]

	isFile := o.Prefix == ""
	isUsualFormat := average != 0 && compressor != nil
	if !isFile || !isUsualFormat || !r.ContentManager().SupportsContentCompression() {
		return r.DirectRepositoryWriter.NewObjectWriter(ctx, o)
	}

	return &writer{
		ctx:        ctx,
		repository: r.DirectRepositoryWriter,
		options:    o,
		compressor: compressor.HeaderID(),
		splitter:   splitter{average: average},
		current:    &chunk{},
	}
}

// writer stores one file.
type writer struct {
	ctx        context.Context //nolint:containedctx // an io.Writer gets none
	repository repo.DirectRepositoryWriter
	options    object.WriterOptions
	compressor compression.HeaderID

	mu       sync.Mutex // kopia takes checkpoints from another goroutine
	splitter splitter
	current  *chunk
	pending  []*chunk // complete, in their order
	stored   []object.IndirectObjectEntry
	err      error // the first one
}

func (w *writer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for rest := p; w.err == nil; {
		cut := w.splitter.next(rest)
		if cut < 0 {
			w.current.add(rest)
			return len(p), nil
		}

		w.current.add(rest[:cut])
		w.endChunk(w.options.AsyncWrites > 0)
		rest = rest[cut:]
	}

	return 0, w.err
}

// endChunk stores the current chunk itself if no worker is free. So a backup whose storage hangs stops no other one.
func (w *writer) endChunk(mayUseWorker bool) {
	c := w.current
	w.current = &chunk{}
	w.current.Start = c.Start + c.Length

	w.awaitChunksBefore(w.current.Start - maxAhead)
	w.pending = append(w.pending, c)
	if !mayUseWorker || !takeWorker() {
		w.store(c)
		w.err = cmp.Or(w.err, c.err)

		return
	}

	c.stored = make(chan struct{})
	go func() {
		defer func() { <-workers }()
		defer close(c.stored)

		w.store(c)
	}()
}

func takeWorker() bool {
	select {
	case workers <- struct{}{}:
		return true
	default:
		return false
	}
}

// store hashes, compresses and encrypts a chunk, and adds it to a pack.
func (w *writer) store(c *chunk) {
	defer c.free()
	defer panics.Recover(func(caught error) { c.err = caught })

	write := w.repository.ContentManager().WriteContent
	data := emptyDataFor(write)
	data.Slices = c.data

	id, err := write(w.ctx, data, "", w.compressor)
	if err != nil {
		c.err = fmt.Errorf("storing the bytes from %d on: %w", c.Start, err)
	}

	c.Object = object.DirectObjectID(id)
}

// emptyDataFor lets the compiler infer a type that only kopia can name.
func emptyDataFor[B any](func(context.Context, B, content.IDPrefix, compression.HeaderID) (content.ID, error)) (b B) {
	return b
}

func (w *writer) awaitChunksBefore(offset int64) {
	for len(w.pending) > 0 && w.pending[0].Start < offset {
		c := w.pending[0]
		if c.stored != nil {
			<-c.stored
		}

		w.pending, w.stored = w.pending[1:], append(w.stored, c.IndirectObjectEntry)
		w.err = cmp.Or(w.err, c.err)
	}
}

func (w *writer) awaitAll() { w.awaitChunksBefore(w.current.Start + 1) }

// Result stores the last chunk without a worker, so a small file needs no goroutine.
func (w *writer) Result() (object.ID, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	isEmpty := len(w.pending)+len(w.stored) == 0
	if w.err == nil && (w.current.Length > 0 || isEmpty) {
		w.endChunk(false)
	}

	return w.storeList()
}

// Checkpoint returns an object with the complete chunks.
func (w *writer) Checkpoint() (object.ID, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	return w.storeList()
}

func (w *writer) storeList() (object.ID, error) {
	switch w.awaitAll(); {
	case w.err != nil || len(w.stored) == 0:
		return object.EmptyID, w.err
	case len(w.stored) == 1:
		return w.stored[0].Object, nil
	}

	out := w.repository.NewObjectWriter(w.ctx, object.WriterOptions{
		Description:        "LIST(" + w.options.Description + ")",
		Prefix:             "x",
		Compressor:         w.options.MetadataCompressor,
		MetadataCompressor: w.options.MetadataCompressor,
	})
	defer out.Close()

	list := struct {
		Stream  string                       `json:"stream"`
		Entries []object.IndirectObjectEntry `json:"entries"`
	}{"kopia:indirect", w.stored}
	if err := json.NewEncoder(out).Encode(list); err != nil {
		return object.EmptyID, err
	}

	id, err := out.Result()
	if err != nil {
		return object.EmptyID, err
	}

	return object.ParseID("I" + id.String())
}

func (w *writer) Close() error {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.awaitAll()
	w.current.free()

	return nil
}
