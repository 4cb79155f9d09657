package restore

import (
	"context"
	"fmt"
	"iter"
	"path"
	"slices"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/internal/filename"
)

// plannedPart is a part of a divided restore, as the coordinator knows it.
type plannedPart struct {
	number             int
	planner            *planner
	ranges             []nameRange
	cost, files, bytes int64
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

// planner groups the entries of one target into parts. It works during the coordinator's walk, which creates
// the directories that are too large for one part. The parts can't be cut beforehand, as package cut does,
// because each range tells its reader about its directory in the target: the path, whether it is new, and
// whether other users can enter it. That is known only after the directory was created or found.
type planner struct {
	index int // of the target
	root  *tree.Selection
	out   *target.Target
	limit int64 // the greatest cost of a part

	planned []*plannedPart
	walked  map[*tree.Selection]walkedDir
	lastDir *tree.Selection // directory of the last range; nil if the next entry must begin a new range

	workspace *target.Workspace // nil until it was created
}

// walkedDir is a directory that the coordinator walks itself: it is too large for a part, or only partly selected.
type walkedDir struct {
	names   []string // the stored names that lead to it from the restored directory
	exposed bool     // a directory above it admits more users now than after the restore
}

// addToPart adds child, an entry of the walked directory parent, to the last part, or to a new one if that is
// full. dir is parent in the target. It returns false if the coordinator has to walk or restore child
// itself.
func (p *planner) addToPart(parent *tree.Selection, dir target.Dir, child *tree.Selection) bool {
	if p.out.FinalPath(dir.Path) != dir.Path { // only this node knows its stand-ins
		return false
	}

	files, others, bytes := child.Size()
	cost := cut.ReadCost(files, others, bytes)
	name := child.Entry.Name

	in := p.walked[parent]
	isNew := p.out.IsNew(dir)
	// Narrows means that an existing directory gets stricter permissions when it is finished. Until then,
	// other users could reach what is restored below it. A new directory keeps them out.
	exposed := !isNew && (in.exposed || dir.Narrows)

	tooLarge := cost > p.limit && child.Entry.Type == snapshot.EntryTypeDirectory
	isNarrowed := len(p.out.ExposureOf(dir.Path)) > 0 // only this node knows by how much
	if tooLarge || isNarrowed || !child.Whole() {
		p.walked[child] = walkedDir{append(slices.Clip(in.names), name), exposed}
		p.lastDir = nil

		return false
	}

	if len(p.planned) == 0 || p.planned[len(p.planned)-1].cost+cost > p.limit {
		p.planned = append(p.planned, &plannedPart{planner: p})
		p.lastDir = nil
	}

	part := p.planned[len(p.planned)-1]
	if p.lastDir != parent {
		p.lastDir = parent
		part.ranges = append(part.ranges, nameRange{
			Dir:     in.names,
			First:   name,
			Path:    dir.Path,
			New:     isNew,
			Exposed: exposed,
		})
	}

	part.ranges[len(part.ranges)-1].Last = name
	part.cost += cost
	part.files += files
	part.bytes += bytes

	return true
}

// endRange ends the current range. The walk calls it for an entry that belongs to no part, so that no range
// includes that entry.
func (r *restorer) endRange() {
	if r.planner != nil {
		r.planner.lastDir = nil
	}
}

// walkRanges restores the given ranges, whose directories lie below root, to the target out.
func (r *restorer) walkRanges(ctx context.Context, root *tree.Selection, out *target.Target, all []nameRange) error {
	defer r.walking.Wait()

	for _, names := range all {
		out.RemoveReadersLeftovers(names.Path)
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

		name, err := filename.OnDisk(child.Entry.Name)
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
