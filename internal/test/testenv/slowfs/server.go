package slowfs

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// serverVariable is the environment variable that makes a program the server. Its value is the
// limit for all mounts.
const serverVariable = "BCM_SLOWFS_SERVER"

// maxBackground is how many asynchronous requests the kernel may send at once. The default of 12
// would be a hidden limit.
const maxBackground = 1024

type action int

const (
	mountFolder action = iota
	unmountFolder
	setDelay
	setHold
	readCounters
	resetCounters
)

// request is a line of the server's standard input.
type request struct {
	Action  action
	Dir     string // the mount point; empty for the counters of all mounts
	Folder  string
	Options Options
	Kind    string // of the operations to hold
	After   int
}

// reply is a line of the server's standard output.
type reply struct {
	Counters    Counters
	Error       string
	Unavailable bool
}

func init() {
	if limit, err := strconv.Atoi(os.Getenv(serverVariable)); err == nil {
		serve(limit)
		os.Exit(0)
	}
}

// serverState is the state of the server's process.
type serverState struct {
	shared *queue
	mounts map[string]*delayedFS // by mount point
}

// serve answers requests until the standard input ends.
func serve(limit int) {
	// The server must outlive the calling program to remove the mounts.
	signal.Ignore(unix.SIGINT, unix.SIGTERM, unix.SIGHUP, unix.SIGPIPE)
	unix.Umask(0) // the kernel has already applied that of the caller

	s := serverState{shared: newQueue(limit), mounts: map[string]*delayedFS{}}
	requests, replies := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if requests.Decode(&r) != nil {
			break
		}

		var answer reply
		if err := s.handle(r, &answer); err != nil {
			answer.Error = err.Error()
		}

		_ = replies.Encode(answer) // if the caller has ended, so has the input
	}

	for dir := range s.mounts {
		if err := s.unmount(dir); err != nil {
			fmt.Fprintf(os.Stderr, "slow file system at %s: %v\n", dir, err)
		}
	}
}

func (s *serverState) handle(r request, answer *reply) error {
	m, mounted := s.mounts[r.Dir]
	counted := s.shared

	switch {
	case r.Action == mountFolder && mounted:
		return errors.New("it is already mounted")
	case r.Action == mountFolder:
		return s.mount(r, answer)
	case mounted:
		counted = m.own
	case r.Dir != "":
		return errors.New("it is not mounted")
	}

	switch r.Action {
	case unmountFolder:
		return s.unmount(r.Dir)
	case setDelay:
		m.setDelay(r.Options.Delay)
	case setHold:
		m.setHold(r.Kind, r.After)
	case resetCounters:
		counted.reset()
	default:
		answer.Counters = counted.read()
	}

	return nil
}

// mount mounts a folder. It calls the kernel itself, so that it needs no fusermount and can tell
// missing rights from other errors.
func (s *serverState) mount(r request, answer *reply) error {
	root, err := fs.NewLoopbackRoot(r.Folder)
	if err != nil {
		return fmt.Errorf("%s: %w", r.Folder, err)
	}

	device, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		answer.Unavailable = true
		return fmt.Errorf("opening /dev/fuse: %w", err)
	}

	options := fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other", device)
	if err := unix.Mount("slowfs", r.Dir, "fuse.slowfs", unix.MS_NOSUID|unix.MS_NODEV, options); err != nil {
		answer.Unavailable = errors.Is(err, unix.EPERM) || errors.Is(err, unix.EACCES)
		return errors.Join(err, unix.Close(device))
	}

	cache := &r.Options.Cache
	files := fs.NewNodeFS(root, &fs.Options{NullPermissions: true, EntryTimeout: cache, AttrTimeout: cache})
	if r.Options.NoChangeTimes {
		files = withoutChangeTimes{files}
	}
	if r.Options.IgnoresChown {
		files = withoutChown{files}
	}
	if r.Options.Ghosts {
		files = &ghostFS{RawFileSystem: files}
	}

	m := newDelayedFS(files, r.Options, s.shared)
	s.mounts[r.Dir] = m

	server, err := fuse.NewServer(m, fmt.Sprintf("/dev/fd/%d", device), &fuse.MountOptions{
		MaxBackground:        maxBackground,
		DisableReadDirPlus:   true, // it would look up all names of a listing without a delay
		DisableSplice:        true,
		DisabledCapabilities: fuse.CAP_PASSTHROUGH, // the kernel would read files without the server
	})
	if err != nil {
		return errors.Join(err, s.unmount(r.Dir))
	}

	go server.Serve()
	return nil
}

// unmount aborts the operations of a mount and removes it.
func (s *serverState) unmount(dir string) error {
	err := unix.Unmount(dir, unix.MNT_FORCE|unix.MNT_DETACH)
	s.mounts[dir].setDelay(0) // frees the shared limit
	s.mounts[dir].setHold("", 0)
	delete(s.mounts, dir)

	return err
}
