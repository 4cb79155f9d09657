package volumes

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/usage"
)

// Use is what a run does with the further volumes of its repository.
type Use int

// The uses.
const (
	None   Use = iota // it needs no data packs
	Read              // it can do its best with a copy that lacks the latest data
	Check             // it would report the data that a copy lacks as lost
	Change            // it needs the primary storages
)

// UseOf returns what a kind of job does with further volumes.
func UseOf(kind catalog.JobKind) Use {
	switch kind {
	case catalog.RestoreJob:
		return Read
	case catalog.VerifyJob, catalog.DrillJob:
		return Check
	case catalog.PruneJob:
		return Change
	}

	return None
}

// RefillSource returns the storage from which the primary of a volume still has to fetch data, "" if
// there is none.
func RefillSource(t *fsm.Tables, volume *catalog.Repository) string {
	if len(volume.Storages) == 0 {
		return ""
	}

	source := t.RefillFrom(volume, volume.Storages[0])
	if _, exists := t.StorageNode(source); !exists {
		return ""
	}

	return source
}

// UnrecordedCopy returns a storage that has data of a volume although a restored state doesn't
// expect it there, "" if there is none. The volume may have been written there since the state was
// saved.
func UnrecordedCopy(t *fsm.Tables, volume *catalog.Repository) string {
	for u := range t.Usages.By("repository", volume.ID) {
		merged := u.MovedHere.Index > t.ReplacedAtIndex()
		if u.Old && u.KeepReason == usage.Unrecorded && u.Blobs > 0 && !merged {
			return u.Storage
		}
	}

	return ""
}

// IsComplete reports whether a storage is known to have all data of a volume.
func IsComplete(t *fsm.Tables, volume *catalog.Repository, storage string) bool {
	emptied := len(volume.Storages) > 0 && t.UsageOf(volume.ID, volume.Storages[0]).PurgedBeforeRestore(t.Epoch())
	if emptied || RefillSource(t, volume) != "" {
		return false
	}

	return t.HasCompleteCopy(volume, storage)
}

// Sources returns the storages on which a run can use a volume, the best first. near is the storage
// on which the run was asked to read the repository, "" for any.
func Sources(t *fsm.Tables, volume *catalog.Repository, use Use, near string) []string {
	var sources []string
	for i, id := range volume.Storages {
		hasData := i == 0 || use != Change && t.HasCopy(volume, id)
		if hasData && (use == Read || IsComplete(t, volume, id)) {
			sources = append(sources, id)
		}
	}

	rank := func(id string) []int {
		return []int{
			rankOf(IsAvailable(t, id)),
			rankOf(IsComplete(t, volume, id)),
			rankOf(!isDegraded(t, id)),
			rankOf(id == near),
			rankOf(isSameSite(t, id, near)),
		}
	}

	slices.SortStableFunc(sources, func(a, b string) int { return slices.Compare(rank(a), rank(b)) })
	return sources
}

// rankOf sorts true before false.
func rankOf(preferred bool) int {
	if preferred {
		return 0
	}
	return 1
}

func isDegraded(t *fsm.Tables, storage string) bool {
	n, ok := t.Nodes.Get(storage)
	return ok && (n.IsUnreachable() || n.Sick)
}

func isSameSite(t *fsm.Tables, a, b string) bool {
	first, knownFirst := t.Nodes.Get(a)
	second, knownSecond := t.Nodes.Get(b)

	return knownFirst && knownSecond && first.Site == second.Site
}

// IsAvailable reports whether runs can use a storage now.
func IsAvailable(t *fsm.Tables, storage string) bool {
	n, ok := t.Nodes.Get(storage)
	return ok && n.Serves()
}

// WhyNoPrune returns why a repository must not be pruned now, "" if it may. A prune deletes the packs
// that the indexes on its primary storage don't name. Another storage may have newer indexes that need
// them: one with lost backups, the source of a refill, or an old copy whose packs are in the same
// further volumes.
func WhyNoPrune(t *fsm.Tables, r *catalog.Repository) string {
	if storage := t.StorageWithLostData(r); storage != "" {
		return t.NodeName(storage) + " may still have backups that count as lost, and a prune could damage them; " +
			"bring it online, or remove it if it is gone for good"
	}
	if RefillSource(t, r) == "" && len(r.Volumes) == 0 || len(r.Storages) == 0 {
		return ""
	}
	if !IsComplete(t, r, r.Storages[0]) {
		return t.NodeName(r.Storages[0]) + " has not got all data of the repository back yet"
	}

	for u := range t.Usages.By("repository", r.ID) {
		mayBeNewer := u.KeepReason == usage.Unrecorded || u.KeepReason == usage.AfterLoss
		if u.Old && mayBeNewer && u.Blobs > 0 {
			name := t.NodeName(u.Storage)
			return "the old copy on " + name + " may have backups whose data a prune would delete; " +
				"verify the repository, then run bcm node reclaim " + name
		}
	}

	return whyCopiesBlockPrune(t, r)
}
