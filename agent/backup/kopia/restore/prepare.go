package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/kopia/kopia/snapshot"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// ErrNoCoverage is returned for an exact restore of a backup that doesn't say what it left out.
var ErrNoCoverage = errors.New("an older version made this backup and didn't record what it left out, " +
	"so an exact restore can't tell what to remove; move the folder aside and restore it normally")

// ErrFilesMoved is returned for an exact restore of a backup that may lack moved files.
var ErrFilesMoved = errors.New("files were moved during this backup and may be missing from it, " +
	"so an exact restore could remove them; choose another backup, or restore this one normally")

// refuse marks an error of the request, which would otherwise count as damage to the backup.
func refuse(err error) error { return fmt.Errorf("%w: %w", backup.ErrRefused, err) }

// prepare reads what the snapshot has recorded about its source.
func (r *restorer) prepare(ctx context.Context, id backup.SnapshotID, at string, t backup.Target) error {
	m, err := manifests.LoadComplete(ctx, r.rep, id)
	if err != nil {
		return err
	}

	var recorded attributes.Root
	if root := tree.Root(m); root.Type == snapshot.EntryTypeDirectory {
		if recorded, err = tree.ReadRoot(ctx, r.rep, root); err != nil {
			return err
		}
	}

	if t.ToOrigin {
		r.parents, r.followed = recorded.Parents, manifests.Describe(m).Followed
		r.backedUpAt = m.StartTime.ToTime()
	}
	if t.OwnersByName {
		r.owners = attributes.NewLocalOwners(recorded)
	}
	if !t.Scratch && t.EncryptedIn == nil {
		r.warnOfAmbiguity(ctx, m, at, t.Only)
		r.warnOfOmittedWAL(ctx, m, at, t.Only)
	}

	switch {
	case t.Exact && recorded.Coverage == nil:
		return refuse(ErrNoCoverage)
	case t.Exact && m.Tags[manifests.TagMoved] != "":
		return refuse(ErrFilesMoved)
	}

	coverage := cmp.Or(recorded.Coverage, &attributes.Coverage{})
	r.scope, err = source.NewScope(coverage)
	if err != nil || len(t.Exclude) == 0 {
		return err
	}

	if r.excludes, err = newExcludes(t.Exclude, m, coverage.Roots); err != nil {
		return refuse(err)
	}

	return nil
}

// warnOfAmbiguity adds a warning for each path that means one file within the snapshot and another
// one on the client, as /data does if the source /data has a directory named data.
func (r *restorer) warnOfAmbiguity(ctx context.Context, m *snapshot.Manifest, at string, only []string) {
	exists := func(inside string) bool {
		_, err := tree.Find(ctx, r.rep, tree.Root(m), inside)
		return err == nil
	}

	if len(only) == 0 {
		only = []string{"."}
	}

	for _, sub := range only {
		given := path.Join("/", at, sub)
		meanings := manifests.CandidatePaths(m, given)
		if given == "/" || len(meanings) < 2 || meanings[1] == given {
			continue
		}

		if exists(given) && exists(meanings[1]) {
			r.problems.Add(given, "this was taken as a path within the backup; "+
				"for the path of the same name on the client, restore "+meanings[1])
		}
	}
}

// warnOfOmittedWAL adds a warning for each selected file whose write-ahead log is in the backup but not selected.
func (r *restorer) warnOfOmittedWAL(ctx context.Context, m *snapshot.Manifest, at string, only []string) {
	if len(only) == 0 {
		only = []string{"."}
	}

	selected := map[string]*tree.Entry{}
	for _, sub := range only {
		if e, inside, err := manifests.Locate(ctx, r.rep, m, path.Join("/", at, sub)); err == nil {
			selected[path.Join("/", inside)] = e
		}
	}

	for file, e := range selected {
		covering := file + "-wal"
		for selected[covering] == nil && covering != "/" {
			covering = path.Dir(covering)
		}
		if !e.Mode().IsRegular() || selected[covering] != nil {
			continue
		}

		log, err := tree.Find(ctx, r.rep, tree.Root(m), file+"-wal")
		if err == nil && log.Mode().IsRegular() && log.FileSize > 0 {
			r.problems.Add(file, "this SQLite database may lack its newest changes without "+file+"-wal, "+
				"which is in the backup too; restore both before you open it")
		}
	}
}

// followSourceLink redirects a destination whose source path is a symbolic link to the file behind the
// link, which the backup has read. Otherwise the restore would replace the link and leave the file
// as it is.
func (r *restorer) followSourceLink(dest destination) destination {
	if !dest.target.ToOrigin || dest.name == "" {
		return dest
	}

	if file, ok := r.scope.LinkedFile(path.Join(dest.target.Dir, dest.name)); ok {
		dest.target.Dir, dest.name = path.Split(file)
	}

	return dest
}

