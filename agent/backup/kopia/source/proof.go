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

// Before two nodes work on one backup, they prove that they see the same source.
//
// Names prove little: a NAS has several addresses, device numbers differ between machines, and a
// mount may be missing. So a proof consists of inode numbers and change times. Clones of a machine
// have those in common, too, so a proof for a local file system is accepted only on the same machine.

// maxStatePathBytes limits the paths of the states of a proof, because it is sent to other nodes.
const maxStatePathBytes = 4000

// EntryState is the state in which a node has seen an entry.
type EntryState struct {
	Path    string
	Inode   uint64
	Changed int64 // the inode's change time, in nanoseconds

	// Only of a mount point:
	FileSystem string `cbor:",omitempty"`
	Share      string `cbor:",omitempty"` // such as server:/export
}

// StateOf returns the state of the entry at a path.
func StateOf(at string, st *unix.Stat_t) EntryState {
	return EntryState{Path: at, Inode: st.Ino, Changed: st.Ctim.Nano()}
}

// MountStateOf is like [StateOf] for a mount point.
func (ins *Inspector) MountStateOf(at string, st *unix.Stat_t) EntryState {
	m, f := StateOf(at, st), ins.fileSystemOf(st.Dev)
	m.FileSystem, m.Share = f.identity, f.share
	return m
}

// Nanoseconds converts a time of statx to nanoseconds since 1970.
func Nanoseconds(t unix.StatxTimestamp) int64 { return t.Sec*1e9 + int64(t.Nsec) }

// IsSince reports whether a time of a file, in nanoseconds, may be later than since. Some file
// systems round their times down by up to two seconds.
func IsSince(stamp int64, since time.Time) bool {
	if stamp%1e9 == 0 {
		stamp += 2e9
	}
	return stamp >= since.UnixNano()
}

// IdentityProof lets other nodes check that they see the same source. They get it as CBOR, so the
// encoded names of its fields must not change.
type IdentityProof struct {
	User       int          // other users see other files and attributes
	FileSystem string       // of the first path, for messages
	PathsHash  []byte       `cbor:"Tops"`  // a hash of the names, inodes and file systems of all paths
	States     []EntryState `cbor:"Marks"` // of some entries, the top folder first
}

// Prove returns a proof with the top folder and up to n of the given entries: the most recently
// changed ones, which an outdated copy lacks, and the oldest ones, which are unlikely to change. It
// also returns the average size of the regular files among all candidates.
func (ins *Inspector) Prove(candidates []string, n int) (p IdentityProof, fileBytes int64) {
	paths := append([]string{ins.Paths[0].Name}, candidates...)
	stats := make([]unix.Statx_t, len(paths))
	errs := make([]error, len(paths))
	ins.InParallel(len(paths), func(i int) { stats[i], errs[i] = ins.Stat(paths[i], 0) })

	var states []EntryState
	var files int64
	room := maxStatePathBytes
	for i, st := range stats {
		if errs[i] == nil && st.Mode&unix.S_IFMT == unix.S_IFREG {
			files++
			fileBytes += int64(st.Size)
		}

		known := slices.Contains(paths[:i], paths[i])
		if errs[i] == nil && !known && len(paths[i]) <= room {
			room -= len(paths[i])
			states = append(states, EntryState{Path: paths[i], Inode: st.Ino, Changed: Nanoseconds(st.Ctime)})
		}
	}

	if len(states) > 1+n {
		slices.SortStableFunc(states[1:], func(a, b EntryState) int { return cmp.Compare(a.Changed, b.Changed) })
		states = slices.Delete(states, 1+n/2, len(states)-(n+1)/2)
	}

	p = ins.describePaths()
	p.States = states
	return p, fileBytes / max(files, 1)
}

// describePaths returns a proof without states.
func (ins *Inspector) describePaths() IdentityProof {
	hash := sha256.New()
	for _, t := range ins.Paths {
		f := ins.fileSystemOf(t.Device)
		fmt.Fprintf(hash, "%q %q %d", t.Name, f.identity, f.number)
		if t.DiskName == "." { // a file gets a new inode when it is replaced
			fmt.Fprintln(hash, "", t.Inode)
		}
	}

	return IdentityProof{
		User:       os.Geteuid(),
		FileSystem: ins.fileSystemOf(ins.Paths[0].Device).identity,
		PathsHash:  hash.Sum(nil),
	}
}

