package health

import (
	"slices"
	"time"

	"bcm/api/model"
	"bcm/fsm"
)

// The states of old copies.
const (
	deletionScheduled = "scheduled"
	deletionWaiting   = "waiting"
	OldCopyKept       = "kept"
)

// OldCopies is data that is still on a storage after its repositories have moved away.
type OldCopies struct {
	// Name of the storage
	Storage string `json:"storage"`

	// scheduled: deleted at freed_at; waiting: deleted when the reason is gone; kept: stays until a
	// user reclaims the space
	State string `json:"state"`

	// Number of repositories
	Count int `json:"count"`

	// Space that comes back; 0 until the storage has reported it
	Bytes int64 `json:"bytes"`

	// Time by which all of the space is free again; null unless scheduled
	FreedAt *time.Time `json:"freed_at"`

	// Reason why the data is waiting or kept
	Reason string `json:"reason"`

	givenUp []*fsm.Backup // the backups that keep it
}

// HasLostData is the reason of an old copy that no user may reclaim.
const HasLostData = "it may be the only place with data that the repository has lost"

const (
	hasGivenUpBackups = "it may have backups that were given up"
	hasDeletedBackups = "it may have backups that were given up or are in the bin"
)

var keptReasons = map[fsm.KeepReason]string{
	fsm.KeptUnrecorded:   "the cluster has no record of the move, as after a removal, an upgrade or a restore",
	fsm.KeptAfterRestore: "the cluster's state was restored after the move",
	fsm.KeptAfterLoss:    "it may have data that another storage has lost",
	fsm.KeptDiffering:    "it has data that the primary storage lacks",
	fsm.KeptForApproval:  "its deletion needs approval",
}

// OldCopiesOfRepository returns the old copies of a repository, one for each storage.
func OldCopiesOfRepository(v *fsm.View, r *fsm.Repository) (all []OldCopies) {
	for u := range v.Usages.By("repository", r.ID) {
		if u.Old && !v.IsRemovable(u.Storage) {
			all = append(all, showOld(v, u))
		}
	}

	return all
}

// OldCopiesOnStorage returns the old copies on a storage, added up by state and reason.
func OldCopiesOnStorage(v *fsm.View, storage string) (sums []OldCopies) {
	if v.IsRemovable(storage) {
		return nil
	}

	for u := range v.Usages.By("old", storage) {
		if !v.Repositories.Has(u.Repository) && !u.Reclaimed(v.Epoch()) {
			continue // it counts as an unknown repository
		}

		one := showOld(v, u)

		i := slices.IndexFunc(sums, func(s OldCopies) bool { return s.State == one.State && s.Reason == one.Reason })
		if i < 0 {
			sums = append(sums, one)
			continue
		}

		sum := &sums[i]
		sum.Count++
		sum.Bytes += one.Bytes
		sum.givenUp = append(sum.givenUp, one.givenUp...)
		if one.FreedAt != nil && one.FreedAt.After(*sum.FreedAt) {
			sum.FreedAt = one.FreedAt
		}
	}

	return sums
}

// KeptRepositories returns the ids of the repositories whose old copies stay on a storage until a
// user reclaims them.
func KeptRepositories(v *fsm.View, storage string) (ids []string) {
	for u := range v.Usages.By("old", storage) {
		if !u.Reclaimed(v.Epoch()) && !mayHaveLostData(v, u) && !isUnmerged(v, u) {
			ids = append(ids, u.Repository)
		}
	}

	return ids
}

// mayHaveLostData reports whether an old copy may repair its repository, as a whole or blob by blob.
func mayHaveLostData(v *fsm.View, u *fsm.RepositoryUsage) bool {
	r, ok := v.Repositories.Get(u.Repository)
	return ok && (v.MayHaveLostData(r, &u.CopyUsage) || v.RepositoryCopies.Count("lost", r.ID) > 0)
}

func isUnmerged(v *fsm.View, u *fsm.RepositoryUsage) bool {
	r, ok := v.Repositories.Get(u.Repository)
	return ok && v.IsUnmerged(r, &u.CopyUsage)
}

func showOld(v *fsm.View, u *fsm.RepositoryUsage) OldCopies {
	out := OldCopies{
		Storage: model.NodeName(v, u.Storage),
		Count:   1,
		Bytes:   u.Used(),
	}

	if mayHaveLostData(v, u) {
		out.State, out.Reason = OldCopyKept, HasLostData
	} else if v.MayHaveGivenUpData(u.Repository, &u.CopyUsage) {
		out.State, out.Reason = OldCopyKept, hasDeletedBackups
		if out.givenUp = v.GivenUpOutsideBin(u.Repository); len(out.givenUp) > 0 {
			out.Reason = hasGivenUpBackups
		}
	} else if isUnmerged(v, u) {
		out.State, out.Reason = deletionWaiting, "it "+fsm.MayBeNewer
	} else if !u.Reclaimed(v.Epoch()) {
		out.State, out.Reason = OldCopyKept, keptReasons[u.WhyKept(v.Epoch())]
	} else if why := whyWaiting(v, u); why != "" {
		out.State, out.Reason = deletionWaiting, why
	} else {
		out.State = deletionScheduled
		out.FreedAt = model.TimeOrNil(u.Countdown.Until)
	}

	return out
}

// whyWaiting returns why the deletion of a reclaimed copy has no date yet, or "" if it has one.
func whyWaiting(v *fsm.View, u *fsm.RepositoryUsage) string {
	n, ok := v.Nodes.Get(u.Storage)

	switch {
	case !ok || !n.Up():
		return model.NodeName(v, u.Storage) + " is not online"
	case !n.Has(fsm.RoleStorage):
		return n.Name + " needs the role " + fsm.RoleStorage + " to delete it"
	case !u.CountdownStarted() || u.Countdown.Until == 0:
		return n.Name + " has not confirmed the deletion yet"
	}

	why := v.WhyOldCopiesNeeded(u.Repository)
	if why != "" || !u.DueForDeletion() {
		return why
	}

	return v.PurgeVerdict(&u.CopyUsage, v.At).Why
}

// UnknownData is the space that repositories take on a storage although the state doesn't know them.
type UnknownData struct {
	// Number of repositories
	Count int `json:"count"`

	Bytes int64 `json:"bytes"`
}

// UnknownDataOnStorage returns the unknown repositories on a storage that it isn't about to delete, nil if
// there are none.
func UnknownDataOnStorage(v *fsm.View, storage string) *UnknownData {
	var sum UnknownData
	for f := range v.UnknownRepositories() {
		here := 0
		for _, u := range v.UnknownCopies(f) {
			if u.Storage == storage && !u.Reclaimed(v.Epoch()) {
				sum.Bytes += u.Used()
				here = 1
			}
		}

		sum.Count += here
	}

	if sum.Count == 0 {
		return nil
	}

	return &sum
}
