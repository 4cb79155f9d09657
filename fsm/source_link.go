package fsm

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// A backup manager reads many clients as root, and follows the links in a task's paths. Whoever can write above such
// a path could make it lead to the files of somebody else. So a task remembers where its paths have led.

// ResolvedPath says where a path of a source leads.
type ResolvedPath struct {
	Path   string `cbor:"path"   json:"path"`   // clean
	Target string `cbor:"target" json:"target"` // without links; equal to Path if that has none
}

// ResolvedPaths has the newest target of each path first.
type ResolvedPaths []ResolvedPath

// maxTargets is how many targets of one path a task remembers. Its nodes may have different ones.
const maxTargets = 4

// Of returns the entries for one path.
func (all ResolvedPaths) Of(p string) ResolvedPaths {
	return slices.DeleteFunc(slices.Clone(all), func(r ResolvedPath) bool { return r.Path != p })
}

// With returns the entries for the paths of a source, after some of them have led to new targets.
func (all ResolvedPaths) With(s *Source, seen ResolvedPaths) (kept ResolvedPaths) {
	for _, p := range s.Paths {
		limit := len(kept) + maxTargets
		for _, r := range slices.Concat(seen, all).Of(path.Clean(p)) {
			if len(kept) < limit && !slices.Contains(kept, r) {
				kept = append(kept, r)
			}
		}
	}

	return kept
}

// Meanings returns a clean path, and where the known links lead it.
func (all ResolvedPaths) Meanings(p string) []string {
	found := []string{p}
	for _, r := range all {
		switch {
		case r.Path == r.Target:
		case isWithin(p, r.Path):
			found = append(found, path.Join(r.Target, strings.TrimPrefix(p, r.Path)))
		case p == path.Dir(r.Path) && path.Base(r.Path) == path.Base(r.Target): // the folder of a single file
			found = append(found, path.Dir(r.Target))
		}
	}

	return found
}

// FollowedLinks returns where the paths of a client's tasks have led the last time, if that was elsewhere.
func (t *Tables) FollowedLinks(client string) (links ResolvedPaths) {
	for task := range t.Tasks.By("client", client) {
		for i, r := range task.Resolved {
			isNewest := i == 0 || task.Resolved[i-1].Path != r.Path
			if isNewest && r.Path != r.Target {
				links = append(links, r)
			}
		}
	}

	return links
}

// Escapes reports whether a link, which a backup manager has followed for a backup, leads out of its client's folders.
func (t *Tables) Escapes(b *Backup, n *Node, link ResolvedPath) bool {
	task, _ := t.Tasks.Get(b.Task)
	known := ValueOf(task).Resolved.Of(link.Path)

	switch {
	case link.Path == link.Target:
		return false
	case t.OtherClientAt(b.Client, n, link) != "": // it may have got the folder since the last backup
		return !slices.Contains(ValueOf(task).SharedLinks, link)
	case slices.Contains(known, link) || t.HasTaskFor(b.Client, n, link.Target):
		return false
	case len(known) == 0: // whoever has chosen the path has probably seen the link
		return SystemFolder(link.Target) != "" && SystemFolder(link.Path) == ""
	}

	return !slices.ContainsFunc(known, link.isReleaseAfter)
}

// OwnerOfTarget is [Tables.OtherClientAt] for a link of a backup, whose node may be gone.
func (t *Tables) OwnerOfTarget(b *Backup, link ResolvedPath) string {
	n, _ := t.Nodes.Get(b.Node)
	return t.OtherClientAt(b.Client, cmp.Or(n, &Node{}), link)
}

// OtherClientAt returns the id of another client whose folder overlaps the target of a link, "" if there is none.
func (t *Tables) OtherClientAt(client string, n *Node, link ResolvedPath) string {
	isReached := func(folder string) bool {
		surroundsBoth := folder != link.Target && isWithin(link.Path, folder) && isWithin(link.Target, folder)
		return overlap(link.Target, folder) && !surroundsBoth // such as a backup of the whole host
	}

	for task := range t.tasksOutside(Scope{{{IDs: []string{client}}}}) {
		folders := append(foldersOf(task), foldersBehindLinks(task)...)
		if t.mayReadFilesOf(n, task) && slices.ContainsFunc(folders, isReached) {
			return task.Client
		}
	}

	return ""
}

// isReleaseAfter reports whether a link has only moved on as a deployment moves it, such as app/current from
// app/releases/41 to app/releases/42.
func (r ResolvedPath) isReleaseAfter(old ResolvedPath) bool {
	releases := old.releases()
	isAsDeep := strings.Count(r.Target, "/") == strings.Count(old.Target, "/")

	return releases != "" && r.releases() == releases && isAsDeep && SystemFolder(r.Target) == SystemFolder(old.Target)
}

// releaseFolders are the names under which tools for deployments keep their releases.
var releaseFolders = []string{"releases", "versions", "deployments", "deploys", "builds", "revisions"}

// releases returns the folder with all releases if the link looks like that of a deployment, otherwise "". That folder
// has a usual name, or it lies beside the link and its release has a number.
func (r ResolvedPath) releases() string {
	link, release := r.Path, r.Target
	for link != "/" && path.Base(link) == path.Base(release) { // the path may go on behind the link
		link, release = path.Dir(link), path.Dir(release)
	}

	for ; !isWithin(link, release); release = path.Dir(release) { // the link may name a folder within the release
		folder := path.Dir(release)
		isBeside := path.Dir(link) != "/" && isWithin(folder, path.Dir(link))
		hasNumber := strings.ContainsAny(path.Base(release), "0123456789")

		if slices.Contains(releaseFolders, path.Base(folder)) || isBeside && hasNumber {
			return folder
		}
	}

	return ""
}
