package fsm

import (
	"path"
	"slices"
)

// IsOriginOutsideScope reports whether a restore to a clean origin on a backup manager would reach the files of a
// client outside of a scope. It ignores equal paths on other machines, unless they are on a share.
func (t *Tables) IsOriginOutsideScope(s Scope, b *Backup, n *Node, origin string) bool {
	own := t.unchangedFolderAbove(b, n, origin)

	for task := range t.tasksOutside(s) {
		if !t.mayReadFilesOf(n, task) || own != "" && t.isBoundElsewhere(task, n) {
			continue
		}

		for _, folder := range foldersOf(task) {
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
		if isWithin(p, folder) {
			return folder
		}
	}

	return ""
}

// mayReadFilesOf reports whether a node's machine may have the source of a task, on a disk or a share.
func (t *Tables) mayReadFilesOf(n *Node, task *Task) bool {
	return t.mayHaveLocalFiles(n, task) || len(task.Shares()) > 0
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
func foldersOf(task *Task) []string {
	folders := slices.Concat(task.Source.Paths, task.Source.Origins())
	for i, folder := range folders {
		folders[i] = path.Clean(folder)
	}

	return folders
}
