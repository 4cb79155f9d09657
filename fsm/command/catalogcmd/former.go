package catalogcmd

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/check"
)

// switchRepository gives a client a new repository with the settings of its present one. The
// present one keeps its backups, and passes its name on unless other clients still write to it.
func switchRepository(tx *fsm.Tx, client *catalog.Client, next catalog.NewRepository) error {
	old, err := fsm.FindEditable(tx, tx.Repositories, "repository", client.Repository, 0)
	if err != nil {
		return err
	}

	shared := tx.CountWriters(old.ID) > 1
	if !old.HasData && !shared {
		return fsm.Errorf(fsm.Conflict, "client %s needs no new repository: no backup has used repository %s yet",
			client.Name, old.Name)
	}

	tx.SetObject(catalog.ClientSchema.Name, client.ID, client.Name)
	former := *old
	if !shared && old.Name == client.Name {
		former.Name = freeRepositoryName(tx, old.Name, "-old")
		fsm.Put(tx, tx.Repositories, &former)
		updateVolumes(tx, &former)
	}

	next.Quota = old.Quota
	if err := createRepository(tx, &next, freeRepositoryName(tx, client.Name, "")); err != nil {
		return err
	}

	ChangeRepository(tx, next.ID, func(r *catalog.Repository) { r.NoAutoExtend = old.NoAutoExtend })
	if list, ok := tx.ACL(audit.Object{Noun: catalog.RepositorySchema.Name, ID: old.ID}); ok {
		same := *list
		same.ID, same.Object = list.Noun+"/"+next.ID, next.ID
		fsm.Put(tx, tx.ACLs, &same)
	}

	if a, ok := tx.Assignments.Get(client.ID); ok {
		unplaced := *a
		unplaced.Storages = nil // the plan chooses among the storages that work now
		fsm.Put(tx, tx.Assignments, &unplaced)
	}

	client.Repository = next.ID
	if old.HasData {
		client.Former = append(slices.Clone(client.Former), old.ID)
	}

	tx.Detail = "new repository; the earlier backups stay in " + former.Name
	return nil
}

// freeRepositoryName returns the name with the suffix, followed by a number if a repository has
// that name already.
func freeRepositoryName(tx *fsm.Tx, name, suffix string) string {
	for number, end := 2, suffix; ; number++ {
		candidate := check.Truncate(name, check.MaxName-len(end)) + end
		if fsm.CheckNameFree(tx.Repositories, "repository", "", candidate) == nil {
			return candidate
		}

		end = fmt.Sprint(suffix, "-", number)
	}
}

// followClient sends a new attempt of a backup to the repository that its client has now.
func followClient(tx *fsm.Tx, b *catalog.Backup) error {
	*b = *tx.NextAttempt(b)

	client, ok := tx.Clients.Get(b.Client)
	r, exists := tx.Repositories.Get(b.Repository)
	if ok && exists && len(client.Former) > 0 && len(r.Storages) == 0 {
		return fsm.Errorf(fsm.Conflict, "repository %s has no storage yet", r.Name)
	}

	return nil
}
