package tree

import (
	"bytes"
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"
	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/compression"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
	"bcm/agent/backup/readahead"
	"bcm/agent/storage/blob"
)

// supportedEncryption is the only algorithm that this package decrypts itself. New repositories use
// it.
const supportedEncryption = "AES256-GCM-HMAC-SHA256"

// packReader reads the contents of files directly from packs. kopia's own functions copy each
// content several times, which takes a third of the CPU time of a verification.
type packReader struct {
	rep    repo.DirectRepository
	secret []byte // from which the keys of all contents are derived

	mu           sync.Mutex
	small, large []*contentBuffer // free lists of buffers, by size
}

// newPackReader returns nil if the repository uses another encryption, or error correction.
func newPackReader(rep repo.DirectRepository) *packReader {
	format := rep.ContentReader().ContentFormat()
	if format.GetEncryptionAlgorithm() != supportedEncryption || format.GetECCAlgorithm() != "" {
		return nil
	}

	secret, err := hkdf.Key(sha256.New, format.GetMasterKey(), []byte("encryption"), "", sha256.Size)
	if err != nil {
		return nil
	}

	return &packReader{rep: rep, secret: secret}
}

// contentBuffer holds a content that was read from a pack. It is reused after Close.
type contentBuffer struct {
	bytes.Reader
	content []byte // all of it

	packs            *packReader
	freeList         *[]*contentBuffer // the list to which it returns
	keyHash          hash.Hash         // derives the key
	encrypted, plain buffer            // plain is used only for compressed contents
}

// buffer is a buffer to which kopia can write.
type buffer struct{ bytes.Buffer }

// reserve empties the buffer, and makes room for a content. Growing it would first fill the new bytes with zeros.
func (b *buffer) reserve(size uint32) {
	if need := int(size) + bytes.MinRead; b.Cap() < need {
		b.Buffer = *bytes.NewBuffer(make([]byte, 0, max(need, min(2*b.Cap(), MaxChunkSize+bufferOverhead))))
	}
	b.Reset()
}

// Length returns the number of bytes.
func (b *buffer) Length() int { return b.Len() }

// Length returns the size of the content.
func (c *contentBuffer) Length() int64 { return c.Size() }

func rangeOf(info content.Info) readahead.Range {
	return readahead.Range{
		Pack:   string(info.PackBlobID),
		Offset: int64(info.PackOffset),
		Length: int64(info.PackedLength),
	}
}

// open returns a content, which is valid until it is closed. If ahead is nil or fails, it reads the content alone.
func (p *packReader) open(ctx context.Context, id content.ID, ahead *readahead.Piece) (object.Reader, error) {
	info, err := p.rep.ContentInfo(ctx, id)
	if err != nil {
		return nil, err
	}

	c := p.getBuffer(info.OriginalLength >= LargeFileSize)
	c.encrypted.reserve(info.PackedLength)
	if ahead != nil && ahead.Range == rangeOf(info) {
		sealed := c.encrypted.AvailableBuffer()[:ahead.Length]
		if ahead.Read(ctx, sealed) == nil && c.unpack(info, sealed) == nil {
			return c, nil
		}
	}

	read := func(ctx context.Context) error {
		return p.rep.BlobReader().GetBlob(ctx, info.PackBlobID, int64(info.PackOffset),
			int64(info.PackedLength), &c.encrypted)
	}

	if err = read(ctx); err == nil {
		err = c.unpack(info, c.encrypted.Bytes())
	}
	if mayBeDamaged(ctx, err) {
		err = read(blob.WithCheck(ctx, func() error { return c.unpack(info, c.encrypted.Bytes()) }))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("pack %s at %d: %w", info.PackBlobID, info.PackOffset, err), c.Close())
	}

	return c, nil
}

// getBuffer returns a small or a large buffer, from the free list if possible.
func (p *packReader) getBuffer(large bool) *contentBuffer {
	p.mu.Lock()
	defer p.mu.Unlock()

	unused := &p.small
	if large {
		unused = &p.large
	}

	if n := len(*unused); n > 0 {
		c := (*unused)[n-1]
		*unused = (*unused)[:n-1]
		return c
	}

	return &contentBuffer{packs: p, freeList: unused, keyHash: hmac.New(sha256.New, p.secret)}
}

// Close implements [io.Closer].
func (c *contentBuffer) Close() error {
	c.Reset(nil)
	c.packs.mu.Lock()
	defer c.packs.mu.Unlock()
	*c.freeList = append(*c.freeList, c)
	return nil
}

