package fsm

import (
	"cmp"
	"math"
	"path"
	"slices"

	"bcm/fsm/table"
)

// Format 16 guessed from names, owners and times whose files a link had reached. The files source_*_legacy.go have
// those rules, because a replay of its logs and a rolling upgrade must reach the state that 0.13.0 has reached. They
// never change. Today, see client_folders.go.

// maxTargets is how many targets of one path a task remembers. Its nodes may have different ones.
const maxTargets = 4

// LinkEvidence is what a node has seen on the disk about the links that a backup has followed.
type LinkEvidence struct {
	// ChosenAt is the latest time at which a customer may have chosen their targets. It counts no deployments.
	ChosenAt table.Time `cbor:"chosen_at,omitempty"`
	// Undeployed are those that no deployment has moved, whatever the names of their targets say.
	Undeployed ResolvedPaths `cbor:"undeployed,omitempty"`
}

// WithoutEvidence returns what makes the managers trust no new link during a rolling upgrade.
func (all ResolvedPaths) WithoutEvidence() LinkEvidence {
	if len(all) == 0 {
		return LinkEvidence{}
	}

	return LinkEvidence{ChosenAt: math.MaxInt64, Undeployed: all}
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

// followedLinks returns where the paths of a client's tasks have led the last time, if that was elsewhere.
func (t *Tables) followedLinks(client string) (links ResolvedPaths) {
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
func (t *Tables) Escapes(b *Backup, n *Node, link ResolvedPath, seen LinkEvidence) bool {
	if link.Path == link.Target {
		return false
	}

	task, _ := t.Tasks.Get(b.Task)
	doubted := t.doubtedLinks(b.Client).Of(link.Path)
	known := ValueOf(task).Resolved.Of(link.Path).Without(doubted)
	isShared := slices.Contains(ValueOf(task).SharedLinks, link)
	_, theirs := t.claimOn(b.Client, n, link)

	switch {
	case theirs >= linksToFolder: // the other client may have got it since the last backup
		return !isShared
	case slices.Contains(doubted, link): // also if the other client's task is gone
		return true
	case slices.Contains(known, link):
		return false
	case theirs == mayDeployTo, slices.ContainsFunc(t.followedLinks(b.Client), link.hasChangedHands):
		return true
	case t.readsAllOf(b.Client, n, link.Target):
		return false
	case len(known)+len(doubted) == 0:
		isUnchosen := seen.ChosenAt > cmp.Or(ValueOf(task).CreatedAt, b.CreatedAt)
		return isUnchosen || link.entersSystem() || t.isClaimedByBackups(b, n, link)
	case slices.Contains(seen.Undeployed, link):
		return true
	}

	return !slices.ContainsFunc(known, link.isDeploymentAfter) || t.mayShareDeployments(b.Client, n, link)
}

// hasChangedHands reports whether a link leads into the target of an earlier one, but finds another owner there.
func (r ResolvedPath) hasChangedHands(earlier ResolvedPath) bool {
	return isWithin(r.Target, earlier.Target) && r.Owner != earlier.Owner
}

// entersSystem reports whether a link leads into a system folder from outside.
func (r ResolvedPath) entersSystem() bool {
	return SystemFolder(r.Target) != "" && SystemFolder(r.Path) == ""
}

// readsAllOf reports whether a task of a client reads a folder anyway.
func (t *Tables) readsAllOf(client string, n *Node, p string) bool {
	for task := range t.Tasks.By("client", client) {
		skipsMounts := task.Source.OneFileSystem || task.Source.ExcludeSnapshots
		if !skipsMounts && t.folderAbove(task, n, p) != "" {
			return !t.isInDoubt(client, p)
		}
	}

	return false
}

// isInDoubt reports whether a path overlaps the target of a client's doubted link, outside of its tasks' own paths.
func (t *Tables) isInDoubt(client, p string) bool {
	return slices.ContainsFunc(t.doubtedLinks(client), func(link ResolvedPath) bool {
		deeper := max(p, link.Target)
		return overlap(p, link.Target) && !t.isNamedBy(client, deeper)
	})
}

func (t *Tables) isNamedBy(client, p string) bool {
	for task := range t.Tasks.By("client", client) {
		covers := func(folder string) bool { return task.Source.covers(folder, p) }
		if slices.ContainsFunc(foldersNamedBy(task), covers) {
			return true
		}
	}

	return false
}

// doubtedLinks returns the links that hide backups of a client.
func (t *Tables) doubtedLinks(client string) (links ResolvedPaths) {
	for b := range t.Backups.By("escaped", client) {
		links = append(links, b.Escapes().Without(links)...)
	}

	return links
}

func (all ResolvedPaths) targets() (folders []string) {
	for _, r := range all {
		folders = append(folders, r.Target)
	}

	return folders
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

// foldersOf returns the clean paths that a task reads, and those under which its backups show them.
func foldersOf(task *Task) []string { return append(foldersReadBy(task), foldersNamedBy(task)...) }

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
