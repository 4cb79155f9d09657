package fsm

import (
	"path"
	"slices"
)

// DeclareFolders gives each client the targets of the symlinks that format 16 has trusted, and drops what its tasks
// have remembered for those rules. The backups stay as visible as they were.
func (tx *Tx) DeclareFolders() {
	for old := range tx.Clients.All() {
		var folders []string
		for task := range tx.Tasks.By("client", old.ID) {
			folders = append(folders, tx.trustedFolders(task)...)
		}

		c := *old
		c.Folders, _ = CleanFolders(slices.Concat(c.Folders, folders[:min(len(folders), MaxFolders-len(c.Folders))]))
		if !slices.Equal(c.Folders, old.Folders) {
			Put(tx, tx.Clients, &c)
		}
	}

	for old := range tx.Tasks.All() {
		if len(old.Resolved)+len(old.Escapes)+len(old.SharedLinks) > 0 {
			t := *old
			t.Resolved = nil
			t.Escapes, t.SharedLinks = nil, nil
			Put(tx, tx.Tasks, &t)
		}
	}
}

// trustedFolders returns the targets of a task's trusted links. For a deployment that has its releases to itself, it
// returns their folder, such as /srv/app/releases for /srv/app/releases/41.
func (t *Tables) trustedFolders(task *Task) (folders []string) {
	doubted := t.doubtedLinks(task.Client).targets()
	isFree := func(folder string) bool {
		return !slices.ContainsFunc(doubted, func(other string) bool { return isWithin(other, folder) })
	}

	for _, link := range task.Resolved {
		releases := link.folderOfReleases()

		switch {
		case link.Path == link.Target:
		case releases != "" && isFree(releases) && !t.hasNeighbourIn(task.Client, releases):
			folders = append(folders, releases)
		case isFree(link.Target):
			folders = append(folders, link.Target)
		}
	}

	return folders
}

// folderOfReleases returns the folder whose entries format 16 trusted as the next releases of a link, or "".
func (r ResolvedPath) folderOfReleases() string {
	release := r.deployment()
	folder := path.Dir(release)

	// Beside /var/www/shop are other sites, while /srv/shop/current has a folder of its own.
	isBesideCurrent := path.Base(r.location().Path) == "current" && path.Dir(folder) != "/"
	if release == "" || !isDeploymentFolder(folder) && !isBesideCurrent {
		return ""
	}

	return folder
}

// hasNeighbourIn reports whether a task of another client names a folder, or a path in it, or has been led there.
func (t *Tables) hasNeighbourIn(client, folder string) bool {
	isInside := func(p string) bool { return isWithin(p, folder) }
	for task := range t.tasksOutside(scopeOf(client)) {
		if slices.ContainsFunc(append(foldersNamedBy(task), foldersBehindLinks(task)...), isInside) {
			return true
		}
	}

	return false
}
