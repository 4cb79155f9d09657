package command

import (
	"cmp"
	"iter"
	"path"
	"slices"

	"bcm/fsm"
)

// This file has the rules of format 16 for symlinks; see source_link_legacy.go in package fsm.

// guessLinks is [judgeLinks] in format 16.
func guessLinks(tx *fsm.Tx, b *fsm.Backup, n *fsm.Node, o *fsm.Outcome) string {
	b.DivideLinks(o.Links, func(link fsm.ResolvedPath) bool { return tx.Escapes(b, n, link, o.LinkEvidence) })

	if !b.IsStored() {
		return ""
	}

	var seen fsm.ResolvedPaths
	for _, p := range tx.SourceOf(b).Paths {
		p = path.Clean(p)
		if len(b.Escapes().Of(p)) == 0 {
			seen = append(seen, append(o.Links.Of(p), fsm.ResolvedPath{Path: p, Target: p})[0])
		}
	}

	hideRivals(tx, b, newPaths(tx, b, seen), len(o.Shares) > 0)
	rememberTargets(tx, b, seen)

	if !concernsLimitedUsers(tx, b) {
		return ""
	}

	// Limited users read this in alerts, so it doesn't name the target.
	return fsm.Truncate(b.Escapes()[0].Path, fsm.MaxName) +
		" leads through a link to a folder that may not be the client's, so limited users get nothing of this backup"
}

// concernsLimitedUsers reports whether a backup has escaped, and such users have its client or the target's owner.
func concernsLimitedUsers(tx *fsm.Tx, b *fsm.Backup) bool {
	return slices.ContainsFunc(b.Escapes(), func(link fsm.ResolvedPath) bool {
		owner, _ := tx.OwnerOfTarget(b, link)
		return tx.HasLimitedUsers(b.Client) || tx.HasLimitedUsers(owner)
	})
}

// newPaths returns what a backup is the first of its task to read. seen has the targets that don't escape.
func newPaths(tx *fsm.Tx, b *fsm.Backup, seen fsm.ResolvedPaths) fsm.ResolvedPaths {
	task, _ := tx.Tasks.Get(b.Task)
	task = cmp.Or(task, &fsm.Task{})

	firstEscapes := slices.DeleteFunc(slices.Clone(b.Escapes()), func(link fsm.ResolvedPath) bool {
		return len(slices.Concat(task.Resolved, task.Escapes).Of(link.Path)) > 0
	})

	paths := append(seen.Without(task.Resolved), firstEscapes...)
	if len(paths) > 0 {
		for _, p := range tx.SourceOf(b).As {
			paths = append(paths, fsm.ResolvedPath{Path: path.Clean(p), Target: path.Clean(p)})
		}
	}

	return paths
}

// rememberTargets gives a task the trusted targets of a backup, and the others that may be its own, too.
func rememberTargets(tx *fsm.Tx, b *fsm.Backup, trusted fsm.ResolvedPaths) {
	old, ok := tx.Tasks.Get(b.Task)
	if !ok {
		return
	}

	var owned, unowned fsm.ResolvedPaths
	for _, link := range b.Escapes() {
		if _, isOwned := tx.OwnerOfTarget(b, link); isOwned {
			owned = append(owned, link)
		} else {
			unowned = append(unowned, link)
		}
	}

	hideBackupsOf(tx, old.ID, owned)

	// A link that leads to a trusted target again contests nobody's folders any more.
	open := slices.DeleteFunc(slices.Clone(old.Escapes), func(link fsm.ResolvedPath) bool {
		return len(trusted.Of(link.Path)) > 0
	})

	t := *old
	t.Resolved, t.Escapes = old.Resolved.With(&t.Source, trusted), open.With(&t.Source, unowned)
	if !slices.Equal(t.Resolved, old.Resolved) || !slices.Equal(t.Escapes, old.Escapes) {
		forgetContested(tx, b, &t, trusted)
		fsm.Put(tx, tx.Tasks, &t)
	}
}

