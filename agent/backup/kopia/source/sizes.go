package source

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kopia/kopia/repo"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
	"bcm/internal/mounttable"
)

// transientMount matches the places where a machine mounts and unmounts file systems by itself.
var transientMount = regexp.MustCompile(
	`^/(dev|proc|run|snap|sys|tmp|var/tmp|var/lib/(containerd|containers|docker|kubelet|lxcfs|snapd))(/|$)` +
		`|/\.zfs/snapshot/|/[.#~]snapshots?/|/\.mount_[^/]+$`)

// Sizes returns what a complete snapshot has of each path of the source, and of the file systems that
// are mounted below them. It names the original paths, so that a backup of a file system snapshot can be compared
// with one of the live files. given is the argument of [Open]. It returns nil for a command.
func (s *Source) Sizes(
	ctx context.Context, rep repo.Repository, root *tree.Entry, given fsm.Source,
) (*fsm.Sizes, error) {
	if s.IsCommand {
		return nil, nil
	}

	all := realMounts()
	recorded, err := tree.ReadRoot(ctx, rep, root)
	if err != nil {
		return nil, err
	}

	m := measurer{s, rep, root, fsm.ValueOf(recorded.Coverage).FileSystemIDs}
	sizes := &fsm.Sizes{Filter: filterOf(given)}
	for i, at := range given.Paths {
		size, err := m.measure(ctx, given.Origins()[i])
		if err != nil {
			return nil, err
		}

		size.Mount, size.Bare = mountOf(all, resolveLinks(at)), size.Files == 0 && isBare(at)
		sizes.Paths = append(sizes.Paths, size)
	}

	for _, at := range originalMounts(all, given) {
		size, err := m.measure(ctx, at)
		if err != nil {
			return nil, err
		}

		sizes.Mounts = append(sizes.Mounts, size)
	}

	slices.SortStableFunc(sizes.Mounts, func(a, b fsm.PathSize) int { return cmp.Compare(b.Files, a.Files) })
	sizes.Mounts = sizes.Mounts[:min(len(sizes.Mounts), fsm.MaxSizes)]
	return sizes, nil
}

// originalMounts returns the original paths of the lasting mounts below the paths of a source and their originals.
func originalMounts(all []mounttable.Mount, given fsm.Source) []string {
	points := mountsBelow(all, given.Origins())
	for i, origin := range given.As {
		for _, at := range mountsBelow(all, given.Paths[i:i+1]) {
			rel, _ := relativeTo(given.Paths[i], at)
			points = append(points, path.Join(origin, rel))
		}
	}

	return sortedSet(points)
}

// isTransient reports whether a file system below top comes and goes by itself.
func isTransient(point, top string) bool {
	return transientMount.MatchString(point) && !transientMount.MatchString(top)
}

func realMounts() []mounttable.Mount {
	all, _ := mounttable.Read() // without the table, no path has a mount point
	return slices.DeleteFunc(all, func(m mounttable.Mount) bool { return m.Type == "autofs" })
}

// filterOf returns a number that changes with the options that leave files out.
func filterOf(s fsm.Source) uint32 {
	options := []string{strconv.FormatBool(s.OneFileSystem), strconv.FormatBool(s.ExcludeSnapshots)}
	return crc32.ChecksumIEEE([]byte(strings.Join(append(options, s.Exclude...), "\x00")))
}

// measurer finds original paths in a snapshot of the source.
type measurer struct {
	source *Source
	rep    repo.Repository
	root   *tree.Entry

	fileSystems map[string]fsm.FileSystemID
}

// locate returns the path in the snapshot of an original path.
func (m measurer) locate(at string) (stored string, ok bool) {
	longest := -1
	for _, t := range m.source.sourcePaths {
		rel, within := relativeTo(t.origin, at)
		if within && len(t.origin) > longest {
			stored, longest = m.source.storedPath(&t, rel), len(t.origin)
		}
	}

	return stored, longest >= 0
}

// measure returns the size of an original path, which is zero if the snapshot lacks the path.
func (m measurer) measure(ctx context.Context, at string) (fsm.PathSize, error) {
	size := fsm.PathSize{Path: strings.ToValidUTF8(at, "\uFFFD"), FileSystem: m.fileSystems[path.Clean(at)]}
	stored, ok := m.locate(at)
	if !ok {
		return size, nil
	}

	e, err := tree.Find(ctx, m.rep, m.root, stored)
	if err == nil {
		size.Files, _, size.Bytes = e.TreeSize()
	} else if errors.Is(err, backup.ErrNotFound) {
		err = nil
	}

	return size, err
}

// isBare reports whether a path has no entries or doesn't exist.
func isBare(at string) bool {
	dir, err := os.OpenFile(at, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return true
	}
	defer func() { _ = dir.Close() }() // it was only read from

	names, _ := dir.Readdirnames(1)
	return len(names) == 0
}

// mountOf returns the mount point of the file system that has a path without links.
func mountOf(all []mounttable.Mount, at string) (point string) {
	for _, m := range all {
		if _, within := relativeTo(m.Point, at); within {
			point = max(point, m.Point)
		}
	}

	return strings.ToValidUTF8(point, "\uFFFD")
}

// mountsBelow returns the lasting mounts below some paths, as they are reached from these.
func mountsBelow(all []mounttable.Mount, paths []string) (points []string) {
	for _, top := range paths {
		resolved := resolveLinks(top)
		for _, m := range all {
			rel, within := relativeTo(resolved, m.Point)
			image := m.Type == "overlay" || m.Type == "squashfs"

			at := path.Join(top, rel)
			if within && !image && !isTransient(m.Point, resolved) && !slices.Contains(paths, at) {
				points = append(points, at)
			}
		}
	}

	return sortedSet(points)
}

// relativeTo returns the rest of a path that is top or lies below it.
func relativeTo(top, at string) (rel string, within bool) {
	rel, within = strings.CutPrefix(path.Clean(at)+"/", strings.TrimSuffix(path.Clean(top), "/")+"/")
	return strings.Trim(rel, "/"), within
}
