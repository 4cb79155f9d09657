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

	runs := false // whether the orders of all running backups may differ
	known := v.Epoch() == old.Epoch() && unchanged(old.Nodes, v.Nodes, func(was, is *grid.Node) bool {
		if was != nil &&
			is != nil &&
			was.Name == is.Name &&
			was.Addresses == is.Addresses &&
			slices.Equal(was.Roles, is.Roles) &&
			was.Understands == is.Understands {
			return true
		}

		has := func(role string) bool { return was != nil && was.Has(role) || is != nil && is.Has(role) }
		id := cmp.Or(is, was).ID
		nodes[id] = true
		if s, ok := v.Servers.Get(id); ok {
			nodes[s.Carrier] = true
		}

		runs = runs || has(grid.RoleStorage)
		return !has(grid.RoleManager) // which all nodes know
	}) && unchanged(old.Servers, v.Servers, func(was, is *sesamstate.SesamServer) bool {
		for _, s := range []*sesamstate.SesamServer{was, is} {
			if s != nil {
				nodes[s.Carrier] = true
			}
		}

		return true
	}) && unchanged(old.Backups, v.Backups, func(was, is *catalog.Backup) bool {
		for _, b := range []*catalog.Backup{was, is} {
			if b != nil && b.Status.Live() {
				nodes[b.Node] = true
			}
		}

		return true
	})
	if !known {
		return nil, true
	}

	if runs ||
		!onlyNew(old.Tasks, v.Tasks) ||
		!onlyNew(old.Clients, v.Clients) ||
		!onlyNew(old.Repositories, v.Repositories) {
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

// onlyNew reports whether all rows of an older table are unchanged in the newer one.
func onlyNew[T any](old, t fsm.Table[T]) bool {
	return unchanged(old, t, func(was, _ *T) bool { return was == nil })
}

// sameGrants reports whether nothing that the grants of a storage depend on has changed
// since an older view. It returns false when in doubt.
func sameGrants(old, v *fsm.View, storage *grid.Node) bool {
	touching := func(view *fsm.View, j *catalog.Job) bool {
		return j != nil && j.Status.Live() && dispatch.ReadsFrom(view, j, storage.ID)
	}

	return unchanged(old.Backups, v.Backups, func(was, is *catalog.Backup) bool {
		writes := func(b *catalog.Backup) bool {
			return b != nil && b.Status.Live() && slices.Contains(b.Storages, storage.ID)
		}
		return writes(was) == writes(is) && (was == nil || is == nil || was.Fence == is.Fence)
	}) &&
		unchanged(old.Jobs, v.Jobs, func(was, is *catalog.Job) bool {
			return touching(old, was) == touching(v, is) && (was == nil || is == nil || was.Fence == is.Fence)
		}) &&
		unchanged(old.Repositories, v.Repositories, func(was, is *catalog.Repository) bool {
			has := func(r *catalog.Repository) bool { return r != nil && slices.Contains(r.Storages, storage.ID) }
			switch {
			case !has(was) && !has(is):
				return true
			case storage.Understands >= fsm.AnyNamespaceSince &&
				(was == nil || was.Quota == 0) &&
				(is == nil || is.Quota == 0):
				return has(was) == has(is) || v.Jobs.Count("open", cmp.Or(is, was).ID) == 0
			}

			return was != nil && is != nil && slices.Equal(was.Storages, is.Storages) && was.Quota == is.Quota
		}) &&
		unchanged(old.RepositoryCopies, v.RepositoryCopies, func(was, is *catalog.RepositoryCopy) bool {
			if was != nil && is != nil {
				return true
			}
			r, ok := v.Repositories.Get(cmp.Or(is, was).Repository)
			return !ok || !slices.Contains(r.Storages, storage.ID)
		}) &&
		unchanged(old.Settings, v.Settings, func(was, is *fsm.Setting) bool {
			return cmp.Or(is, was).ID != fsm.StateCopiesSetting
		})
}

// unchanged reports whether same holds for every row that differs between two tables. It
// returns false when the differences are not known.
func unchanged[T any](old, t fsm.Table[T], same func(was, is *T) bool) bool {
	changes, ok := t.Changes(old)
	if !ok {
		return false
	}

	for was, is := range changes {
		if !same(was, is) {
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

	return unchanged(old.Usages, v.Usages, func(was, is *catalog.Usage) bool { return !oldHere(was) && !oldHere(is) })
}
