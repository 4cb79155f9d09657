package health

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// A backup must outlive the machine that it protects.

// storageNear returns a storage of a volume of a backup if all copies of that volume are near, otherwise nil. The
// storages of a trial are never near.
func storageNear(v *fsm.View, b *fsm.Backup, isNear func(*fsm.Node) bool) *fsm.Node {
	r, ok := v.Repositories.Get(b.Repository)
	if !ok {
		return nil
	}

	isAway := func(id string) bool {
		n, ok := v.Nodes.Get(id)
		return !ok || !isNear(n) || isLocalOnly(n.Addresses.Storage)
	}
	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		if len(volume.Storages) > 0 && !slices.ContainsFunc(volume.Storages, isAway) {
			n, _ := v.Nodes.Get(volume.Primary())
			return n
		}
	}

	return nil
}

// storageBesideSource is like storageNear, for the file systems of the data of a backup.
func storageBesideSource(v *fsm.View, b *fsm.Backup) *fsm.Node {
	if len(b.BesideSource) == 0 {
		return nil
	}

	return storageNear(v, b, func(n *fsm.Node) bool { return slices.Contains(b.BesideSource, n.ID) })
}

// storageOnReader is like storageNear, for the machine that has read the local data of a task.
func storageOnReader(v *fsm.View, t *JudgedTask) *fsm.Node {
	reader, ok := v.Nodes.Get(t.restorable.Node)
	if !ok || len(t.Task.Shares()) > 0 || len(t.Task.Nodes) > 1 || len(t.Task.Source.Paths) == 0 {
		return nil // its data may be elsewhere
	}

	return storageNear(v, t.restorable, func(n *fsm.Node) bool { return placement.SameMachine(reader, n) })
}

func (e *evaluator) checkOtherDisk(t *JudgedTask) (ProtectionStatus, string) {
	n := storageBesideSource(e.View, t.restorable)
	if n == nil {
		return Protected, ""
	}

	return AtRisk, fmt.Sprintf("The backups of %s are only on the file system that they protect, in storage %s.",
		t.Name, n.Name)
}

// checkOwnMachine reports a client whose backups would be lost together with its data.
func (a *collector) checkOwnMachine(c *JudgedClient) {
	var beside, near *fsm.Node
	for i := range c.Tasks {
		if t := &c.Tasks[i]; t.restorable != nil {
			beside = cmp.Or(beside, storageBesideSource(a.View, t.restorable))
			near = cmp.Or(near, storageOnReader(a.View, t))
		}
	}

	storage := cmp.Or(beside, near)
	if storage == nil {
		return
	}

	p := problem{
		severity: notice,
		kind:     alerttype.CopiesOnOneMachine,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(a.View.Clients.Name(), c.Client.ID, c.Client.Name),
		harm:     "The loss of one machine would destroy " + c.Client.Name + " and its backups",
		cause:    "They are only in storage " + storage.Name + ", which is on the same machine",
		nextStep: "Keep a further copy. The grid puts it on another machine",
		command: fmt.Sprint("bcm client update ", shellQuote(c.Client.Name), " --copies ",
			a.View.WantedCopies(c.Client.Repository)+1),
	}
	if beside != nil {
		p.severity = warning
		p.harm = "The loss of one disk would destroy " + c.Client.Name + " and its backups"
		p.cause = "They are only in storage " + storage.Name + ", which is on the same file system"
	}

	switch {
	case hasStorageElsewhere(a.View, storage):
	case beside == nil:
		return
	default:
		p.nextStep = "Add a storage on another machine or in a bucket. Then keep a further copy"
	}

	a.add(p)
}

// hasStorageElsewhere reports whether a storage that takes data is not lost together with another.
func hasStorageElsewhere(v *fsm.View, storage *fsm.Node) bool {
	for n := range v.Nodes.By("role", fsm.RoleStorage) {
		if n.ID != storage.ID && n.TakesData() && !placement.SameMachine(n, storage) {
			return true
		}
	}

	return false
}
