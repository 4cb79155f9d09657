package fsm

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// CheckOrigin returns an error if a user who is limited to some clients would restore to an origin on a backup manager
// that has the files of another client by now. The node follows no other links than those that are checked here; see
// [Restore.Limited].
func (t *Tables) CheckOrigin(u *User, b *Backup, n *Node, origin string) error {
	scope := t.Access(u.ActingFor(BackupsRestore)).Scope()
	if scope == nil {
		return nil
	}

	const advice = "restore into a target, or ask an administrator"
	for _, p := range t.FollowedLinks(b.Client).Meanings(path.Clean(origin)) {
		link := ResolvedPath{Path: path.Clean(origin), Target: p}
		leadsToOther := link.Path != p && t.isClaimedByOther(b.Client, n, link)

		switch {
		case leadsToOther || t.mayDeployOutsideScope(scope, b.Client, n, p) || t.isOriginOutsideScope(scope, b, n, p):
			return refuseLimited("the origin %s overlaps a folder of another client; %s", origin, advice)
		case !t.HasTaskFor(b.Client, n, p):
			return refuseLimited("no task of this client reads the origin %s now; %s", origin, advice)
		case t.isInDoubt(b.Client, p):
			return refuseLimited("%s may not be this client's: a link that hides backups has led there; %s",
				origin, advice)
		}
	}

	return nil
}

// refuseLimited names no user, because the limit may be that of a token.
func refuseLimited(format string, args ...any) error {
	return Errorf(Denied, "you may restore only some clients, and "+format, args...)
}

func (t *Tables) isClaimedByOther(client string, n *Node, link ResolvedPath) bool {
	_, theirs := t.claimOn(client, n, link)
	return theirs >= linksToFolder
}

// isOriginOutsideScope reports whether a restore to a clean origin on a backup manager would reach the files of a
// client outside of a scope. It ignores equal paths on other machines, unless they are on a share.
func (t *Tables) isOriginOutsideScope(s Scope, b *Backup, n *Node, origin string) bool {
	own := t.unchangedFolderAbove(b, n, origin)

	for task := range t.tasksOutside(s) {
		if !t.mayReadFilesOf(n, task) || own != "" && t.isBoundElsewhere(task, n) {
			continue
		}

		for _, folder := range append(foldersOf(task), foldersBehindLinks(task)...) {
			surroundsOwn := own != "" && own != folder && isWithin(own, folder) // such as a backup of the whole host
			if overlap(origin, folder) && !surroundsOwn {
				return true
			}
		}
	}

	return false
}

// HasTaskFor reports whether a task of a client has a clean path among its sources on a node's machine.
func (t *Tables) HasTaskFor(client string, n *Node, p string) bool {
	for task := range t.Tasks.By("client", client) {
		if t.folderAbove(task, n, p) != "" {
			return true
		}
	}

	return false
}

// unchangedFolderAbove returns the folder with a path that a backup's task still reads as it did, otherwise "".
func (t *Tables) unchangedFolderAbove(b *Backup, n *Node, p string) string {
	task, ok := t.Tasks.Get(b.Task)
	if !ok || !task.Enabled || task.NarrowedAt >= b.StartedAt {
		return ""
	}

	return t.folderAbove(task, n, p)
}

// folderAbove returns the folder of a task on a node's machine that contains a path, "" if there is none.
func (t *Tables) folderAbove(task *Task, n *Node, p string) string {
	if !t.mayReadFilesOf(n, task) || t.isBoundElsewhere(task, n) {
		return ""
	}

	for _, folder := range foldersOf(task) {
		if task.Source.covers(folder, p) {
			return folder
		}
	}

	return ""
}

// covers reports whether a clean path lies in a folder of a source, and no pattern may leave it out. It goes only by
// the last name of each pattern.
func (s *Source) covers(folder, p string) bool {
	names := strings.FieldsFunc(strings.TrimPrefix(p, folder), func(c rune) bool { return c == '/' })

	mayLeaveOut := func(pattern string) bool {
		last := strings.TrimRight(pattern, "/*") // x/* leaves out what is in x
		last = last[strings.LastIndex(last, "/")+1:] + "*"

		return slices.ContainsFunc(names, func(name string) bool {
			matches, err := path.Match(last, name)
			return matches || err != nil
		})
	}

	return isWithin(p, folder) && !slices.ContainsFunc(s.Exclude, mayLeaveOut)
}

// mayHaveLocalFiles reports whether the source of a task may be on a node's machine.
func (t *Tables) mayHaveLocalFiles(n *Node, task *Task) bool {
	return task.Home == nil || t.IsAtHome(n, task.Home) || slices.Contains(task.Nodes, n.ID)
}

// mayReadFilesOf reports whether a node's machine may have the source of a task, on a disk or a share.
func (t *Tables) mayReadFilesOf(n *Node, task *Task) bool {
	return t.mayHaveLocalFiles(n, task) || task.IsOnShares()
}

// isBoundElsewhere reports whether a task that has not run yet may only run on other machines than a node's.
func (t *Tables) isBoundElsewhere(task *Task, n *Node) bool {
	mayBeHere := func(id string) bool {
		other, ok := t.Nodes.Get(id)
		return !ok || id == n.ID || n.PresentMachine().SeesFilesOf(other.Machine)
	}

	return task.Home == nil && len(task.Nodes) > 0 && !slices.ContainsFunc(task.Nodes, mayBeHere)
}

// foldersOf returns the clean paths that a task reads, and those under which its backups show them.
func foldersOf(task *Task) []string { return append(foldersReadBy(task), foldersNamedBy(task)...) }

// foldersNamedBy is like foldersOf, but doesn't follow links.
func foldersNamedBy(task *Task) (folders []string) {
	for _, p := range slices.Concat(task.Source.Paths, task.Source.As) {
		folders = append(folders, path.Clean(p))
	}

	return folders
}

// foldersReadBy returns the clean paths of a task, and where they have led the last time.
func foldersReadBy(task *Task) (folders []string) {
	for _, p := range task.Source.Paths {
		folders = append(folders, path.Clean(p))
		if known := task.Resolved.Of(path.Clean(p)); len(known) > 0 {
			folders = append(folders, known[0].Target)
		}
	}

	return folders
}

// foldersBehindLinks returns all that the links of a task have led to. A deployment may return to any of them.
func foldersBehindLinks(task *Task) []string {
	return slices.Concat(task.Resolved.targets(), task.Escapes.targets())
}

// mayDeployOutsideScope reports whether the link of a client outside of a scope may lead to a path by now.
func (t *Tables) mayDeployOutsideScope(s Scope, client string, n *Node, p string) bool {
	own := t.surroundingsOf(client, cmp.Or(n, &Node{}))

	for task := range t.tasksOutside(s) {
		mayBeHere := n == nil || t.mayReadFilesOf(n, task)
		links := slices.Concat(task.Resolved, task.Escapes)
		if mayBeHere && own.mayBeDeployedBy(links, ResolvedPath{Path: p, Target: p}) {
			return true
		}
	}

	return false
}
