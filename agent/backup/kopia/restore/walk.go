package restore

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
	"bcm/internal/filename"
)

// walkAll creates the directories and queues their content. The caller must close r.targets.
func (r *restorer) walkAll(ctx context.Context, destinations []destination) error {
	for i, dest := range destinations {
		dest = r.followSourceLink(dest)
		out, err := r.openTarget(dest)
		if err != nil {
			return err
		}

		r.targets = append(r.targets, out)
		if dest.selection.Entry.Type == snapshot.EntryTypeDirectory {
			err = r.walkTarget(ctx, i, dest, out)
		} else {
			err = r.enqueueSingle(ctx, dest, out)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// walkTarget walks the directory that is restored into a target. index is that of the destination.
func (r *restorer) walkTarget(ctx context.Context, index int, dest destination, out *target.Target) error {
	if !r.dryRun {
		if err := r.removeWorkspace(ctx, out); err != nil { // an attempt that crashed may have left it
			return err
		}
	}

	if r.coordinator != nil {
		r.planner = r.coordinator.newPlanner(index, dest, out)
	}

	defer func() {
		r.walking.Wait() // the planner belongs to this target
		r.planner = nil
	}()

	return r.walkDir(ctx, dest.selection, job{
		entry: dest.selection.Entry,
		dest:  out,
		rel:   ".",
	})
}

// enqueueSingle queues a single file or link.
func (r *restorer) enqueueSingle(ctx context.Context, dest destination, out *target.Target) error {
	name, err := dest.fileName()
	if err != nil {
		return fmt.Errorf("%w: %w", backup.ErrCorrupt, err)
	}

	out.Enter(".")
	return r.enqueue(ctx, job{
		entry: dest.selection.Entry,
		dest:  out,
		rel:   name,
	})
}

// walkDir creates a directory and the selected ones below it, and queues their content. It
// returns an error only if the whole restore has to stop.
func (r *restorer) walkDir(ctx context.Context, p *tree.Selection, dir job) error {
	created, err := dir.dest.MakeDir(r.targetFile(dir, ""), p.Whole())
	files, others, _ := p.Size()
	if errors.Is(err, target.ErrOwnData) && files+others == 1 {
		r.dirs.Add(1) // the backup left its content out
		return nil
	}

	if errors.Is(err, backup.ErrOtherFiles) {
		return err
	}

	if err != nil {
		if r.isReader() {
			dir.filterPath = p.Path
			r.handover.addEntry(dir)
		} else {
			r.recordSubtreeFailure(dir, p, err)
		}
		return nil
	}

	if created.New && r.isRehearsal() {
		return nil
	}

	dir.rel = created.Path

	children, err := p.Children(ctx, r.rep)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	if err != nil {
		r.recordSubtreeFailure(dir, p, err)
		return nil
	}

	switch {
	case created.ChangesRights:
		r.changes.Add(fsm.ChangedPermissions, dir.displayPath(), 1)
	case created.IsLockedOut:
		r.changes.Add(fsm.ChangedPermissions, dir.displayPath(), 1)
		r.problems.Add(dir.displayPath(), closedFolderWarning(p.Entry))
	case created.StaysClosed:
		r.changes.Add(fsm.KeptFile, dir.displayPath(), 1)
		r.problems.Add(dir.displayPath(), keptFolderWarning(p.Entry))
	}

	r.dirs.Add(1)
	r.addPendingDir(pendingDir{dir, created})
	return r.walkChildren(ctx, p, pendingDir{dir, created}, children)
}

// walkChildren walks the entries of a directory that was just created or found.
func (r *restorer) walkChildren(
	ctx context.Context, p *tree.Selection, dir pendingDir, children iter.Seq2[*tree.Selection, error],
) error {
	switch {
	case !p.Whole(): // the directories above the selected paths aren't cleaned up
	case p.Filter == nil:
		r.findExtraFiles(dir, children)
	default: // the names of excluded entries aren't extra, whatever type they have now
		r.findExtraFiles(dir, (&tree.Selection{Entry: p.Entry}).ChildrenFrom(ctx, r.rep, ""))
	}

	files, others, _ := p.Size()
	remaining := files + others - 1
	last := ""

	for selected, err := range children {
		if err != nil {
			r.endRange()
			if ctx.Err() == nil {
				r.recordFailure(dir.job, err, max(remaining, 1))
			}

			return context.Cause(ctx)
		}

		files, others, _ := selected.Size()
		remaining -= files + others

		name, err := checkedName(selected.Entry.Name, last)
		last = selected.Entry.Name
		child := job{
			entry:    selected.Entry,
			dest:     dir.dest,
			rel:      path.Join(dir.rel, name),
			inNewDir: dir.dir.New,
		}

		if err != nil {
			r.endRange()
			child.rel = path.Join(dir.rel, fmt.Sprintf("%q", selected.Entry.Name))
			r.recordSubtreeFailure(child, selected, fmt.Errorf("%w: %w", backup.ErrCorrupt, err))
			continue
		}

		if r.planner != nil && r.planner.addToPart(p, dir.dir, selected) {
			continue
		}
		if err := r.walkEntry(ctx, selected, child); err != nil {
			return err
		}
	}

	return nil
}

// checkedName returns the name on disk of an entry. last is the name of the entry before it.
func checkedName(stored, last string) (string, error) {
	name, err := filename.OnDisk(stored)
	switch {
	case err != nil:
		return "", err
	case filename.Stored(name) != stored: // another entry may have the same name on disk
		return "", filename.ErrInvalid
	case stored == last:
		return "", fmt.Errorf("%w: the name occurs twice in one directory", filename.ErrInvalid)
	}

	return name, nil
}

// walkEntry queues a file or link, or walks a directory. Another goroutine may do the walking.
func (r *restorer) walkEntry(ctx context.Context, p *tree.Selection, j job) error {
	if j.entry.Type != snapshot.EntryTypeDirectory {
		return r.enqueue(ctx, j)
	}

	if r.planner == nil && r.startWalker(func() error { return r.walkDir(ctx, p, j) }) {
		return nil
	}

	return r.walkDir(ctx, p, j)
}

// enqueue queues a file or link for the writers.
func (r *restorer) enqueue(ctx context.Context, j job) error {
	if r.isInEarlierUndoBackup(j) {
		r.omitted.Add(1)
		return context.Cause(ctx)
	}
	if !j.inNewDir && j.dest.IsStillIdentical(j.rel) {
		r.recordChange(fsm.SameFile, j)
		return context.Cause(ctx)
	}
	if r.packOrder == nil {
		return r.pass(ctx, j)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	return r.packOrder.Add(ctx, j, j.entry.ObjectID)
}

func (r *restorer) isInEarlierUndoBackup(j job) bool {
	if r.undone == nil {
		return false
	}

	e := j.entry
	version := fmt.Sprint(e.ObjectID, e.Modified().UnixNano(), e.Mode(), e.UserID, e.GroupID)

	return r.undone.FirstSnapshot(j.displayPath(), version, r.snapshot) != r.snapshot
}

// pass passes a file or link to the writers.
func (r *restorer) pass(ctx context.Context, j job) error {
	if !r.dryRun && j.entry.Attributes.SpecialType == 0 && j.entry.Attributes.LinkKey == "" {
		j.content = r.fileReader.Expect(ctx, j.entry)
	}

	select {
	case r.queue <- j:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
