package dispatch

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Permits returns the verdicts on the deleted blobs that a storage wants to destroy.
func Permits(v *fsm.View, storage string) (all []fsm.Permit) {
	for u := range v.Usages.By("expiry", storage) {
		verdict := v.TrashVerdict(&u.CopyUsage, hourOf(v))
		all = append(all, fsm.Permit{
			Repository: u.Repository,
			Batch:      u.Expiry.Batch,
			Granted:    verdict.Permits(),
			Refused:    verdict.Refuses(),
		})
	}

	return all
}

// hourOf returns the time for verdicts. Evidence gets too old by the hour, so that not each command changes orders.
func hourOf(v *fsm.View) table.Time { return table.At(v.At.Time().Truncate(time.Hour)) }

// gateCheck returns what the check of a repository must look at.
func gateCheck(v *fsm.View, r *fsm.Repository) *fsm.GateCheck {
	check := binCheck(v, r)
	check.AsksCoverage = !v.AwaitsFormat(17)

	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		for u := range v.Usages.By("repository", volume.ID) {
			n, ok := v.Nodes.Get(u.Storage)

			switch {
			case v.AwaitsFormat(17):
				check.Lists = append(check.Lists, strings.Fields(u.Expiry.Lists)...)
			case ok && n.HasDisk() && u.HasExpiry() && !v.ReadsCaches(n.ID):
				storage := fsm.Peer{ID: n.ID, Address: n.Addresses.Storage}
				check.Trash = append(check.Trash, fsm.TrashAccess{
					Namespace: volume.ID,
					Storage:   storage,
					Batch:     u.Expiry.Batch,
				})
			}
		}
	}
	check.Lists = slices.Compact(slices.Sorted(slices.Values(check.Lists)))

	return check
}

// samePermits is like sameGrants, for [Permits].
func samePermits(old, v *fsm.View, storage *fsm.Node) bool {
	waiting := make(map[string]bool)
	for _, view := range []*fsm.View{old, v} {
		for u := range view.Usages.By("expiry", storage.ID) {
			waiting[view.WholeRepository(u.Repository)] = true
		}
	}
	if len(waiting) == 0 {
		return true
	}

	isOther := func(volume string) bool { return !waiting[v.WholeRepository(volume)] }

	return hourOf(old) == hourOf(v) &&
		v.FoundRepositories.Same(old.FoundRepositories) &&
		v.Buckets.Same(old.Buckets) &&
		onlyAdded(old.Clients, v.Clients) &&
		everyChange(old.Nodes, v.Nodes, sameForGate) &&
		everyChange(old.Repositories, v.Repositories, func(before, after *fsm.Repository) bool {
			return isOther(cmp.Or(after, before).ID)
		}) &&
		everyChange(old.RepositoryCopies, v.RepositoryCopies, func(before, after *fsm.RepositoryCopy) bool {
			return isOther(cmp.Or(after, before).Repository)
		}) &&
		everyChange(old.Usages, v.Usages, func(before, after *fsm.RepositoryUsage) bool {
			return isOther(cmp.Or(after, before).Repository)
		}) &&
		everyChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) bool {
			return isOther(cmp.Or(after, before).Repository)
		}) &&
		everyChange(old.Backups, v.Backups, func(before, after *fsm.Backup) bool {
			return isOther(cmp.Or(after, before).Repository)
		})
}

// sameForGate reports whether two rows of a node, of which one may be nil, lead to the same verdicts.
func sameForGate(a, b *fsm.Node) bool {
	if a == nil || b == nil {
		return false
	}

	return a.Serves() == b.Serves() &&
		a.Understands == b.Understands &&
		a.IsUnreachable() == b.IsUnreachable() &&
		a.Ready(fsm.RoleBackupManager) == b.Ready(fsm.RoleBackupManager)
}
