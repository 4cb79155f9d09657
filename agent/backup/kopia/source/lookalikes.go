package source

import (
	"bytes"
	"context"
	"io"
	"os"
	"path"
	"sync"

	"github.com/kopia/kopia/snapshot"
	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/tree"
)

// On shares such as sshfs, a new inode number usually means a new mount. But it can also be the only sign
// that another file with the same size and date has taken a name. A sample tells these apart.

// Limits of a sample.
const (
	sampleFolders  = 32
	sampleEntries  = 256 // looked at in each folder
	sampleFiles    = 4   // of each folder
	sampleContents = 8
	sampleBytes    = 64 << 10
)

// inodeSample counts some files of a mount that have the same size and date as in an earlier snapshot.
type inodeSample struct {
	once             sync.Once
	kept, renumbered int
	compared         int
	otherContent     bool
}

// inodeMatters reports whether a new inode number means that a file may be another one.
func (s *reader) inodeMatters(ctx context.Context, f *fileNode) bool {
	if !f.share().inventsInodes || f.parent != nil && f.parent.mayBeRenamed {
		return true
	}
	if f.parent == nil {
		return false
	}

	top := f.parent
	for top.parent != nil && top.parent.stat.Dev == top.stat.Dev {
		top = top.parent
	}

	sample := &top.sample
	sample.once.Do(func() { sample.take(ctx, s, top.rel) })

	// A few numbers are equal by chance after a new mount.
	numbersLast := 3*sample.kept >= sample.renumbered

	return sample.otherContent || numbersLast && f.parent.pathChanged
}

// take looks at the first files below a folder of the earlier snapshots.
func (m *inodeSample) take(ctx context.Context, s *reader, top string) {
	type folder struct {
		at    string
		entry *tree.Entry
	}

	var queue []folder
	for _, root := range s.Previous {
		e, err := tree.Find(ctx, s.writer, root, path.Join("/", top))
		if err == nil && e.Type == snapshot.EntryTypeDirectory {
			queue = append(queue, folder{top, e})
		}
	}

	for visited := 0; visited < sampleFolders && len(queue) > 0; visited++ {
		in := queue[len(queue)-1] // depth first, because the upper folders may have no files
		queue = queue[:len(queue)-1]

		entries, files := 0, 0
		for e, err := range tree.Entries(ctx, s.writer, in.entry) {
			entries++
			if err != nil || entries > sampleEntries {
				break
			}

			if e.Type == snapshot.EntryTypeDirectory {
				queue = append(queue, folder{path.Join(in.at, e.Name), e})
			} else if e.Attributes.Inode != 0 && files < sampleFiles {
				files++
				m.add(ctx, s, path.Join(in.at, e.Name), e)
			}
		}
	}
}

func (m *inodeSample) add(ctx context.Context, s *reader, at string, e *tree.Entry) {
	st, err := s.source.inspector().Stat(at, 0)

	switch {
	case err != nil, st.Mode&unix.S_IFMT != unix.S_IFREG:
	case int64(st.Size) != e.FileSize, st.Ctime.Sec*1e9+int64(st.Ctime.Nsec) != e.Attributes.ChangeTime:
	case st.Ino == e.Attributes.Inode:
		m.kept++
	default:
		m.renumbered++
		if m.compared < sampleContents && e.FileSize > 0 && !m.otherContent {
			m.compared++
			m.otherContent = s.beginsDifferently(ctx, at, e)
		}
	}
}

// beginsDifferently reports whether a file is seen to have other first bytes than its earlier version.
func (s *reader) beginsDifferently(ctx context.Context, at string, e *tree.Entry) bool {
	stored, err := s.writer.OpenObject(ctx, e.ObjectID)
	if err != nil {
		return false
	}
	defer func() { _ = stored.Close() }() // it was only read from

	fd, err := s.source.inspector().Open(at, unix.O_NONBLOCK)
	if err != nil {
		return false
	}

	_ = unix.SetNonblock(fd, false) // or Go would ask the server whether it can poll the file
	file := os.NewFile(uintptr(fd), at)
	defer file.Close()

	was, errStored := io.ReadAll(io.LimitReader(stored, sampleBytes))
	defer s.source.inspector().acquire()()
	is, errFile := io.ReadAll(io.LimitReader(file, sampleBytes))

	return errStored == nil && errFile == nil && !bytes.Equal(was, is)
}

// hasVagueIdentity reports whether a folder can't be told from another one of the same second. If they change
// places on the server, sshfs even keeps the inode number of each path.
func (d *dirNode) hasVagueIdentity() bool { return d.stat.Ctim.Nsec == 0 && d.share().inventsInodes }

// dropTwins forgets the subfolders that are equal in date, size and number of files, so that they are read again.
func (v *dirVersion) dropTwins() {
	first := map[[3]int64]string{}
	for name, e := range v.entries {
		if e.Type != snapshot.EntryTypeDirectory {
			continue
		}

		files, _, size := e.TreeSize()
		looks := [3]int64{int64(e.ModTime), files, size}
		if twin, ok := first[looks]; ok {
			delete(v.entries, twin)
			delete(v.entries, name)
		}

		first[looks] = name
	}
}
