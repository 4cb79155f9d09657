package fsm

import (
	"cmp"
	"iter"
	"slices"
)

// Folders are the places that a client's task has read on a node, with or without links.
type Folders struct {
	Client   string
	Node     string
	Paths    ResolvedPaths
	OnShares bool // other machines have them too
}

// ContestableBackups yields the backups whose links may still turn out to have led into another client's folders.
func (t *Tables) ContestableBackups() iter.Seq[*Backup] {
	return func(yield func(*Backup) bool) {
		for _, b := range t.Backups.Walk("contestable", false, nil) {
			if !yield(b) {
				return
			}
		}
	}
}

func (b *Backup) isContestable() bool {
	return b.Followed != nil && len(b.Followed.Trusted) > 0 && !b.Followed.IsShared
}

// RivalLinks returns a function that finds the trusted links of a backup that have led into another client's folders.
// It goes by the backup, because its task may be gone or read something else by now.
func (t *Tables) RivalLinks(f Folders) func(*Backup) ResolvedPaths {
	type use struct {
		client, task, node string
		link               ResolvedPath
	}

	verdicts := make(map[use]bool) // most backups repeat a link

	return func(b *Backup) (rivals ResolvedPaths) {
		for _, link := range ValueOf(b.Followed).Trusted {
			u := use{b.Client, b.Task, b.Node, link}
			if _, isKnown := verdicts[u]; !isKnown {
				verdicts[u] = t.leadsInto(f, b, link)
			}
			if verdicts[u] {
				rivals = append(rivals, link)
			}
		}

		return rivals
	}
}

// leadsInto reports whether a backup has followed a link into another client's folders, and has no better claim.
func (t *Tables) leadsInto(f Folders, b *Backup, link ResolvedPath) bool {
	n, _ := t.Nodes.Get(f.Node)
	task, _ := t.Tasks.Get(b.Task)
	n, task = cmp.Or(n, &Node{}), cmp.Or(task, &Task{})

	maySeeSameFiles := f.OnShares || task.IsOnShares() || t.mayHaveRunOn(n, b)
	if b.Client == f.Client || !maySeeSameFiles || slices.Contains(task.SharedLinks, link) {
		return false
	}

	contested := slices.DeleteFunc(slices.Clone(f.Paths), func(theirs ResolvedPath) bool {
		return claimOf(task, theirs, surroundings{}) == ownsFolder
	})

	return claimOf(&Task{Resolved: contested}, link, t.surroundingsOf(b.Client, n)) >= linksToFolder
}

// mayHaveRunOn reports whether a backup may have read the local files of a node's machine.
func (t *Tables) mayHaveRunOn(n *Node, b *Backup) bool {
	isUnknown := n.ID == "" || b.Node == ""
	return isUnknown || t.IsAtHome(n, &Home{Node: b.Node, Machine: Machine{Host: b.Host, ID: b.MachineID}})
}
