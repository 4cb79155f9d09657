package orderdiff

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/dispatch"
	"bcm/fsm/grid"
	"bcm/fsm/sesamstate"
)

// Changed returns the ids of the nodes whose orders may differ from those in an older view.
// If all is true, the orders of every node may differ. Thousands of nodes wait for orders, so a
// change must not make all of them work out theirs.
func Changed(old, v *fsm.View) (nodes map[string]bool, all bool) {
	nodes = make(map[string]bool)
	for _, view := range []*fsm.View{old, v} {
		for _, j := range view.Jobs.Walk("active", false, nil) {
			nodes[j.Node] = true // the orders of jobs depend on many other rows
		}
	}

	allBackups := false // whether the orders of all running backups may differ
	known := v.Epoch() == old.Epoch() && allChangesHarmless(old.Nodes, v.Nodes, func(before, after *grid.Node) bool {
		if before != nil &&
			after != nil &&
			before.Name == after.Name &&
			before.Addresses == after.Addresses &&
			slices.Equal(before.Roles, after.Roles) &&
			before.Understands == after.Understands {
			return true
		}

		has := func(role string) bool { return before != nil && before.Has(role) || after != nil && after.Has(role) }
		id := cmp.Or(after, before).ID
		nodes[id] = true
		if s, ok := v.Servers.Get(id); ok {
			nodes[s.Carrier] = true
		}

		allBackups = allBackups || has(grid.RoleStorage)
		return !has(grid.RoleManager) // which all nodes know
	}) && allChangesHarmless(old.Servers, v.Servers, func(before, after *sesamstate.SesamServer) bool {
		for _, s := range []*sesamstate.SesamServer{before, after} {
			if s != nil {
				nodes[s.Carrier] = true
			}
		}

		return true
	}) && allChangesHarmless(old.Backups, v.Backups, func(before, after *catalog.Backup) bool {
		for _, b := range []*catalog.Backup{before, after} {
			if b != nil && b.Status.Live() {
				nodes[b.Node] = true
			}
		}

		return true
	})
	if !known {
		return nil, true
	}

	if allBackups ||
		!onlyAdded(old.Tasks, v.Tasks) ||
		!onlyAdded(old.Clients, v.Clients) ||
		!onlyAdded(old.Repositories, v.Repositories) {
		for _, b := range v.Backups.Walk("active", false, nil) {
			nodes[b.Node] = true
		}
	}

	for n := range v.Nodes.By("role", grid.RoleStorage) {
		if !nodes[n.ID] && (!sameGrants(old, v, n) || !sameReleases(old, v, n)) {
			nodes[n.ID] = true
		}
	}

	return nodes, false
}

// onlyAdded reports whether all rows of an older table are unchanged in the newer one.
func onlyAdded[T any](old, t fsm.Table[T]) bool {
	return allChangesHarmless(old, t, func(before, _ *T) bool { return before == nil })
}

// sameGrants reports whether nothing that the grants of a storage depend on has changed
// since an older view. It returns false when in doubt.
func sameGrants(old, v *fsm.View, storage *grid.Node) bool {
	touching := func(view *fsm.View, j *catalog.Job) bool {
		return j != nil && j.Status.Live() && dispatch.ReadsFrom(view, j, storage.ID)
	}

	return allChangesHarmless(old.Backups, v.Backups, func(before, after *catalog.Backup) bool {
		writes := func(b *catalog.Backup) bool {
			return b != nil && b.Status.Live() && slices.Contains(b.Storages, storage.ID)
		}
		return writes(before) == writes(after) && (before == nil || after == nil || before.Fence == after.Fence)
	}) &&
		allChangesHarmless(old.Jobs, v.Jobs, func(before, after *catalog.Job) bool {
			return touching(old, before) == touching(v, after) && (before == nil || after == nil || before.Fence == after.Fence)
		}) &&
		allChangesHarmless(old.Repositories, v.Repositories, func(before, after *catalog.Repository) bool {
			has := func(r *catalog.Repository) bool { return r != nil && slices.Contains(r.Storages, storage.ID) }
			switch {
			case !has(before) && !has(after):
				return true
			case storage.Understands >= fsm.AnyNamespaceSince &&
				(before == nil || before.Quota == 0) &&
				(after == nil || after.Quota == 0):
				return has(before) == has(after) || v.Jobs.Count("open", cmp.Or(after, before).ID) == 0
			}

			return before != nil && after != nil && slices.Equal(before.Storages, after.Storages) && before.Quota == after.Quota
		}) &&
		allChangesHarmless(old.RepositoryCopies, v.RepositoryCopies, func(before, after *catalog.RepositoryCopy) bool {
			if before != nil && after != nil {
				return true
			}
			r, ok := v.Repositories.Get(cmp.Or(after, before).Repository)
			return !ok || !slices.Contains(r.Storages, storage.ID)
		}) &&
		allChangesHarmless(old.Settings, v.Settings, func(before, after *fsm.Setting) bool {
			return cmp.Or(after, before).ID != fsm.StateCopiesSetting
		})
}

// allChangesHarmless reports whether same holds for every row that differs between two tables. It
// returns false when the differences are not known.
func allChangesHarmless[T any](old, t fsm.Table[T], same func(before, after *T) bool) bool {
	changes, ok := t.Changes(old)
	if !ok {
		return false
	}

	for before, after := range changes {
		if !same(before, after) {
			return false
		}
	}

	return true
}

// sameReleases is like sameGrants, for the old copies that a storage may delete.
func sameReleases(old, v *fsm.View, storage *grid.Node) bool {
	if v.Usages.Count("due", storage.ID) > 0 {
		return false // their deletion depends on many other rows
	}

	oldHere := func(u *catalog.Usage) bool { return u != nil && u.Old && u.Storage == storage.ID }

	return allChangesHarmless(old.Usages, v.Usages, func(before, after *catalog.Usage) bool { return !oldHere(before) && !oldHere(after) })
}
