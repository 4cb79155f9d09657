package command

import (
	"fmt"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
)

// switchRepository gives a client a new repository with the settings of its present one. The
// present one keeps its backups, and passes its name on unless other clients still write to it.
func switchRepository(tx *fsm.Tx, client *fsm.Client, next fsm.NewRepository) error {
	old, err := fsm.FindEditable(tx, tx.Repositories, "repository", client.Repository, 0)
	if err != nil {
		return err
	}

	shared := tx.CountWriters(old.ID) > 1
	if !old.HasData && !shared {
		return fsm.Errorf(fsm.Conflict, "client %s needs no new repository: no backup has used repository %s yet",
			client.Ref(), old.Ref())
	}

	tx.SetObject(fsm.ClientSchema.Name, client.ID, client.Name)
	formerName := old.Name
	if !shared && old.Name == client.Name {
		formerName = renameAsFormer(tx, old)
	}
	if err := createSuccessor(tx, old, next, freeRepositoryName(tx, client.Name, "")); err != nil {
		return err
	}

	leaveRepository(tx, client, old, next.ID)
	tx.Detail = "new repository; the earlier backups stay in " + formerName

	return nil
}

// renameAsFormer frees the name of a repository for its successor, and returns the new name.
func renameAsFormer(tx *fsm.Tx, old *fsm.Repository) string {
	former := *old
	former.Name = freeRepositoryName(tx, old.Name, "-old")
	fsm.Put(tx, tx.Repositories, &former)
	updateVolumes(tx, &former)

	return former.Name
}

// createSuccessor creates a repository with the settings and the access list of another.
func createSuccessor(tx *fsm.Tx, old *fsm.Repository, next fsm.NewRepository, name string) error {
	next.Quota = old.Quota
	if err := createRepository(tx, &next, name); err != nil {
		return err
	}

	changeRepository(tx, next.ID, func(r *fsm.Repository) { r.NoAutoExtend = old.NoAutoExtend })
	if list, ok := tx.ACL(fsm.ObjectRef{Noun: fsm.RepositorySchema.Name, ID: old.ID}); ok {
		same := *list
		same.ID, same.Object = list.Noun+"/"+next.ID, next.ID
		fsm.Put(tx, tx.ACLs, &same)
	}

	return nil
}

// leaveRepository sends the new backups of a client to the next repository. The caller stores the client.
func leaveRepository(tx *fsm.Tx, client *fsm.Client, old *fsm.Repository, next string) {
	if a, ok := tx.Assignments.Get(client.ID); ok {
		unplaced := *a
		unplaced.Storages = nil // the plan chooses among the storages that work now
		fsm.Put(tx, tx.Assignments, &unplaced)
	}

	client.Repository = next
	if old.HasData {
		client.Former = append(slices.Clone(client.Former), old.ID)
	}
}

// freeRepositoryName returns the name with the suffix, followed by a number if a repository has
// that name already.
func freeRepositoryName(tx *fsm.Tx, name, suffix string) string {
	for number, end := 2, suffix; ; number++ {
		candidate := fsm.Truncate(name, fsm.MaxName-len(end)) + end
		if fsm.CheckNameFree(tx.Repositories, "repository", "", candidate) == nil {
			return candidate
		}

		end = fmt.Sprint(suffix, "-", number)
	}
}

// followClient sends a new attempt of a backup to the repository that its client has now.
func followClient(tx *fsm.Tx, b *fsm.Backup) error {
	*b = *tx.NextAttempt(b)

	client, ok := tx.Clients.Get(b.Client)
	r, exists := tx.Repositories.Get(b.Repository)
	if ok && exists && len(client.Former) > 0 && len(r.Storages) == 0 {
		return fsm.Errorf(fsm.Conflict, "repository %s has no storage yet", r.Ref())
	}

	return nil
}

