package bucket

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/index"
)

// A file in the cache is named after the SHA-256 of its content, so it never becomes outdated. But files
// aren't synced, and their disk may fail. So the first use of a file hashes it, and notes the checksums of its
// blocks. Each read compares them.

// maxCachedBlobs limits the inodes that the cache takes, and the time to open it.
const maxCachedBlobs = 20_000

// blobCache keeps blobs on the node's disk, and drops the least recently used. Its methods are safe for
// concurrent use.
type blobCache struct {
	dir   string
	limit int64

	mu    sync.Mutex
	files *simplelru.LRU[[32]byte, *cachedBlob]
	size  int64
}

type cachedBlob struct {
	size     int64
	download download                  // zero after an upload or a restart
	sums     atomic.Pointer[blockSums] // nil before the first use
}

// download says from which object a file came, and when.
type download struct {
	object string
	at     time.Time
}

// cachedFile is an open file of the cache.
type cachedFile struct {
	*os.File
	sum   [32]byte
	entry *cachedBlob
}

// openBlobCache opens the cache in dir, creating it if needed. It holds at most limit bytes, or one larger blob.
func openBlobCache(dir string, limit int64) (c *blobCache, err error) {
	c = &blobCache{dir: dir, limit: limit}
	c.files, err = simplelru.NewLRU(maxCachedBlobs, func(sum [32]byte, e *cachedBlob) {
		c.size -= e.size
		_ = os.Remove(c.path(sum)) // a file that stays is counted again at the next start
	})
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	files, err := os.ReadDir(dir)
	for _, file := range files {
		sum, nameErr := hex.DecodeString(file.Name())
		info, infoErr := file.Info()
		if nameErr == nil && infoErr == nil && len(sum) == sha256.Size {
			c.insert([32]byte(sum), &cachedBlob{size: info.Size()})
		}
	}

	return c, err
}

func (c *blobCache) path(sum [32]byte) string {
	return filepath.Join(c.dir, hex.EncodeToString(sum[:]))
}

// insert records a file and makes room for it. The caller holds the mutex.
func (c *blobCache) insert(sum [32]byte, e *cachedBlob) {
	if old, ok := c.files.Peek(sum); ok {
		c.size -= old.size
	}

	c.files.Add(sum, e)
	c.size += e.size
	for c.size > c.limit && c.files.Len() > 1 {
		c.files.RemoveOldest()
	}
}

// Add moves a file into the cache. The caller has verified that it has this SHA-256 and size.
func (c *blobCache) Add(path string, sum [32]byte, size int64, from download) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	if err := os.Rename(path, c.path(sum)); err != nil {
		return err
	}

	c.insert(sum, &cachedBlob{size: size, download: from})

	return nil
}

// Get opens a blob. It returns nil if the cache doesn't have it intact. With a time, only a later download of this
// object counts.
func (c *blobCache) Get(o index.Object, since time.Time) *cachedFile {
	c.mu.Lock()
	e, ok := c.files.Get(o.Sum)
	c.mu.Unlock()

	if !ok {
		return nil
	}

	isFresh := e.download.object == versionKey(o) && !e.download.at.Before(since)
	if !since.IsZero() && !isFresh {
		return nil
	}

	file, err := os.Open(c.path(o.Sum))
	f := &cachedFile{File: file, sum: o.Sum, entry: e}
	if err != nil || !f.hashOnce(o.Size) {
		c.Drop(f)
		return nil
	}

	return f
}

// hashOnce reports whether the file had the right content at its first use.
func (f *cachedFile) hashOnce(size int64) bool {
	if f.entry.sums.Load() != nil {
		return true
	}

	sums := newBlockSums(size)
	if backend.CopyChecked(sums, io.NewSectionReader(f, 0, size), size, f.sum) != nil {
		return false
	}

	f.entry.sums.Store(sums)

	return true
}

// readBlock reads the block that begins at offset, and reports whether it is intact.
func (f *cachedFile) readBlock(block []byte, offset int64) bool {
	_, err := f.ReadAt(block, offset)
	return err == nil && f.entry.sums.Load().matches(offset, block)
}

// Drop closes a damaged file, and removes it unless a newer one has replaced it.
func (c *blobCache) Drop(f *cachedFile) {
	_ = f.Close() // it was only read

	c.mu.Lock()
	defer c.mu.Unlock()

	if current, _ := c.files.Peek(f.sum); current == f.entry {
		c.files.Remove(f.sum)
	}
}

// Clear removes all blobs. Open files stay readable.
func (c *blobCache) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.files.Purge()
}
