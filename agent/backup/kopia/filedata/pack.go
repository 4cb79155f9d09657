package filedata

import (
	"bytes"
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
	"sync"

	"bcm/agent/backup"

	"github.com/klauspost/compress/zstd"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/compression"
	"github.com/kopia/kopia/repo/content"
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
	bytes.Reader // the content

	packs            *packReader
	freeList         *[]*contentBuffer // the list to which it returns
	keyHash          hash.Hash         // derives the key
	encrypted, plain buffer            // plain is used only for compressed contents
}

// buffer is a buffer to which kopia can write.
type buffer struct{ bytes.Buffer }

// newBuffer returns a buffer with room for size bytes. Growing a buffer later would first fill the
// new bytes with zeros.
func newBuffer(size int) buffer { return buffer{*bytes.NewBuffer(make([]byte, 0, size))} }

// Length returns the number of bytes.
func (b *buffer) Length() int { return b.Len() }

// open returns a content, which is valid until it is closed.
func (p *packReader) open(ctx context.Context, id content.ID) (io.ReadCloser, error) {
	info, err := p.rep.ContentInfo(ctx, id)
	if err != nil {
		return nil, err
	}

	c := p.getBuffer(info.OriginalLength >= LargeFileSize)
	c.encrypted.Reset()
	c.encrypted.Grow(int(info.PackedLength) + bytes.MinRead)
	err = p.rep.BlobReader().GetBlob(ctx, info.PackBlobID, int64(info.PackOffset),
		int64(info.PackedLength), &c.encrypted)
	if err == nil {
		err = c.unpack(info)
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

	unused, capacity := &p.small, LargeFileSize+bufferOverhead
	if large {
		unused, capacity = &p.large, MaxChunkSize+bufferOverhead
	}

	if n := len(*unused); n > 0 {
		c := (*unused)[n-1]
		*unused = (*unused)[:n-1]
		return c
	}

	return &contentBuffer{
		packs:     p,
		freeList:  unused,
		keyHash:   hmac.New(sha256.New, p.secret),
		encrypted: newBuffer(capacity),
		plain:     newBuffer(capacity),
	}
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
func (c *contentBuffer) unpack(info content.Info) error {
	plain, err := c.decrypt(info.ContentID.Hash())
	if err == nil && info.CompressionHeaderID != 0 {
		plain, err = c.decompress(info, plain)
	}
	if err == nil && len(plain) != int(info.OriginalLength) {
		err = fmt.Errorf("%d bytes of %d", len(plain), info.OriginalLength)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", backup.ErrCorrupt, err)
	}

	c.Reset(plain)
	return nil
}

// decrypt decrypts a content in place. Its key depends on the end of its hash.
func (c *contentBuffer) decrypt(hash []byte) ([]byte, error) {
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

	sealed := c.encrypted.Bytes()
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
	c.plain.Reset()
	c.plain.Grow(int(info.OriginalLength) + bytes.MinRead)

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
