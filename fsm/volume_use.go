package fsm

import (
	"math"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm/table"
)

// A prune moves data to the newest volume, changes the indexes in the first, and later deletes the old packs.
// The copies must be updated in the same sequence, or backups that were complete there would lose data. First
// the packs of the additional volumes are copied, then the first volume. Only then are the copies of the
// additional volumes trimmed, which deletes their old packs.

// The volumes of a repository are copied to other storages one by one, but the indexes in the first volume
// refer to packs in all of them. This file says when copies and prunes must wait for each other so that every
// copy stays usable, and on which storage a run finds a volume.

// partners returns where to look for the copy of volume that goes with storage's copy of another volume of
// the same repository. That is storage itself if it has volume too, or else volume's secondary storages at
// the same site, or else all its secondary storages.
func partners(t *Tables, volume *Repository, storage string) []string {
	if len(volume.Storages) == 0 || slices.Contains(volume.Storages, storage) {
		return []string{storage}
	}

	secondary := volume.Storages[1:]
	near := slices.DeleteFunc(slices.Clone(secondary), func(id string) bool { return !isSameSite(t, id, storage) })
	if len(near) > 0 {
		return near
	}

	return secondary
}

// isCopiedAsOf reports whether one of the [partners] of storage has all data that volume had at the given
// time. It is also true if there are no partners, because the volume has no copies.
func isCopiedAsOf(t *Tables, volume *Repository, storage string, at table.Time) bool {
	all := partners(t, volume, storage)

	return len(all) == 0 || slices.ContainsFunc(all, func(id string) bool {
		c, ok := t.RepositoryCopies.Get(RepositoryCopyID(volume.ID, id))
		return t.HasCompleteCopy(volume, id) || ok && c.AsOf > at
	})
}

// HasWholeVolumes reports whether a storage has all data of a volume. A copy of a first volume is whole only
// together with the copies of the additional volumes.
func HasWholeVolumes(t *Tables, volume *Repository, storage string) bool {
	if !t.HasCompleteCopy(volume, storage) {
		return false
	}

	isBehind := func(further *Repository) bool { return !isCopiedAsOf(t, further, storage, math.MaxInt64) }

	return storage == volume.Primary() || !slices.ContainsFunc(FurtherVolumes(t, volume), isBehind)
}

// lastPrune returns when the last prune of a repository ended, even without success, and whether a prune has
// begun and not ended yet.
func lastPrune(t *Tables, repository string) (ended table.Time, begun bool) {
	for j := range t.Jobs.By("repository", repository) {
		if j.Kind == PruneJob && j.Attempt > 0 {
			ended, begun = max(ended, j.FinishedAt), begun || !j.Status.Ended()
		}
	}

	return ended, begun
}

// WhyNoCopy returns why a job must not copy to a secondary storage now, "" if it may. Before a first
// volume, the additional ones need only be copied up to the job's creation or the last prune. If later backups
// delayed the job too, a busy repository would never be copied.
func WhyNoCopy(t *Tables, r *Repository, j *Job) string {
	if j.IsTurn {
		return t.CopyOn(r, j.RequestedNode).WhyTurnWaits()
	}

	for _, u := range t.UnmergedCopies(r) {
		givenUp := u.MergeError != "" && j.Trim == TrimAll
		if u.Storage == j.RequestedNode && !givenUp {
			return t.NodeName(u.Storage) + " " + MayBeNewer
		}
	}

	if len(r.Volumes) == 0 || len(r.Storages) == 0 || j.RequestedNode == r.Primary() {
		return ""
	}

	pruned, pruning := lastPrune(t, r.ID)
	if pruning {
		return "a prune is moving data between the volumes of the repository"
	}

	for _, volume := range FurtherVolumes(t, r) {
		if !isCopiedAsOf(t, volume, j.RequestedNode, max(pruned, j.CreatedAt)) {
			return "volume " + volume.Name + " must be copied first, because the indexes refer to its data"
		}
	}

	return ""
}

// MayTrim reports whether the copy of a volume on a storage may lose the packs that prunes have deleted.
func MayTrim(t *Tables, volume *Repository, storage string) bool {
	r, ok := t.Repositories.Get(volume.Parent)
	if !ok {
		return true
	}

	pruned, pruning := lastPrune(t, r.ID)
	return !pruning && isCopiedAsOf(t, r, storage, pruned)
}

// whyCopiesBlockPrune returns why a prune has to wait for a copy of the first volume, "" if it need not.
func whyCopiesBlockPrune(t *Tables, r *Repository) string {
	for j := range t.Jobs.By("open", r.ID) {
		if j.Kind == CopyJob && j.Status.Live() {
			return "the first volume is being copied to " + t.NodeName(j.RequestedNode)
		}
	}

	outdated := OutdatedFirstVolume(t, r)
	if outdated != "" && !needsPruneForRoom(t, r) {
		return "the copy of the first volume on " + t.NodeName(outdated) + " lacks the result of the last prune"
	}

	return ""
}

// needsPruneForRoom reports whether a copy can't catch up before a prune, and all nodes know [Order.KeepMoved].
func needsPruneForRoom(t *Tables, r *Repository) bool {
	for n := range t.Nodes.By("role", RoleBackupManager) {
		if n.Predates(15) {
			return false
		}
	}

	return slices.ContainsFunc(t.Copies(AllVolumes(t, r)...), func(c Replica) bool { return c.Full && !c.IsPrimary() })
}

