package catalogcmd

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/table"
	"bcm/fsm/usage"
	"bcm/fsm/volumes"
)

// maxFound bounds what a faulty storage can add to the state.
const maxFound = 200_000

// changeFound changes the row of a found repository, and creates it when there is none.
func changeFound(tx *fsm.Tx, id string, change func(f *catalog.FoundRepository)) *catalog.FoundRepository {
	f := catalog.FoundRepository{Meta: fsm.Meta{ID: id}}
	if old, ok := tx.FoundRepositories.Get(id); ok {
		f = *old
	}

	change(&f)
	fsm.Put(tx, tx.FoundRepositories, &f)

	return &f
}

// recordFound records the report about a namespace in which the state expects no data. A repository
// that the state only takes for empty is adopted at once.
func recordFound(tx *fsm.Tx, storage string, report usage.Report) {
	namespace, row := report.Repository, catalog.RepositoryCopyID(report.Repository, storage)
	id := cmp.Or(volumes.ParentID(namespace), namespace)
	r, known := tx.Repositories.Get(id)

	switch {
	case tx.Version() < catalog.FoundSince || known && r.HasData:
		return
	case report.Empty():
		fsm.Drop(tx, tx.Usages, row)
		return
	case tx.Usages.Has(row):
	case report.Blobs == 0 || tx.FoundRepositories.Len() >= maxFound:
		return
	case !known && fsm.CheckNewID(tx.Repositories, "repository", namespace) != nil:
		return
	}

	ChangeUsage(tx, namespace, storage, func(u *usage.Copy) { u.Record(report, false, tx.Index, tx.At) })
	f := changeFound(tx, id, func(f *catalog.FoundRepository) {
		if namespace != id && len(f.Volumes)+1 < volumes.Max {
			f.Volumes = table.SortedSet(append(slices.Clone(f.Volumes), namespace))
		}
	})

	if known && len(tx.CopiesFound(id)) > 0 {
		adopt(tx, f, *r)
	}
}

// adopt stores the row of a found repository, with all copies and volumes that storages have reported.
// Its first volume must be among them.
func adopt(tx *fsm.Tx, f *catalog.FoundRepository, r catalog.Repository) {
	r.HasData, r.Storages = true, []string{tx.CopiesFound(f.ID)[0].Storage}
	fsm.Put(tx, tx.Repositories, &r)
	dropRepositoryCopies(tx, r.ID, nil)
	resetCopies(tx, &r)

	for _, namespace := range f.Namespaces() {
		for i, u := range tx.CopiesFound(namespace) {
			if i == 0 && namespace != f.ID {
				parent, _ := tx.Repositories.Get(f.ID)
				addVolume(tx, parent, namespace, []string{u.Storage})
			}

			attachCopy(tx, namespace, u.Storage)
		}
	}

	changeFound(tx, f.ID, func(f *catalog.FoundRepository) { f.AdoptedAt, f.RemovedAt = tx.At, 0 })
}

// attachCopy makes a storage that has reported data one of those of an adopted repository or volume.
// The cluster can't tell which copy is the newest. So a difference from the primary counts as a loss,
// and the primary fetches what it lacks.
func attachCopy(tx *fsm.Tx, namespace, storage string) {
	ChangeUsage(tx, namespace, storage, func(u *usage.Copy) {
		u.MarkCurrent(fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index})
	})

	r, _ := tx.Repositories.Get(namespace)
	if storage == r.Storages[0] {
		return
	}

	ChangeRepository(tx, namespace, func(r *catalog.Repository) {
		r.Storages = append(slices.Clone(r.Storages), storage)
	})

	first, found := tx.UsageOf(namespace, r.Storages[0]), tx.UsageOf(namespace, storage)
	if first.Blobs != found.Blobs || first.Bytes != found.Bytes {
		RecordLoss(tx, r, 0, 0)
		SeekLostData(tx, namespace)
	}
}

// isLateCopy reports whether a storage reports a copy of an adopted repository for the first time.
// After a prune it counts as an old copy, because it would bring back what was removed.
func isLateCopy(tx *fsm.Tx, r *catalog.Repository, storage string, report usage.Report) bool {
	f, adopted := tx.FoundRepositories.Get(tx.WholeRepository(r.ID))
	if !adopted || report.Blobs == 0 || len(r.Storages) == 0 || slices.Contains(r.Storages, storage) {
		return false
	}

	whole, ok := tx.Repositories.Get(f.ID)
	return ok && whole.PrunedAt < f.AdoptedAt && !tx.Usages.Has(catalog.RepositoryCopyID(r.ID, storage))
}
