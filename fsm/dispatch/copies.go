package dispatch

import (
	"slices"

	"bcm/fsm"
)

// readsAnyCopy reports whether a job may take each blob from any copy. A verification judges one copy,
// and each storage has its own past. A prune reads other copies only to salvage lost packs.
func readsAnyCopy(j *fsm.Job) bool {
	reads := j.Kind == fsm.RestoreJob || j.Kind == fsm.DrillJob || j.Kind == fsm.PruneJob
	return reads && j.Storage == "" && j.AsOf == 0
}

// wantedBackup returns the backup that a job reads, nil if the cluster doesn't know it or its replicas.
func wantedBackup(v *fsm.View, j *fsm.Job) *fsm.Backup {
	if b, ok := v.Backups.Get(j.Backup); ok {
		return b
	}

	for b := range v.BackupsIn(j.Repository) {
		if b.Snapshot == j.Snapshot && !mayBeOnUnmergedCopy(v, b) {
			return b
		}
	}

	return nil
}

// mayBeOnUnmergedCopy reports whether a backup seems to be out of reach, but a copy may have fetched it after the
// restored state was saved.
func mayBeOnUnmergedCopy(v *fsm.View, b *fsm.Backup) bool {
	r, ok := v.Repositories.Get(b.Repository)
	return ok && v.AwaitedStorage(b) != "" && len(v.UnmergedCopies(r)) > 0
}

// readableLeftovers returns the available storages whose leftovers of a volume may serve a backup. Without a backup,
// any leftover does if no other copy is available: after the loss of a site, people need to see what is left.
func readableLeftovers(v *fsm.View, volume *fsm.Repository, wanted *fsm.Backup) (storages []string) {
	isAvailable := func(id string) bool { return fsm.IsVolumeAvailable(v.Tables, id) }
	if wanted != nil || slices.ContainsFunc(StoragesWithData(v, volume), isAvailable) {
		return v.LeftoversWith(volume, wanted)
	}

	for _, c := range v.Leftovers(volume) {
		if c.IsAvailable() {
			storages = append(storages, c.Storage)
		}
	}

	return storages
}

// readsLeftovers reports whether a job may read leftovers too. A drill must not pass thanks to an old copy.
func readsLeftovers(j *fsm.Job) bool { return j.Kind == fsm.RestoreJob && readsAnyCopy(j) }

// StoragesForJob is like [StoragesWithData], but adds the leftovers from which a restore can read its backup.
func StoragesForJob(v *fsm.View, r *fsm.Repository, j *fsm.Job) []string {
	if !readsLeftovers(j) {
		return withoutLagging(v, j, StoragesWithData(v, r))
	}

	return append(StoragesWithData(v, r), readableLeftovers(v, r, wantedBackup(v, j))...)
}

// withoutLagging keeps a verification from the copies that have yet to fetch its backups, unless there is no other.
// It would report these backups as damaged.
func withoutLagging(v *fsm.View, j *fsm.Job, storages []string) []string {
	r, ok := v.Repositories.Get(j.Repository)
	if !ok || j.Kind != fsm.VerifyJob {
		return storages
	}

	wanted, _ := v.Backups.Get(j.Backup)
	lags := func(id string) bool { return id != r.Primary() && isBehind(v, r, id, "", wanted) }
	if others := slices.DeleteFunc(slices.Clone(storages), lags); len(others) > 0 {
		return others
	}

	return storages
}

// addCopies lets the reader of a backup use all copies of all volumes. The access and the backup may be nil.
func addCopies(v *fsm.View, a *fsm.RepositoryAccess, wanted *fsm.Backup, withLeftovers bool) {
	if a == nil || len(a.Storages) == 0 {
		return
	}

	a.Copies = copiesOf(v, a.Namespace, a.Storages[0].ID, wanted, withLeftovers)
	for _, volume := range a.Volumes {
		a.Copies = append(a.Copies, copiesOf(v, volume.Namespace, volume.Storage.ID, wanted, withLeftovers)...)
	}
}

