package health

import (
	"slices"
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/fsm/table"
)

// SpacePart is a part of the space of a storage.
type SpacePart struct {
	// backups, bin, unpruned, deleted, old_copies, unknown, other or free
	Kind string `json:"kind"`

	// The kind in words
	Title string `json:"title"`

	Bytes int64 `json:"bytes"`

	// The size and the time are rough, because backups share their data
	Estimated bool `json:"estimated"`

	// Time by which all of it has left this part; null if there is none, or it is not known
	Until *time.Time `json:"until"`

	// How it becomes free
	Note string `json:"note"`
}

// prunesToDelete is how many ordinary prunes it takes at most to delete the data of a backup.
const prunesToDelete = 4

// share is some bytes, and when the last of them go.
type share struct {
	bytes int64
	until table.Time
}

func (s *share) add(bytes int64, until table.Time) {
	if bytes > 0 {
		s.bytes, s.until = s.bytes+bytes, max(s.until, until)
	}
}

// spaceSums divides the current copies on a storage.
type spaceSums struct {
	kept, bin, unpruned, deleted share

	isHeld bool // the gate refuses the end of some deleted data
}

// SpaceParts divides the space of a storage by what it takes to free it.
func SpaceParts(v *fsm.View, n *fsm.Node) (parts []SpacePart) {
	var sums spaceSums
	for volume := range v.Repositories.By("storage", n.ID) {
		sums.addCopy(v, v.CopyOn(volume, n.ID))
	}

	rest := n.Capacity.Total - n.Capacity.Free
	add := func(kind, title string, s share, estimated bool, note string) {
		parts = append(parts, SpacePart{kind, title, s.bytes, estimated && s.bytes > 0, model.TimeOrNil(s.until), note})
		rest -= s.bytes
	}

	pruning, keeping := "prunes turn it into deleted data", "free after storage.keep_deleted"
	if v.Maintenance().PruneEvery == 0 {
		pruning, sums.unpruned.until = "it stays, because prunes are switched off", 0
	}
	if n.InBucket() {
		keeping += " and the end of its locks"
	}

	add("backups", "Kept backups", sums.kept, sums.bin.bytes+sums.unpruned.bytes > 0, "")
	add("bin", "In the bin", sums.bin, true, "it then waits for a prune")
	add("unpruned", "Waiting for a prune", sums.unpruned, true, pruning)
	if sums.isHeld {
		add("deleted", "Deleted data", share{bytes: sums.deleted.bytes}, false, "some stays while backups may need it")
	} else {
		add("deleted", "Deleted data", sums.deleted, false, keeping)
	}

	for _, old := range OldCopiesOnStorage(v, n.ID) {
		if old.FreedAt != nil {
			add("old_copies", "Old copies", share{old.Bytes, table.At(*old.FreedAt)}, false, keeping)
		} else {
			add("old_copies", "Old copies", share{bytes: old.Bytes}, false, old.State+", because "+old.Reason)
		}
	}

	if unknown := UnknownDataOnStorage(v, n.ID); unknown != nil {
		add("unknown", "Unknown repositories", share{bytes: unknown.Bytes}, false, "see bcm storage repository unknown")
	}
	if n.Capacity.Total > 0 && !n.InBucket() {
		add("other", "Other programs", share{bytes: max(0, rest)}, true,
			"includes storage.reserve, the quarantine, and data that is not reported yet")
		add("free", "Free", share{bytes: n.Capacity.Free}, false, "")
	}

	return parts
}

func (s *spaceSums) addCopy(v *fsm.View, c fsm.Replica) {
	r, ok := v.Repositories.Get(v.WholeRepository(c.Repository))
	if !ok {
		return
	}

	var whole int64
	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		whole += v.PrimaryCopy(volume).Usage.Bytes
	}

	left, onPrimary := c.Usage.Bytes, v.PrimaryCopy(c.Volume).Usage.Bytes
	if c.Pruned != 0 && left > onPrimary {
		s.unpruned.add(left-onPrimary, 0)
		left = onPrimary
	}

	take := func(into *share, backups []*fsm.Backup, until table.Time) {
		bytes := min(left, int64(float64(SpaceInBin(v, backups))*float64(onPrimary)/float64(max(1, whole))))
		into.add(bytes, until)
		left -= bytes
	}

	unpruned, prunedBy := unprunedBackups(v, r)
	take(&s.unpruned, unpruned, prunedBy)

	var binUntil table.Time
	binned := slices.Collect(v.Backups.By("bin", r.ID))
	for _, b := range binned {
		binUntil = max(binUntil, v.BinUntil(b))
	}

	take(&s.bin, binned, binUntil)
	s.kept.add(left, 0)
	s.deleted.add(c.Usage.Deleted, c.Usage.DeletedUntil)
	s.isHeld = s.isHeld || c.Usage.HasExpiry() && v.TrashVerdict(c.Usage, v.At).Refuses()
}

// unprunedBackups returns the backups that are deleted for good but probably still take space, and until when.
func unprunedBackups(v *fsm.View, r *fsm.Repository) (all []*fsm.Backup, until table.Time) {
	every := max(v.Maintenance().PruneEvery, fsm.Day/2) // the margins don't shrink with the interval
	prunedUpTo := r.PrunedAt.Add(-(prunesToDelete - 1) * every)
	for j := range v.Jobs.By("repository", r.ID) {
		if j.Exclusive && j.Status == fsm.Succeeded && j.Stats.Young == 0 && j.Stats.Unused == 0 {
			prunedUpTo = max(prunedUpTo, j.AssignedAt)
		}
	}

	for b := range dispatch.AttemptedBackups(v, r.ID) {
		if b.Status == fsm.Deleted && b.Bin == nil && b.UpdatedAt > prunedUpTo {
			all, until = append(all, b), max(until, b.UpdatedAt.Add(prunesToDelete*every), v.At.Add(every))
		}
	}

	return all, until
}
