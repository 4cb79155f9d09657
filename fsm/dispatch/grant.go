package dispatch

import (
	"slices"

	"bcm/fsm"
)

// Grants returns who may do what on a storage node. A node may use a repository of the
// storage while it works on a run that needs it. Managers may read all of them, to browse
// backups. Only the holder of a repository's lease may delete.
func Grants(v *fsm.View, storage *fsm.Node) []fsm.Grant {
	given := make(fsm.GrantSet)

	for m := range v.Nodes.By("role", fsm.RoleManager) {
		given.Add(m.ID, fsm.AnyNamespace, fsm.Fence{}, fsm.MayRead)

		// A storage may have a hundred thousand repositories. They get grants of their own only
		// when the storage has to know their quota.
		for r := range v.Repositories.By("limited", storage.ID) {
			given.Add(m.ID, r.ID, fsm.Fence{}, fsm.MayRead)
		}
	}

	if v.StateCopies().Key != nil {
		for m := range v.Nodes.By("role", fsm.RoleManager) { // the leader copies the state
			given.Add(m.ID, fsm.StateNamespace, fsm.Fence{}, fsm.MayRead, fsm.MayWrite, fsm.MayDelete)
		}
	}

	for b := range v.Backups.By("writing", storage.ID) {
		given.Add(b.Node, b.Repository, b.Fence, fsm.MayRead, fsm.MayWrite)
		grantReaders(given, v, b.ID, storage.ID, b.Repository, fsm.MayRead, fsm.MayWrite)
	}

	for _, j := range v.Jobs.Walk("active", false, nil) {
		if ReadsFrom(v, j, storage.ID) {
			r, ok := v.Repositories.Get(j.Repository)
			given.Add(j.Node, j.Repository, j.Fence, permissions(j, ok && r.Primary() == storage.ID)...)
			grantReaders(given, v, j.ID, storage.ID, j.Repository, fsm.MayRead)
		}
	}

	grantVolumes(given, v, storage.ID)
	grantOldVolumes(given, v, storage.ID)

	grants := given.Sorted()
	for i, g := range grants {
		if r, ok := v.Repositories.Get(g.Namespace); ok {
			grants[i].Quota = fsm.QuotaShare(v.Tables, r)
			grants[i].Since = v.UsageOf(r.ID, storage.ID).MovedHere
		}

		if v.RepositoryCopies.Count("repository", g.Namespace) == 0 {
			grants[i].Since = g.Fence // the state expects no data in the namespace
		}
	}

	return grants
}

// permissions returns what a job may do with a copy. A compromised pruner must not reach the secondary ones.
func permissions(j *fsm.Job, isPrimary bool) []fsm.Permission {
	if !isPrimary {
		return []fsm.Permission{fsm.MayRead}
	}

	return fsm.JobRules[j.Kind].Permissions
}

// ReadsFrom reports whether a job reads from a storage: from the one that the job names,
// otherwise from any that has the repository.
func ReadsFrom(v *fsm.View, j *fsm.Job, storage string) bool {
	if len(fsm.JobRules[j.Kind].Permissions) == 0 {
		return false
	}
	if j.Storage != "" {
		return j.Storage == storage
	}

	r, ok := v.Repositories.Get(j.Repository)
	readsOldCopies := readsLeftovers(j) || j.IsCheck // a check reads their deleted data

	return ok && (slices.Contains(r.Storages, storage) || readsOldCopies && v.UsageOf(r.ID, storage).Old)
}

// Reclaims returns the old copies that a storage need not keep.
func Reclaims(v *fsm.View, storage string) (all []fsm.Reclaim) {
	for u := range v.Usages.By("old", storage) {
		if u.Reclaimed(v.Epoch()) {
			ready := u.DueForDeletion() && v.PurgeVerdict(&u.CopyUsage, v.At).Permits()
			all = append(all, fsm.Reclaim{
				Repository: u.Repository,
				Fence:      u.Reclaim,
				Delete:     ready,
			})
		}
	}

	return all
}
