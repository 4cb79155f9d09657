package source

import (
	"context"
	"slices"

	"bcm/agent/backup/exclude"
	"bcm/agent/backup/kopia/probe"
	"bcm/agent/backup/kopia/share"
	"bcm/agent/backup/kopia/tree"

	"github.com/kopia/kopia/fs"
	"golang.org/x/sys/unix"
)

// ExcludeRoots returns the argument for [OpenPart] on other nodes.
func (s *Source) ExcludeRoots() []exclude.Root {
	if len(s.reader.coverage.Excludes) == 0 {
		return nil
	}
	return s.reader.coverage.Roots
}

// View returns the open paths, for looking at single entries. Call it after [Source.LimitReads].
func (s *Source) View() *probe.View { return s.view() }

func (s *Source) newView() *probe.View {
	lane := &s.reader.limits.local
	if s.reader.limits.hasRemote {
		lane = &s.reader.limits.remote
	}

	v := &probe.View{}
	v.Enter = func() func() {
		lane.enter()
		return lane.leave
	}
	v.SkipsMount = func(fd int) bool { return s.reader.oneFileSystem || kernelFileSystems[fileSystemOf(fd)] }

	scope, _ := NewScope(&s.planned) // Open has checked the excludes
	hasExcludes := len(s.planned.Excludes) > 0 || s.planned.ExcludeSnapshots
	v.LeftOut = func(at string, isFolder bool) bool { return hasExcludes && scope.LeftOut(tree.DiskPath(at), isFolder) }

	for _, t := range s.sourcePaths {
		v.Tops = append(v.Tops, probe.Top{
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
func (s *Source) Findings() share.Findings {
	f := share.Findings{
		Mounts:   s.reader.coverage.Mounts,
		Skipped:  s.reader.skipped,
		Excludes: s.excludes.Effects(),
	}

	f.Users, f.Groups = s.reader.owners.IDs()
	return f
}

// adopt adds the findings of a part to those of this node.
func (s *reader) adopt(f share.Findings) {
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
			root.entries[i] = share.NewReadyEntry(e, s.dirWriter.AttributesOf("."))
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
func (d *dirNode) readyEntries(ctx context.Context) *share.ReadyEntries {
	if d.source.Share == nil {
		return nil
	}
	return share.NewReadyEntries(d.source.Share.Ready(ctx, d.rel), d.record)
}

// reportDir tells the share about a directory whose content was read.
func (s *reader) reportDir(d *dirNode) {
	var now unix.Stat_t
	d.lane().enter()
	err := unix.Fstat(int(d.opened.Fd()), &now)
	d.lane().leave()

	s.Share.SawFolder(d.rel, &d.stat, d.isMount(), err != nil || now.Ctim != d.stat.Ctim)
}
