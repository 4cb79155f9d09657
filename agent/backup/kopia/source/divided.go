package source

import (
	"context"
	"maps"
	"slices"

	"github.com/kopia/kopia/fs"
	"golang.org/x/sys/unix"

	"bcm/agent/backup/exclude"
	"bcm/agent/backup/kopia/tree"
	"bcm/internal/filename"
)

// In a divided backup, several nodes read the same source. Each part stores a range of its paths. The
// join is the last pass, which takes over what the parts have finished and reads the rest. Package
// divide makes the decisions; this file connects them with the reading of the source.

// DividedBackup tells a part or the join which entries to read, and is told what was seen. It is safe
// for concurrent use.
type DividedBackup interface {
	// Wants returns a function that reports whether a name of a folder belongs to this part, or nil if
	// all names do.
	Wants(folder string) func(name string) bool
	// Finished returns a function that finds the entries of a folder that other parts have stored
	// completely, or nil if there are none. It is called once for each folder, from the top down.
	Finished(ctx context.Context, folder string) func(name string) *tree.Entry

	// Postpone reports whether a huge file is left to additional parts, which read it in ranges.
	Postpone(f HugeFile) bool
	// Joined returns the ranges that parts have read of a file, or nil.
	Joined(path string) *JoinedFile

	// SawFile is called for each regular file that was stored or found unchanged.
	SawFile(folder, name string, st *unix.Stat_t)
	// SawFolder is called for each folder after its content was read. st is the folder's state before the
	// reading, and changed says that the folder has changed since.
	SawFolder(path string, st *unix.Stat_t, isMount, changed bool)
}

// PartSummary has the facts about a part that the join needs for the root directory and the log of
// the whole backup. The join doesn't see them itself, because it doesn't open finished folders.
type PartSummary struct {
	Users, Groups []uint32 // that own files
	Mounts        []string // the mount points that were entered
	Skipped       []SkippedFolder
	Excludes      []exclude.Effect
	Clues         []Clue `cbor:",omitempty"`

	WithoutChangeTime, WithOtherInode int64 `cbor:",omitempty"` // see shareCounts
}

// SkippedFolder is a folder or file whose content was left out on purpose.
type SkippedFolder struct {
	Path   string // in the snapshot
	Origin string // its path on the client
	Reason string
}

// Without returns the summary without the mounts, skipped folders and clues for which drop returns true.
func (p PartSummary) Without(drop func(path string) bool) PartSummary {
	p.Mounts = slices.DeleteFunc(slices.Clone(p.Mounts), drop)
	p.Skipped = slices.DeleteFunc(slices.Clone(p.Skipped), func(s SkippedFolder) bool { return drop(s.Path) })
	p.Clues = slices.DeleteFunc(slices.Clone(p.Clues), func(c Clue) bool { return drop(c.Path) })
	return p
}

// PartSummary returns the summary of a part after it was read.
func (s *Source) PartSummary() PartSummary {
	p := PartSummary{
		Mounts:   s.reader.coverage.Mounts,
		Skipped:  s.reader.skipped,
		Excludes: s.excludes.Effects(),
		Clues:    slices.Collect(maps.Keys(s.reader.clues)),

		WithoutChangeTime: s.reader.shareCounts.withoutChangeTime.Load(),
		WithOtherInode:    s.reader.shareCounts.withOtherInode.Load(),
	}

	p.Users, p.Groups = s.reader.owners.IDs()
	return p
}

// addPartSummary adds what a part has seen to what the join sees itself.
func (s *reader) addPartSummary(p PartSummary) {
	s.owners.AddIDs(p.Users, p.Groups)
	s.source.excludes.AddEffects(p.Excludes)
	s.coverage.Mounts = append(s.coverage.Mounts, p.Mounts...)
	s.skipped = append(s.skipped, p.Skipped...)
	s.shareCounts.withoutChangeTime.Add(p.WithoutChangeTime)
	s.shareCounts.withOtherInode.Add(p.WithOtherInode)

	for _, c := range p.Clues {
		s.addClue(c)
	}
}

// ExcludeRoots returns the paths against which this node matches the excludes, nil if there are no
// excludes. Readers use them instead of their own, so that a pattern means the same on all nodes.
func (s *Source) ExcludeRoots() []exclude.Root {
	if len(s.reader.coverage.Excludes) == 0 {
		return nil
	}
	return s.reader.coverage.Roots
}

// narrowRoot prepares the virtual root of a source with several paths, which has one entry for each path. It
// drops the entries that belong to other parts, and replaces finished ones with their stored entries.
func (s *reader) narrowRoot(ctx context.Context, root *virtualDir) {
	if wants := s.Divided.Wants("."); wants != nil {
		root.entries = slices.DeleteFunc(root.entries, func(e fs.Entry) bool { return !wants(e.Name()) })
	}

	findFinished := s.Divided.Finished(ctx, ".")
	if findFinished == nil {
		return
	}

	for i, onDisk := range root.entries {
		if e := findFinished(onDisk.Name()); e != nil {
			root.entries[i] = finishedEntry{e, s.dirWriter.AttributesOf(".")}
		}
	}
}

// namesInPart drops the names that belong to other parts. An undivided backup keeps all names.
func (d *dirNode) namesInPart(names []string) []string {
	if d.reader.Divided == nil {
		return names
	}

	wants := d.reader.Divided.Wants(d.rel)
	return slices.DeleteFunc(names, func(name string) bool { return wants != nil && !wants(filename.Stored(name)) })
}

// finishedEntries returns the entries that other parts have finished, or nil if there are none.
func (d *dirNode) finishedEntries(ctx context.Context) *finishedEntries {
	if d.reader.Divided == nil {
		return nil
	}

	find := d.reader.Divided.Finished(ctx, d.rel)
	if find == nil {
		return nil
	}

	return &finishedEntries{find: find, dirAttributes: d.entryAttributes}
}

// reportDir tells the divided backup that a directory was read, and whether it has changed meanwhile.
func (s *reader) reportDir(d *dirNode) {
	d.limiter().acquire()
	same, err := isAsBefore(int(d.opened.Fd()), &d.stat, true)
	d.limiter().release()

	s.Divided.SawFolder(d.rel, &d.stat, d.isMount(), err != nil || !same)
}
