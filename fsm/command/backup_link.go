package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// judgeLinks records where the paths of a backup have led. Only format 16 returns a text, for a suspicious link.
func judgeLinks(tx *fsm.Tx, b *fsm.Backup, o *fsm.Outcome) string {
	n, ok := tx.Nodes.Get(b.Node)
	if !ok || n.Has(fsm.RoleClient) || n.Predates(16) || tx.ReplaysBefore(16) {
		return ""
	}
	if tx.AwaitsFormat(17) {
		return guessLinks(tx, b, n, o)
	}

	b.DivideLinks(o.Links, func(link fsm.ResolvedPath) bool { return !tx.IsInFolders(b.Client, n, link.Target) })
	return ""
}

// judgeAdoptedLinks doesn't know the node that has followed the links, so it trusts only what holds on any node.
func judgeAdoptedLinks(tx *fsm.Tx, b *fsm.Backup, links fsm.ResolvedPaths) {
	task, _ := tx.Tasks.Get(b.Task)
	client, _ := tx.Clients.Get(b.Client)

	b.DivideLinks(links, func(link fsm.ResolvedPath) bool {
		wasTrusted := slices.Contains(fsm.ValueOf(task).Resolved, link) // in format 16
		return !wasTrusted && !fsm.IsWithinAny(link.Target, fsm.ValueOf(client).Folders)
	})
}

// followFolders shows a client's backups whose links have led into a new folder, and hides those of a removed one.
// The state must have the changed client.
func followFolders(tx *fsm.Tx, old, now *fsm.Client) {
	if slices.Equal(old.Folders, now.Folders) {
		return
	}

	for _, before := range slices.Collect(tx.Backups.By("client", now.ID)) {
		n, _ := tx.Nodes.Get(before.Node)
		n = cmp.Or(n, &fsm.Node{})

		b := *before
		b.DivideLinks(before.Links(), func(link fsm.ResolvedPath) bool {
			if fsm.IsWithinAny(link.Target, old.Folders) == fsm.IsWithinAny(link.Target, now.Folders) {
				return slices.Contains(before.Escapes(), link)
			}
			return !tx.IsInFolders(now.ID, n, link.Target)
		})

		if !slices.Equal(b.Escapes(), before.Escapes()) {
			fsm.Put(tx, tx.Backups, &b)
		}
	}
}

// escapedInEither keeps a backup hidden in a restore of the state, also if its link came into doubt only later.
func escapedInEither(saved, now *fsm.BackupLinks) *fsm.BackupLinks {
	escaped := slices.Concat(fsm.ValueOf(saved).Escaped, fsm.ValueOf(now).Escaped)

	b := fsm.Backup{Followed: cmp.Or(saved, now)}
	b.DivideLinks(b.Links(), func(link fsm.ResolvedPath) bool { return slices.Contains(escaped, link) })

	return b.Followed
}