// RemoveRepository gives up an unknown repository, or one in which the state needs nothing. Its
// storages delete it like an old copy. Until they do, a user can adopt it again.
type RemoveRepository struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply refuses a repository that a client writes to, or that has backups.
func (c *RemoveRepository) Apply(tx *fsm.Tx) (string, error) {
	tx.Detail = c.describe(tx)
	if tx.Repositories.Has(c.ID) {
		if err := c.dropKnown(tx); err != nil {
			return "", err
		}
	} else if err := c.checkUnknown(tx); err != nil {
		return "", err
	}

	if err := checkNothingProtected(tx, c.ID); err != nil {
		return "", err
	}

	now := fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index}
	f := changeFound(tx, c.ID, func(f *fsm.FoundRepository) { f.AdoptedAt, f.RemovedAt = 0, tx.At })
	for _, namespace := range f.Namespaces() {
		for _, u := range slices.Collect(tx.Usages.By("repository", namespace)) {
			if !u.Reclaimed(now.Epoch) {
				changeUsage(tx, namespace, u.Storage, func(u *fsm.CopyUsage) {
					u.CancelReclaim("")
					u.MarkOld(now, false)
				})
			}
		}
	}

	return c.ID, nil
}

func (c *RemoveRepository) describe(tx *fsm.Tx) string {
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

	tx.SetObject(fsm.RepositorySchema.Name, f.ID, f.ID)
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

	tx.SetObject(fsm.RepositorySchema.Name, r.ID, r.Name)
	changeFound(tx, r.ID, func(f *fsm.FoundRepository) {
		f.Description, f.Volumes = tx.Describe(r), r.Volumes
	})

	for _, volume := range fsm.AllVolumes(tx.Tables, r) {
		for _, storage := range volume.Storages {
			changeUsage(tx, volume.ID, storage, func(*fsm.CopyUsage) {}) // it may not have reported yet
		}

		dropRepositoryCopies(tx, volume.ID, nil)
		fsm.Drop(tx, tx.Repositories, volume.ID)
	}

	for _, old := range slices.Collect(tx.Clients.By("repository", r.ID)) {
		client := *old
		client.Former = slices.DeleteFunc(slices.Clone(old.Former), func(id string) bool { return id == r.ID })
		fsm.Put(tx, tx.Clients, &client)
	}

	tx.DropACL(fsm.ObjectRef{Noun: fsm.RepositorySchema.Name, ID: r.ID})
	return nil
}

// checkNothingProtected returns an error if a pin or a hold keeps a backup of a repository that no list shows.
func checkNothingProtected(tx *fsm.Tx, repository string) error {
	if tx.ReplaysBefore(16) {
		return nil
	}

	for b := range tx.Backups.By("bin", repository) {
		if err := CheckUnprotected(b, tx.SureTime()); err != nil {
			return err
		}
	}

	return checkNoneUnlisted(tx, repository, repository)
}

// checkUnused returns an error while a client, a backup or a job needs a repository.
func checkUnused(t *fsm.Tables, r *fsm.Repository) error {
	if err := fsm.CheckWholeRepository(t, r); err != nil {
		return err
	}

	for c := range t.Clients.By("repository", r.ID) {
		if c.Repository == r.ID {
			return fsm.Errorf(fsm.Conflict, "client %s uses repository %s; remove the client first, or give it "+
				"another one: bcm client update %s --new-repository", c.Ref(), r.Ref(), advice.Quote(c.Name))
		}

		for b := range t.Backups.By("client", c.ID) {
			needed := !b.Status.Ended() || b.Snapshot != "" && b.Status != fsm.Deleted
			if b.Repository == r.ID && needed {
				return fsm.Errorf(fsm.Conflict, "repository %s still has backups of client %s, such as %s; "+
					"wait until they expire, or delete them first", r.Ref(), c.Ref(), b.ID)
			}
		}
	}

	for _, volume := range fsm.AllVolumes(t, r) {
		for j := range t.Jobs.By("open", volume.ID) {
			return fsm.Errorf(fsm.Conflict, "repository %s is in use by %s %s; wait for it, or cancel it: "+
				"bcm job cancel %[3]s", r.Ref(), j.Kind, j.ID)
		}
	}

	return nil
}
