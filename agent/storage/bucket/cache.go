package bucket

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// A file in the cache is named after the SHA-256 of its content, so it never becomes outdated. Files aren't
// synced, so a file from an earlier process is hashed before its first use.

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
	verified bool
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
func (c *blobCache) Add(path string, sum [32]byte, size int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	if err := os.Rename(path, c.path(sum)); err != nil {
		return err
	}

	c.insert(sum, &cachedBlob{size: size, verified: true})

	return nil
}

// Get opens the blob with a SHA-256. It returns nil if the cache doesn't have it intact.
func (c *blobCache) Get(sum [32]byte) *os.File {
	c.mu.Lock()
	e, ok := c.files.Get(sum)
	verified := ok && e.verified
	c.mu.Unlock()

	if !ok {
		return nil
	}

	f, err := os.Open(c.path(sum))
	intact := err == nil && (verified || hasSum(f, sum))

	c.mu.Lock()
	defer c.mu.Unlock()

	if intact {
		e.verified = true
		return f
	}

	if current, _ := c.files.Peek(sum); current == e {
		c.files.Remove(sum)
	}
	if err == nil {
		_ = f.Close()
	}

	return nil
}

func hasSum(content io.Reader, want [32]byte) bool {
	sum := sha256.New()
	_, err := io.Copy(sum, content)

	return err == nil && [32]byte(sum.Sum(nil)) == want
}

// Clear removes all blobs. Open files stay readable.
func (c *blobCache) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.files.Purge()
}
