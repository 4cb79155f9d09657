package source

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/tree"
	"bcm/internal/filename"
	"bcm/internal/mounttable"
	"bcm/internal/panics"
)

// maxParallelLookups is how many lookups wait for the source at once.
const maxParallelLookups = 64

// OpenPath is one of the paths that make up a source.
type OpenPath struct {
	Name     string // in the snapshot; "." if it is the root
	Path     string // on this host
	Dir      int    // descriptor of the folder, or of a file's parent
	DiskName string // relative to Dir

	Device, Inode uint64
}

// Inspector looks at single entries of an open source without storing anything. A divided backup uses
// it to cut the source into parts, and to check that all nodes see the same files. Its paths are those
// in the snapshot. It is safe for concurrent use.
type Inspector struct {
	Paths []OpenPath

	// acquire waits until the limit of simultaneous reads allows one more. Call release after the read.
	acquire func() (release func())
	// LeftOut reports whether the excludes leave a path out.
	LeftOut func(path string, isFolder bool) bool
	// skipsMount reports whether the backup leaves out the content of an open mount point.
	skipsMount func(fd int) bool

	mu          sync.Mutex
	fileSystems map[uint64]fileSystem // by device
}

// Inspector returns the inspector of the source. Call it after [Source.LimitReads].
func (s *Source) Inspector() *Inspector { return s.inspector() }

func (s *Source) newInspector() *Inspector {
	limiter := &s.reader.limits.local
	if s.reader.limits.hasRemote {
		limiter = &s.reader.limits.remote
	}

	ins := &Inspector{}
	ins.acquire = func() func() {
		limiter.acquire()
		return limiter.release
	}
	ins.skipsMount = func(fd int) bool {
		defer ins.acquire()()
		return s.reader.oneFileSystem || kernelFileSystems[fileSystemOf(fd)]
	}

	scope, _ := NewScope(&s.planned) // Open has checked the excludes
	hasExcludes := len(s.planned.Excludes) > 0 || s.planned.ExcludeSnapshots
	ins.LeftOut = func(at string, isFolder bool) bool {
		return hasExcludes && scope.LeftOut(tree.DiskPath(at), isFolder)
	}

	for _, t := range s.sourcePaths {
		ins.Paths = append(ins.Paths, OpenPath{
			Name:     filename.Stored(t.name),
			Path:     t.path,
			Dir:      int(t.fd.Fd()),
			DiskName: t.diskName,
			Device:   t.device,
			Inode:    t.inode,
		})
	}

	if s.singleDir {
		ins.Paths[0].Name = "."
	}

	return ins
}

// locate returns an open folder, and the path on disk inside it, for a path of the snapshot.
func (ins *Inspector) locate(at string) (dir int, inside string, err error) {
	for _, t := range ins.Paths {
		if t.Name == "." {
			return t.Dir, tree.DiskPath(at), nil
		}
		if first, rest, _ := strings.Cut(at, "/"); first == t.Name {
			return t.Dir, path.Join(t.DiskName, tree.DiskPath(rest)), nil
		}
	}

	return -1, "", unix.ENOENT
}

// Stat returns the state of an entry, bypassing the caches of a network mount. extraFields selects fields beyond
// the basic ones.
func (ins *Inspector) Stat(at string, extraFields int) (st unix.Statx_t, err error) {
	dir, inside, err := ins.locate(at)
	if err != nil {
		return st, err
	}

	defer ins.acquire()()

	const flags = unix.AT_SYMLINK_NOFOLLOW | unix.AT_STATX_FORCE_SYNC
	err = unix.Statx(dir, inside, flags, unix.STATX_BASIC_STATS|extraFields, &st)
	return st, err
}

// Latency returns how long the source takes to answer now: the slowest of a few requests, which go to the top
// folders of all its file systems.
func (ins *Inspector) Latency() time.Duration {
	const minRequests = 4

	tops := slices.CompactFunc(slices.Clone(ins.Paths), func(a, b OpenPath) bool { return a.Device == b.Device })
	took := make([]time.Duration, max(len(tops), minRequests))
	ins.InParallel(len(took), func(i int) {
		began := time.Now()
		_, _ = ins.Stat(tops[i%len(tops)].Name, 0) // an error is an answer, too
		took[i] = time.Since(began)
	})

	return slices.Max(took)
}

