package screening

import (
	"cmp"
	"context"
	"slices"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// Side is one of the two snapshots.
type Side struct {
	Root    *tree.Entry
	Origins backup.Origins // empty for the output of a command
}

// Comparison compares two snapshots of a repository.
type Comparison struct {
	Repository   repo.DirectRepository
	Older, Newer Side

	// MayDiffer reports whether a directory of the newer snapshot may contain a newly encrypted file, at any depth. If
	// it is nil, all directories that differ are read.
	MayDiffer func(dir string) bool
	// MaxReads is how many older files without a class are read. Further ones don't count.
	MaxReads int
}

// Item is an entry with its path in its snapshot. The entry is nil if the snapshot has nothing there.
type Item struct {
	*tree.Entry
	Path string
}

// Pair has the same file or folder in both snapshots, or a file and its successor.
type Pair struct{ Older, Newer Item }

func (s Side) displayPath(inSnapshot string) string {
	return cmp.Or(s.Origins.Of(inSnapshot).Original, inSnapshot)
}

// pathOf undoes [Side.displayPath]. It returns "" if no source path contains the path.
func (s Side) pathOf(displayed string) string {
	if len(s.Origins) == 0 {
		return displayed
	}

	return s.Origins.PathOf(displayed)
}

// at returns what both snapshots have of a path on the client.
func (c *Comparison) at(ctx context.Context, original string) (p Pair, err error) {
	older, newer := finder{rep: c.Repository, in: c.Older}, finder{rep: c.Repository, in: c.Newer}
	if p.Older, err = older.find(ctx, original); err == nil {
		p.Newer, err = newer.find(ctx, original)
	}

	return p, err
}

// tops returns the pairs that together contain each file once. With other source paths, a file has another path in each
// snapshot.
func (c *Comparison) tops(ctx context.Context) (all []Pair, _ error) {
	if slices.Equal(c.Older.Origins, c.Newer.Origins) {
		return []Pair{{Item{c.Older.Root, "/"}, Item{c.Newer.Root, "/"}}}, nil
	}

	var paths []string
	for _, o := range slices.Concat(c.Older.Origins, c.Newer.Origins) {
		paths = append(paths, o.Original)
	}
	slices.Sort(paths) // a folder comes before the paths in it

	var covered []string
	for _, original := range paths {
		p, err := c.at(ctx, original)
		if err != nil {
			return nil, err
		}

		if p.Older.Entry != nil && p.Newer.Entry != nil && !fsm.IsWithinAny(original, covered) {
			all, covered = append(all, p), append(covered, original)
		}
	}

	return all, nil
}

func isDir(e *tree.Entry) bool { return e != nil && e.Type == snapshot.EntryTypeDirectory }

func isFile(e *tree.Entry) bool { return e != nil && e.Mode().IsRegular() }

func fileCount(e *tree.Entry) int64 {
	if isFile(e) {
		return 1
	}
	if e == nil || e.DirSummary == nil {
		return 0
	}

	return e.DirSummary.TotalFileCount
}

func byteCount(e *tree.Entry) int64 {
	if e.DirSummary == nil {
		return e.FileSize
	}

	return e.DirSummary.TotalFileSize
}
