package health

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// A backup must outlive the machine that it protects.

// storageNear returns a storage of a volume of a backup if all copies of that volume are near, otherwise nil. A copy
// counts once it has been complete. The storages of a trial are never near.
func storageNear(v *fsm.View, b *fsm.Backup, isNear func(*fsm.Node) bool) *fsm.Node {
	r, ok := v.Repositories.Get(b.Repository)
	if !ok {
		return nil
	}

	isAway := func(c fsm.Replica) bool {
		n, ok := v.Nodes.Get(c.Storage)
		hasData := c.IsPrimary() || c.AsOf != 0 || c.IsLeftover()

		countsAsNear := ok && isNear(n) && !isLocalOnly(n.Addresses.Storage)

		return hasData && !countsAsNear
	}
	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		if len(volume.Storages) > 0 && !slices.ContainsFunc(v.Copies(volume), isAway) {
			n, _ := v.Nodes.Get(volume.Primary())
			return n
		}
	}

	return nil
}

// storageBesideSource is like storageNear, for the file systems of the data of a backup.
func storageBesideSource(v *fsm.View, b *fsm.Backup) *fsm.Node {
	if b.Nearby == nil {
		return nil
	}

	return storageNear(v, b, b.SharesDiskWith)
}

// isOnReader reports whether a storage is on the machine that has read the local data of a task.
func isOnReader(v *fsm.View, t *JudgedTask, storage *fsm.Node) bool {
	reader, ok := v.Nodes.Get(t.restorable.Node)
	mayBeElsewhere := len(t.Task.Shares()) > 0 || len(t.Task.Nodes) > 1 || len(t.Task.Source.Paths) == 0

	return ok && !mayBeElsewhere && placement.SameMachine(reader, storage)
}

func (e *evaluator) checkOtherDisk(t *JudgedTask) (ProtectionStatus, string) {
	b := t.restorable
	if n := storageBesideSource(e.View, b); n != nil {
		return AtRisk, fmt.Sprintf("The backups of %s are only on a file system that they protect, in storage %s.",
			t.Name, n.Name)
	}

	// Only a backup compares its file systems with those of the storages.
	mayBeBeside := func(n *fsm.Node) bool {
		return b.SharesDiskWith(n) || n.CreatedAt >= b.FinishedAt && isOnReader(e.View, t, n)
	}
	if storageNear(e.View, b, mayBeBeside) != nil {
		return AtRisk, fmt.Sprintf("The next backup of %s must show that the new storage on its machine is on "+
			"another file system than its data.", t.Name)
	}

	return Protected, ""
}

// checkOwnMachine reports a client whose backups would be lost together with its data.
func (a *collector) checkOwnMachine(c *JudgedClient) {
	var beside, near *fsm.Node
	for i := range c.Tasks {
		if t := &c.Tasks[i]; t.restorable != nil {
			beside = cmp.Or(beside, storageBesideSource(a.View, t.restorable))
			near = cmp.Or(near, storageNear(a.View, t.restorable, func(n *fsm.Node) bool {
				return isOnReader(a.View, t, n)
			}))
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
		cause:    "Their storage " + storage.Name + " is on the same machine, and no other machine has a copy",
		nextStep: "Keep a further copy. The grid puts it on another machine",
		command: fmt.Sprint("bcm client update ", advice.Quote(c.Client.Name), " --copies ",
			a.View.WantedCopies(c.Client.Repository)+1),
	}
	if beside != nil {
		p.severity = warning
		p.harm = "The loss of one disk would destroy data of " + c.Client.Name + " and its backups"
		p.cause = "A task backs up the file system of storage " + storage.Name + ", and no other has a copy"
	}

	r, _ := a.View.Repositories.Get(c.Client.Repository)
	storages := fsm.ValueOf(r).Storages
	isCopying, hasChoice := isAnyElsewhere(a.View, storages, storage), hasStorageElsewhere(a.View, storage)

	switch {
	case beside == nil && (isCopying || !hasChoice):
		return
	case isCopying:
		p.nextStep, p.command = "Wait for the copy on another machine", ""
	case !hasChoice:
		p.nextStep = "Add a storage on another machine or in a bucket. Then keep a further copy"
	case len(storages) < a.View.WantedCopies(c.Client.Repository):
		p.nextStep = "See why no other storage takes a copy"
		p.command = "bcm client explain " + advice.Quote(c.Client.Name)
	}

	a.add(p)
}

// isAnyElsewhere reports whether one of some storages is not lost together with another.
func isAnyElsewhere(v *fsm.View, ids []string, storage *fsm.Node) bool {
	return slices.ContainsFunc(ids, func(id string) bool {
		n, ok := v.Nodes.Get(id)
		return ok && n.ID != storage.ID && !placement.SameMachine(n, storage)
	})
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
