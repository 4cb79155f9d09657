package restore

import (
	"context"
	"fmt"
	"path"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/tree"
)

// The phases before the first change of a restore that can be undone.
const (
	comparePhase = "compare"
	undoPhase    = "undo backup"
)

// checkLosses finds out what the restore would replace or remove. It refuses that on another file system, and otherwise
// has it stored.
func (r *restorer) checkLosses(ctx context.Context, req Request, destinations []destination) error {
	if err := r.checkUndoPlaces(destinations); err != nil {
		return refuse(err)
	}

	others, store := r.otherFileSystems(destinations), req.Target.StoreReplaced
	if len(others) == 0 && store == nil {
		return nil
	}

	files, bytes := r.meter.Total()
	defer func() {
		r.meter.SetPhase(req.Phase())
		r.meter.SetTotal(files, bytes)
		r.meter.ResetDone()
	}()

	r.meter.SetPhase(comparePhase)
	replaced, err := r.rehearse(ctx, req)
	if err != nil {
		return err
	}

	for _, dir := range others {
		resolved, err := backup.ResolveLinks(dir)
		if err != nil || replaced.Reaches(resolved) {
			return refuse(fmt.Errorf("%s is on another file system than during the backup, and has other files; "+
				"nothing was changed; mount the right one, or name %[1]s as the target if the data has moved there",
				dir))
		}
	}

	if store == nil {
		return nil
	}

	r.replaced = replaced
	if len(replaced.Folders()) == 0 {
		return nil
	}

	r.meter.SetPhase(undoPhase)
	return store(replaced, r.meter.Follow)
}

// rehearse makes a dry run that leaves out new directories. It ignores the failures of single entries: the real restore
// reports them, and destroys nothing that the rehearsal has missed.
func (r *restorer) rehearse(ctx context.Context, req Request) (*backup.Replaced, error) {
	req.Target.DryRun, req.Target.Warn = true, nil
	dry, destinations, err := newRestorer(ctx, r.rep, req)
	if err != nil {
		return nil, err
	}
	dry.replaced = backup.NewReplaced(nil)

	walk := func(ctx context.Context) error { return dry.walkAll(ctx, destinations) }

	return dry.replaced, dry.runSteps(ctx, walk, func() bool { return true })
}

func (r *restorer) isRehearsal() bool { return r.dryRun && r.replaced != nil }

// otherFileSystems returns the places in which an exact restore to the origin would meet another file system than the
// backup has read, unless they are empty.
func (r *restorer) otherFileSystems(destinations []destination) (found []string) {
	for _, dest := range destinations {
		if !dest.target.Exact || !dest.target.ToOrigin {
			continue
		}

		place := path.Join(dest.target.Dir, dest.name)
		for _, dir := range r.scope.OtherFileSystems(place) {
			if !backup.IsEmptyDirAt(dir) {
				found = append(found, dir)
			}
		}
	}

	return found
}

// checkUndoPlaces returns an error if an undo would write to another file system than its restore did, as it would
// below an empty mount point.
func (r *restorer) checkUndoPlaces(destinations []destination) error {
	if !r.isUndo {
		return nil
	}

	for _, dest := range destinations {
		for _, dir := range r.scope.OtherFileSystems(path.Join(dest.target.Dir, dest.name)) {
			return fmt.Errorf("%s is on another file system than during the restore; mount the right one", dir)
		}
	}

	return nil
}

// keptFolderWarning describes the earlier permissions of a folder that an undo leaves as it is.
func keptFolderWarning(e *tree.Entry) string {
	return "it keeps its present permissions, because an undo opens no folder, and entries that come back into it " +
		"may get narrower modes; check them: " + earlierPermissions(e)
}

// closedFolderWarning does the same for a folder that an undo closes.
func closedFolderWarning(e *tree.Entry) string {
	return "it is private now, because the restore has let other users in and an undo opens no folder; " +
		"set its permissions: " + earlierPermissions(e)
}

func earlierPermissions(e *tree.Entry) string {
	list := "no"
	if e.Attributes.Xattrs[attributes.AccessACL] != nil {
		list = "an"
	}

	return fmt.Sprintf("before the restore, it had owner %d:%d, mode %o and %s ACL",
		e.UserID, e.GroupID, e.Mode().Perm(), list)
}
