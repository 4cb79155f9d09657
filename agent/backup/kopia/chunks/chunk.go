package chunks

import (
	"sync"

	"github.com/kopia/kopia/repo/object"
)

// blockSize is small, because a backup from a share has hundreds of small files open.
const blockSize = 128 << 10

var blocks = sync.Pool{New: func() any { return new([blockSize]byte) }}

// chunk is a piece of a file on its way into the repository.
type chunk struct {
	object.IndirectObjectEntry
	data [][]byte // in blocks

	stored chan struct{} // is closed when a worker has set Object or err; nil without a worker
	err    error
}

func (c *chunk) add(p []byte) {
	for len(p) > 0 {
		used := int(c.Length % blockSize)
		if used == 0 {
			c.data = append(c.data, blocks.Get().(*[blockSize]byte)[:0])
		}

		n, last := min(len(p), blockSize-used), len(c.data)-1
		c.data[last] = append(c.data[last], p[:n]...)
		c.Length += int64(n)
		p = p[n:]
	}
}

func (c *chunk) free() {
	for _, block := range c.data {
		blocks.Put((*[blockSize]byte)(block[:blockSize]))
	}
	c.data = nil
}