// unpack decrypts and decompresses the content. Decrypting also verifies it.
func (c *contentBuffer) unpack(info content.Info, sealed []byte) error {
	plain, err := c.decrypt(info.ContentID.Hash(), sealed)
	if err == nil && info.CompressionHeaderID != 0 {
		plain, err = c.decompress(info, plain)
	}
	if err == nil && len(plain) != int(info.OriginalLength) {
		err = fmt.Errorf("%d bytes of %d", len(plain), info.OriginalLength)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", backup.ErrCorrupt, err)
	}

	c.content = plain
	c.Reset(plain)
	return nil
}

// decrypt decrypts a content in place. Its key depends on the end of its hash.
func (c *contentBuffer) decrypt(hash, sealed []byte) ([]byte, error) {
	id := hash[len(hash)-aes.BlockSize:]
	c.keyHash.Reset()
	c.keyHash.Write(id)
	block, err := aes.NewCipher(c.keyHash.Sum(nil))
	if err != nil {
		return nil, err
	}

	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}

	if len(sealed) < gcm.NonceSize() {
		return nil, io.ErrUnexpectedEOF
	}

	nonce := sealed[:gcm.NonceSize()]
	sealed = sealed[gcm.NonceSize():]
	return gcm.Open(sealed[:0], nonce, sealed, id)
}

const (
	// MaxChunkSize is the size of the largest chunks of files.
	MaxChunkSize   = 8 << 20
	bufferOverhead = 1 << 10 // what encrypting adds, and [bytes.MinRead]
)

// headerSize is the size of the number that says how a content is compressed.
const headerSize = 4

// decompress decompresses a content.
func (c *contentBuffer) decompress(info content.Info, from []byte) ([]byte, error) {
	c.plain.reserve(info.OriginalLength)

	switch info.CompressionHeaderID {
	case compression.HeaderZstdDefault, compression.HeaderZstdFastest,
		compression.HeaderZstdBetterCompression, compression.HeaderZstdBestCompression:
		if len(from) < headerSize {
			return nil, io.ErrUnexpectedEOF
		}
		return zstdDecoder().DecodeAll(from[headerSize:], c.plain.AvailableBuffer())
	}

	compressor := compression.ByHeaderID[info.CompressionHeaderID]
	if compressor == nil {
		return nil, fmt.Errorf("unknown compression %x", info.CompressionHeaderID)
	}

	err := compressor.Decompress(&c.plain, bytes.NewReader(from), true)
	return c.plain.Bytes(), err
}

// zstdDecoder ignores the checksums of compressed data, because decrypting has verified it.
var zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.IgnoreChecksum(true))
	if err != nil {
		panic(err) // only for invalid options
	}
	return d
})

// spanSize is the size of the parts of a pack whose files keep their order: writing the files of one
// directory in a row saves opening it again. It is small, because a span that is read ahead in two
// steps has gaps in both, which cost either requests or bytes.
const spanSize = 512 << 10

// PackOrder passes small files on in the order of their data in the packs.
//
// A backup reads several directories at once, so their files are mixed in the packs. In the order of the
// directories, each file could need a request of its own.
//
// Its methods are not safe for concurrent use.
type PackOrder[T any] struct {
	rep       repo.DirectRepository
	batchSize int
	pass      func(context.Context, T) error
	batch     []placed[T]
}

// placed is an item with the place of its data.
type placed[T any] struct {
	item T
	pack kopiablob.ID
	span uint32
}

// NewPackOrder returns an order that sorts up to batchSize items at once, and calls pass for each.
func NewPackOrder[T any](rep repo.DirectRepository, batchSize int, pass func(context.Context, T) error) *PackOrder[T] {
	return &PackOrder[T]{rep: rep, batchSize: batchSize, pass: pass}
}

// Add adds an item whose data is the given object. A large file is passed on at once, and so is one
// that the index lacks: reading it reports the damage.
func (o *PackOrder[T]) Add(ctx context.Context, item T, data object.ID) error {
	id, _, isOneChunk := data.ContentID()
	if !isOneChunk {
		return o.pass(ctx, item)
	}

	info, err := o.rep.ContentInfo(ctx, id)
	if err != nil || info.OriginalLength >= LargeFileSize {
		return o.pass(ctx, item)
	}

	o.batch = append(o.batch, placed[T]{item, info.PackBlobID, info.PackOffset / spanSize})
	if len(o.batch) < o.batchSize {
		return nil
	}

	return o.Flush(ctx)
}

// Flush passes on all items that are waiting. It does nothing if o is nil.
func (o *PackOrder[T]) Flush(ctx context.Context) error {
	if o == nil {
		return nil
	}

	batch := o.batch
	o.batch = nil

	slices.SortStableFunc(batch, func(a, b placed[T]) int {
		return cmp.Or(cmp.Compare(a.pack, b.pack), cmp.Compare(a.span, b.span))
	})

	for _, p := range batch {
		if err := o.pass(ctx, p.item); err != nil {
			return err
		}
	}

	return nil
}
