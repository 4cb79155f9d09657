package folders

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/inflight"
	"bcm/fsm"
)

// openedPath is the result of opening a path. If the path is a readable folder, dir is open, and
// names are the entries to list.
type openedPath struct {
	fsm.FolderListing
	dir   *os.File
	names []os.DirEntry
}

// open opens a clean, absolute path.
func open(path string) (o openedPath) {
	resolved, err := filepath.EvalSymlinks(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR) {
		o.Missing = true
		return o
	}

	if err != nil {
		o.Self.Problem = reasonOf(err)
		return o
	}

	parent, err := openParent(resolved)
	if err != nil {
		o.Self.Problem = reasonOf(err)
		return o
	}
	defer parent.Close()

	name := filepath.Base(resolved)
	if resolved == "/" {
		name = "."
	}

	o.Self = describe(parent, name)
	o.OnShare = inflight.IsRemote(int(parent.Fd()))
	if resolved != path {
		o.Self.Target = strings.ToValidUTF8(resolved, "\uFFFD")
	}

	if o.Self.Type != fsm.DirectoryEntry || o.Self.Problem != "" {
		o.Missing = o.Self.Type == ""
		return o
	}

	if err := o.read(parent, name); err != nil {
		o.Self.Problem = reasonOf(err)
	} else { // it may be a mount point
		o.OnShare = inflight.IsRemote(int(o.dir.Fd()))
	}

	return o
}

// openParent opens the parent directory of a path without links. It opens each directory relative
// to the one above, so that nobody can replace one by a link meanwhile.
func openParent(resolved string) (*os.File, error) {
	dir, err := openAt(unix.AT_FDCWD, "/", unix.O_PATH)
	if err != nil {
		return nil, err
	}

	for name := range strings.SplitSeq(filepath.Dir(resolved)[1:], "/") {
		if name == "" {
			break
		}

		next, err := openAt(int(dir.Fd()), name, unix.O_PATH)
		if err == nil && IsOwnData(int(next.Fd()), ".") {
			err = errors.Join(errors.New(reasonGridData), next.Close())
		}

		dir.Close()
		if err != nil {
			return nil, err
		}

		dir = next
	}

	return dir, nil
}

func openAt(dir int, name string, flags int) (*os.File, error) {
	fd, err := unix.Openat(dir, name, unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC|flags, 0)
	if err != nil {
		return nil, err
	}

	// ReadDir needs a path on some file systems
	return os.NewFile(uintptr(fd), fmt.Sprintf("/proc/self/fd/%d", fd)), nil
}

// read opens the folder and reads the names in it.
func (o *openedPath) read(parent *os.File, name string) error {
	dir, err := openAt(int(parent.Fd()), name, unix.O_RDONLY)
	if err != nil {
		return err
	}

	for o.Total < maxNames {
		batch, err := dir.ReadDir(4096)
		o.names = append(o.names, batch...)
		o.Total += len(batch)

		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return errors.Join(err, dir.Close())
		}
	}

	slices.SortFunc(o.names, func(a, b os.DirEntry) int {
		return cmp.Or(cmp.Compare(foldersFirstRank(a), foldersFirstRank(b)), cmp.Compare(a.Name(), b.Name()))
	})
	o.names = slices.Clone(o.names[:min(len(o.names), maxEntries)])
	o.dir = dir

	return nil
}

// foldersFirstRank returns a sort key that puts folders before other entries.
func foldersFirstRank(e os.DirEntry) int {
	if e.IsDir() {
		return 0
	}
	return 1
}