// openTarget opens the directory of a destination.
func (r *restorer) openTarget(dest destination) (*target.Target, error) {
	folders := target.FoldersOf(r.parents)
	top := r.targetFile(job{entry: cmp.Or(dest.parent, dest.selection.Entry), rel: "."}, "")
	if top.Mode.IsDir() && !top.Virtual {
		folders[path.Clean(dest.target.Dir)] = top
	} else if len(dest.above) > 0 {
		folders[path.Clean(dest.target.Dir)] = agentsFolder()
	}

	if dest.target.Exact && dest.selection.Entry.Mode().IsDir() {
		err := cmp.Or( // only the second error says where a link leads
			dest.target.Confinement.Check(dest.target.Dir, dest.target.ToOrigin),
			r.scope.CheckLinks(path.Clean(dest.target.Dir)))
		if err == nil && dest.target.ToOrigin {
			err = r.scope.CheckFileSystem(dest.target.Dir)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", backup.ErrTarget, err)
		}
	}

	lost := r.lostLinks(dest)
	out, err := target.Open(dest.target, folders, r.owners, &r.omissions)
	if err != nil {
		return nil, err
	}

	for _, link := range lost {
		r.warnOfLink(link, "is a plain folder now; move the files there, and create the link again")
	}

	r.warnOfMovedLinks(dest)
	r.attachScope(dest, out)
	if !dest.selection.Entry.Mode().IsDir() { // no walk visits the directory of a single file
		if err := out.KeepDir(".", top); err != nil {
			return nil, errors.Join(err, out.Close())
		}
	}

	return out, nil
}

// warnOfMovedLinks names the links on the way to a destination that lead elsewhere than in the backup.
func (r *restorer) warnOfMovedLinks(dest destination) {
	for _, link := range r.followed {
		now, err := backup.ResolveLinks(link.Path)
		hasMoved := err == nil && now != link.Target && now != link.Path
		if hasMoved && fsm.IsWithinAny(dest.target.Dir, []string{link.Path}) {
			r.warnOfLink(link, "leads to "+now+" now; the restored files may have narrower modes, so check them")
		}
	}
}

func (r *restorer) warnOfLink(link fsm.ResolvedPath, change string) {
	if _, warned := r.warnedLinks.LoadOrStore(link.Path, true); !warned { // the checks open the target too
		r.problems.Add(link.Path, "this path led through a symlink to "+link.Target+", and "+change)
	}
}

// lostLinks returns the links on the way to a destination that the backup has followed, and that are gone.
func (r *restorer) lostLinks(dest destination) fsm.ResolvedPaths {
	return slices.DeleteFunc(slices.Clone(r.followed), func(link fsm.ResolvedPath) bool {
		return !fsm.IsWithinAny(dest.target.Dir, []string{link.Path}) || !isPlainlyMissing(link.Path)
	})
}

// isPlainlyMissing reports whether a path doesn't exist, and no link leads the part that does.
func isPlainlyMissing(p string) bool {
	if _, err := os.Lstat(p); !errors.Is(err, fs.ErrNotExist) {
		return false
	}

	resolved, err := backup.ResolveLinks(p)
	return err == nil && resolved == p
}

// attachScope tells an open target what the backup has covered, and prepares an exact restore.
func (r *restorer) attachScope(dest destination, out *target.Target) {
	out.WasMountRead = func(rel string) bool { return r.scope.WasMountRead(path.Join(dest.snapshotPath, rel)) }
	out.WorkspaceID, out.Replaced = r.workspaceID, r.replaced
	out.Above = slices.Concat(out.Above, dest.above, r.foldersBehindLinks(dest))
	// An undo removes only the directories in its way.
	mayRemove := dest.target.Exact || dest.target.IsUndo && dest.target.Overwrite.Replaces()
	if !mayRemove || !dest.selection.Entry.Mode().IsDir() {
		return
	}

	// The backup may have seen the bare mount point.
	files, _, _ := dest.selection.Size()
	unreadDisk := dest.target.Exact && files == 0 && attributes.IsMount(unix.AT_FDCWD, dest.target.Dir)

	leftOut := func(rel string, dir bool) bool {
		isOtherSource := slices.Contains(r.places, path.Join(dest.target.Dir, rel))
		at := path.Join(dest.snapshotPath, rel)

		return r.excludes.matches(at, dir) || unreadDisk || isOtherSource || r.scope.LeftOut(at, dir)
	}

	out.ExtraFiles = &target.ExtraFileRemover{
		Target:   out,
		Changes:  &r.changes,
		List:     r.sortedNames,
		LeftOut:  leftOut,
		WasMount: func(rel string) bool { return r.scope.WasMount(path.Join(dest.snapshotPath, rel)) },
		Fail: func(rel string, err error) {
			r.recordFailure(job{dest: out, rel: rel}, fmt.Errorf("can't remove it: %s", reasonOf(err)), 1)
		},
	}
}