// Check returns an error unless this node sees the source of a proof, and its paths still lead to
// the open folders. Entries may have changed after since.
func (ins *Inspector) Check(p IdentityProof, since time.Time) error {
	own := ins.describePaths()
	mount, differs := ins.fileSystemOf(ins.Paths[0].Device).mount, !slices.Equal(own.PathsHash, p.PathsHash)

	switch {
	case own.FileSystem != p.FileSystem:
		return fmt.Errorf("%s is on %s here, but on %s on the backup's node; "+
			"mount the same network file system on both", ins.Paths[0].Path, own.FileSystem, p.FileSystem)
	case differs && mount.isSMB && mount.inventsInodes:
		return fmt.Errorf("%s is mounted without serverino; Linux turns that off when a folder is renamed "+
			"on the server, so mount the share again", ins.Paths[0].Path)
	case differs:
		return errors.New("a path of the source is missing or leads to another folder; " +
			"check the mounts, and that they show the server's inode numbers")
	case own.User != p.User:
		return fmt.Errorf("it reads as user %d, but the backup's node as user %d", own.User, p.User)
	}

	errs := make([]error, 2)
	ins.InParallel(2, func(i int) {
		if i == 0 {
			errs[i] = ins.checkPaths()
		} else {
			errs[i] = ins.Compare(p.States, since, true)
		}
	})

	return cmp.Or(errs...)
}

// checkPaths returns an error if a path of the source was unmounted, replaced or mounted over.
func (ins *Inspector) checkPaths() error {
	for _, t := range ins.Paths {
		if t.DiskName != "." {
			continue
		}

		var st unix.Stat_t
		release := ins.acquire()
		err := unix.Stat(t.Path, &st)
		release()

		if err != nil {
			return fmt.Errorf("%s: %w", t.Path, err)
		}
		if st.Dev != t.Device || st.Ino != t.Inode {
			return fmt.Errorf("%s was unmounted or replaced", t.Path)
		}
	}

	return nil
}

// verdict says how an entry compares with its recorded state.
type verdict int

const (
	equal     verdict = iota
	changed           // since the backup began
	gone              // deleted or replaced since then, or never there
	different         // in a way that no change during the backup explains
)

// compareOne compares an entry with its recorded state.
func (ins *Inspector) compareOne(want EntryState, since time.Time) (verdict, unix.Statx_t) {
	st, err := ins.Stat(want.Path, 0)
	now := Nanoseconds(st.Ctime)

	switch {
	case err != nil:
		return gone, st
	case st.Ino == want.Inode && now == want.Changed:
		return equal, st
	case st.Ino == want.Inode && now > want.Changed && IsSince(now, since):
		return changed, st
	case st.Ino != want.Inode:
		return gone, st
	default:
		return different, st
	}
}

// hasChangedFolder reports whether a folder above a path has changed after since, so that the path
// may lead to another entry now.
func (ins *Inspector) hasChangedFolder(at string, since time.Time) bool {
	for at != "." {
		at = path.Dir(at)
		st, err := ins.Stat(at, 0)
		if err == nil && IsSince(Nanoseconds(st.Ctime), since) {
			return true
		}
	}

	return false
}

// Compare returns an error if an entry differs from its recorded state, and no change after since explains
// that. onlyEvidence says that nothing else identifies the source. Then most entries must also exist, and at
// least one must be unchanged.
func (ins *Inspector) Compare(states []EntryState, since time.Time, onlyEvidence bool) error {
	verdicts, found := make([]verdict, len(states)), make([]unix.Statx_t, len(states))
	ins.InParallel(len(states), func(i int) {
		verdicts[i], found[i] = ins.compareOne(states[i], since)
		if verdicts[i] == gone && !ins.hasChangedFolder(states[i].Path, since) {
			verdicts[i] = different
		}
	})

	count := map[verdict]int{}
	for i, result := range verdicts {
		if result == different {
			return fmt.Errorf("the nodes see different states of %q: %s",
				states[i].Path, explainDifference(states[i], &found[i]))
		}

		count[result]++
	}

	if onlyEvidence && (count[equal] == 0 || 2*count[gone] >= len(states)) {
		return fmt.Errorf("of %d entries that identify the source, %d are missing and %d have changed",
			len(states), count[gone], count[changed])
	}

	return nil
}

// explainDifference names the likely causes for which an entry isn't in its recorded state.
func explainDifference(want EntryState, found *unix.Statx_t) string {
	switch now := Nanoseconds(found.Ctime); {
	case now == want.Changed:
		return "only its inode numbers differ, so mount the share with those of the server, " +
			"as serverino does for SMB"
	case found.Ino == want.Inode && now > want.Changed:
		return "one may have mounted a copy, or the file server's clock is behind"
	}

	return "one may have mounted a copy, or lack rights"
}

// SeesMount reports whether this node has the same file system at a mount point as the node that recorded
// want. The roots of different file systems often have the same inode number. So if the root has changed
// since, the share must also have the same name.
func (ins *Inspector) SeesMount(want EntryState, since time.Time) bool {
	result, st := ins.compareOne(want, since)
	if result != equal && result != changed {
		return false
	}

	f := ins.fileSystemOf(unix.Mkdev(st.Dev_major, st.Dev_minor))
	return f.identity == want.FileSystem && (result == equal || f.share == want.Share)
}
