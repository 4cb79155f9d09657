package fsm

import (
	"path"
	"slices"
)

// IsOriginOutsideScope reports whether a restore of a client to an origin on a backup manager would reach the files
// of a client outside of a scope. It ignores equal paths on other machines, unless they are on a share.
func (t *Tables) IsOriginOutsideScope(s Scope, client string, n *Node, origin string) bool {
	origin = path.Clean(origin)
	own := t.ownFolderAbove(client, n, origin)

	for task := range t.tasksOutside(s) {
		if !t.mayReadFilesOf(n, task) || own != "" && isBoundElsewhere(task, n) {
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

// ownFolderAbove returns the deepest folder that contains a path, and that a client's tasks still read on a node's
// machine. It returns "" if there is none.
func (t *Tables) ownFolderAbove(client string, n *Node, p string) (deepest string) {
	for task := range t.Tasks.By("client", client) {
		if !t.mayReadFilesOf(n, task) || isBoundElsewhere(task, n) {
			continue
		}

		for _, folder := range foldersOf(task) {
			if isWithin(p, folder) && len(folder) > len(deepest) {
				deepest = folder
			}
		}
	}

	return deepest
}

// mayReadFilesOf reports whether a node's machine may have the source of a task, on a disk or a share.
func (t *Tables) mayReadFilesOf(n *Node, task *Task) bool {
	return t.mayHaveLocalFiles(n, task) || len(task.Shares()) > 0
}

// isBoundElsewhere reports whether a task that has not run yet may only run on other nodes.
func isBoundElsewhere(task *Task, n *Node) bool {
	return task.Home == nil && len(task.Nodes) > 0 && !slices.Contains(task.Nodes, n.ID)
}

// foldersOf returns the clean paths that a task reads, and those under which its backups show them.
func foldersOf(task *Task) []string {
	folders := slices.Concat(task.Source.Paths, task.Source.Origins())
	for i, folder := range folders {
		folders[i] = path.Clean(folder)
	}

	return folders
}
