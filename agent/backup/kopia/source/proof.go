package source

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Before two nodes share a backup, they prove that they see the same source.
//
// Names prove little: a NAS has several addresses, device numbers differ between machines, and a
// mount may be missing. So a proof consists of inode numbers and change times. Clones of a machine
// have those in common, too, which is why a local file system counts only on the same machine.

// maxMarkBytes limits the paths of the marks of a proof, because it is sent to other nodes.
const maxMarkBytes = 4000

// Mark is the state in which a node has seen an entry.
type Mark struct {
	Path    string
	Inode   uint64
	Changed int64 // the inode's change time, in nanoseconds

	// Only of a mount point:
	FileSystem string `cbor:",omitempty"`
	Share      string `cbor:",omitempty"`
}

// MarkOf returns the mark of an entry with a state.
func MarkOf(at string, st *unix.Stat_t) Mark {
	return Mark{Path: at, Inode: st.Ino, Changed: st.Ctim.Nano()}
}

// MountMarkOf returns the mark of a mount point with a state.
func (v *View) MountMarkOf(at string, st *unix.Stat_t) Mark {
	m, f := MarkOf(at, st), v.fileSystemOf(st.Dev)
	m.FileSystem, m.Share = f.identity, f.share
	return m
}

// Nanoseconds converts a time of statx.
func Nanoseconds(t unix.StatxTimestamp) int64 { return t.Sec*1e9 + int64(t.Nsec) }

// IsSince reports whether a time of a file, in nanoseconds, may be later than since. Some file
// systems round their times down by up to two seconds.
func IsSince(stamp int64, since time.Time) bool {
	if stamp%1e9 == 0 {
		stamp += 2e9
	}
	return stamp >= since.UnixNano()
}

// Proof lets other nodes check that they see the same source.
type Proof struct {
	User       int    // other users see other files and attributes
	FileSystem string // of the first path, for messages
	Tops       []byte // a hash of the names, inodes and file systems of all paths
	Marks      []Mark
}

// Prove returns a proof with the top folder and up to n of the given entries: the most recently
// changed ones, which an outdated copy lacks, and the oldest ones, which are unlikely to change. It
// also returns the average size of the files among all of them.
func (v *View) Prove(candidates []string, n int) (p Proof, fileBytes int64) {
	paths := append([]string{v.Tops[0].Name}, candidates...)
	states := make([]unix.Statx_t, len(paths))
	errs := make([]error, len(paths))
	v.Each(len(paths), func(i int) { states[i], errs[i] = v.Stat(paths[i], 0) })

	var marks []Mark
	var files int64
	room := maxMarkBytes
	for i, st := range states {
		if errs[i] == nil && st.Mode&unix.S_IFMT == unix.S_IFREG {
			files++
			fileBytes += int64(st.Size)
		}

		known := slices.Contains(paths[:i], paths[i])
		if errs[i] == nil && !known && len(paths[i]) <= room {
			room -= len(paths[i])
			marks = append(marks, Mark{Path: paths[i], Inode: st.Ino, Changed: Nanoseconds(st.Ctime)})
		}
	}

	if len(marks) > 1+n {
		slices.SortStableFunc(marks[1:], func(a, b Mark) int { return cmp.Compare(a.Changed, b.Changed) })
		marks = slices.Delete(marks, 1+n/2, len(marks)-(n+1)/2)
	}

	p = v.describeTops()
	p.Marks = marks
	return p, fileBytes / max(files, 1)
}

// describeTops returns a proof without marks.
func (v *View) describeTops() Proof {
	hash := sha256.New()
	for _, t := range v.Tops {
		f := v.fileSystemOf(t.Device)
		fmt.Fprintf(hash, "%q %q %d", t.Name, f.identity, f.number)
		if t.DiskName == "." { // a file gets a new inode when it is replaced
			fmt.Fprintln(hash, "", t.Inode)
		}
	}

	return Proof{
		User:       os.Geteuid(),
		FileSystem: v.fileSystemOf(v.Tops[0].Device).identity,
		Tops:       hash.Sum(nil),
	}
}

