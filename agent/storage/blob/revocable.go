package blob

import (
	"errors"
	"io"
	"sync"
)

var errRequestEnded = errors.New("the request has ended")

// revocableBody is the content of a blob while a request sends it. The HTTP transport may continue
// to read after the request has ended, for instance when the server refuses early or the connection
// breaks. By then the caller may have reused the memory.
type revocableBody struct {
	io.ReadCloser
	mu      sync.Mutex
	revoked bool
}

func (l *revocableBody) Read(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.revoked {
		return 0, errRequestEnded
	}

	return l.ReadCloser.Read(p)
}

// revoke waits for a read in progress and makes all later ones fail.
func (l *revocableBody) revoke() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.revoked = true
}
