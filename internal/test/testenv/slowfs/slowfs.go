package slowfs

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"time"
)

// ErrUnavailable means that this process can't mount FUSE file systems.
var ErrUnavailable = errors.New("a slow file system needs root and /dev/fuse")

// Options say how slow a mount is.
type Options struct {
	Delay time.Duration // added to each operation, except for closing a file
	Limit int           // operations that are served at once, while others wait; 0 means no limit

	// Cache is how long the kernel keeps names and states.
	Cache time.Duration
	// OnlyMetadata limits the delay to lookups, stats, opening, and the start of a listing.
	OnlyMetadata bool
	// NoChangeTimes shows the modification time as the change time, as Samba and sshfs do.
	NoChangeTimes bool
	// IgnoresChown reports success for a change of the owner without making it, as NFS-Ganesha does for a
	// squashed root.
	IgnoresChown bool

	// Ghosts makes listed names fail with "no such file", as SMB does for names that it can't translate. Such
	// a name contains "ghost-" and the kind of operation that fails: lookup, open, opendir, readdir,
	// readlink or listxattr. An extended attribute with "ghost-" in its name is listed, but has no value.
	// With "ghost-once", the first lookup, opening and listing of a name each fail with "host is down".
	Ghosts bool
}

// Counters describe the operations since the start or the last reset.
type Counters struct {
	Operations   int
	ByKind       map[string]int // "lookup", "getattr", "open", "read", "readdir" and so on
	InFlight     int            // operations that are being served or wait for a limit
	MostInFlight int

	// Busy is the time with at least one operation in flight. Total is the sum of the times that all
	// operations were in flight.
	Busy, Total time.Duration
}

// MeanInFlight returns the average number of operations in flight, without the idle times.
func (c Counters) MeanInFlight() float64 { return float64(c.Total) / float64(max(c.Busy, 1)) }

// Server serves mounts. It is safe for concurrent use.
type Server struct {
	process *exec.Cmd

	mu       sync.Mutex
	requests io.WriteCloser
	replies  *json.Decoder
}

// Start starts a server that serves at most limit operations of all its mounts at once; 0 means no
// limit.
func Start(limit int) (*Server, error) {
	process := exec.Command("/proc/self/exe") //nolint:noctx // it ends with its standard input
	process.Args = []string{"slowfs"}
	process.Env = append(os.Environ(), fmt.Sprintf("%s=%d", serverVariable, limit))
	process.Dir = "/"
	process.Stderr = os.Stderr

	requests, err := process.StdinPipe()
	if err != nil {
		return nil, err
	}

	replies, err := process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := process.Start(); err != nil {
		return nil, fmt.Errorf("starting the slow file system: %w", err)
	}

	return &Server{process: process, requests: requests, replies: json.NewDecoder(replies)}, nil
}

// Close unmounts everything and ends the server.
func (s *Server) Close() error { return errors.Join(s.requests.Close(), s.process.Wait()) }

// Counters returns the counters of all mounts together.
func (s *Server) Counters() (Counters, error) { return s.call(request{Action: readCounters}) }

// Mount shows a folder at an existing directory. Both paths must be absolute. The error is
// [ErrUnavailable] if this process may not mount.
func (s *Server) Mount(folder, at string, o Options) (*Mount, error) {
	err := s.do(request{
		Action:  mountFolder,
		Dir:     at,
		Folder:  folder,
		Options: o,
	})
	if err != nil {
		return nil, err
	}

	return &Mount{Dir: at, server: s}, nil
}

// call sends a request to the server's process and waits for the reply.
func (s *Server) call(r request) (Counters, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	var answer reply
	err := json.NewEncoder(s.requests).Encode(r)
	if err == nil {
		err = s.replies.Decode(&answer)
	}

	switch {
	case err != nil:
		return Counters{}, fmt.Errorf("the slow file system has ended: %w", err)
	case answer.Unavailable:
		return Counters{}, fmt.Errorf("%w: %s", ErrUnavailable, answer.Error)
	case answer.Error != "":
		return Counters{}, fmt.Errorf("slow file system at %s: %s", r.Dir, answer.Error)
	}

	return answer.Counters, nil
}

func (s *Server) do(r request) error {
	_, err := s.call(r)
	return err
}

// Mount is a mounted folder.
type Mount struct {
	Dir    string // the mount point
	server *Server
}

// Counters returns the counters of the mount.
func (m *Mount) Counters() (Counters, error) {
	return m.server.call(request{Action: readCounters, Dir: m.Dir})
}

// ResetCounters resets the counters of the mount.
func (m *Mount) ResetCounters() error { return m.server.do(request{Action: resetCounters, Dir: m.Dir}) }

// SetDelay changes the delay. It also applies to operations in flight, so a long delay makes the
// mount hang until a short one is set.
func (m *Mount) SetDelay(delay time.Duration) error {
	return m.server.do(request{Action: setDelay, Dir: m.Dir, Options: Options{Delay: delay}})
}

// Hold lets a number of further operations of one kind pass, and makes all later ones wait until
// [Mount.Release]. The kinds are those of [Counters]. A test can so stop a program in the middle of
// its work, however fast the machine is. A killed program doesn't end while it waits.
func (m *Mount) Hold(kind string, after int) error {
	return m.server.do(request{
		Action: setHold,
		Dir:    m.Dir,
		Kind:   kind,
		After:  after,
	})
}

// Release ends a hold.
func (m *Mount) Release() error { return m.Hold("", 0) }

// Unmount removes the mount, even if it is in use. Operations in flight and on open files fail.
func (m *Mount) Unmount() error { return m.server.do(request{Action: unmountFolder, Dir: m.Dir}) }