// CanOpen reports whether this node may read a file or folder.
func (ins *Inspector) CanOpen(at string) bool {
	st, err := ins.Stat(at, 0)
	kind := st.Mode & unix.S_IFMT
	if err != nil || (kind != unix.S_IFREG && kind != unix.S_IFDIR) {
		return false
	}

	fd, err := ins.Open(at, unix.O_NONBLOCK)
	return err == nil && unix.Close(fd) == nil
}

// Open opens an entry for reading, with additional flags. It follows no symbolic link in the path.
func (ins *Inspector) Open(at string, flags int) (int, error) {
	dir, inside, err := ins.locate(at)
	if err != nil {
		return -1, err
	}

	defer ins.acquire()()

	return openBelow(dir, inside, unix.O_RDONLY|flags)
}

func openBelow(dir int, inside string, flags int) (int, error) {
	const always = unix.O_NOFOLLOW | unix.O_CLOEXEC

	first, rest, deeper := strings.Cut(inside, "/")
	if !deeper {
		return unix.Openat(dir, first, always|flags, 0)
	}

	next, err := unix.Openat(dir, first, always|unix.O_PATH|unix.O_DIRECTORY, 0)
	if err != nil {
		return -1, err
	}
	defer func() { _ = unix.Close(next) }() // nothing was written

	return openBelow(next, rest, flags)
}

// Lister returns a function that calls found for the entries of a folder that belong in the backup,
// until found returns false. It only reads the folder, and doesn't stat its entries. An unreadable folder is
// empty.
func (ins *Inspector) Lister() func(folder string, found func(name string, isFolder bool) bool) {
	mounts := ins.Mounts()

	return func(folder string, found func(string, bool) bool) {
		if folder == "." && ins.Paths[0].Name != "." {
			for _, t := range ins.Paths {
				found(t.Name, t.DiskName == ".")
			}
			return
		}

		fd, err := ins.Open(folder, unix.O_DIRECTORY)
		if err != nil {
			return
		}

		dir := os.NewFile(uintptr(fd), fmt.Sprint("/proc/self/fd/", fd)) // ReadDir needs a path to stat entries
		defer dir.Close()

		if !slices.Contains(mounts, folder) || !ins.skipsMount(fd) {
			ins.readNames(dir, folder, found)
		}
	}
}

func (ins *Inspector) readNames(dir *os.File, folder string, found func(string, bool) bool) {
	for {
		release := ins.acquire()
		entries, err := dir.ReadDir(readdirBatch)
		release()

		for _, e := range entries {
			name := filename.Stored(e.Name())
			if !ins.LeftOut(path.Join(folder, name), e.IsDir()) && !found(name, e.IsDir()) {
				return
			}
		}

		if err != nil || len(entries) < readdirBatch {
			return
		}
	}
}

// InParallel calls work for the numbers from 0 to n-1, several at once. A panic continues in the caller.
func (ins *Inspector) InParallel(n int, work func(i int)) {
	var (
		next     atomic.Int64
		workers  sync.WaitGroup
		panicked atomic.Pointer[error]
	)

	for range min(n, maxParallelLookups) {
		workers.Go(func() {
			defer panics.Recover(func(err error) { panicked.Store(&err) })

			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				work(i)
			}
		})
	}

	workers.Wait()
	if err := panicked.Load(); err != nil {
		panic(*err)
	}
}

// pathsOf returns the sorted paths in the snapshot of those mounts that are inside the source.
func (ins *Inspector) pathsOf(mounts []mounttable.Mount) (paths []string) {
	for _, t := range ins.Paths {
		resolved, err := os.Readlink(fmt.Sprint("/proc/self/fd/", t.Dir))
		if err != nil || t.DiskName != "." {
			continue
		}

		for _, m := range mounts {
			rel, ok := strings.CutPrefix(m.Point, strings.TrimSuffix(resolved, "/")+"/")
			if ok && rel != "" {
				paths = append(paths, path.Join(t.Name, filename.Stored(rel)))
			}
		}
	}

	slices.Sort(paths)
	return slices.Compact(paths)
}
