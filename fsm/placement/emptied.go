package placement

import (
	"slices"

	"bcm/fsm"
)

// IsPrimaryEmptied reports whether the primary storage of a repository has deleted its copy after a
// move that the state does not know, because it was restored from before the move.
func IsPrimaryEmptied(v *fsm.View, r *fsm.Repository) bool {
	epoch := v.Epoch()

	return epoch > 0 && len(r.Storages) > 0 && v.UsageOf(r.ID, r.Primary()).PurgedBeforeRestore(epoch)
}

// MovedTo returns the storage with the most data of a repository for which [IsPrimaryEmptied] is
// true, "" if none has reported any since the state was restored.
func MovedTo(v *fsm.View, r *fsm.Repository) (storage string) {
	var largest int64
	for u := range v.Usages.By("repository", r.ID) {
		if u.ReportIndex > v.ReplacedAtIndex() && u.Bytes > largest && !v.IsRemovable(u.Storage) {
			storage, largest = u.Storage, u.Bytes
		}
	}

	return storage
}

// replicasAfterLostMove makes the storage that has the data of an emptied repository its primary,
// whatever the requirements are. From there, the data moves like any other.
func (c *Chooser) replicasAfterLostMove(r *fsm.Repository, storage string) replicas {
	list := slices.DeleteFunc(slices.Clone(r.Storages), func(id string) bool {
		_, known := c.v.StorageNode(id)
		return !known
	})

	switch {
	case !slices.Contains(list, storage):
		return replicas{storages: append(list, storage)}
	case c.v.HasCompleteCopy(r, storage):
		return replicas{storages: list, successor: storage}
	default:
		return replicas{storages: list}
	}
}
