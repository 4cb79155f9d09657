package command

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// This file keeps the tasks, backups and checks of users without cluster:write off the machines of managers; see
// node_manager.go in package fsm.

// lacksClusterWrite reports whether the author of a command is a user without that right.
func lacksClusterWrite(tx *fsm.Tx) bool {
	by := tx.AuthorUser()
	return by != nil && !tx.AwaitsFormat(17) && !tx.Access(by).MayForAll(fsm.ClusterWrite)
}

// refuseBesideManager returns an error if one of some nodes is on a manager's machine. Without nodes, any backup
// manager would do. verb completes "to … on NODE".
func refuseBesideManager(tx *fsm.Tx, verb string, nodes []string) error {
	by := tx.AuthorUser()
	if i := slices.IndexFunc(nodes, tx.IsBesideManager); i >= 0 {
		return tx.Access(by).NeedManagersRight(by, verb+" on "+tx.NodeName(nodes[i]))
	}
	if len(nodes) == 0 && tx.AreAllBesideManagers() {
		return tx.Access(by).NeedManagersRight(by, verb+" on a backup manager of this grid")
	}

	return nil
}

// keepOffManagers marks a task that such a user creates or changes, and refuses it if it is bound to such a machine.
// old is the zero task for a new one.
func keepOffManagers(tx *fsm.Tx, old, t *fsm.Task) error {
	if !lacksClusterWrite(tx) {
		return nil
	}

	if !runsTheSame(old, t) {
		t.AvoidsManagers = true
		if err := refuseBesideManager(tx, "choose paths or commands", boundNodes(tx, t)); err != nil {
			return err
		}
	}

	hasSameCheck := t.Drill.Script == old.Drill.Script && t.Drill.Node == old.Drill.Node
	if hasSameCheck || t.Drill.Script == "" {
		return nil
	}

	t.Drill.AvoidsManagers = true

	return cmp.Or(
		refuseBesideManager(tx, "check the files that are read", boundNodes(tx, t)),
		refuseBesideManager(tx, "run a check", nonEmpty(t.Drill.Node)))
}

// runsTheSame reports whether two versions of a task make the same nodes read and run the same. Secrets count, because
// they are the environment of the commands.
func runsTheSame(a, b *fsm.Task) bool {
	describe := func(t *fsm.Task) []byte {
		return table.MustEncode(&fsm.Task{
			Source:      t.Source,
			Nodes:       t.Nodes,
			TaskOptions: fsm.TaskOptions{Pre: t.Pre, Post: t.Post, Commands: t.Commands},
		})
	}

	return bytes.Equal(describe(a), describe(b))
}

// boundNodes returns the ids of the nodes with which a task stays, or nil if any backup manager may get it.
func boundNodes(tx *fsm.Tx, t *fsm.Task) []string {
	client, _ := tx.Clients.Get(t.Client)

	switch {
	case client.Node != "":
		return []string{client.Node}
	case len(t.Nodes) > 0 || t.Home == nil:
		return t.Nodes
	}

	nodes := []string{t.Home.Node}
	for n := range tx.Nodes.By("role", fsm.RoleBackupManager) {
		if tx.IsAtHome(n, t.Home) {
			nodes = append(nodes, n.ID)
		}
	}

	return nodes
}

func nonEmpty(id string) []string {
	if id == "" {
		return nil
	}
	return []string{id}
}

// checkJobOnManager refuses a restore to a manager's machine, or of its files, and a check there by such a user.
func checkJobOnManager(tx *fsm.Tx, j *fsm.Job) error {
	if fsm.ValueOf(j.Check).AvoidsManagers && tx.IsBesideManager(j.RequestedNode) {
		return fsm.Errorf(fsm.Denied, "the task's check can't run on %s, which is the machine of a manager, because a "+
			"user without the right %s has set it; choose another node", tx.NodeName(j.RequestedNode), fsm.ClusterWrite)
	}
	if j.Kind != fsm.RestoreJob || !lacksClusterWrite(tx) {
		return nil
	}

	by := tx.AuthorUser()
	for b := range restorableBy(tx, j) {
		if tx.HasFilesOfManager(b) {
			return tx.Access(by).NeedManagersRight(by, "restore the files of "+cmp.Or(b.Host, tx.NodeName(b.Node)))
		}
	}

	return refuseBesideManager(tx, "restore", []string{j.RequestedNode})
}

// restorableBy yields the backups that a restore may read. A snapshot of a repository may be that of any.
func restorableBy(tx *fsm.Tx, j *fsm.Job) iter.Seq[*fsm.Backup] {
	if b, ok := tx.Backups.Get(j.Backup); ok {
		return slices.Values([]*fsm.Backup{b})
	}

	var all []*fsm.Backup
	for c := range tx.Clients.By("repository", j.Repository) {
		all = slices.AppendSeq(all, tx.Backups.By("client", c.ID))
	}

	return slices.Values(all)
}
