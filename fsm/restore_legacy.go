package fsm

import "path"

// This file has the rules for the targets of restores in the logs of formats 7 to 16. They never change.

// CheckOldTarget returns an error if a user who is limited to some clients would write into the files of another
// client. n is nil if the command names no node.
func (t *Tables) CheckOldTarget(u *User, client string, n *Node, r *Restore, dir string) error {
	scope := t.Access(u.ActingFor(BackupsRestore)).Scope()
	if scope == nil || n != nil && n.Has(RoleClient) {
		return nil
	}

	for _, p := range t.followedLinks(client).Meanings(path.Clean(dir)) {
		if t.readsOutsideScope(scope, p) || t.mayDeployOutsideScope(scope, client, n, p) || t.isInDoubt(client, p) {
			return refuseLimited("the target may overlap a folder of another client; choose another target")
		}
	}

	replacesInTarget := dir == r.Target && r.Overwrite.Replaces()
	if n != nil && replacesInTarget && t.hasUnknownFolders(scope, n) {
		return refuseLimited("so may overwrite nothing on %s; leave out the option to overwrite", n.Name)
	}

	return nil
}

// readsOutsideScope reports whether a backup manager reads a client outside of a scope at a path, or above
// or below it.
func (t *Tables) readsOutsideScope(s Scope, dir string) bool {
	for task := range t.tasksOutside(s) {
		read := Source{Paths: append(foldersReadBy(task), foldersBehindLinks(task)...)}
		if read.Overlaps(dir) {
			return true
		}
	}

	return false
}

// hasUnknownFolders reports whether a backup manager may have the files of a database or a virtual machine outside
// of a scope. No task names their folders.
func (t *Tables) hasUnknownFolders(s Scope, n *Node) bool {
	for task := range t.tasksOutside(s) {
		isWorkload := task.Source.Postgres != "" || task.Source.VM != ""
		if isWorkload && t.mayHaveLocalFiles(n, task) {
			return true
		}
	}

	return false
}

// systemFolders returns the folders in which a new or changed file can give somebody root on a
// machine.
func systemFolders() []string {
	return []string{
		"/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/libx32", "/opt", "/proc", "/root", "/run",
		"/sbin", "/sys", "/usr", "/var/lib", "/var/run", "/var/spool",
	}
}

// dataFolders lie in system folders, but contain only data of users.
var dataFolders = []string{"/dev/shm", "/run/media"}

// SystemFolder returns a system folder that an absolute path is in or contains, "" if there is
// none.
func SystemFolder(dir string) string {
	dir = path.Clean(dir)
	if !path.IsAbs(dir) || IsWithinAny(dir, dataFolders) {
		return ""
	}

	for _, folder := range systemFolders() {
		if overlap(dir, folder) {
			return folder
		}
	}

	return ""
}
