package dispatch

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// BackupAccess returns what is needed to read the data of a backup.
func BackupAccess(v *fsm.View, b *fsm.Backup) *fsm.RepositoryAccess {
	return browseAccess(v, b.Repository, "", b)
}

// RepositoryAccess returns what is needed to open a repository on one of its storages, or on any
// when storage is "".
func RepositoryAccess(v *fsm.View, repository, storage string) *fsm.RepositoryAccess {
	return browseAccess(v, repository, storage, nil)
}

func browseAccess(v *fsm.View, repository, storage string, wanted *fsm.Backup) *fsm.RepositoryAccess {
	first := repositoryAccess(v, repository, readableStorages(v, repository, storage))

	a := withVolumes(v, first, sourceChoice{use: fsm.VolumesRead, near: storage, noWait: true})
	if storage == "" {
		addCopies(v, a, wanted, true)
	}

	return a
}

// repositoryAccess returns what a node needs to open a repository on the given storages.
func repositoryAccess(v *fsm.View, repository string, storages []string) *fsm.RepositoryAccess {
	r, ok := v.Repositories.Get(repository)
	if !ok {
		return nil
	}

	a := &fsm.RepositoryAccess{
		Namespace:  r.ID,
		Sealed:     r.Password,
		Key:        r.Key,
		KeepsKeys:  true,
		HasBackups: v.HasBackups(r.ID),
	}

	for _, id := range storages {
		n, ok := v.Nodes.Get(id)
		if ok && n.Addresses.Storage != "" {
			a.Storages = append(a.Storages, fsm.Peer{ID: n.ID, Address: n.Addresses.Storage})
		}
	}

	if len(a.Storages) > 0 {
		a.KeyFault = string(r.KeyProblemOn(a.Storages[0].ID))
	}

	return a
}

// readableStorages returns the storages to read a repository from: the wanted one, or all that have
// it, those that are available first.
func readableStorages(v *fsm.View, repository, wanted string) []string {
	if wanted != "" {
		return []string{wanted}
	}

	r, ok := v.Repositories.Get(repository)
	if !ok {
		return nil
	}

	ids := StoragesWithData(v, r)
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(readRank(v, r, a), readRank(v, r, b)) })
	return ids
}

// StoragesWithData returns the storages from which a repository can be read, the primary one first.
// It leaves out those that still wait for their first copy.
func StoragesWithData(v *fsm.View, r *fsm.Repository) []string {
	// During a refill from or into a bucket, only the source is known to have the data.
	source := fsm.RefillSource(v.Tables, r)
	if slices.Contains(r.Storages, source) && (isInBucket(v, source) || isInBucket(v, r.Primary())) {
		return []string{source}
	}

	return slices.DeleteFunc(slices.Clone(r.Storages), func(id string) bool {
		return id != r.Primary() && !v.HasCompleteCopy(r, id) && !v.HasCopy(r, id)
	})
}

// readRank returns a smaller number for a storage from which a repository should rather be read. A
// degraded storage comes before an incomplete copy, which may lack the wanted backup.
func readRank(v *fsm.View, r *fsm.Repository, storage string) int {
	n, ok := v.Nodes.Get(storage)
	switch {
	case !ok || !n.Up() || n.WhyBucketUnusable() != "":
		return 3
	case !v.HasCompleteCopy(r, storage):
		return 2
	case n.IsUnreachable() || n.Sick:
		return 1
	}

	return 0
}

// isRefilling reports whether one of the storages is getting a repository back from a copy. No backup
// starts then, so this concerns only one that began before the cluster learnt of the loss.
func isRefilling(v *fsm.View, repository string, storages []string) bool {
	r, ok := v.Repositories.Get(repository)

	return ok && slices.ContainsFunc(storages, func(storage string) bool { return v.RefillFrom(r, storage) != "" })
}
