package fsm

import (
	"fmt"
	"slices"

	"bcm/fsm/usage"
)

// recordMove records which storages a repository with data leaves and enters.
func (tx *Tx) recordMove(r *Repository, to []string) {
	if len(to) == 0 || len(r.Storages) == 0 || to[0] != r.Storages[0] {
		tx.recordLoss(r) // only a lost primary is replaced without a promotion
	}

	now := Fence{Epoch: tx.Epoch(), Index: tx.Index}
	for _, id := range slices.Concat(r.Storages, to) {
		switch {
		case !slices.Contains(to, id):
			tx.changeUsage(r.ID, id, func(u *usage.Copy) { u.Leave(now, tx.ApprovalRule().Required) })
		case !slices.Contains(r.Storages, id):
			tx.changeUsage(r.ID, id, func(u *usage.Copy) { u.Enter(now) })
		}
	}
}

// recordLoss keeps all copies of a repository, because they may have what its primary has lost.
func (tx *Tx) recordLoss(r *Repository) {
	for _, u := range slices.Collect(tx.Usages.By("repository", r.ID)) {
		tx.changeUsage(r.ID, u.Storage, func(u *usage.Copy) { u.Withhold(usage.AfterLoss) })
	}
}

// WhyNeeded returns why the old copies of a repository must not be deleted now, "" when all wanted
// copies are complete and undamaged.
func (t *tables) WhyNeeded(repository string) string {
	r, ok := t.Repositories.Get(repository)
	if !ok || len(r.Storages) < t.WantedCopies(repository) {
		return "the repository has fewer copies than it should"
	}

	for _, id := range r.Storages {
		n, known := t.Nodes.Get(id)
		c, copied := t.RepositoryCopies.Get(RepositoryCopyID(r.ID, id))
		u := t.UsageOf(r.ID, id)

		switch {
		case !known || !n.Up():
			return t.nodeName(id) + " is not online"
		case !copied || !t.Complete(r, id) || c.Heal != "":
			return "the copy on " + n.Name + " is not complete"
		case c.Lost > 0 || c.Differ > 0 || c.Suspect || u.Lost > 0:
			return "the copy on " + n.Name + " is damaged"
		case u.Blobs == 0 || u.Reported <= t.Replaced():
			return n.Name + " has not reported data of the repository yet"
		}
	}

	return ""
}

// releases returns the old copies that a storage need not keep.
func (v *View) releases(storage string) (all []usage.Release) {
	for u := range v.Usages.By("old", storage) {
		if u.Released(v.Epoch()) {
			ready := u.Due() && v.WhyNeeded(u.Repository) == ""
			all = append(all, usage.Release{Repository: u.Repository, Fence: u.Release, Delete: ready})
		}
	}

	return all
}

// ReleaseCopies releases old copies on a storage that the cluster does not release by itself.
type ReleaseCopies struct {
	Storage      string   `cbor:"storage"`
	Repositories []string `cbor:"repositories"`
}

func (c *ReleaseCopies) auditObject() (noun, ref string) { return nodes.Name, c.Storage }

func (c *ReleaseCopies) apply(tx *Tx) (string, error) {
	storage := tx.nodeName(c.Storage)
	tx.about(nodes.Name, c.Storage, storage)
	tx.detail = c.destroys(tx)

	now := Fence{Epoch: tx.Epoch(), Index: tx.Index}
	for _, id := range c.Repositories {
		r, err := editable(tx, tx.Repositories, "repository", id, 0)
		if err != nil {
			return "", err
		}

		if u := tx.UsageOf(id, c.Storage); !u.Old {
			return "", Errorf(Conflict, "%s has no old copy of repository %s, so there is nothing to delete", storage, r.Name)
		} else if !u.Released(now.Epoch) {
			tx.changeUsage(id, c.Storage, func(u *usage.Copy) { u.Release, u.Keep = now, "" })
		}
	}

	return c.Storage, nil
}

func (c *ReleaseCopies) destroys(tx *Tx) string {
	return fmt.Sprintf("it deletes old copies of repositories (%d) on %s", len(c.Repositories), tx.nodeName(c.Storage))
}

// PurgeCopy announces that the storage that sends it deletes an old copy now. It fails when the
// storage's order is outdated, and the storage then keeps the copy.
type PurgeCopy struct {
	Repository string `cbor:"repository"`
	Release    Fence  `cbor:"release"`
}

func (c *PurgeCopy) auditObject() (noun, ref string) { return repositories.Name, c.Repository }

func (c *PurgeCopy) apply(tx *Tx) (string, error) {
	u := tx.UsageOf(c.Repository, tx.node())
	if !u.Released(tx.Epoch()) || u.Release != c.Release {
		return "", Errorf(Conflict, "the copy on %s is not released", tx.nodeName(u.Storage))
	}
	if why := tx.WhyNeeded(c.Repository); why != "" {
		return "", Errorf(Conflict, "the old copy is still needed: %s", why)
	}

	r, _ := tx.Repositories.Get(c.Repository)
	tx.about(repositories.Name, r.ID, r.Name)
	tx.detail = "deletes the old copy on " + tx.nodeName(u.Storage)

	return r.ID, nil
}
