package fsm

import (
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
	case link.Path == link.Target || len(known) > 0 && known[0] == link:
		return false
	case t.leadsToOtherClient(b.Client, n, link):
		return true
	case slices.Contains(known, link) || t.HasTaskFor(b.Client, n, link.Target):
		return false
	case len(known) == 0: // whoever has chosen the path has probably seen the link
		return SystemFolder(link.Target) != "" && SystemFolder(link.Path) == ""
	}

	return !slices.ContainsFunc(known, link.isReleaseAfter)
}

func (t *Tables) leadsToOtherClient(client string, n *Node, link ResolvedPath) bool {
	isReached := func(folder string) bool {
		surroundsBoth := folder != link.Target && isWithin(link.Path, folder) && isWithin(link.Target, folder)
		return overlap(link.Target, folder) && !surroundsBoth // such as a backup of the whole host
	}

	for task := range t.tasksOutside(Scope{{{IDs: []string{client}}}}) {
		if t.mayReadFilesOf(n, task) && slices.ContainsFunc(foldersOf(task), isReached) {
			return true
		}
	}

	return false
}

// isReleaseAfter reports whether a link has only moved on as a deployment moves it, such as app/current from
// app/releases/41 to app/releases/42.
func (r ResolvedPath) isReleaseAfter(old ResolvedPath) bool {
	link, before, after := old.Path, old.Target, r.Target
	for link != "/" && path.Base(link) == path.Base(before) { // the path may go on behind the link
		if path.Base(after) != path.Base(link) {
			return false
		}
		link, before, after = path.Dir(link), path.Dir(before), path.Dir(after)
	}

	releases := path.Dir(before)
	for isWithin(path.Dir(releases), path.Dir(link)) && path.Dir(releases) != path.Dir(link) {
		releases = path.Dir(releases) // the link may name a folder within the release
	}

	isAsDeep := strings.Count(after, "/") == strings.Count(before, "/")
	return releases != "/" && isWithin(after, releases) && isAsDeep && SystemFolder(after) == SystemFolder(before)
}