// trustUnmergedCopies lets the restore of an unlisted snapshot rely on the copies that may have more than the state
// knows. Just after a recovery, a destroyed primary still counts as online, and the restore would wait for it.
func trustUnmergedCopies(v *fsm.View, a *fsm.RepositoryAccess, j *fsm.Job) {
	if a == nil || j.Kind != fsm.RestoreJob || wantedBackup(v, j) != nil {
		return
	}

	for i, c := range a.Copies {
		volume, ok := v.Repositories.Get(c.Namespace)
		if ok && v.CopyOn(volume, c.Storage.ID).IsUnmerged() {
			a.Copies[i].Behind = false
		}
	}
}

// copiesOf returns the copies of a volume in the order in which they are read, nil if there is only one.
func copiesOf(v *fsm.View, namespace, chosen string, wanted *fsm.Backup, withLeftovers bool) (all []fsm.CopyAccess) {
	volume, _ := v.Repositories.Get(namespace)
	ids := readableStorages(v, namespace, "")
	for _, c := range v.Leftovers(volume) {
		isReadable := slices.Contains(readableLeftovers(v, volume, wanted), c.Storage)
		if withLeftovers && (c.Storage == chosen || isReadable) {
			ids = append(ids, c.Storage)
		}
	}

	for _, id := range ids {
		n, ok := v.Nodes.Get(id)
		if ok && n.Addresses.Storage != "" {
			all = append(all, fsm.CopyAccess{
				Namespace: namespace,
				Storage:   fsm.Peer{ID: id, Address: n.Addresses.Storage},
				Behind:    isBehind(v, volume, id, chosen, wanted),
			})
		}
	}
	if len(all) < 2 {
		return nil
	}

	rank := func(c fsm.CopyAccess) int {
		switch {
		case c.Behind:
			return 4
		case isLeftover(v, c):
			return 3
		case c.Storage.ID == chosen:
			return 0
		case isInBucket(v, c.Storage.ID) || !fsm.IsVolumeAvailable(v.Tables, c.Storage.ID):
			return 2
		}

		return 1
	}

	slices.SortStableFunc(all, func(a, b fsm.CopyAccess) int { return rank(a) - rank(b) })
	return all
}

// isLeftover reports whether a copy must not come first: data that the first copy lacks counts as damage.
func isLeftover(v *fsm.View, c fsm.CopyAccess) bool {
	volume, ok := v.Repositories.Get(c.Namespace)
	return ok && v.CopyOn(volume, c.Storage.ID).IsLeftover()
}

// isBehind reports whether a copy may lack a backup that another one has. Without a backup, the chosen
// storage must do: after the loss of a site, people need to see what is left.
func isBehind(v *fsm.View, volume *fsm.Repository, storage, chosen string, wanted *fsm.Backup) bool {
	switch {
	case storage == volume.Primary():
		return fsm.IsVolumeAvailable(v.Tables, fsm.RefillSource(v.Tables, volume))
	case v.HasCompleteCopy(volume, storage):
		return false
	case wanted == nil:
		return storage != chosen && !slices.Contains(readableLeftovers(v, volume, nil), storage)
	}

	return !v.CopyOn(volume, storage).HasReceived(wanted)
}

// PreferNear lets a node read the copies at its own site first, and equally near ones at once. That concerns only
// working disks that have the wanted data. The access may be nil, and the reader is an id or a name.
func PreferNear(v *fsm.View, a *fsm.RepositoryAccess, reader string) {
	node, ok := v.Nodes.Find(reader)
	if a == nil || !ok {
		return
	}

	siteOf := func(c fsm.CopyAccess) (site string, serves bool) {
		n, _ := v.Nodes.Get(c.Storage.ID)
		return n.Site, !c.Behind && !isLeftover(v, c) && !n.InBucket() && n.Serves() && !n.Sick && !n.IsUnreachable()
	}

	var near, far []fsm.CopyAccess
	for _, c := range a.Copies {
		site, serves := siteOf(c)
		if serves && site == node.Site {
			near = append(near, c)
		} else {
			far = append(far, c)
		}
	}

	a.Copies = append(near, far...)
	for i, c := range a.Copies {
		first := slices.IndexFunc(a.Copies, func(other fsm.CopyAccess) bool { return other.Namespace == c.Namespace })
		firstSite, _ := siteOf(a.Copies[first])
		site, serves := siteOf(c)
		a.Copies[i].Shares = i > first && serves && (site == node.Site) == (firstSite == node.Site)
	}
}
