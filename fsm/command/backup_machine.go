package command

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"bcm/fsm"
)

// recordMachine records where a backup was read. It returns why that may be the wrong machine, "" if it isn't.
func recordMachine(tx *fsm.Tx, b *fsm.Backup, o *fsm.Outcome) (dispute string) {
	m := o.Machine.Truncated()
	b.Host, b.MachineID = m.Host, m.ID
	b.Nearby = findNearby(tx, m, o.Disks)
	b.OnShares = len(o.Shares) > 0 && !tx.AwaitsFormat(17)

	n, ok := tx.Nodes.Get(b.Node)
	if !ok || !m.IsKnown() || !b.IsStored() || b.IsImport() {
		return ""
	}

	t, ok := tx.Tasks.Get(b.Task)
	switch {
	case ok && t.Shares().AreSame(o.Shares): // also a clone reads the right files there
	case m.IsOtherThan(n.Accepted):
		dispute = fsm.CloneAnomaly(m, n.Machine)
	case n.IsDisputed(tx.At):
		dispute = fmt.Sprintf("it was read on %s while its node ran twice, so it may be from a clone", m)
	}

	b.Disputed = dispute != ""
	return dispute
}

// detectReinstallation says that a client's agent has joined again from another system than the one that made the last
// normal backup. The system files of a new installation would hide that its data is missing. last is that of the task,
// and nil for a new one.
func detectReinstallation(tx *fsm.Tx, b, last *fsm.Backup) string {
	client, _ := tx.Clients.Get(b.Client)
	hasOwnAgent := fsm.ValueOf(client).Node != ""
	if !hasOwnAgent || tx.ReplaysBefore(16) {
		return ""
	}

	if last == nil {
		last = newestNormal(tx.Backups.By("restorable", b.Client), b, b.StartedAt)
	}
	if last == nil {
		return ""
	}

	reader, ok := tx.Nodes.Get(last.Node)
	if ok && !reader.Has(fsm.RoleClient) { // a backup manager has read it, before the client got its agent
		return ""
	}

	areKnown := b.MachineID != "" && last.MachineID != ""
	isSameNode := b.Node != "" && b.Node == last.Node // an adopted backup has none
	if !areKnown || isSameNode || b.MachineID == last.MachineID {
		return ""
	}

	return "the machine was installed anew or replaced after backup " + last.ID
}

// findNearby returns the storages on some file systems of a machine, nil if the machine has no storage at all.
func findNearby(tx *fsm.Tx, m fsm.Machine, disks []uint64) *fsm.Nearby {
	nearby := &fsm.Nearby{Disks: disks[:min(len(disks), fsm.MaxSizes)]}

	hasStorage := false
	for n := range tx.Nodes.By("role", fsm.RoleStorage) {
		hasStorage = hasStorage || m.Boot != "" && n.PresentMachine().Boot == m.Boot
		if n.Capacity.DiskID != 0 && slices.Contains(disks, n.Capacity.DiskID) {
			nearby.Storages = append(nearby.Storages, n.ID)
		}
	}

	if !hasStorage && len(nearby.Storages) == 0 {
		return nil
	}

	return nearby
}

// settleTask makes the machine that has read a backup the home of its task. A node that has only stepped in
// doesn't become the home, because the task's paths may become local ones later.
func settleTask(tx *fsm.Tx, b *fsm.Backup, o *fsm.Outcome) {
	old, isTask := tx.Tasks.Get(b.Task)
	n, isNode := tx.Nodes.Get(b.Node)
	if !isTask || !isNode || n.Has(fsm.RoleClient) || !o.Machine.IsKnown() || b.Disputed {
		return
	}
	if b.Anomaly != "" && (old.Home != nil || b.Stats.Files == 0) {
		return // a share may not be mounted
	}

	home := &fsm.Home{Node: n.ID, Machine: n.Machine}
	if o.Shares.FitLimits() {
		home.Shares = o.Shares
	}
	if old.Home != nil && len(old.Nodes) == 0 && tx.Nodes.Has(old.Home.Node) && old.Home.Node != n.ID {
		home.Node, home.Machine = old.Home.Node, old.Home.Machine
	}

	if !reflect.DeepEqual(home, old.Home) {
		putHome(tx, old, home)
	}
}

// recordDecline keeps a backup from a node that doesn't see its shares. The attempt doesn't count.
func recordDecline(tx *fsm.Tx, b *fsm.Backup) {
	t, ok := tx.Tasks.Get(b.Task)
	if !ok || t.Home == nil {
		return
	}

	home := *t.Home
	if home.DeclinedRun != b.ID {
		home.DeclinedRun, home.Declined = b.ID, nil
	}

	home.Declined = append(slices.Clip(home.Declined), b.Node)
	putHome(tx, t, &home)
	b.Absences++
}

func putHome(tx *fsm.Tx, old *fsm.Task, home *fsm.Home) {
	t := *old
	t.Home = home
	fsm.Put(tx, tx.Tasks, &t)
}

// acceptMachine records that a person has chosen the machine on which a node runs now. The person names its
// host, because another process may have taken over since they looked.
func acceptMachine(tx *fsm.Tx, n *fsm.Node, host string) error {
	m := n.PresentMachine()
	switch {
	case !m.IsKnown():
		return fsm.Errorf(fsm.Conflict, "node %s has reported no machine, so there is none to accept", n.Ref())
	case !strings.EqualFold(m.Host, host):
		return fsm.Errorf(fsm.Conflict, "node %s runs on %q, not on %q; start it on the right machine first",
			n.Ref(), m.Host, host)
	}

	tx.Detail = fmt.Sprintf("machine %s → %s", n.Machine, m)
	wasDisputed, hasNewID := n.IsDisputed(tx.At), m.ID != n.Accepted.ID
	n.Machine, n.Accepted = m, m
	n.Copies = slices.Clone(n.Copies)
	for i := range n.Copies {
		n.Copies[i].Rival = false
	}

	if wasDisputed { // or else its disputed backups are from a clone, which may have the same name and ID
		acceptBackupsOf(tx, n, hasNewID)
	}

	return nil
}

// acceptBackupsOf ends the dispute about the backups from a node's machine. Shrunken backups stay suspicious.
// A new ID also identifies the backups from before the machine was renamed.
func acceptBackupsOf(tx *fsm.Tx, n *fsm.Node, hasNewID bool) {
	var disputed []*fsm.Backup
	for b := range tx.Backups.By("node", n.ID) {
		if b.Disputed && (hasNewID || b.Host == n.Machine.Host) && b.MachineID == n.Machine.ID {
			disputed = append(disputed, b)
		}
	}

	slices.SortFunc(disputed, fsm.CompareStart)
	for _, old := range slices.Backward(disputed) {
		b := *old
		b.Disputed = false
		if b.Anomaly = detectAnomaly(tx, &b, b.Sizes, "", ""); b.Anomaly == "" {
			acceptAnomaly(tx, &b)
		}

		b.SetError(b.Anomaly)
		fsm.Put(tx, tx.Backups, &b)
		tx.RecordResult(old, &b)
	}
}
