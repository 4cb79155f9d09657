package catalogcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/errcode"
	"bcm/fsm/table"
	"bcm/fsm/usage"
)

var repositoryCopyCommands = []fsm.CommandKind{
	fsm.DefineCommand[PromoteCopy]("repository.promote", 1, "", "plan"),
}

// ChangeRepositoryCopy changes the row of a repository on a storage, and creates it when there is
// none.
func ChangeRepositoryCopy(tx *fsm.Tx, repository, storage string, change func(c *catalog.RepositoryCopy)) {
	c := catalog.RepositoryCopy{
		Meta:       fsm.Meta{ID: catalog.RepositoryCopyID(repository, storage)},
		Repository: repository,
		Storage:    storage,
	}
	if old, ok := tx.RepositoryCopies.Get(c.ID); ok {
		c = *old
	}

	change(&c)
	fsm.Put(tx, tx.RepositoryCopies, &c)
}

// MarkChanged records that a run has changed the data of a repository on its primary
// storage.
func MarkChanged(tx *fsm.Tx, repository string, pruned bool) {
	r, ok := tx.Repositories.Get(repository)
	if !ok || len(r.Storages) == 0 {
		return
	}

	ChangeRepositoryCopy(tx, repository, r.Storages[0], func(c *catalog.RepositoryCopy) {
		if c.ChangedAt == 0 {
			outdateStateCopies(tx)
		}

		c.ChangedAt = tx.At
		if pruned {
			c.PrunedAt = tx.At
		}
	})
}

// outdateStateCopies records that the copies of the state lack the first backup of a repository.
func outdateStateCopies(tx *fsm.Tx) {
	s := tx.StateCopies()
	if s.Key != nil && tx.Version() >= catalog.FoundSince {
		s.Needed = tx.Index
		fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.StateCopiesSetting}, Value: table.MustEncode(&s)})
	}
}

// dropRepositoryCopies drops the rows of a repository on all storages except those in keep.
func dropRepositoryCopies(tx *fsm.Tx, repository string, keep []string) {
	for _, c := range slices.Collect(tx.RepositoryCopies.By("repository", repository)) {
		if !slices.Contains(keep, c.Storage) {
			keepLostTime(tx, c)
			fsm.Drop(tx, tx.RepositoryCopies, c.ID)
		}
	}
}

// PromoteCopy makes a storage with a copy the primary of a repository. It replaces a
// primary that is lost, was removed from the grid, has been offline for longer than a
// restart takes, or should no longer have the data. It fails when the repository has
// changed since the plan saw it.
type PromoteCopy struct {
	Repository string `cbor:"repository"`
	From       uint64 `cbor:"from"` // index of the repository that the plan saw
	Storage    string `cbor:"storage"`
}

// Apply refuses while a run changes the repository, or when the copy is not complete enough.
func (c *PromoteCopy) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Repositories.Get(c.Repository)
	if !ok {
		return "", errcode.Missing("repository", c.Repository)
	}
	if old.Index != c.From {
		return "", fsm.Errorf(fsm.Conflict, "repository %s has changed", old.Name)
	}
	if !slices.Contains(old.Storages, c.Storage) || old.Storages[0] == c.Storage {
		return "", fsm.Errorf(fsm.Conflict, "storage %s has no copy of repository %s", c.Storage, old.Name)
	}

	_, known := tx.StorageNode(old.Storages[0])
	for range tx.Jobs.By("lease", tx.WholeRepository(old.ID)) {
		return "", fsm.Errorf(fsm.Conflict, "a job maintains repository %s", old.Name)
	}

	if tx.HasWriter(old) {
		return "", fsm.Errorf(fsm.Conflict, "a run writes into repository %s", old.Name)
	}
	if known && !tx.HasCompleteCopy(old, c.Storage) {
		return "", fsm.Errorf(fsm.Conflict, "storage %s lacks what was last stored in repository %s",
			c.Storage, old.Name)
	}
	if !known && !tx.HasCopy(old, c.Storage) {
		return "", fsm.Errorf(fsm.Conflict, "storage %s never had a complete copy of repository %s",
			c.Storage, old.Name)
	}

	makePrimary(tx, old, c.Storage)
	if known && tx.UsageOf(old.ID, old.Storages[0]).Lost == 0 {
		ChangeUsage(tx, old.ID, old.Storages[0], func(u *usage.Copy) { u.RecordComparison(0) })
	} else {
		KeepCopiesAfterLoss(tx, old)
	}

	SeekLostData(tx, old.ID)

	return old.ID, nil
}

// makePrimary makes a storage the primary of a repository. Storages that have left
// the grid are dropped, unless their data is in a bucket. The copies have to be compared again.
func makePrimary(tx *fsm.Tx, old *catalog.Repository, first string) {
	r := *old
	r.Storages = []string{first}
	for _, id := range old.Storages {
		_, ok := tx.StorageNode(id)
		if ok && id != first {
			r.Storages = append(r.Storages, id)
		}
	}

	fsm.Put(tx, tx.Repositories, &r)
	tx.Detail = "written to storage " + tx.NodeName(first) + " from now on"
	for c := range tx.Clients.By("repository", r.ID) {
		a, ok := tx.Assignments.Get(c.ID)
		if ok && c.Repository == r.ID {
			n := *a
			n.Storages = r.Storages
			fsm.Put(tx, tx.Assignments, &n)
		}
	}

	inBuckets := bucketCopyTimes(tx, old)
	dropRepositoryCopies(tx, r.ID, r.Storages)
	resetCopies(tx, &r)

	for _, id := range r.Storages[1:] {
		if asOf := inBuckets[id]; asOf != 0 {
			ChangeRepositoryCopy(tx, r.ID, id, func(c *catalog.RepositoryCopy) { c.AsOf = asOf })
		}
	}
}

// bucketCopyTimes returns, for each storage in a bucket, until when it has all data of a repository.
// The state must not forget that with a new primary: the bucket may be without a node for long, and
// be all that is left afterwards.
func bucketCopyTimes(tx *fsm.Tx, r *catalog.Repository) map[string]fsm.Time {
	times := make(map[string]fsm.Time)
	for c := range tx.RepositoryCopies.By("repository", r.ID) {
		if _, ok := tx.BucketOf(c.Storage); !ok {
			continue
		}

		purged := tx.UsageOf(r.ID, c.Storage).PurgedBeforeRestore(tx.Epoch())
		switch {
		case c.Storage != r.Storages[0]:
			times[c.Storage] = c.AsOf
		case c.RefillFrom == "" && !purged:
			times[c.Storage] = tx.At
		}
	}

	return times
}

// resetCopies makes the first storage of a repository the one with which the copies are
// compared.
func resetCopies(tx *fsm.Tx, r *catalog.Repository) {
	for i, id := range r.Storages {
		ChangeRepositoryCopy(tx, r.ID, id, func(c *catalog.RepositoryCopy) {
			c.ChangedAt = 0
			c.PrunedAt = 0
			c.AsOf = 0
			c.TrimmedAt = 0
			if i == 0 {
				c.ChangedAt = tx.At
			}
		})
	}
}
