package blob

import (
	"errors"
	"io"
	"sync"
)

var errReturned = errors.New("the request has ended")

// ownedBody is the content of a blob while a request sends it. The HTTP transport may continue to
// read after the request has ended, for instance when the server refuses early or the
// connection breaks. By then the caller may have reused the memory.
type ownedBody struct {
	io.ReadCloser
	mu   sync.Mutex
	over bool
}

func (l *ownedBody) Read(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.over {
		return 0, errReturned
	}

	return l.ReadCloser.Read(p)
}

// end waits for a read in progress and makes all later ones fail.
func (l *ownedBody) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.over = true
}
