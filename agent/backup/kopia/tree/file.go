package tree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sort"

	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/readahead"
	"bcm/internal/sparse"
)

// anyLength is the length of the only chunk of a small file, which no list describes.
const anyLength = -1

// File reads the content of a file or link, and must be closed. Its errors are those of package backup.
type File struct {
	ctx    context.Context //nolint:containedctx // Read has no context parameter
	reader *FileReader
	id     object.ID

	chunks []object.IndirectObjectEntry // nil before load
	next   int                          // index of the chunk to open
	ahead  []*readahead.Piece           // of that chunk and the following ones; nil for those that kopia reads
	queue  *readahead.Queue             // its own, if it has one

	list  *ChunkList  // if set, chunks has only a part of it
	pages []chunkPage // that follow those chunks

	chunk    io.ReadSeekCloser // nil between two chunks
	position int64
	err      error

	zeros object.ID // a chunk that SkipZeros has seen
}

func (f *File) load() (err error) {
	list, isLarge := f.id.IndexObjectID()
	switch {
	case f.chunks != nil || f.list != nil:
	case isLarge:
		f.chunks, err = f.reader.Chunks(f.ctx, list)
	default:
		f.chunks = []object.IndirectObjectEntry{{Object: f.id, Length: anyLength}}
	}

	return err
}

// hasMore reports whether more than n chunks are still to be opened.
func (f *File) hasMore(n int) bool {
	if f.next+n >= len(f.chunks) && len(f.pages) > 0 && f.err == nil {
		more, err := f.list.read(f.pages[0])
		f.fail(err)
		f.chunks, f.next = append(f.chunks[f.next:], more...), 0
		f.pages = f.pages[1:]
	}

	return f.next+n < len(f.chunks)
}

// expectNext adds one more chunk to a queue.
func (f *File) expectNext(q *readahead.Queue) {
	var piece *readahead.Piece
	wanted := f.chunks[f.next+len(f.ahead)].Object
	id, ok := f.reader.packed(wanted)
	if ok && wanted != f.zeros {
		if info, err := f.reader.rep.ContentInfo(f.ctx, id); err == nil { // reading it reports the error
			piece = q.Add(rangeOf(info))
		}
	}

	f.ahead = append(f.ahead, piece)
}

// nextPiece keeps the file's own queue filled, and returns the piece of the next chunk, if there is one.
func (f *File) nextPiece() (piece *readahead.Piece) {
	if f.queue == nil && len(f.ahead) == 0 && len(f.chunks) > 1 {
		growth := readahead.ToTheEnd
		if f.position > 0 {
			growth = readahead.MayStop
		}
		f.queue = readahead.NewQueue(f.ctx, f.reader.source, growth)
	}

	for f.queue != nil && f.hasMore(len(f.ahead)) && (len(f.ahead) == 0 || f.queue.WantsMore()) {
		f.expectNext(f.queue)
	}
	if len(f.ahead) > 0 {
		piece, f.ahead = f.ahead[0], f.ahead[1:]
	}

	return piece
}

// openNext opens the next chunk at the position of the file.
func (f *File) openNext() (err error) {
	wanted := f.chunks[f.next]
	piece := f.nextPiece()
	defer piece.Skip()
	f.next++

	var chunk object.Reader
	if id, ok := f.reader.packed(wanted.Object); ok {
		chunk, err = f.reader.packs.open(f.ctx, id, piece)
	} else {
		chunk, err = f.reader.rep.OpenObject(f.ctx, wanted.Object)
	}
	if err != nil {
		return err
	}
	if wanted.Length != anyLength && chunk.Length() != wanted.Length {
		err = fmt.Errorf("%w: a chunk of the file has another length than expected", backup.ErrCorrupt)
		return errors.Join(err, chunk.Close())
	}

	if f.chunk = chunk; f.position > wanted.Start {
		_, err = chunk.Seek(f.position-wanted.Start, io.SeekStart)
	}
	return err
}

// hasChunk opens a chunk if none is open. It returns false at the end, and after an error.
func (f *File) hasChunk() bool {
	if f.err == nil && f.chunk == nil {
		f.fail(f.load())
		if f.err == nil && f.hasMore(0) {
			f.fail(f.openNext())
		}
	}

	return f.err == nil && f.chunk != nil
}

func (f *File) fail(err error) {
	if err != nil {
		f.err = cmp.Or(provider.OperationOf(f.ctx).Err(), provider.ClassifyRead(err))
	}
}

// Read implements [io.Reader].
func (f *File) Read(p []byte) (int, error) {
	for f.hasChunk() {
		n, err := f.chunk.Read(p)
		if errors.Is(err, io.EOF) {
			err = f.closeChunk()
		}

		f.fail(err)
		f.position += int64(n)
		if n > 0 || len(p) == 0 {
			return n, f.err
		}
	}

	return 0, cmp.Or(f.err, io.EOF)
}

// SkipZeros passes over the large chunks of zeros that come next, and returns their length. It unpacks only the
// first of equal ones, so the holes of an image cost no time.
func (f *File) SkipZeros() int64 {
	start := f.position
	for f.err == nil && len(f.chunks) > 1 {
		c, isOpen := f.chunk.(*contentBuffer)

		switch {
		case isOpen && c.Len() == 0:
			f.fail(f.closeChunk())
		case isOpen && c.Size() >= LargeFileSize && sparse.IsZero(c.content):
			f.zeros = f.chunks[f.next-1].Object
			f.position += int64(c.Len())
			f.fail(f.closeChunk())
		case f.chunk == nil && f.hasMore(0) && f.chunks[f.next].Object == f.zeros:
			f.position += f.chunks[f.next].Length
			f.nextPiece().Skip()
			f.next++
		default:
			return f.position - start
		}
	}

	return f.position - start
}

// Discard reads the rest of the file without copying it, and returns the number of bytes.
func (f *File) Discard() (total int64, err error) {
	for f.hasChunk() {
		n, err := f.discardChunk()
		total += n
		f.fail(err)
	}

	return total, f.err
}

func (f *File) discardChunk() (int64, error) {
	n, err := io.Copy(io.Discard, f.chunk)
	return n, errors.Join(err, f.closeChunk())
}

// ReadAt implements [io.ReaderAt], but is not safe for concurrent use. Consecutive calls are read ahead.
func (f *File) ReadAt(p []byte, offset int64) (int, error) {
	if offset != f.position {
		f.fail(errors.Join(f.stop(), f.load()))
		if f.list != nil {
			f.chunks, f.next = nil, 0
			f.pages = f.list.pagesFrom(offset)
			f.hasMore(0)
		}

		f.position = offset
		f.next = max(sort.Search(len(f.chunks), func(i int) bool { return f.chunks[i].Start > offset })-1, 0)
	}

	n, err := io.ReadFull(f, p)
	if err != nil {
		err = cmp.Or(f.err, fmt.Errorf("%w: the file is shorter than expected", backup.ErrCorrupt))
	}
	return n, err
}

func (f *File) closeChunk() (err error) {
	if f.chunk != nil {
		err, f.chunk = f.chunk.Close(), nil
	}
	return err
}

// stop gives up what was read ahead.
func (f *File) stop() error {
	for _, piece := range f.ahead {
		piece.Skip()
	}
	if f.queue != nil {
		f.queue.Close()
	}

	f.ahead, f.queue = nil, nil
	return f.closeChunk()
}

// Close implements [io.Closer]. f may be nil, or closed already.
func (f *File) Close() error {
	if f == nil {
		return nil
	}

	f.err, f.chunks = fs.ErrClosed, nil
	return f.stop()
}
