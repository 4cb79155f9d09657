package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// errBadBlock means that a block doesn't match its checksum, or has none.
var errBadBlock = errors.New("a block does not match its checksum")

// reader reads one blob: from the cache if the blob is cached or should be (see isCached), and otherwise as a
// stream of verified blocks.
type reader struct {
	store  *Store
	object index.Object
	ctx    context.Context //nolint:containedctx // Read has no context parameter

	position int64
	wantedTo int64       // end of the range that Prepare has announced
	file     *cachedFile // the whole blob
	stream   *stream

	hasAskedCache bool

	block       []byte // the last verified block
	blockOffset int64
}

// stream is the answer to a request for some blocks.
type stream struct {
	body      io.ReadCloser
	cancel    context.CancelFunc
	sums      *blockSums // nil if the object has none
	next, end int64      // offsets in the blob
}

func newReader(s *Store, o index.Object) *reader {
	return &reader{store: s, object: o, ctx: s.lifetime}
}

// Prepare implements the method of the same name of [backend.Reader].
func (r *reader) Prepare(ctx context.Context, offset, length int64) error {
	r.ctx, r.wantedTo = ctx, offset+length
	if length <= 0 || offset >= r.object.Size {
		return nil
	}

	return r.load(offset)
}

func (r *reader) Read(buffer []byte) (int, error) {
	if r.position >= r.object.Size {
		return 0, io.EOF
	}
	if err := r.load(r.position); err != nil {
		return 0, err
	}

	n := copy(buffer, r.block[r.position-r.blockOffset:])
	r.position += int64(n)

	return n, nil
}

func (r *reader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.position
	case io.SeekEnd:
		offset += r.object.Size
	}

	if offset < 0 {
		return 0, fmt.Errorf("%w: offset %d", blob.ErrRange, offset)
	}

	r.position = offset

	return offset, nil
}

func (r *reader) Close() error {
	r.closeStream()
	if r.file != nil {
		return r.file.Close()
	}

	return nil
}

// load makes the byte at an offset available in r.block.
func (r *reader) load(offset int64) error {
	inBlock := offset >= r.blockOffset && offset < r.blockOffset+int64(len(r.block))
	if inBlock || r.readCached(offset) {
		return nil
	}

	deadline, cancel := context.WithTimeout(r.ctx, r.store.opt.Patience)
	defer cancel()

	return r.store.classify(r.fetch(deadline, offset))
}

func (r *reader) fetch(deadline context.Context, offset int64) (err error) {
	if !r.hasAskedCache {
		r.file = r.store.cache.Get(r.object, blob.MediumSince(r.ctx))
		if r.file == nil && isCached(r.object.Name) {
			r.file, err = r.store.download(deadline, r.object)
		}

		_, diskFailed := errors.AsType[*fs.PathError](err) // restores must work with a full disk, too
		if err != nil && !diskFailed {
			return err
		}

		r.hasAskedCache = true
		if r.readCached(offset) {
			return nil
		}
	}

	for range 2 {
		if err = r.readBlock(deadline, offset); err == nil {
			return nil
		}

		r.closeStream()
		if !errors.Is(err, errBadBlock) {
			break
		}
	}

	// Only the whole blob's SHA-256 can tell whether it is damaged.
	doubts := []error{errBadBlock, s3.ErrMissing, s3.ErrRange, s3.ErrChanged, s3.ErrUnreadable}
	if !slices.ContainsFunc(doubts, func(doubt error) bool { return errors.Is(err, doubt) }) {
		return err
	}

	r.file, err = r.store.download(deadline, r.object)
	if err == nil && !r.readCached(offset) {
		return r.store.tryAgain("the cache has damaged %s; check the disk of %s", r.object.Key(), r.store.dir)
	}

	return err
}

// emptyBlock returns the buffer for the block that contains offset, and the offset of that block.
func (r *reader) emptyBlock(offset int64) (block []byte, start int64) {
	blockSize := blockSizeFor(r.object.Size)
	if r.block == nil {
		r.block = make([]byte, min(blockSize, r.object.Size))
	}

	start = offset - offset%blockSize
	r.block = r.block[:0]

	return r.block[:min(blockSize, r.object.Size-start)], start
}

// readCached reads the block that contains offset from the cache, and reports whether that has worked. A damaged file
// leaves the cache, and the bucket serves in its place.
func (r *reader) readCached(offset int64) bool {
	if r.file == nil {
		return false
	}

	block, start := r.emptyBlock(offset)
	if !r.file.readBlock(block, start) {
		r.store.log.Warn("removed a damaged file from the cache", "object", r.object.Key())
		r.store.cache.Drop(r.file)
		r.file = nil

		return false
	}

	r.block, r.blockOffset = block, start

	return true
}

// readBlock reads and verifies the block that contains offset.
func (r *reader) readBlock(deadline context.Context, offset int64) error {
	blockSize := blockSizeFor(r.object.Size)
	block, start := r.emptyBlock(offset)

	if r.stream == nil || r.stream.next != start || start >= r.stream.end {
		r.closeStream()

		end := r.object.Size
		if offset < r.wantedTo {
			end = min(end, (r.wantedTo+blockSize-1)/blockSize*blockSize)
		}

		if err := r.openStream(deadline, start, end); err != nil {
			return err
		}
	}

	stop := context.AfterFunc(deadline, r.stream.cancel)
	_, err := io.ReadFull(r.stream.body, block)
	stop()

	if err != nil {
		return err
	}
	if r.stream.sums == nil || !r.stream.sums.matches(start, block) {
		return errBadBlock
	}

	r.block, r.blockOffset = block, start
	r.stream.next += blockSize

	return nil
}

// openStream requests a range. The stream outlives deadline, which only limits the wait for it.
func (r *reader) openStream(deadline context.Context, start, end int64) error {
	ctx, cancel := context.WithCancel(r.store.requestContext(r.ctx, r.object.Namespace))

	stop := context.AfterFunc(deadline, cancel)
	body, found, err := r.store.client.Get(ctx, r.object.Key(), r.store.versionID(r.object), start, end-start)
	stop()

	if err != nil {
		cancel()
		return err
	}

	r.stream = &stream{
		body:   body,
		cancel: cancel,
		next:   start,
		end:    end,
	}
	if found.SHA256 == r.object.Sum { // otherwise it was overwritten, and so were its block checksums
		r.stream.sums = parseBlockSums(found.Metadata, r.object.Size)
	}

	return nil
}

func (r *reader) closeStream() {
	if r.stream != nil {
		_ = r.stream.body.Close() // the bytes that were used are verified
		r.stream.cancel()
		r.stream = nil
	}
}
