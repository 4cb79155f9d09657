package fsm

import (
	"cmp"
	"iter"
	"slices"
)

// A link may be wrong from its first backup on, before the folder's owner has any task. So the links of backups count
// too, also when their tasks are gone or read something else.

// NewFolders are the places that a client reads for the first time, or that a person has accepted for it.
type NewFolders struct {
	Client   string
	Node     string
	Paths    ResolvedPaths
	OnShares bool // other machines have them too

	// Links that have moved unasked. They contest only their very targets, because anybody who can replace a link
	// chooses those.
	Moved ResolvedPaths
}

// RivalLinks returns a function that finds the trusted links of a backup that have led into another client's folders.
func (t *Tables) RivalLinks(f NewFolders) func(*Backup) ResolvedPaths {
	n, _ := t.Nodes.Get(f.Node)
	n = cmp.Or(n, &Node{})

	return selectLinks(func(b *Backup, link ResolvedPath) bool {
		task, _ := t.Tasks.Get(b.Task)
		task = cmp.Or(task, &Task{})

		maySeeSameFiles := f.OnShares || t.mayHaveReadFilesOf(n, b)
		if b.Client == f.Client || !maySeeSameFiles || slices.Contains(task.SharedLinks, link) {
			return false
		}

		moved := slices.DeleteFunc(slices.Clone(f.Moved), func(r ResolvedPath) bool { return r.Target != link.Target })
		contested := slices.DeleteFunc(append(moved, f.Paths...), func(theirs ResolvedPath) bool {
			return claimOf(task, theirs, surroundings{}) == ownsFolder || link.wins(theirs)
		})

		return claimOf(&Task{Resolved: contested}, link, t.surroundingsOf(b.Client, n)) >= linksToFolder
	})
}

// isClaimedByBackups reports whether the links of another client's backups have as good a claim on a link's target.
func (t *Tables) isClaimedByBackups(own *Backup, n *Node, link ResolvedPath) bool {
	folders := t.surroundingsOf(own.Client, n)
	rivalsOf := selectLinks(func(b *Backup, theirs ResolvedPath) bool {
		if b.Client == own.Client || !t.mayHaveReadFilesOf(n, b) || link.wins(theirs) {
			return false
		}

		return claimOf(&Task{Resolved: ResolvedPaths{theirs}}, link, folders) >= linksToFolder
	})

	for b := range t.ContestableBackups() {
		if len(rivalsOf(b)) > 0 {
			return true
		}
	}

	return false
}

// wins reports whether a link lies beside its deployments, and another one leads to them from afar.
func (r ResolvedPath) wins(other ResolvedPath) bool {
	return claimOf(&Task{Resolved: ResolvedPaths{r}}, other, surroundings{}) == ownsFolder
}

// selectLinks returns a function that filters the trusted links of a backup. It remembers its answers, because most
// backups repeat a link.
func selectLinks(matches func(*Backup, ResolvedPath) bool) func(*Backup) ResolvedPaths {
	type use struct {
		client, task, node string
		link               ResolvedPath
	}

	answers := make(map[use]bool)

	return func(b *Backup) (selected ResolvedPaths) {
		for _, link := range ValueOf(b.Followed).Trusted {
			u := use{b.Client, b.Task, b.Node, link}
			if _, isKnown := answers[u]; !isKnown {
				answers[u] = matches(b, link)
			}
			if answers[u] {
				selected = append(selected, link)
			}
		}

		return selected
	}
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

// mayHaveReadFilesOf reports whether a node's machine may have the source of a backup, on a disk or a share.
func (t *Tables) mayHaveReadFilesOf(n *Node, b *Backup) bool {
	task, hasTask := t.Tasks.Get(b.Task)
	isOnShares := hasTask && task.IsOnShares()
	isUnknown := n.ID == "" || b.Node == ""
	home := &Home{Node: b.Node, Machine: Machine{Host: b.Host, ID: b.MachineID}}

	return isOnShares || isUnknown || t.IsAtHome(n, home)
}
