package fsm

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// A backup manager reads many clients as root, and follows the links in a task's paths. A user who can replace such
// a link could point it to the files of somebody else. So a task remembers where its paths have led.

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
	_, claim := t.claimOn(b.Client, n, link)

	switch {
	case link.Path == link.Target:
		return false
	case claim == ownsFolder: // the other client may have got it since the last backup
		return !slices.Contains(ValueOf(task).SharedLinks, link)
	case slices.Contains(known, link) || t.HasTaskFor(b.Client, n, link.Target):
		return false
	case claim != noClaim:
		return true
	case len(known) == 0: // whoever has chosen the path has probably seen the link
		return SystemFolder(link.Target) != "" && SystemFolder(link.Path) == ""
	}

	return !slices.ContainsFunc(known, link.isReleaseAfter)
}

// OwnerOfTarget returns the id of another client whose files a link of a backup has reached, or "".
func (t *Tables) OwnerOfTarget(b *Backup, link ResolvedPath) string {
	n, _ := t.Nodes.Get(b.Node)
	if client, claim := t.claimOn(b.Client, cmp.Or(n, &Node{}), link); claim > hasEscapedTo {
		return client
	}

	return ""
}

// claim says how sure it is that a folder belongs to a task, from the least to the most.
type claim int

const (
	noClaim      claim = iota
	hasEscapedTo       // its link has led there, but nobody has accepted that
	mayDeployTo        // its link may lead there after its next deployment
	ownsFolder         // it names the folder, or a trusted link has led there
)

// claimOn returns the strongest claim that another client has on the target of a link.
func (t *Tables) claimOn(client string, n *Node, link ResolvedPath) (other string, strongest claim) {
	isReached := func(folder string) bool {
		surroundsBoth := folder != link.Target && isWithin(link.Path, folder) && isWithin(link.Target, folder)
		return overlap(link.Target, folder) && !surroundsBoth // such as a backup of the whole host
	}
	mayFollow := func(theirs ResolvedPath) bool { // links side by side are those of equal customers
		return path.Dir(theirs.Path) != path.Dir(link.Path) && theirs.mayMoveTo(link.Target)
	}

	for task := range t.tasksOutside(Scope{{{IDs: []string{client}}}}) {
		found := noClaim
		switch {
		case !t.mayReadFilesOf(n, task):
		case slices.ContainsFunc(append(foldersOf(task), task.Resolved.targets()...), isReached):
			found = ownsFolder
		case slices.ContainsFunc(task.Resolved, mayFollow):
			found = mayDeployTo
		case slices.ContainsFunc(task.Escapes.targets(), isReached):
			found = hasEscapedTo
		}

		if found > strongest {
			other, strongest = task.Client, found
		}
	}

	return other, strongest
}

func (all ResolvedPaths) targets() (folders []string) {
	for _, r := range all {
		folders = append(folders, r.Target)
	}

	return folders
}
