package restore

import (
	"context"
	"fmt"
	"iter"
	"path"
	"slices"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
)

// plannedPart is a part of a divided restore, as the coordinator knows it.
type plannedPart struct {
	number               int
	cutter               *cutter
	ranges               []nameRange
	weight, files, bytes int64
}

// name returns the first path of the part, for people.
func (part *plannedPart) name() string {
	first := part.ranges[0]
	name := path.Join(path.Join(first.Dir...), first.First)
	if len(part.ranges) > 1 || first.First != first.Last {
		name += " and following"
	}

	return name
}

// cutter cuts the files of one target into parts while the coordinator walks the directories
// that are too large for a part.
type cutter struct {
	index      int // of the target
	root       *tree.Selection
	out        *target.Target
	extraFiles *target.ExtraFileRemover
	limit      int64 // weight of a part

	planned []*plannedPart
	walked  map[*tree.Selection]walkedDir
	openDir *tree.Selection // directory of the last range, while that may grow

	workspace *target.Workspace // nil until it was created
}

// walkedDir is a directory that is too large for one part.
type walkedDir struct {
	names   []string // see [nameRange.Dir]
	exposed bool     // see [nameRange.Exposed]
}

// take adds an entry of a walked directory to a part. It returns false for a directory that has to
// be walked, too.
func (c *cutter) take(parent *tree.Selection, dir target.Dir, child *tree.Selection) bool {
	files, others, bytes := child.Size()
	weight := backup.Weight(files, others, bytes)
	name := child.Entry.Name

	in := c.walked[parent]
	isNew := c.out.IsNew(dir)
	exposed := !isNew && (in.exposed || dir.Narrows)

	tooLarge := weight > c.limit && child.Entry.Type == snapshot.EntryTypeDirectory
	if tooLarge || !child.Whole() {
		c.walked[child] = walkedDir{append(slices.Clip(in.names), name), exposed}
		c.openDir = nil

		return false
	}

	if len(c.planned) == 0 || c.planned[len(c.planned)-1].weight+weight > c.limit {
		c.planned = append(c.planned, &plannedPart{cutter: c})
		c.openDir = nil
	}

	part := c.planned[len(c.planned)-1]
	if c.openDir != parent {
		c.openDir = parent
		part.ranges = append(part.ranges, nameRange{
			Dir:     in.names,
			First:   name,
			Path:    dir.Path,
			New:     isNew,
			Exposed: exposed,
		})
	}

	part.ranges[len(part.ranges)-1].Last = name
	part.weight += weight
	part.files += files
	part.bytes += bytes

	return true
}

// skipInPlan notes an entry that belongs to no part, so that the next one begins a new range.
func (r *restorer) skipInPlan() {
	if r.cutter != nil {
		r.cutter.openDir = nil
	}
}

// walkRanges restores ranges of the selection root to a target.
func (r *restorer) walkRanges(ctx context.Context, root *tree.Selection, out *target.Target, all []nameRange) error {
	defer r.walking.Wait()

	for _, names := range all {
		out.RemoveLeftovers(names.Path)
		if err := r.walkRange(ctx, root, out, names); err != nil {
			return err
		}
	}

	return nil
}

func (r *restorer) walkRange(ctx context.Context, dir *tree.Selection, out *target.Target, names nameRange) error {
	for _, name := range names.Dir {
		for child, err := range r.childrenBetween(ctx, dir, name, name) {
			if err != nil {
				return err
			}
			dir = child
		}
	}

	for child, err := range r.childrenBetween(ctx, dir, names.First, names.Last) {
		if err != nil {
			return err
		}

		name, err := tree.DiskName(child.Entry.Name)
		if err != nil {
			return fmt.Errorf("%w: %w", backup.ErrCorrupt, err)
		}

		rel := path.Join(names.Path, name)
		isExposedDir := names.Exposed && child.Entry.Type == snapshot.EntryTypeDirectory
		if isExposedDir && r.isReader() {
			r.handover.keepUnfinished(rel)
		}

		err = r.walkEntry(ctx, child, job{
			entry:    child.Entry,
			dest:     out,
			rel:      rel,
			inNewDir: names.New,
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// childrenBetween returns the selected entries of a directory from one name to another. It ends with
// an error if there is no entry with the last name.
func (r *restorer) childrenBetween(
	ctx context.Context, dir *tree.Selection, first, last string,
) iter.Seq2[*tree.Selection, error] {
	return func(yield func(*tree.Selection, error) bool) {
		for child, err := range dir.ChildrenFrom(ctx, r.rep, first) {
			if !yield(child, err) || err != nil || child.Entry.Name == last {
				return
			}
		}

		yield(nil, fmt.Errorf("%w: the folder %s has no entry %s", backup.ErrCorrupt, dir.Entry.Name, last))
	}
}
