package source

import (
	"context"
	"slices"

	"github.com/kopia/kopia/fs"
	"golang.org/x/sys/unix"

	"bcm/agent/backup/exclude"
	"bcm/agent/backup/kopia/tree"
)

// ExcludeRoots returns the argument for [OpenPart] on other nodes.
func (s *Source) ExcludeRoots() []exclude.Root {
	if len(s.reader.coverage.Excludes) == 0 {
		return nil
	}
	return s.reader.coverage.Roots
}

// View returns the open paths, for looking at single entries. Call it after [Source.LimitReads].
func (s *Source) View() *View { return s.view() }

func (s *Source) newView() *View {
	lane := &s.reader.limits.local
	if s.reader.limits.hasRemote {
		lane = &s.reader.limits.remote
	}

	v := &View{}
	v.Enter = func() func() {
		lane.enter()
		return lane.leave
	}
	v.SkipsMount = func(fd int) bool { return s.reader.oneFileSystem || kernelFileSystems[fileSystemOf(fd)] }

	scope, _ := NewScope(&s.planned) // Open has checked the excludes
	hasExcludes := len(s.planned.Excludes) > 0 || s.planned.ExcludeSnapshots
	v.LeftOut = func(at string, isFolder bool) bool { return hasExcludes && scope.LeftOut(tree.DiskPath(at), isFolder) }

	for _, t := range s.sourcePaths {
		v.Tops = append(v.Tops, Top{
			Name:     tree.StoredName(t.name),
			Path:     t.path,
			Dir:      int(t.fd.Fd()),
			DiskName: t.diskName,
			Device:   t.device,
			Inode:    t.inode,
		})
	}

	if s.singleDir {
		v.Tops[0].Name = "."
	}

	return v
}

// Findings returns what a part contributes to the whole backup, after it was read.
func (s *Source) Findings() Findings {
	f := Findings{
		Mounts:   s.reader.coverage.Mounts,
		Skipped:  s.reader.skipped,
		Excludes: s.excludes.Effects(),
	}

	f.Users, f.Groups = s.reader.owners.IDs()
	return f
}

// adopt adds the findings of a part to those of this node.
func (s *reader) adopt(f Findings) {
	s.owners.AddIDs(f.Users, f.Groups)
	s.source.excludes.AddEffects(f.Excludes)
	s.coverage.Mounts = append(s.coverage.Mounts, f.Mounts...)
	s.skipped = append(s.skipped, f.Skipped...)
}

// shareRoot leaves out the paths of the source that belong to other parts, and replaces those that
// are ready.
func (s *reader) shareRoot(ctx context.Context, root *virtualDir) {
	if wants := s.Share.Wants("."); wants != nil {
		root.entries = slices.DeleteFunc(root.entries, func(e fs.Entry) bool { return !wants(e.Name()) })
	}

	ready := s.Share.Ready(ctx, ".")
	for i := 0; ready != nil && i < len(root.entries); i++ {
		if e := ready(root.entries[i].Name()); e != nil {
			root.entries[i] = newReadyEntry(e, s.dirWriter.AttributesOf("."))
		}
	}
}

// ownNames drops the names that belong to other parts.
func (d *dirNode) ownNames(names []string) []string {
	if d.source.Share == nil {
		return names
	}

	wants := d.source.Share.Wants(d.rel)
	return slices.DeleteFunc(names, func(name string) bool { return wants != nil && !wants(tree.StoredName(name)) })
}

// readyEntries returns the entries that other parts have finished, or nil if there are none.
func (d *dirNode) readyEntries(ctx context.Context) *readyEntries {
	if d.source.Share == nil {
		return nil
	}
	return newReadyEntries(d.source.Share.Ready(ctx, d.rel), d.record)
}

// reportDir tells the share about a directory whose content was read.
func (s *reader) reportDir(d *dirNode) {
	var now unix.Stat_t
	d.lane().enter()
	err := unix.Fstat(int(d.opened.Fd()), &now)
	d.lane().leave()

	s.Share.SawFolder(d.rel, &d.stat, d.isMount(), err != nil || now.Ctim != d.stat.Ctim)
}

// Share says which entries of a source this node has to read. It is safe for concurrent use.
type Share interface {
	// Wants returns a function that selects names of a folder, or nil if all are selected.
	Wants(folder string) func(name string) bool
	// Ready returns a function that finds the entries of a folder that other parts have finished, or
	// nil if there are none. It is called once for each folder, from the top down.
	Ready(ctx context.Context, folder string) func(name string) *tree.Entry

	// Postpone reports whether a file is left to further parts.
	Postpone(f HugeFile) bool
	// Joined returns the ranges that parts have read of a file, or nil.
	Joined(path string) *JoinedFile

	// SawFile is told about each regular file that was stored or found unchanged.
	SawFile(folder, name string, st *unix.Stat_t)
	// SawFolder is told about each folder after its content was read. st is its state before that,
	// and changed says that it has another one now.
	SawFolder(path string, st *unix.Stat_t, isMount, changed bool)
}

// Findings are what a part contributes to the root and to the log of the whole backup.
type Findings struct {
	Users, Groups []uint32
	Mounts        []string
	Skipped       []Skipped
	Excludes      []exclude.Effect
}

// Skipped is a folder whose content was left out on purpose.
type Skipped struct {
	Path   string
	Origin string // its path on the client
	Reason string
}

// Without returns the findings without those about some paths.
func (f Findings) Without(drop func(path string) bool) Findings {
	f.Mounts = slices.DeleteFunc(slices.Clone(f.Mounts), drop)
	f.Skipped = slices.DeleteFunc(slices.Clone(f.Skipped), func(s Skipped) bool { return drop(s.Path) })
	return f
}

// HugeFile is one state of a file that is read in ranges.
type HugeFile struct {
	Path              string
	Inode             uint64
	Size              int64
	Changed, Modified int64 // in nanoseconds
	RangeBytes        int64 // the size of all ranges but the last; 0 until it is chosen
}

// hugeFileOf describes the file at a path.
func hugeFileOf(path string, st *unix.Stat_t, rangeBytes int64) HugeFile {
	return HugeFile{
		Path:       path,
		Inode:      st.Ino,
		Size:       st.Size,
		Changed:    st.Ctim.Nano(),
		Modified:   st.Mtim.Nano(),
		RangeBytes: rangeBytes,
	}
}

// Matches reports whether the file is still in this state.
func (f HugeFile) Matches(st *unix.Stat_t) bool { return f == hugeFileOf(f.Path, st, f.RangeBytes) }

// Precedes reports whether st is this state of the file or a later one.
func (f HugeFile) Precedes(st *unix.Stat_t) bool {
	return st.Mode&unix.S_IFMT == unix.S_IFREG && st.Ino == f.Inode && st.Ctim.Nano() >= f.Changed
}

// RangeCount returns the number of ranges.
func (f HugeFile) RangeCount() int { return int((f.Size + f.RangeBytes - 1) / f.RangeBytes) }

// FileRange is a range of a huge file.
type FileRange struct {
	HugeFile
	Offset       int64
	AllowChanges bool // it is read even if the file is in a later state
}

// Length returns the number of bytes in the range.
func (r FileRange) Length() int64 { return min(r.RangeBytes, r.Size-r.Offset) }

// StoredRange is the result of reading a range.
type StoredRange struct {
	Object  string // empty if it wasn't read
	Changed bool   // the file was in another state before or after
	Recent  bool   // the file had just changed, so the next backup must read it again
}

// JoinedFile is a huge file with the ranges that were read.
type JoinedFile struct {
	HugeFile
	Ranges []StoredRange
}
