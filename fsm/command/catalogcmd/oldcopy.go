package catalogcmd

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/grid"
	"bcm/fsm/usage"
)

// recordMove records which storages a repository with data leaves and enters.
func recordMove(tx *fsm.Tx, r *catalog.Repository, to []string) {
	if len(to) == 0 || len(r.Storages) == 0 || to[0] != r.Storages[0] {
		KeepCopiesAfterLoss(tx, r) // only a lost primary is replaced without a promotion
		if r.LostAt == 0 {
			recordLostPrimary(tx, r) // it may have been removed under an earlier version
		}
	}

	now := fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index}
	for _, id := range slices.Concat(r.Storages, to) {
		switch {
		case !slices.Contains(to, id):
			ChangeUsage(tx, r.ID, id, func(u *usage.Copy) { u.MarkOld(now, tx.ApprovalRule().Required) })
		case !slices.Contains(r.Storages, id):
			ChangeUsage(tx, r.ID, id, func(u *usage.Copy) { u.MarkCurrent(now) })
		}
	}
}

// KeepCopiesAfterLoss keeps all copies of a repository, because they may have what its primary has
// lost. For a further volume, it also asks for a verification, which finds the affected backups.
func KeepCopiesAfterLoss(tx *fsm.Tx, r *catalog.Repository) {
	markVolumeLost(tx, r.Parent)
	keepCopies(tx, r)
}

func keepCopies(tx *fsm.Tx, r *catalog.Repository) {
	for _, u := range slices.Collect(tx.Usages.By("repository", r.ID)) {
		ChangeUsage(tx, r.ID, u.Storage, func(u *usage.Copy) { u.CancelRelease(usage.AfterLoss) })
	}
}

// ReleaseCopies lets a storage delete old copies that the cluster does not release automatically.
type ReleaseCopies struct {
	Storage      string   `cbor:"storage"`
	Repositories []string `cbor:"repositories"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *ReleaseCopies) AuditObject() (noun, ref string) { return grid.NodeSchema.Name, c.Storage }

// Apply implements [fsm.Command].
func (c *ReleaseCopies) Apply(tx *fsm.Tx) (string, error) {
	storage := tx.NodeName(c.Storage)
	tx.SetObject(grid.NodeSchema.Name, c.Storage, storage)
	tx.Detail = c.DestructiveReason(tx)

	now := fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index}
	for _, id := range c.Repositories {
		r, err := fsm.FindEditable(tx, tx.Repositories, "repository", id, 0)
		if err != nil {
			return "", err
		}

		u := tx.UsageOf(id, c.Storage)
		if u.Old && tx.MayHaveLostData(r, u) {
			return "", fsm.Errorf(fsm.Conflict, "the old copy on %s may have data that repository %s has lost; "+
				"fetch it first: bcm repository copy %s --from %s. To do without it, delete the lost and damaged "+
				"backups, and verify the repository", storage, r.Name, r.Name, storage)
		}

		if !u.Old {
			return "", fsm.Errorf(fsm.Conflict, "%s has no old copy of repository %s, so there is nothing to delete",
				storage, r.Name)
		} else if !u.Released(now.Epoch) {
			ChangeUsage(tx, id, c.Storage, func(u *usage.Copy) { u.Release, u.KeepReason = now, "" })
		}
	}

	return c.Storage, nil
}

// DestructiveReason always returns a reason, because the command deletes data.
func (c *ReleaseCopies) DestructiveReason(tx *fsm.Tx) string {
	return fmt.Sprintf("it deletes old copies of repositories (%d) on %s", len(c.Repositories), tx.NodeName(c.Storage))
}

// PurgeCopy announces that the storage that sends it deletes an old copy now. It fails when the
// storage's order is outdated, and the storage then keeps the copy.
type PurgeCopy struct {
	Repository string    `cbor:"repository"`
	Release    fsm.Fence `cbor:"release"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *PurgeCopy) AuditObject() (noun, ref string) {
	return catalog.RepositorySchema.Name, c.Repository
}

// Apply implements [fsm.Command].
func (c *PurgeCopy) Apply(tx *fsm.Tx) (string, error) {
	u := tx.UsageOf(c.Repository, tx.AuthorNode())
	if !u.Released(tx.Epoch()) || u.Release != c.Release {
		return "", fsm.Errorf(fsm.Conflict, "the copy on %s is not released", tx.NodeName(u.Storage))
	}
	if why := tx.WhyOldCopiesNeeded(c.Repository); why != "" {
		return "", fsm.Errorf(fsm.Conflict, "the old copy is still needed: %s", why)
	}

	name := c.Repository // a removed repository has none
	if r, ok := tx.Repositories.Get(c.Repository); ok {
		name = r.Name
	}

	tx.SetObject(catalog.RepositorySchema.Name, c.Repository, name)
	tx.Detail = "deletes the old copy on " + tx.NodeName(u.Storage)

	return c.Repository, nil
}
