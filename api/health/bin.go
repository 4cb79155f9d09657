package health

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/internal/bytesize"
)

// SpaceInBin estimates how many bytes of one copy only some backups in the bin need. Backups share their
// data, so the size of one says little. It counts what the next backup of the task has replaced or lacks.
func SpaceInBin(v *fsm.View, binned []*fsm.Backup) (bytes int64) {
	stored := make(map[string][]*fsm.Backup) // by task, the oldest first
	given := make(map[*fsm.Backup]bool)      // they may have left the bin
	for _, b := range binned {
		given[b] = true
	}

	isGone := func(b *fsm.Backup) bool { return !b.IsStored() && b.Bin == nil && !given[b] }
	for _, b := range binned {
		if b.Task != "" && stored[b.Task] == nil {
			all := slices.SortedFunc(v.Backups.By("task", b.Task), fsm.CompareStart)
			stored[b.Task] = slices.DeleteFunc(all, isGone)
		}

		all := stored[b.Task]
		switch i, _ := slices.BinarySearchFunc(all, b, fsm.CompareStart); {
		case i+1 < len(all):
			next := all[i+1].Stats
			bytes += min(max(0, next.NewBytes+b.Stats.Bytes-next.Bytes), b.Stats.Bytes)
		case b.Task != "" && v.Backups.Count("good", b.Task) == 0:
			bytes += b.Stats.Bytes
		default:
			bytes += b.Stats.NewBytes
		}
	}

	return bytes
}

// describeBinOn says what emptying the bin would free on a storage.
func (a *collector) describeBinOn(n *fsm.Node) string {
	used := make(map[string]int64)
	for r := range a.View.Repositories.By("storage", n.ID) {
		used[a.View.WholeRepository(r.ID)] += a.View.UsageOf(r.ID, n.ID).Used()
	}

	return a.describeBin(used)
}

// describeBin says what emptying the bin would free, given the bytes that some repositories use. The result
// is "" or begins with ". ".
func (a *collector) describeBin(used map[string]int64) string {
	var count int
	var bytes int64
	for repository, limit := range used {
		binned := slices.Collect(a.View.Backups.By("bin", repository))
		binned = slices.DeleteFunc(binned, func(b *fsm.Backup) bool { return !a.Sees(b) })
		count += len(binned)
		bytes += min(SpaceInBin(a.View, binned), limit)
	}

	if count == 0 || !a.Access.May(fsm.BackupsRead) {
		return ""
	}

	return fmt.Sprintf(". The bin keeps %s; after bcm backup empty-bin, the prunes would free about %s",
		fsm.Plural(count, "deleted backup"), bytesize.Format(bytes))
}
