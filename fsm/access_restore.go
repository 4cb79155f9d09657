package fsm

import (
	"path"
	"slices"
)

// CheckOrigin returns an error if a user who is limited to some clients would restore to an origin on a backup manager
// that is not the client's alone. The node follows symlinks only to the places of [View.OriginLinks].
func (t *Tables) CheckOrigin(u *User, b *Backup, n *Node, origin string) error {
	scope := t.Access(u.ActingFor(BackupsRestore)).Scope()
	if scope == nil {
		return nil
	}

	const advice = "restore into a target, or ask an administrator"
	origin = path.Clean(origin)

	switch {
	case t.neighbourAt(scope, n, origin, t.unchangedFolderWith(b, n, origin)) != "":
		return refuseLimited("the origin %s overlaps a folder of another client; %s", origin, advice)
	case !t.hasFolderWith(b.Client, n, origin):
		return refuseLimited("no task of this client reads the origin %s now; %s", origin, advice)
	}

	return nil
}

// OriginLinks returns the symlinks and the folders through which a confined restore may reach the origin of a backup.
// For a [Restore.Limited] one, they are the client's, and overlap no folder of another client.
func (v *View) OriginLinks(b *Backup, n *Node, r *Restore) (links ResolvedPaths, folders []string) {
	links = b.Links()
	if newest := v.GoodBackups(b.Task); len(newest) > 0 { // a deployment may have moved on
		links = append(links, newest[0].Links()...)
	}

	c, _ := v.Clients.Get(b.Client)
	folders = slices.Clone(ValueOf(c).Folders)
	if !r.Limited {
		return links, folders
	}

	isShared := func(p string) bool { return v.neighbourAt(scopeOf(b.Client), n, p, p) != "" }
	links = slices.DeleteFunc(links, func(link ResolvedPath) bool {
		return !v.IsInFolders(b.Client, n, link.Target) || isShared(link.Target)
	})

	return links, slices.DeleteFunc(folders, isShared)
}

// refuseLimited names no user, because the limit may be that of a token.
func refuseLimited(format string, args ...any) error {
	return Errorf(Denied, "you may restore only some clients, and "+format, args...)
}

// hasFolderWith reports whether a clean path on a node's machine is inside a folder of a client, shared or not.
func (t *Tables) hasFolderWith(client string, n *Node, p string) bool {
	for task := range t.Tasks.By("client", client) {
		if t.taskFolderWith(task, n, p) != "" {
			return true
		}
	}

	c, _ := t.Clients.Get(client)
	return IsWithinAny(p, ValueOf(c).Folders)
}

// unchangedFolderWith returns the folder with a path that a backup's task still reads as it did, otherwise "".
func (t *Tables) unchangedFolderWith(b *Backup, n *Node, p string) string {
	task, ok := t.Tasks.Get(b.Task)
	if !ok || !task.Enabled || task.NarrowedAt >= b.StartedAt {
		return ""
	}

	return t.taskFolderWith(task, n, p)
}
