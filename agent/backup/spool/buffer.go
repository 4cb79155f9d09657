package spool

import (
	"cmp"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

const (
	// Memory is the number of bytes that all buffers share.
	Memory = 48 << 20

	blockSize = 32 << 10
	keepFree  = 2 << 30 // bytes that temporary files leave on their disk
)

var (
	usedMemory atomic.Int64
	freeBlocks = sync.Pool{New: func() any { return new([blockSize]byte) }}
)

// FreeMemory returns how much of [Memory] is left.
func FreeMemory() int64 { return Memory - usedMemory.Load() }

// Buffer has room for a fixed number of bytes. It is written first, and may then be read concurrently.
type Buffer struct {
	blocks       []*[blockSize]byte
	file         *os.File // instead of blocks
	size, length int64
	err          error
}

// New returns a buffer in memory, or else in a temporary file in dir, which may be empty. It returns nil if
// there is no room.
func New(size int64, dir string) *Buffer {
	if size <= FreeMemory() {
		return InMemory(size)
	}
	if !HasRoom(dir) {
		return nil
	}

	file, err := os.CreateTemp(dir, "spool-")
	if err != nil {
		return nil
	}
	return &Buffer{file: file, size: size, err: os.Remove(file.Name())}
}

// HasRoom reports whether dir may get temporary files.
func HasRoom(dir string) bool {
	var disk unix.Statfs_t
	return dir != "" && unix.Statfs(dir, &disk) == nil && disk.Bavail*uint64(disk.Bsize) > keepFree
}

// InMemory returns a buffer in memory, even if that exceeds [Memory].
func InMemory(size int64) *Buffer {
	b := &Buffer{size: size}
	for range (size + blockSize - 1) / blockSize {
		b.blocks = append(b.blocks, freeBlocks.Get().(*[blockSize]byte))
	}

	usedMemory.Add(int64(len(b.blocks)) * blockSize)
	return b
}

// Write appends data. It leaves errors to [Buffer.Err], because a download would take them for an outage.
func (b *Buffer) Write(p []byte) (int, error) {
	switch {
	case b.err != nil:
	case b.length+int64(len(p)) > b.size:
		b.err = io.ErrShortBuffer
	case b.file != nil:
		_, b.err = b.file.WriteAt(p, b.length)
	default:
		for n := 0; n < len(p); {
			n += copy(b.blockAt(b.length+int64(n)), p[n:])
		}
	}

	b.length += int64(len(p))
	return len(p), nil //nolint:nilerr // see above
}

// ReadAt implements [io.ReaderAt] for ranges that were written.
func (b *Buffer) ReadAt(p []byte, offset int64) (n int, err error) {
	if b.err != nil || offset+int64(len(p)) > b.length {
		return 0, cmp.Or(b.err, io.ErrUnexpectedEOF)
	}
	if b.file != nil {
		return b.file.ReadAt(p, offset)
	}

	for n < len(p) {
		n += copy(p[n:], b.blockAt(offset+int64(n)))
	}
	return n, nil
}

func (b *Buffer) blockAt(offset int64) []byte { return b.blocks[offset/blockSize][offset%blockSize:] }

// Open returns a reader of all that was written.
func (b *Buffer) Open() io.ReadCloser { return io.NopCloser(io.NewSectionReader(b, 0, b.length)) }

// Length returns the number of written bytes.
func (b *Buffer) Length() int { return int(b.length) }

// Err returns the first error of a write.
func (b *Buffer) Err() error { return b.err }

// Reset discards what was written.
func (b *Buffer) Reset() { b.length = 0 }

// Free gives the room back. The buffer must not be used afterwards.
func (b *Buffer) Free() {
	if b.file != nil {
		_ = b.file.Close() // its data is no longer needed
	}
	for _, block := range b.blocks {
		freeBlocks.Put(block)
	}

	usedMemory.Add(-int64(len(b.blocks)) * blockSize)
	*b = Buffer{err: os.ErrClosed}
}
