package fsm

import (
	"path"
	"slices"
	"strings"
)

// A client's folders are the paths of its tasks as they were typed, and [Client.Folders]. Limited users get a backup
// only if each symlink in its paths has led into them. For example, /srv/app/current may lead to /srv/app/releases/42
// if the client has the folder /srv/app/releases.

// MaxFolders limits [Client.Folders].
const MaxFolders = 1000

// CleanFolders validates the further folders of a client, and returns them clean and sorted.
func CleanFolders(folders []string) ([]string, error) {
	if len(folders) > MaxFolders {
		return nil, InvalidField("folders", "at most %d", MaxFolders)
	}

	var clean []string
	for _, folder := range folders {
		if !path.IsAbs(folder) || len(folder) > maxPath || strings.ContainsRune(folder, 0) {
			return nil, InvalidField("folders", "%q is not an absolute path", Truncate(folder, MaxName))
		}
		clean = append(clean, path.Clean(folder))
	}

	slices.Sort(clean)
	return slices.Compact(clean), nil
}

// IsInFolders reports whether a clean path on a node's machine is inside the folders of a client.
//
// The path of a task doesn't count for what the task may leave out, nor for a folder of another client inside it. So a
// task on /srv that excludes /srv/b gives no access to /srv/b, not even through a symlink to /srv.
func (t *Tables) IsInFolders(client string, n *Node, p string) bool {
	c, _ := t.Clients.Get(client)
	if IsWithinAny(p, ValueOf(c).Folders) {
		return true
	}

	for task := range t.Tasks.By("client", client) {
		folder := t.taskFolderWith(task, n, p)
		if folder != "" && !task.Source.OneFileSystem && t.neighbourAt(scopeOf(client), n, p, folder) == "" {
			return true
		}
	}

	return false
}

// taskFolderWith returns the path of a task that includes a clean path on a node's machine, or "".
func (t *Tables) taskFolderWith(task *Task, n *Node, p string) string {
	for _, folder := range foldersNamedBy(task) {
		if task.Source.covers(folder, p) && t.isReadOn(task, n) {
			return folder
		}
	}

	return ""
}

// NeighbourAt returns the id of another client with a folder that overlaps a clean path on a node's machine, or "".
func (t *Tables) NeighbourAt(client string, n *Node, p string) string {
	return t.neighbourAt(scopeOf(client), n, p, "")
}

// ReaderAt returns the id of another client whose symlink has led a backup to a place that overlaps a clean path on a
// node's machine, or "". That place may have the client's files, although nobody has declared it.
func (t *Tables) ReaderAt(client string, n *Node, p string) string {
	for b := range overlapping(t.Backups, p) {
		task, hasTask := t.Tasks.Get(b.Task)
		isHere := b.Node == n.ID || hasTask && t.isReadOn(task, n)
		if isHere && b.Client != client && t.Clients.Has(b.Client) {
			return b.Client
		}
	}

	return ""
}

// neighbourAt is like NeighbourAt for the clients outside of a scope. It ignores a folder that surrounds own, as
// the backup of a whole host surrounds that of each customer.
func (t *Tables) neighbourAt(s Scope, n *Node, p, own string) string {
	counts := func(folder string) bool {
		surroundsOwn := own != "" && own != folder && isWithin(own, folder)
		return overlap(p, folder) && !surroundsOwn
	}
	isNeighbour := func(c *Client, folders []string) bool {
		return c != nil && c.Node == "" && !s.has(c) && slices.ContainsFunc(folders, counts)
	}

	for task := range overlapping(t.Tasks, p) {
		c, _ := t.Clients.Get(task.Client)
		if isNeighbour(c, foldersNamedBy(task)) && t.isReadOn(task, n) {
			return c.ID
		}
	}

	for c := range overlapping(t.Clients, p) {
		if isNeighbour(c, c.Folders) && t.mayBeOn(c, n) {
			return c.ID
		}
	}

	return ""
}

// mayBeOn reports whether the further folders of a client may be on a node's machine.
func (t *Tables) mayBeOn(c *Client, n *Node) bool {
	for task := range t.Tasks.By("client", c.ID) {
		if t.isReadOn(task, n) {
			return true
		}
	}

	return t.Tasks.Count("client", c.ID) == 0
}

// isReadOn reports whether the source of a task may be on a node's machine, on a disk or a share.
func (t *Tables) isReadOn(task *Task, n *Node) bool {
	return t.mayReadFilesOf(n, task) && !t.isBoundElsewhere(task, n)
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

// foldersNamedBy returns the clean paths of a task, and those under which its backups show them.
func foldersNamedBy(task *Task) (folders []string) {
	for _, p := range slices.Concat(task.Source.Paths, task.Source.As) {
		folders = append(folders, path.Clean(p))
	}

	return folders
}

// undeclaredTargets returns the places outside of its client's folders to which symlinks have led a backup.
func undeclaredTargets(b *Backup) (targets []string) {
	for _, link := range b.Escapes() {
		targets = append(targets, link.Target)
	}

	return targets
}

func scopeOf(client string) Scope { return Scope{{{IDs: []string{client}}}} }
