package placement

import "bcm/fsm"

// A refill copies a repository back to its primary storage, after that storage has lost data or was put
// back to an older image. Nothing may write to the repository meanwhile, on disks and in buckets alike:
//
//   - A backup that finds no repository would create one, whose keys don't open the older backups.
//   - The engine would ignore an index that is written now, once the refill brings back later indexes.

// RefillWait returns why a backup or job that writes must wait for a refill, or the zero value.
func RefillWait(v *fsm.View, repository string) Wait {
	r, ok := v.Repositories.Get(repository)
	if !ok {
		return Wait{}
	}

	source := fsm.RefillSource(v.Tables, r)
	for j := range v.Jobs.By("open", r.ID) {
		fetches := j.Kind == fsm.CopyJob && !j.Repair && j.Status.Live()
		if fetches && j.RequestedNode == r.Primary() {
			source = j.Storage
		}
	}

	if source == "" {
		return mergeWait(v, r)
	}

	what := "the data of repository " + r.Name
	if w := unavailability(v, source, what); w.Text != "" {
		return w
	}

	return waitf("%s is getting %s back from %s", v.NodeName(r.Primary()), what, v.NodeName(source))
}

// mergeWait lets writers wait for the first attempt to merge each copy. They don't wait for a storage that
// is down, since a state is often restored after storages were lost.
func mergeWait(v *fsm.View, r *fsm.Repository) Wait {
	for _, u := range v.UnmergedCopies(fsm.AllVolumes(v.Tables, r)...) {
		if u.MergeError == "" && fsm.IsVolumeAvailable(v.Tables, u.Storage) {
			return waitf("newer backups are first looked for on %s", v.NodeName(u.Storage))
		}
	}

	return Wait{}
}
