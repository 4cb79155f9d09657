package command

import (
	"slices"
	"strings"

	"bcm/fsm"
)

// createRepository creates a repository with the name of its client.
func createRepository(tx *fsm.Tx, n *fsm.NewRepository, name string) error {
	if err := fsm.CheckNewID(tx.Repositories, "repository", n.ID); err != nil {
		return err
	}
	if len(n.Password) == 0 {
		return fsm.InvalidField("password", "a repository needs one")
	}
	if n.Quota < 0 {
		return fsm.InvalidField("quota", "must not be negative")
	}
	if err := fsm.CheckNameFree(tx.Repositories, "repository", n.ID, name); err != nil {
		// a former client of that name has left its repository
		name = fsm.Truncate(name, fsm.MaxName-len(n.ID)-1) + "-" + n.ID
	}

	fsm.Put(tx, tx.Repositories, &fsm.Repository{
		ID:       n.ID,
		Name:     name,
		Password: n.Password,
		Quota:    n.Quota,
	})

	return nil
}

// UpdateRepository changes a repository.
type UpdateRepository struct {
	ID      string          `cbor:"id"`
	IfIndex uint64          `cbor:"if_index,omitempty"`
	Quota   fsm.Opt[int64]  `cbor:"quota,omitempty"`
	Name    fsm.Opt[string] `cbor:"name,omitempty"`

	NoAutoExtend fsm.Opt[bool] `cbor:"no_auto_extend,omitempty" since:"8"`
}

// Apply implements [fsm.Command].
func (c *UpdateRepository) Apply(tx *fsm.Tx) (string, error) {
	old, err := fsm.FindEditable(tx, tx.Repositories, "repository", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if err := fsm.CheckWholeRepository(tx.Tables, old); err != nil {
		return "", err
	}

	n := *old
	fsm.SetIfGiven(&n.Quota, c.Quota)
	fsm.SetIfGiven(&n.Name, c.Name)
	fsm.SetIfGiven(&n.NoAutoExtend, c.NoAutoExtend)

	if n.Quota < 0 {
		return "", fsm.InvalidField("quota", "must not be negative")
	}
	if err := fsm.CheckName(n.Name); err != nil {
		return "", err
	}
	if err := fsm.CheckNameFree(tx.Repositories, "repository", n.ID, n.Name); err != nil {
		return "", err
	}

	fsm.Put(tx, tx.Repositories, &n)
	updateVolumes(tx, &n)

	return n.ID, nil
}

// changeRepository applies change to a copy of a repository and stores the copy. A repository
// that is gone is skipped.
func changeRepository(tx *fsm.Tx, id string, change func(r *fsm.Repository)) {
	if old, ok := tx.Repositories.Get(id); ok {
		r := *old
		change(&r)
		fsm.Put(tx, tx.Repositories, &r)
	}
}

// changeUsage changes the row of a repository on a storage, and creates it when there is none.
func changeUsage(tx *fsm.Tx, repository, storage string, change func(c *fsm.CopyUsage)) {
	_, known := tx.StorageNode(storage)
	if !known || tx.ReplaysBefore(6) {
		return
	}

	u := fsm.RepositoryUsage{
		ID:        fsm.RepositoryCopyID(repository, storage),
		CopyUsage: *tx.UsageOf(repository, storage),
	}

	before := u.CopyUsage
	change(&u.CopyUsage)
	if u.Old && tx.IsRemovable(storage) {
		u.KeepReason = "" // it stays anyway
	}
	if u.HasNewRequest(&before) && !tx.ReplaysBefore(16) {
		u.RequestedAt = tx.At
	}

	fsm.Put(tx, tx.Usages, &u)
}

// ReportUsage reports the repositories whose size has changed on the storage that sends it.
type ReportUsage struct {
	Reports []fsm.UsageReport `cbor:"reports"`
}

// Apply also records the repositories that are unknown or empty in the state.
func (c *ReportUsage) Apply(tx *fsm.Tx) (string, error) {
	storage := tx.AuthorNode()
	n, ok := tx.Nodes.Get(storage)
	if !ok || !slices.Contains(n.Allowed, fsm.RoleStorage) {
		return "", fsm.Errorf(fsm.Denied, "node %s is not a storage", tx.NodeName(storage))
	}
	if n.Bucket.StoreID != "" && !n.Bucket.Owner {
		// The owner's data would look like old copies, which may be deleted.
		return "", fsm.Errorf(fsm.Conflict, "storage %s is not the owner of its bucket", n.Ref())
	}

	c.recordGiveUp(tx, n)
	for _, report := range c.Reports {
		if n.IsRemovable() && recordRemovableUsage(tx, storage, report) {
			continue
		}

		rediscoverVolume(tx, storage, report)

		r, ok := tx.Repositories.Get(report.Repository)
		if !ok || !r.HasData {
			recordFound(tx, storage, report) // the state may be older than the data
			continue
		}

		if isLateCopy(tx, r, storage, report) {
			changeUsage(tx, r.ID, storage, func(u *fsm.CopyUsage) { u.Record(report, false, tx.Index, tx.At) })
			attachCopy(tx, r.ID, storage)
			continue
		}

		old := !slices.Contains(r.Storages, storage)
		if old && report.Empty() {
			fsm.Drop(tx, tx.Usages, fsm.RepositoryCopyID(r.ID, storage))
			continue
		}

		if !old && !tx.ReplaysBefore(9) && report.Lost != tx.UsageOf(r.ID, storage).Lost {
			recordLostBlobs(tx, r, storage, report.Lost)
		}

		isUnrecorded := old && !tx.UsageOf(r.ID, storage).Old
		changeUsage(tx, r.ID, storage, func(u *fsm.CopyUsage) { u.Record(report, old, tx.Index, tx.At) })
		if isUnrecorded { // the repository may have moved there after an image of the managers was taken
			suspectAhead(tx, tx.CopyOn(r, storage))
		}
		if tx.UsageOf(r.ID, storage).PurgedBeforeRestore(tx.Epoch()) {
			changeRepositoryCopy(tx, r.ID, storage, func(c *fsm.RepositoryCopy) { c.AsOf = 0 })
		}

		seekLostData(tx, r.ID)
	}

	return storage, nil
}

// recordGiveUp writes an audit row if the reports are the first with deleted data that a person has given up.
func (c *ReportUsage) recordGiveUp(tx *fsm.Tx, storage *fsm.Node) {
	var names []string
	for _, report := range c.Reports {
		if report.Expiry.Waived && report.Expiry != tx.UsageOf(report.Repository, storage.ID).Expiry {
			names = append(names, fsm.NameOf(tx.Tombstones, tx.Repositories, report.Repository))
			tx.Mentions = append(tx.Mentions, fsm.ObjectRef{Noun: tx.Repositories.Name(), ID: report.Repository})
		}
	}

	if len(names) > 0 {
		tx.SetObject(tx.Nodes.Name(), storage.ID, storage.Name)
		tx.Detail = "a person on the storage has given up the deleted data of " + strings.Join(names, ", ")
		tx.RecordEntry(fsm.Entry{Kind: fsm.GiveUpAction, By: tx.By}, nil)
	}
}
