package fsm

import "slices"

// Agents run as root, so a node on a manager's machine could read the cluster's secrets. Only cluster:write may
// choose what such a node runs, reads or restores, and get the files of that machine from backups.

// TrialLabel marks the managers of bcm dev, all of whose nodes are on one machine. Only cluster:write can set it.
const TrialLabel = "bcm-dev"

// isSystemOf reports whether root on one machine is root on the other. The host may have been renamed since one of
// the two processes has started.
func (m Machine) isSystemOf(other Machine) bool {
	isRunningSystem := m.ID != "" && m.ID == other.ID && m.Boot != "" && m.Boot == other.Boot
	sharesMounts := m.Mounts != "" && m.Mounts == other.Mounts && m.ID == other.ID

	return isRunningSystem || sharesMounts || m.IsInstallationOf(other)
}

// managerOn returns a manager that is a node or runs on a machine, or nil.
func (t *Tables) managerOn(node string, m Machine) *Node {
	for manager := range t.Nodes.By("role", RoleManager) {
		isThere := manager.ID == node || m.isSystemOf(manager.PresentMachine())
		_, isTrial := manager.Labels[TrialLabel]
		if isThere && !isTrial {
			return manager
		}
	}

	return nil
}

// IsBesideManager reports whether a node could read the secrets of a manager.
func (t *Tables) IsBesideManager(node string) bool {
	n, ok := t.Nodes.Get(node)
	return ok && t.managerOn(n.ID, n.PresentMachine()) != nil
}

// AreAllBesideManagers reports whether the grid has backup managers, and only on the machines of managers.
func (t *Tables) AreAllBesideManagers() bool {
	all := slices.Collect(t.Nodes.By("role", RoleBackupManager))
	return len(all) > 0 && !slices.ContainsFunc(all, func(n *Node) bool { return !t.IsBesideManager(n.ID) })
}

// HasFilesOfManager reports whether a backup may have local files of a manager's machine. Its node may be gone.
func (t *Tables) HasFilesOfManager(b *Backup) bool {
	if b.OnShares || t.SourceOf(b).Is(PostgresSource) {
		return false
	}

	return t.IsBesideManager(b.Node) || t.managerOn("", Machine{Host: b.Host, ID: b.MachineID}) != nil
}

// MarkBackupsOfShares sets [Backup.OnShares] by what the tasks know, because older backups have not recorded it.
func (tx *Tx) MarkBackupsOfShares() {
	for t := range tx.Tasks.All() {
		if !t.IsOnShares() {
			continue
		}

		for _, old := range slices.Collect(tx.Backups.By("task", t.ID)) {
			if old.Snapshot != "" && old.StartedAt > t.NarrowedAt { // earlier ones had other paths
				b := *old
				b.OnShares = true
				Put(tx, tx.Backups, &b)
			}
		}
	}
}

// NeedManagersRight returns an error unless a user may act on a manager's machine. what completes "to".
func (a AccessRights) NeedManagersRight(user *User, what string) error {
	if a.MayForAll(ClusterWrite) {
		return nil
	}

	return Errorf(Denied, "user %s needs the right %s to %s, because that is the machine of a manager; %s",
		user.Name, ClusterWrite, what, a.WhyNot())
}
