package fsm

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"bcm/fsm/table"
)

// A backup manager reads many clients as root, and follows the links in a task's paths. A user who can replace such
// a link could point it to the files of somebody else. So a task remembers where its paths have led.

// ResolvedPath says where a path of a source leads.
type ResolvedPath struct {
	Path   string `cbor:"path"   json:"path"`   // clean
	Target string `cbor:"target" json:"target"` // without links; equal to Path if that has none
	// Owner is the user id of a link's target. Under another owner, the same name is another folder.
	Owner uint32 `cbor:"owner,omitempty" json:"owner,omitempty"`
}

// ResolvedPaths has the newest target of each path first.
type ResolvedPaths []ResolvedPath

// maxTargets is how many targets of one path a task remembers. Its nodes may have different ones.
const maxTargets = 4

// Of returns the entries for one path.
func (all ResolvedPaths) Of(p string) ResolvedPaths {
	return slices.DeleteFunc(slices.Clone(all), func(r ResolvedPath) bool { return r.Path != p })
}

// Without returns the entries that are not among some others.
func (all ResolvedPaths) Without(others ResolvedPaths) ResolvedPaths {
	return slices.DeleteFunc(slices.Clone(all), func(r ResolvedPath) bool { return slices.Contains(others, r) })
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

// LinkEvidence is what a node has seen on the disk about the links that a backup has followed.
type LinkEvidence struct {
	// ChosenAt is the latest time at which a customer may have chosen their targets. It counts no deployments.
	ChosenAt table.Time `cbor:"chosen_at,omitempty"`
	// Undeployed are those that no deployment has moved, whatever the names of their targets say.
	Undeployed ResolvedPaths `cbor:"undeployed,omitempty"`
}

// BackupLinks are the links that a backup has followed.
type BackupLinks struct {
	Trusted ResolvedPaths `cbor:"trusted,omitempty"`
	Escaped ResolvedPaths `cbor:"escaped,omitempty"`
	// IsShared says that a person has accepted them, although another client has a claim on their targets.
	IsShared bool `cbor:"shared,omitempty"`
}

// Links returns all links that a backup has followed.
func (b *Backup) Links() ResolvedPaths {
	return slices.Concat(b.Escapes(), ValueOf(b.Followed).Trusted)
}

// Escapes returns the links that have led out of the client's folders. They hide the backup from limited users until
// a person accepts them.
func (b *Backup) Escapes() ResolvedPaths { return ValueOf(b.Followed).Escaped }

// DivideLinks records the links of a backup, and which of them escape.
func (b *Backup) DivideLinks(links ResolvedPaths, escapes func(ResolvedPath) bool) {
	var divided BackupLinks
	for _, link := range links {
		if escapes(link) {
			divided.Escaped = append(divided.Escaped, link)
		} else {
			divided.Trusted = append(divided.Trusted, link)
		}
	}

	if b.Followed = nil; len(links) > 0 {
		b.Followed = &divided
	}
}

// TrustLinks lets some links no longer hide a backup.
func (b *Backup) TrustLinks(links ResolvedPaths, isShared bool) {
	escaped := b.Escapes().Without(links)
	b.Followed = &BackupLinks{Trusted: b.Links().Without(escaped), IsShared: isShared}

	if len(escaped) > 0 {
		b.Followed.Escaped = escaped
	}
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
	case theirs == mayDeployTo, slices.ContainsFunc(t.FollowedLinks(b.Client), link.hasChangedHands):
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
