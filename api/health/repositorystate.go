package health

import (
	"slices"

	"bcm/fsm"
)

// The states that only a whole repository has. It also has those of its copies.
const (
	repositoryUnused    = "unused"
	repositoryLost      = "lost"
	repositoryOffline   = "offline"
	repositoryFewCopies = "few_copies"
	repositoryPartly    = "partly_offline"
)

// repositoryStates has the most severe state first.
var repositoryStates = []fsm.CopyState{
	fsm.CopyDamaged, repositoryOffline, fsm.CopyGone, repositoryFewCopies, fsm.CopyBehind, fsm.CopyAhead,
	fsm.CopyCopying, repositoryPartly, fsm.CopyWhole,
}

// RepositoryState returns the worst that is known about a repository. Each of its volumes needs all copies.
func RepositoryState(v *fsm.View, r *fsm.Repository, last LastResults) fsm.CopyState {
	if !r.HasData {
		return repositoryUnused
	}
	if isUnreadable(v, r, last) {
		return fsm.CopyDamaged
	}
	if len(lostBackups(v, r)) > 0 { // an empty primary that has replaced the only copy looks complete
		return repositoryLost
	}

	var found []fsm.CopyState
	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		found = append(found, volumeStates(v, volume)...)
	}

	return slices.MinFunc(found, func(a, b fsm.CopyState) int {
		return slices.Index(repositoryStates, a) - slices.Index(repositoryStates, b)
	})
}

// volumeStates returns at least one state.
func volumeStates(v *fsm.View, volume *fsm.Repository) (found []fsm.CopyState) {
	offline := 0
	for _, storage := range volume.Storages {
		switch state := v.CopyOn(volume, storage).State(); state {
		case fsm.CopyPrimary:
			found = append(found, fsm.CopyWhole)
		case fsm.CopyEmpty:
			found = append(found, fsm.CopyBehind)
		default:
			found = append(found, state)
		}

		n, ok := v.Nodes.Get(storage)
		if ok && n.Status == fsm.Offline {
			offline++
		}
	}

	if offline == len(volume.Storages) {
		found = append(found, repositoryOffline)
	} else if offline > 0 {
		found = append(found, repositoryPartly)
	}
	if len(volume.Storages) < v.WantedCopies(volume.ID) {
		found = append(found, repositoryFewCopies)
	}

	return found
}

// isUnreadable reports whether reading a repository has failed. Its copies may all look complete to their storages.
func isUnreadable(v *fsm.View, r *fsm.Repository, last LastResults) bool {
	if len(r.CurrentKeyFaults()) > 0 && v.CountWriters(r.ID) > 0 {
		return true
	}

	own := LastResults{FailedReads: last.FailedReads}
	verification := last.Verified[r.ID]
	if verification != nil && len(verification.DamagedSnapshots) == 0 {
		own.Verified = map[string]*fsm.Job{r.ID: verification}
	}

	return own.Damage(v)[r.ID] != nil || verification != nil && len(stillDamaged(v, verification)) > 0
}
