package blob

import (
	"bytes"
	"io"
)

// Sink receives a blob's content. Reset discards what was written when a transfer is repeated.
type Sink interface {
	io.Writer
	Reset()
}

// Body is the content of a blob. Open is called for each attempt. Nothing is read after
// [Client.Put] has returned, so the caller may then reuse the memory. A body that knows its XXH64
// has the method QuickSum.
type Body interface {
	Length() int
	Open() io.ReadCloser
}

// Bytes is a [Body] in memory.
type Bytes []byte

// Length implements [Body].
func (b Bytes) Length() int { return len(b) }

// Open implements [Body].
func (b Bytes) Open() io.ReadCloser { return io.NopCloser(bytes.NewReader(b)) }
