package placement

import (
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
)

// RestoreNode returns the node for a restore of a backup: the wanted one or, for a restore to the
// origin, the one that reads the client now. Its errors say how else to get the files.
func RestoreNode(v *fsm.View, b *fsm.Backup, wanted string, origin bool) (string, error) {
	if wanted == "" && origin {
		id, err := originNode(v, b)
		if n, ok := v.Nodes.Get(id); ok {
			return id, CheckNotMoved(n)
		}

		return id, err
	}

	n, isNode := v.Nodes.Find(wanted)
	c, isClient := v.Clients.Get(b.Client)
	if isNode && isClient && n.Has(fsm.RoleClient) && c.Node != n.ID {
		return "", fsm.InvalidField("node",
			"node %s is the agent of another client, and can only restore backups of that client; "+
				"enrol the machine as %s (bcm client enroll %s), download the files (bcm backup download), or %s",
			n.Ref(), c.Ref(), advice.Quote(c.Name), suggestManager(v))
	}

	return wanted, nil
}

// CheckNotMoved returns an error if a restore to the original paths on a node may write to the wrong machine.
func CheckNotMoved(n *fsm.Node) error {
	if !n.HasMoved() {
		return nil
	}

	return fsm.Errorf(fsm.Conflict, "node %s runs on %s, which may be a clone of %s; "+
		"start the original, or see: bcm node show %s", n.Ref(), n.PresentMachine(), n.Machine, advice.Quote(n.Name))
}

// originNode returns the node that reads the source of a backup now.
func originNode(v *fsm.View, b *fsm.Backup) (string, error) {
	c, ok := v.Clients.Get(b.Client)
	if ok && c.Node != "" {
		if _, ok := v.Nodes.Get(c.Node); ok {
			return c.Node, nil
		}

		return "", fsm.InvalidField("node",
			"the agent of client %s was removed; enrol the machine again (bcm client enroll %s), or %s",
			c.Ref(), advice.Quote(c.Name), suggestManager(v))
	}

	for _, id := range readersOf(v, b) {
		n, ok := v.Nodes.Get(id)
		if ok && n.Has(fsm.RoleBackupManager) {
			return id, nil
		}
	}

	return "", fsm.InvalidField("node",
		"no node reads the source of this backup any more; name its successor with --node, or %s", suggestManager(v))
}

// readersOf returns the backup managers that may read the source of a backup, the best first.
// The one that made the backup is the best, because the files may be on its own disks.
func readersOf(v *fsm.View, b *fsm.Backup) []string {
	ids := []string{b.Node}
	if a, ok := v.Assignments.Get(b.Client); ok {
		ids = append(ids, a.Managers...)
	}

	t, ok := v.Tasks.Get(b.Task)
	if ok && len(t.Nodes) > 0 {
		ids = slices.DeleteFunc(ids, func(id string) bool { return !slices.Contains(t.Nodes, id) })
		ids = append(ids, t.Nodes...)
	} else if ok && t.Home != nil {
		ids = append(ids[:1], nodesAtHome(v, t)...)
	}

	if c, ok := v.Clients.Get(b.Client); ok {
		ids = slices.DeleteFunc(ids, func(id string) bool {
			n, ok := v.Nodes.Get(id)
			return ok && n.WhyUnfit(&c.Placement.Managers) != ""
		})
	}

	return ids
}

// nodesAtHome returns the backup managers that have the files of a task without a proof, which a restore can't give.
func nodesAtHome(v *fsm.View, t *fsm.Task) (ids []string) {
	for n := range v.Nodes.By("role", fsm.RoleBackupManager) {
		if v.IsAtHome(n, t.Home) {
			ids = append(ids, n.ID)
		}
	}

	return ids
}

// suggestManager returns advice that names a backup manager that can restore now, if there is one.
func suggestManager(v *fsm.View) string {
	for n := range v.Nodes.By("role", fsm.RoleBackupManager) {
		if n.Ready(fsm.RoleBackupManager) {
			return "restore to a folder of a backup manager, such as " + n.Name
		}
	}

	return "start a backup manager and restore to a folder there"
}

// UpgradeWait holds a restore back until its node runs a release that keeps private files private.
func UpgradeWait(v *fsm.View, j *fsm.Job) Wait {
	n, ok := v.Nodes.Get(j.RequestedNode)
	if !ok || j.Kind != fsm.RestoreJob || j.Restore.IsGuardedBy(n) {
		return Wait{}
	}

	return waitf("%s runs version %s, whose restores can make private files readable for all users; upgrade it, or "+
		"cancel this restore and use --node with an upgraded one, or bcm backup download", n.Name, n.Version)
}

// withRemovableDisk adds to the wait of a restore that a removable disk has its backup, if one does.
func withRemovableDisk(v *fsm.View, j *fsm.Job, w Wait) Wait {
	b, ok := v.Backups.Get(j.Backup)
	if !ok || j.Kind != fsm.RestoreJob || j.Storage != "" {
		return w
	}

	storage := v.RemovableDiskWith(b)
	if storage == "" {
		return w
	}

	disk := "the removable disk " + v.NodeName(storage) + " has the backup, but is not mounted"
	if r, _ := v.Repositories.Get(b.Repository); len(r.Storages) == 0 {
		return Wait{Text: disk}
	}

	w.Text += "; " + disk
	return w
}