// forgetContested lets a task whose link has moved on give up its earlier targets that another client claims.
func forgetContested(tx *fsm.Tx, b *fsm.Backup, t *fsm.Task, trusted fsm.ResolvedPaths) {
	isGivenUp := func(link fsm.ResolvedPath) bool {
		hasMovedOn := len(trusted.Of(link.Path)) > 0 && !slices.Contains(trusted, link)
		if !hasMovedOn || link.Path == link.Target {
			return false
		}

		owner, _ := tx.OwnerOfTarget(b, link)
		return owner != ""
	}

	hideBackupsOf(tx, t.ID, slices.DeleteFunc(slices.Clone(t.Resolved), func(link fsm.ResolvedPath) bool {
		return !isGivenUp(link)
	}))

	t.Resolved = slices.DeleteFunc(slices.Clone(t.Resolved), isGivenUp)
	t.SharedLinks = slices.DeleteFunc(slices.Clone(t.SharedLinks), isGivenUp)
}

// acceptEscapes makes the targets of a backup's links folders of its client, also in its other backups.
func acceptEscapes(tx *fsm.Tx, accepted *fsm.Backup) {
	links := accepted.Escapes()
	shared := slices.DeleteFunc(slices.Clone(links), func(link fsm.ResolvedPath) bool {
		owner, _ := tx.OwnerOfTarget(accepted, link)
		return owner == ""
	})

	accepted.TrustLinks(links, len(shared) > 0)
	rememberTargets(tx, accepted, links)

	if old, ok := tx.Tasks.Get(accepted.Task); ok {
		t := *old
		t.SharedLinks = old.SharedLinks.With(&t.Source, shared)
		fsm.Put(tx, tx.Tasks, &t)
	}

	for _, old := range slices.Collect(tx.Backups.By("escaped", accepted.Client)) {
		hasSameLink := len(old.Escapes().Without(links)) < len(old.Escapes())
		if old.ID != accepted.ID && hasSameLink {
			b := *old
			b.TrustLinks(links, len(shared) > 0)
			fsm.Put(tx, tx.Backups, &b)
		}
	}

	task, hasTask := tx.Tasks.Get(accepted.Task)
	hideRivals(tx, accepted, links, hasTask && task.IsOnShares())
}

// hideRivals keeps from limited users what other clients have read through links in some folders of a backup.
func hideRivals(tx *fsm.Tx, b *fsm.Backup, paths fsm.ResolvedPaths, onShares bool) {
	if len(paths)+len(b.Escapes()) > 0 {
		folders := fsm.NewFolders{
			Client:   b.Client,
			Node:     b.Node,
			Paths:    paths,
			OnShares: onShares,
			Moved:    b.Escapes(),
		}
		hideBackups(tx, tx.ContestableBackups(), tx.RivalLinks(folders))
	}
}

// hideBackupsOf keeps from limited users what a task has read through links that have turned out to be in doubt.
func hideBackupsOf(tx *fsm.Tx, task string, doubted fsm.ResolvedPaths) {
	if len(doubted) > 0 {
		hideBackups(tx, tx.Backups.By("task", task), func(*fsm.Backup) fsm.ResolvedPaths { return doubted })
	}
}

func hideBackups(tx *fsm.Tx, all iter.Seq[*fsm.Backup], doubtedOf func(*fsm.Backup) fsm.ResolvedPaths) {
	var hidden []*fsm.Backup
	for old := range all {
		doubted := doubtedOf(old)
		isDoubted := func(link fsm.ResolvedPath) bool { return slices.Contains(doubted, link) }
		if !slices.ContainsFunc(fsm.ValueOf(old.Followed).Trusted, isDoubted) {
			continue
		}

		b := *old
		b.DivideLinks(old.Links(), func(link fsm.ResolvedPath) bool {
			return isDoubted(link) || slices.Contains(old.Escapes(), link)
		})
		hidden = append(hidden, &b)
	}

	for _, b := range hidden {
		fsm.Put(tx, tx.Backups, b)
	}
}

// awaitsAcceptedLink reports whether an acceptance of a backup would trust its links.
func awaitsAcceptedLink(tx *fsm.Tx, b *fsm.Backup) bool {
	return tx.AwaitsFormat(17) && len(b.Escapes()) > 0
}