// Check returns an error unless this node sees the source of a proof, and its paths still lead to
// the open folders. Entries may have changed after since.
func (v *View) Check(p Proof, since time.Time) error {
	own := v.describeTops()

	switch {
	case own.FileSystem != p.FileSystem:
		return fmt.Errorf("%s is on %s here, but on %s on the backup's node; "+
			"mount the same network file system on both", v.Tops[0].Path, own.FileSystem, p.FileSystem)
	case !slices.Equal(own.Tops, p.Tops):
		return errors.New("a path of the source is missing or leads to another folder; check the mounts")
	case own.User != p.User:
		return fmt.Errorf("it reads as user %d, but the backup's node as user %d", own.User, p.User)
	}

	errs := make([]error, 2)
	v.Each(2, func(i int) {
		if i == 0 {
			errs[i] = v.checkTops()
		} else {
			errs[i] = v.Compare(p.Marks, since, true)
		}
	})

	return cmp.Or(errs...)
}

// checkTops returns an error if a path of the source was unmounted, replaced or mounted over.
func (v *View) checkTops() error {
	for _, t := range v.Tops {
		if t.DiskName != "." {
			continue
		}

		var st unix.Stat_t
		leave := v.Enter()
		err := unix.Stat(t.Path, &st)
		leave()

		if err != nil {
			return fmt.Errorf("%s: %w", t.Path, err)
		}
		if st.Dev != t.Device || st.Ino != t.Inode {
			return fmt.Errorf("%s was unmounted or replaced", t.Path)
		}
	}

	return nil
}

// verdict says how an entry compares with its mark.
type verdict int

const (
	equal     verdict = iota
	changed           // since the backup began
	gone              // deleted or replaced since then, or never there
	different         // in a way that no change during the backup explains
)

// judge compares an entry with its mark.
func (v *View) judge(m Mark, since time.Time) (verdict, unix.Statx_t) {
	st, err := v.Stat(m.Path, 0)
	now := Nanoseconds(st.Ctime)

	switch {
	case err != nil:
		return gone, st
	case st.Ino == m.Inode && now == m.Changed:
		return equal, st
	case st.Ino == m.Inode && now > m.Changed && IsSince(now, since):
		return changed, st
	case st.Ino != m.Inode:
		return gone, st
	default:
		return different, st
	}
}

// hasChangedFolder reports whether a folder above a path has changed after since, so that the path
// may lead to another entry now.
func (v *View) hasChangedFolder(at string, since time.Time) bool {
	for at != "." {
		at = path.Dir(at)
		st, err := v.Stat(at, 0)
		if err == nil && IsSince(Nanoseconds(st.Ctime), since) {
			return true
		}
	}

	return false
}

// Compare returns an error if an entry differs from its mark, and no change after since explains
// that. If the marks are the only evidence, most entries must exist and one must be unchanged.
func (v *View) Compare(marks []Mark, since time.Time, onlyEvidence bool) error {
	verdicts := make([]verdict, len(marks))
	v.Each(len(marks), func(i int) {
		verdicts[i], _ = v.judge(marks[i], since)
		if verdicts[i] == gone && !v.hasChangedFolder(marks[i].Path, since) {
			verdicts[i] = different
		}
	})

	count := map[verdict]int{}
	for i, result := range verdicts {
		if result == different {
			return fmt.Errorf("the nodes see different states of %q: one may have mounted a copy, or lack rights",
				marks[i].Path)
		}

		count[result]++
	}

	if onlyEvidence && (count[equal] == 0 || 2*count[gone] >= len(marks)) {
		return fmt.Errorf("of %d entries that identify the source, %d are missing and %d have changed",
			len(marks), count[gone], count[changed])
	}

	return nil
}

// SeesMount reports whether this node has the same file system at a mount point. The roots of
// different file systems often have the same inode number, so a root that has changed only counts if
// the share has the same name.
func (v *View) SeesMount(m Mark, since time.Time) bool {
	result, st := v.judge(m, since)
	if result != equal && result != changed {
		return false
	}

	f := v.fileSystemOf(unix.Mkdev(st.Dev_major, st.Dev_minor))
	return f.identity == m.FileSystem && (result == equal || f.share == m.Share)
}
