package catalogcmd

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/usage"
	"bcm/fsm/volumes"
)

// RemoveRepository gives up an unknown repository, or one in which the state needs nothing. Its
// storages delete it like an old copy. Until they do, a user can adopt it again.
type RemoveRepository struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply refuses a repository that a client writes to, or that has backups.
func (c *RemoveRepository) Apply(tx *fsm.Tx) (string, error) {
	tx.Detail = c.DestructiveReason(tx)
	if tx.Repositories.Has(c.ID) {
		if err := c.dropKnown(tx); err != nil {
			return "", err
		}
	} else if err := c.checkUnknown(tx); err != nil {
		return "", err
	}

	now := fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index}
	f := changeFound(tx, c.ID, func(f *catalog.FoundRepository) { f.AdoptedAt, f.RemovedAt = 0, tx.At })
	for _, namespace := range f.Namespaces() {
		for _, u := range slices.Collect(tx.Usages.By("repository", namespace)) {
			if !u.Released(now.Epoch) {
				ChangeUsage(tx, namespace, u.Storage, func(u *usage.Copy) {
					u.CancelRelease("")
					u.MarkOld(now, false)
				})
			}
		}
	}

	return c.ID, nil
}

// DestructiveReason always returns a reason, because the command deletes data.
func (c *RemoveRepository) DestructiveReason(tx *fsm.Tx) string {
	name := c.ID
	if r, ok := tx.Repositories.Get(c.ID); ok {
		name = r.Name
	}

	return fmt.Sprintf("it deletes repository %s with all snapshots on all storages", name)
}

func (c *RemoveRepository) checkUnknown(tx *fsm.Tx) error {
	f, err := findUnknown(tx, c.ID)
	if err != nil {
		return err
	}
	if !tx.AwaitsDecision(f) {
		return fsm.Errorf(fsm.Conflict, "repository %s is removed already, or no storage has it", f.ID)
	}

	tx.SetObject(catalog.RepositorySchema.Name, f.ID, f.ID)
	return nil
}

// dropKnown turns a repository of the state into an unknown one.
func (c *RemoveRepository) dropKnown(tx *fsm.Tx) error {
	r, err := fsm.FindEditable(tx, tx.Repositories, "repository", c.ID, c.IfIndex)
	if err != nil {
		return err
	}
	if err := tx.CheckAccess(tx.GuardsOfAllData(r.ID)...); err != nil {
		return err
	}
	if err := checkUnused(tx.Tables, r); err != nil {
		return err
	}

	tx.SetObject(catalog.RepositorySchema.Name, r.ID, r.Name)
	changeFound(tx, r.ID, func(f *catalog.FoundRepository) {
		f.Description, f.Volumes = tx.Describe(r), r.Volumes
	})

	for _, volume := range volumes.All(tx.Tables, r) {
		for _, storage := range volume.Storages {
			ChangeUsage(tx, volume.ID, storage, func(*usage.Copy) {}) // it may not have reported yet
		}

		dropRepositoryCopies(tx, volume.ID, nil)
		fsm.Drop(tx, tx.Repositories, volume.ID)
	}

	for _, old := range slices.Collect(tx.Clients.By("repository", r.ID)) {
		client := *old
		client.Former = slices.DeleteFunc(slices.Clone(old.Former), func(id string) bool { return id == r.ID })
		fsm.Put(tx, tx.Clients, &client)
	}

	tx.DropACL(audit.Object{Noun: catalog.RepositorySchema.Name, ID: r.ID})
	return nil
}

// checkUnused returns an error while a client, a backup or a job needs a repository.
func checkUnused(t *fsm.Tables, r *catalog.Repository) error {
	if err := volumes.CheckWhole(t, r); err != nil {
		return err
	}

	for c := range t.Clients.By("repository", r.ID) {
		if c.Repository == r.ID {
			return fsm.Errorf(fsm.Conflict, "client %s uses repository %s; remove the client first, or give it "+
				"another one: bcm client update %[1]s --new-repository", c.Name, r.Name)
		}

		for b := range t.Backups.By("client", c.ID) {
			needed := !b.Status.Ended() || b.Snapshot != "" && b.Status != fsm.Deleted
			if b.Repository == r.ID && needed {
				return fsm.Errorf(fsm.Conflict, "repository %s still has backups of client %s, such as %s; "+
					"wait until they expire, or delete them first", r.Name, c.Name, b.ID)
			}
		}
	}

	for _, volume := range volumes.All(t, r) {
		for j := range t.Jobs.By("open", volume.ID) {
			return fsm.Errorf(fsm.Conflict, "repository %s is in use by %s %s; wait for it, or cancel it: "+
				"bcm job cancel %[3]s", r.Name, j.Kind, j.ID)
		}
	}

	return nil
}
