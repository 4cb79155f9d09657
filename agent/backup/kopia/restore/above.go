package restore

import (
	"context"
	"os"
	"path"
	"strings"
	"time"

	"github.com/kopia/kopia/repo"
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

// foldersAbove returns the folders that were above a directory of a snapshot: those in the snapshot, and those above
// its source path. at is the selected path, which is that directory or a file in it.
func foldersAbove(
	ctx context.Context, rep repo.Repository, m *snapshot.Manifest, root *tree.Entry, at string,
) (target.Above, error) {
	var above target.Above
	names := strings.FieldsFunc(at, func(c rune) bool { return c == '/' })

	dir := root
	for _, name := range names {
		next, err := tree.Find(ctx, rep, dir, name)
		if err != nil {
			return nil, err
		}

		if next.Mode().IsDir() && dir.Name != tree.VirtualRoot {
			above.Add(&target.File{Mode: dir.Mode(), Group: dir.GroupID, Attributes: &dir.Attributes})
		}

		dir = next
	}

	sources := sourcePathsOf(m, at)
	if len(sources) == 0 || root.Type != snapshot.EntryTypeDirectory {
		above.Add(nil)
		return above, nil
	}

	recorded, err := tree.ReadRoot(ctx, rep, root)
	if err != nil {
		return nil, err
	}

	parents := target.FoldersOf(recorded.Parents)
	for _, p := range sources {
		for dir := path.Dir(p); len(dir) > 1; dir = path.Dir(dir) {
			above.Add(parents[dir])
		}
	}

	return above, nil
}

// foldersBehindLinks returns the folders that protected an origin only because a symlink led into them. For example,
// /srv/docs led to /home/alice/docs. By now the symlink may be gone or lead elsewhere, or the home may be a new one.
func (r *restorer) foldersBehindLinks(dest destination) (above target.Above) {
	origin := path.Join(dest.target.Dir, dest.name)
	parents := target.FoldersOf(r.parents)

	for _, link := range r.followed {
		if !fsm.IsWithinAny(origin, []string{link.Path, link.Target}) {
			continue
		}

		resolved, _ := backup.ResolveLinks(link.Path) // a loop leads nowhere
		leadsThere := resolved == link.Target || fsm.IsWithinAny(origin, []string{link.Target})

		for dir := path.Dir(link.Target); len(dir) > 1; dir = path.Dir(dir) {
			if fsm.IsWithinAny(link.Path, []string{dir}) { // it is above the symlink too
				break
			}

			// Backups before 0.14.0 lack these folders. One that is older than the backup still protects as it did.
			isTheSame := parents[dir] == nil && leadsThere && isOlderThan(dir, r.backedUpAt)
			if !isTheSame {
				above.Add(parents[dir])
			}
		}
	}

	return above
}

// isOlderThan reports whether a file is known to have been created before a time.
func isOlderThan(p string, at time.Time) bool {
	var st unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, p, 0, unix.STATX_BTIME, &st)

	return err == nil && st.Mask&unix.STATX_BTIME != 0 && time.Unix(st.Btime.Sec, int64(st.Btime.Nsec)).Before(at)
}

// sourcePathsOf returns the source paths that a path of a snapshot selects, and where their symlinks have led.
func sourcePathsOf(m *snapshot.Manifest, at string) (found []string) {
	paths := manifests.SourcePaths(m)
	links := manifests.Describe(m).Followed
	first, _, _ := strings.Cut(strings.TrimLeft(tree.DiskPath(at), "/"), "/")
	selectsAll := len(paths) == 1 || first == "" || first == "."

	for i, name := range source.RootEntryNames(paths) {
		if selectsAll || name == first {
			found = append(found, links.Meanings(path.Clean(paths[i]))...)
		}
	}

	return found
}

// agentsFolder returns the attributes of a target that is no folder of the backup, such as one for several source
// paths.
func agentsFolder() *target.File {
	return &target.File{
		Path:       ".",
		Mode:       os.ModeDir | 0o755,
		User:       uint32(os.Geteuid()),
		Group:      uint32(os.Getegid()),
		Attributes: &attributes.Attributes{},
	}
}
