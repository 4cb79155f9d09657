package catalogcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/grid"
	"bcm/fsm/usage"
)

var usageCommands = []fsm.CommandKind{
	fsm.DefineCommand[ReportUsage]("usage.report", usage.Since, "", "node").WithoutAudit(),
	fsm.DefineCommand[ReleaseCopies]("node.reclaim", usage.Since, access.DataWrite, ""),
	fsm.DefineCommand[PurgeCopy]("repository.purge", usage.Since, "", "node"),
}

// ChangeUsage changes the row of a repository on a storage, and creates it when there is none.
func ChangeUsage(tx *fsm.Tx, repository, storage string, change func(c *usage.Copy)) {
	_, known := tx.StorageNode(storage)
	if !known || tx.Version() < usage.Since {
		return
	}

	u := catalog.Usage{
		Meta: fsm.Meta{ID: catalog.RepositoryCopyID(repository, storage)},
		Copy: *tx.UsageOf(repository, storage),
	}

	change(&u.Copy)
	fsm.Put(tx, tx.Usages, &u)
}

// ReportUsage reports the repositories whose size has changed on the storage that sends it.
type ReportUsage struct {
	Reports []usage.Report `cbor:"reports"`
}

// Apply also records the repositories that are unknown or empty in the state.
func (c *ReportUsage) Apply(tx *fsm.Tx) (string, error) {
	storage := tx.AuthorNode()
	n, ok := tx.Nodes.Get(storage)
	if !ok || !slices.Contains(n.Allowed, grid.RoleStorage) {
		return "", fsm.Errorf(fsm.Denied, "node %s is not a storage", tx.NodeName(storage))
	}
	if n.Bucket.StoreID != "" && !n.Bucket.Owner {
		// The owner's data would look like old copies, which may be deleted.
		return "", fsm.Errorf(fsm.Conflict, "storage %s is not the owner of its bucket", n.Name)
	}

	for _, report := range c.Reports {
		rediscoverVolume(tx, storage, report)

		r, ok := tx.Repositories.Get(report.Repository)
		if !ok || !r.HasData {
			recordFound(tx, storage, report) // the state may be older than the data
			continue
		}

		if isLateCopy(tx, r, storage, report) {
			ChangeUsage(tx, r.ID, storage, func(u *usage.Copy) { u.Record(report, false, tx.Index, tx.At) })
			attachCopy(tx, r.ID, storage)
			continue
		}

		old := !slices.Contains(r.Storages, storage)
		if old && report.Empty() {
			fsm.Drop(tx, tx.Usages, catalog.RepositoryCopyID(r.ID, storage))
			continue
		}

		if !old && tx.Version() >= catalog.LossSince && report.Lost != tx.UsageOf(r.ID, storage).Lost {
			recordLostBlobs(tx, r, storage, report.Lost)
		}

		ChangeUsage(tx, r.ID, storage, func(u *usage.Copy) { u.Record(report, old, tx.Index, tx.At) })
		if tx.UsageOf(r.ID, storage).PurgedBeforeRestore(tx.Epoch()) {
			ChangeRepositoryCopy(tx, r.ID, storage, func(c *catalog.RepositoryCopy) { c.AsOf = 0 })
		}

		SeekLostData(tx, r.ID)
	}

	return storage, nil
}