// OutdatedFirstVolume returns the primary storage of a further volume whose copy of the first volume lacks the result
// of the last prune, "" if there is none. Its indexes may still refer to the packs that this prune has replaced.
func OutdatedFirstVolume(t *Tables, r *Repository) string {
	pruned, _ := lastPrune(t, r.ID)
	for _, volume := range FurtherVolumes(t, r) {
		writtenTo := volume.Primary() // there, the prune itself deletes packs
		if t.HasCopy(r, writtenTo) && !isCopiedAsOf(t, r, writtenTo, pruned) {
			return writtenTo
		}
	}

	return ""
}

// VolumeUse is what a run does with the additional volumes of its repository.
type VolumeUse int

// The uses.
const (
	VolumesUnused  VolumeUse = iota // it needs no data packs
	VolumesRead                     // it reads packs, and may use a copy that lacks the latest data
	VolumesChecked                  // it needs a complete copy, or it would report missing data as lost
	VolumesChanged                  // it writes or deletes packs, or checks that, on the primary storages
)

// VolumeUseOf returns what a job does with additional volumes.
func VolumeUseOf(j *Job) VolumeUse {
	if j.OnPrimary {
		return VolumesChanged
	}

	switch j.Kind {
	case RestoreJob:
		return VolumesRead
	case VerifyJob, DrillJob:
		return VolumesChecked
	case PruneJob:
		return VolumesChanged
	}

	return VolumesUnused
}

// RefillSource returns the storage from which the primary of a volume still has to fetch data, "" if
// there is none.
func RefillSource(t *Tables, volume *Repository) string {
	if len(volume.Storages) == 0 {
		return ""
	}

	source := t.RefillFrom(volume, volume.Primary())
	if _, exists := t.StorageNode(source); !exists {
		return ""
	}

	return source
}

// UnrecordedCopy returns a storage that has data of a volume although a restored state doesn't
// expect it there, "" if there is none. The volume may have been written there since the state was
// saved.
func UnrecordedCopy(t *Tables, volume *Repository) string {
	for u := range t.Usages.By("repository", volume.ID) {
		merged := u.MovedHere.Index > t.ReplacedAtIndex()
		if u.Old && u.KeepReason == KeptUnrecorded && u.Blobs > 0 && !merged {
			return u.Storage
		}
	}

	return ""
}

// IsCompleteCopy reports whether a storage is known to have all data of a volume.
func IsCompleteCopy(t *Tables, volume *Repository, storage string) bool {
	emptied := len(volume.Storages) > 0 && t.UsageOf(volume.ID, volume.Primary()).PurgedBeforeRestore(t.Epoch())
	if emptied || RefillSource(t, volume) != "" {
		return false
	}

	return t.HasCompleteCopy(volume, storage)
}

// VolumeSources returns the storages on which a run can use a volume, the best first. near is the storage
// on which the run was asked to read the repository, "" for any.
func VolumeSources(t *Tables, volume *Repository, use VolumeUse, near string) []string {
	var sources []string
	for i, id := range volume.Storages {
		hasData := i == 0 || use != VolumesChanged && t.HasCopy(volume, id)
		if hasData && (use == VolumesRead || IsCompleteCopy(t, volume, id)) {
			sources = append(sources, id)
		}
	}

	if use == VolumesRead {
		for _, c := range t.Leftovers(volume) {
			sources = append(sources, c.Storage)
		}
	}

	rank := func(id string) []int {
		return []int{
			rankOf(IsVolumeAvailable(t, id)),
			rankOf(IsCompleteCopy(t, volume, id)),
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

func isDegraded(t *Tables, storage string) bool {
	n, ok := t.Nodes.Get(storage)
	return ok && (n.IsUnreachable() || n.Sick)
}

func isSameSite(t *Tables, a, b string) bool {
	first, knownFirst := t.Nodes.Get(a)
	second, knownSecond := t.Nodes.Get(b)

	return knownFirst && knownSecond && first.Site == second.Site
}

// IsVolumeAvailable reports whether runs can use a storage now.
func IsVolumeAvailable(t *Tables, storage string) bool {
	n, ok := t.Nodes.Get(storage)
	return ok && n.Serves()
}

// WhyNoPrune returns why a repository must not be pruned now, "" if it may. A prune deletes the packs
// that the indexes on its primary storage don't refer to. Another storage may have newer indexes that need
// them: one with lost backups, the source of a refill, or an old copy whose packs are in the same
// additional volumes.
func WhyNoPrune(t *Tables, r *Repository) string {
	if storage := t.StorageWithLostData(r); storage != "" {
		return t.NodeName(storage) + " may still have backups that count as lost, and a prune could damage them; " +
			"bring it online, or remove it if it is gone for good"
	}
	if why := t.WhyUnmerged(AllVolumes(t, r)...); why != "" {
		return why + ", and a prune could damage them; keep it online, or remove it if it is gone for good"
	}
	if RefillSource(t, r) == "" && len(r.Volumes) == 0 || len(r.Storages) == 0 {
		return ""
	}
	if !IsCompleteCopy(t, r, r.Primary()) {
		return t.NodeName(r.Primary()) + " has not got all data of the repository back yet"
	}

	for u := range t.Usages.By("repository", r.ID) {
		mayBeNewer := u.KeepReason == KeptUnrecorded || u.KeepReason == KeptAfterLoss
		if u.Old && mayBeNewer && u.Blobs > 0 && u.FetchedAt <= r.LostAt {
			name := t.NodeName(u.Storage)
			return "the old copy on " + name + " may have backups whose data a prune would delete; " +
				"verify the repository, then run bcm storage reclaim " + advice.Quote(name)
		}
	}

	return whyCopiesBlockPrune(t, r)
}
