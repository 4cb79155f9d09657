package program

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"sync"
	"time"
)

// Running is the file of this process's program. It stays the same when an upgrade replaces the installed file.
const Running = "/proc/self/exe"

// The headers of a download describe the program.
const (
	VersionHeader = "Bcm-Version"
	ArchHeader    = "Bcm-Arch" // as in GOARCH
)

// AgentPath is where the members' port serves the program to nodes.
const AgentPath = "/v1/agent/program"

const (
	maxDownloads = 4 // further ones wait
	// A download that takes longer for one piece ends, so that it doesn't keep others waiting.
	pieceSize    = 256 << 10
	pieceTimeout = 30 * time.Second
)

// Program is a file that a manager hands out. It is safe for concurrent use.
type Program struct {
	file, version, arch string
	downloads           chan struct{} // has an entry for each running download

	mu     sync.Mutex
	sha256 string // "" until it is needed, because hashing takes a moment
}

// New returns the program in a file, which must not change.
func New(file, version, arch string) *Program {
	return &Program{
		file:      file,
		version:   version,
		arch:      arch,
		downloads: make(chan struct{}, maxDownloads),
	}
}

// hash returns the SHA-256 of the program.
func (p *Program) hash() (string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.sha256 != "" {
		return p.sha256, nil
	}

	f, err := os.Open(p.file)
	if err != nil {
		return "", err
	}
	defer f.Close()

	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return "", err
	}

	p.sha256 = fmt.Sprintf("%x", sum.Sum(nil))
	return p.sha256, nil
}

// Serve answers a GET or HEAD request for the program. It returns an error only if it has written nothing.
func (p *Program) Serve(w http.ResponseWriter, r *http.Request) error {
	info, err := os.Stat(p.file)
	if err != nil {
		return err
	}

	describe := func() {
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Content-Length", strconv.FormatInt(info.Size(), 10))
		w.Header().Set(VersionHeader, p.version)
		w.Header().Set(ArchHeader, p.arch)
	}
	if r.Method == http.MethodHead {
		describe()
		return nil
	}

	select {
	case p.downloads <- struct{}{}:
		defer func() { <-p.downloads }()
	case <-r.Context().Done():
		return r.Context().Err()
	}

	f, err := os.Open(p.file)
	if err != nil {
		return err
	}
	defer f.Close()

	describe()
	send(w, f)

	return nil
}

// send copies a file until it ends or fails. The client notices a failure by the length.
func send(w http.ResponseWriter, f *os.File) {
	connection := http.NewResponseController(w)
	defer func() { _ = connection.SetWriteDeadline(time.Time{}) }()

	for err := error(nil); err == nil; {
		_ = connection.SetWriteDeadline(time.Now().Add(pieceTimeout)) // only tests have no deadlines
		_, err = io.CopyN(w, f, pieceSize)
	}
}
