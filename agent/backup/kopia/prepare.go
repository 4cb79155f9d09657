package kopia

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"

	"github.com/kopia/kopia/snapshot"
)

var errNoCoverage = errors.New("an older version made this backup and didn't record what it left out, " +
	"so an exact restore can't tell what to remove; move the folder aside and restore it normally")

var errFilesMoved = errors.New("files were moved during this backup and may be missing from it, " +
	"so an exact restore could remove them; choose another backup, or restore this one normally")

// prepare reads what the snapshot has recorded about its source.
func (r *restore) prepare(ctx context.Context, id backup.SnapshotID, t backup.Target) error {
	m, err := complete(ctx, r.h.rep, id)
	if err != nil {
		return err
	}

	dir := &tree.Directory{}
	if root := tree.Root(m); root.Type == snapshot.EntryTypeDirectory {
		if dir, err = tree.ReadDirectory(ctx, r.h.rep, root); err != nil {
			return err
		}
	}

	if t.Origin {
		r.parents = dir.Root.Parents
	}
	if t.OwnersByName {
		r.owners = attributes.NewLocalOwners(dir.Root)
	}
	if !t.Exact {
		return nil
	}
	if dir.Root.Coverage == nil {
		return errNoCoverage
	}
	if m.Tags[tagMoved] != "" {
		return errFilesMoved
	}

	r.scope, err = source.NewScope(dir.Root.Coverage)
	return err
}

// openTarget opens the directory that a part is restored into.
func (r *restore) openTarget(part restorePart) (*target.Target, error) {
	folders := target.FoldersOf(r.parents)
	top := r.file(job{entry: cmp.Or(part.parent, part.pick.Entry), rel: "."}, "")
	if top.Mode.IsDir() && !top.Virtual {
		folders[path.Clean(part.to.Dir)] = top
	}

	if r.scope != nil && part.pick.Entry.Mode().IsDir() {
		if err := r.scope.CheckLinks(path.Clean(part.to.Dir)); err != nil {
			return nil, fmt.Errorf("%w: %w", backup.ErrTarget, err)
		}
	}

	out, err := target.Open(part.to, folders, r.owners, &r.omissions)
	if err != nil || r.scope == nil {
		return out, err
	}

	r.cleanup = &target.Cleanup{
		Target:   out,
		Changes:  &r.changes,
		LeftOut:  func(rel string, dir bool) bool { return r.scope.LeftOut(path.Join(part.inside, rel), dir) },
		WasMount: func(rel string) bool { return r.scope.WasMount(path.Join(part.inside, rel)) },
		Fail: func(rel string, err error) {
			r.fault(job{out: out, rel: rel}, fmt.Errorf("can't remove it: %s", provider.Reason(err)), 1)
		},
	}
	return out, nil
}

// cleanUp removes what was added to a directory after the backup, if the restore is exact. It
// returns the selected names that are free now.
func (r *restore) cleanUp(ctx context.Context, dir target.Dir, p *tree.Selection, parts []*tree.Selection) map[string]bool {
	if r.cleanup == nil || dir.Alone {
		return nil
	}

	stored := make(map[string]bool, len(parts))
	for _, part := range parts {
		stored[tree.DiskPath(part.Entry.Name)] = part.Entry.Mode().IsDir()
	}
	return r.cleanup.Dir(ctx, dir.Path, stored, p.Whole())
}
