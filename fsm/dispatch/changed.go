package dispatch

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// NodesWithChangedOrders returns the ids of the nodes whose orders may differ from those in an older view.
// If all is true, the orders of every node may differ. Thousands of nodes wait for orders, so a
// change must not make all of them work out theirs.
func NodesWithChangedOrders(old, v *fsm.View) (nodes map[string]bool, all bool) {
	nodes = make(map[string]bool)
	for _, view := range []*fsm.View{old, v} {
		for _, j := range view.Jobs.Walk("active", false, nil) {
			nodes[j.Node] = true // the orders of jobs depend on many other rows
		}

		markDivisions(view, nodes)
	}

	if v.Epoch() != old.Epoch() || v.Version() != old.Version() || !sameZone(old, v) {
		return nil, true
	}

	storageChanged, all := markChangedNodes(old, v, nodes)
	if all || !markMonitors(old, v, nodes) || !markBackupNodes(old, v, nodes) {
		return nil, true
	}

	onlyAdditions := onlyAdded(old.Tasks, v.Tasks) &&
		onlyAdded(old.Clients, v.Clients) &&
		onlyAdded(old.Repositories, v.Repositories)
	if storageChanged || !onlyAdditions || !sameRefills(old, v) {
		for _, b := range v.Backups.Walk("active", false, nil) {
			nodes[b.Node] = true
		}
	}

	if !markVolumes(old, v, nodes) {
		return nil, true
	}

	markOwners(old, v, nodes)

	for _, n := range v.AllStorages() {
		isSame := func() bool { return sameGrants(old, v, n) && sameReclaims(old, v, n) && samePermits(old, v, n) }
		if !nodes[n.ID] && !isSame() {
			nodes[n.ID] = true
		}
	}

	return nodes, false
}

// sameZone reports whether the grid's time zone, which the monitors of servers get, is unchanged.
func sameZone(old, v *fsm.View) bool {
	before, _ := old.Settings.Get(fsm.ZoneSetting)
	after, _ := v.Settings.Get(fsm.ZoneSetting)

	return before == after
}

// sameRefills reports whether the same storages are getting repositories back in both views.
func sameRefills(old, v *fsm.View) bool {
	source := func(c *fsm.RepositoryCopy) string {
		if c == nil {
			return ""
		}
		return c.RefillFrom
	}

	return everyChange(old.RepositoryCopies, v.RepositoryCopies, func(before, after *fsm.RepositoryCopy) bool {
		return source(before) == source(after)
	})
}

// markOwners adds the nodes that have won or lost a bucket, or own it under another fence.
func markOwners(old, v *fsm.View, nodes map[string]bool) {
	if v.Buckets.Same(old.Buckets) {
		return
	}

	for n := range v.Nodes.By("role", fsm.RoleStorage) {
		before, after := Ownership(old, n.ID), Ownership(v, n.ID)
		if (before == nil) != (after == nil) || before != nil && *before != *after {
			nodes[n.ID] = true
		}
	}
}

// markDivisions adds the coordinators and readers of divided runs, whose orders depend on many rows.
func markDivisions(v *fsm.View, nodes map[string]bool) {
	for _, d := range v.Divisions.Walk("open", false, nil) {
		nodes[d.Node] = true
		for _, r := range d.ActiveReaders() {
			nodes[r.Node] = true
		}
	}
}

// markChangedNodes adds the changed nodes, and the monitors of changed servers, to nodes. It
// reports whether a storage has changed, which affects all running backups, and whether the orders
// of all nodes may differ.
func markChangedNodes(old, v *fsm.View, nodes map[string]bool) (storageChanged, all bool) {
	limited := everyChange(old.Nodes, v.Nodes, func(before, after *fsm.Node) bool {
		if before != nil && after != nil && sameInOrders(before, after) {
			return true
		}

		id := cmp.Or(after, before).ID
		nodes[id] = true
		if s, ok := v.Servers.Get(id); ok {
			markWatchers(s, nodes)
		}

		storageChanged = storageChanged || eitherHas(before, after, fsm.RoleStorage)

		return !eitherHas(before, after, fsm.RoleManager) // all nodes know the managers
	})

	return storageChanged, !limited
}

// sameInOrders reports whether two rows of a node agree in the fields that orders depend on.
func sameInOrders(a, b *fsm.Node) bool {
	return a.Name == b.Name &&
		a.Addresses == b.Addresses &&
		(a.Mode == b.Mode || !a.Has(fsm.RoleSesam)) &&
		a.Understands == b.Understands &&
		a.Removable.Wanted == b.Removable.Wanted &&
		slices.Equal(a.Roles, b.Roles)
}

// eitherHas reports whether one of two nodes has the role. Both may be nil.
func eitherHas(a, b *fsm.Node, role string) bool {
	return (a != nil && a.Has(role)) || (b != nil && b.Has(role))
}

// markMonitors adds the nodes that monitor changed servers. It returns false when the changes are
// not known.
func markMonitors(old, v *fsm.View, nodes map[string]bool) bool {
	return everyChange(old.Servers, v.Servers, func(before, after *fsm.SesamServer) bool {
		for _, s := range []*fsm.SesamServer{before, after} {
			if s != nil {
				markWatchers(s, nodes)
			}
		}

		return true
	})
}

// markWatchers adds the nodes whose orders have a server.
func markWatchers(s *fsm.SesamServer, nodes map[string]bool) {
	nodes[s.Monitor] = true
	for _, r := range s.FailedRoutes {
		nodes[r.Manager] = true
	}
}

// markBackupNodes adds the nodes that run changed backups, or write to the repository of one that is stored. It
// returns false when the changes are not known.
func markBackupNodes(old, v *fsm.View, nodes map[string]bool) bool {
	return everyChange(old.Backups, v.Backups, func(before, after *fsm.Backup) bool {
		for _, b := range []*fsm.Backup{before, after} {
			if b != nil && b.Status.Live() {
				nodes[b.Node] = true
			}
		}

		if changed := cmp.Or(after, before); changed.Snapshot != "" { // it may be a parent, or the last backup
			for b := range v.Backups.By("written", changed.Repository) {
				nodes[b.Node] = true
			}
		}

		return true
	})
}

// onlyAdded reports whether all rows of an older table are unchanged in the newer one.
func onlyAdded[T any](old, t table.Table[T]) bool {
	return everyChange(old, t, func(before, _ *T) bool { return before == nil })
}

// sameGrants reports whether nothing that the grants of a storage depend on has changed
// since an older view. It returns false when in doubt.
func sameGrants(old, v *fsm.View, storage *fsm.Node) bool {
	sameCopies := func(before, after *fsm.RepositoryCopy) bool {
		if before != nil && after != nil {
			return true
		}

		r, ok := v.Repositories.Get(cmp.Or(after, before).Repository)

		return !ok || !slices.Contains(r.Storages, storage.ID)
	}

	otherSetting := func(before, after *fsm.Setting) bool {
		return cmp.Or(after, before).ID != fsm.StateCopiesSetting
	}

	return sameWriters(old, v, storage) &&
		sameReaders(old, v, storage) &&
		sameDivisions(old, v, storage) &&
		sameRepositories(old, v, storage) &&
		everyChange(old.RepositoryCopies, v.RepositoryCopies, sameCopies) &&
		everyChange(old.Settings, v.Settings, otherSetting)
}

// sameWriters reports whether the same attempts of backups write to a storage in both views.
func sameWriters(old, v *fsm.View, storage *fsm.Node) bool {
	writes := func(b *fsm.Backup) bool {
		return b != nil && b.Status.Live() && slices.Contains(b.Storages, storage.ID)
	}

	return everyChange(old.Backups, v.Backups, func(before, after *fsm.Backup) bool {
		reassigned := before != nil && after != nil && before.Fence != after.Fence

		return writes(before) == writes(after) && !reassigned
	})
}

// sameReaders reports whether the same attempts of jobs read from a storage in both views.
func sameReaders(old, v *fsm.View, storage *fsm.Node) bool {
	reads := func(view *fsm.View, j *fsm.Job) bool {
		return j != nil && j.Status.Live() && ReadsFrom(view, j, storage.ID)
	}

	return everyChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) bool {
		reassigned := before != nil && after != nil && before.Fence != after.Fence

		return reads(old, before) == reads(v, after) && !reassigned
	})
}

// sameDivisions reports whether the same readers of divided runs use a storage in both views.
func sameDivisions(old, v *fsm.View, storage *fsm.Node) bool {
	readers := func(view *fsm.View, d *fsm.Division) []*fsm.Reader {
		if d == nil || !readersUse(view, d, storage.ID) {
			return nil
		}
		return d.ActiveReaders()
	}

	sameOrder := func(a, b *fsm.Reader) bool { return a.Node == b.Node && a.Fence == b.Fence }

	return everyChange(old.Divisions, v.Divisions, func(before, after *fsm.Division) bool {
		return slices.EqualFunc(readers(old, before), readers(v, after), sameOrder)
	})
}

// sameRepositories reports whether no change of a repository affects the grants of a storage.
func sameRepositories(old, v *fsm.View, storage *fsm.Node) bool {
	stored := func(r *fsm.Repository) bool { return r != nil && slices.Contains(r.Storages, storage.ID) }
	unlimited := func(r *fsm.Repository) bool { return r == nil || r.Quota == 0 }

	return everyChange(old.Repositories, v.Repositories, func(before, after *fsm.Repository) bool {
		switch {
		case !stored(before) && !stored(after):
			return true
		case unlimited(before) && unlimited(after):
			return stored(before) == stored(after) || v.Jobs.Count("open", cmp.Or(after, before).ID) == 0
		case before == nil || after == nil:
			return false
		}

		return slices.Equal(before.Storages, after.Storages) && before.Quota == after.Quota
	})
}

// everyChange reports whether same returns true for every row that differs between two tables. It
// returns false when the differences are not known.
func everyChange[T any](old, t table.Table[T], same func(before, after *T) bool) bool {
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

// sameReclaims is like sameGrants, for the old copies that a storage may delete.
func sameReclaims(old, v *fsm.View, storage *fsm.Node) bool {
	if v.Usages.Count("due", storage.ID) > 0 {
		return false // their deletion depends on many other rows
	}

	oldHere := func(u *fsm.RepositoryUsage) bool { return u != nil && u.Old && u.Storage == storage.ID }

	return everyChange(old.Usages, v.Usages, func(before, after *fsm.RepositoryUsage) bool {
		return !oldHere(before) && !oldHere(after)
	})
}

// markVolumes adds the nodes that store or back up a repository with further volumes, if any row
// about this repository has changed. Their grants, quotas and sources depend on all of its volumes.
// It returns false when the changes are not known.
func markVolumes(old, v *fsm.View, nodes map[string]bool) bool {
	if !fsm.VolumesExist(v.Tables) {
		return true
	}

	mark := func(namespace string) bool {
		markRepository(old, namespace, nodes)
		markRepository(v, namespace, nodes)

		return true
	}

	return everyChange(old.Repositories, v.Repositories, func(before, after *fsm.Repository) bool {
		return mark(cmp.Or(after, before).ID)
	}) && everyChange(old.RepositoryCopies, v.RepositoryCopies, func(before, after *fsm.RepositoryCopy) bool {
		return mark(cmp.Or(after, before).Repository)
	}) && everyChange(old.Usages, v.Usages, func(before, after *fsm.RepositoryUsage) bool {
		return mark(cmp.Or(after, before).Repository)
	}) && everyChange(old.Backups, v.Backups, func(before, after *fsm.Backup) bool {
		return mark(cmp.Or(after, before).Repository)
	}) && everyChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) bool {
		return mark(cmp.Or(after, before).Repository)
	}) && everyChange(old.Divisions, v.Divisions, func(before, after *fsm.Division) bool {
		return mark(repositoryOfRun(v, cmp.Or(after, before).ID))
	})
}

// markRepository adds the storages and the backups' nodes of the repository to which a namespace
// belongs, if it has further volumes.
func markRepository(v *fsm.View, namespace string, nodes map[string]bool) {
	r, ok := v.Repositories.Get(v.WholeRepository(namespace))
	if !ok || len(r.Volumes) == 0 {
		return
	}

	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		for _, storage := range volume.Storages {
			nodes[storage] = true
		}
		for u := range v.Usages.By("repository", volume.ID) { // restores read old copies too
			nodes[u.Storage] = true
		}
	}

	for b := range v.Backups.By("written", r.ID) {
		nodes[b.Node] = true
	}
}

// repositoryOfRun returns the id of the repository of a backup or a job, "" if there is none.
func repositoryOfRun(v *fsm.View, id string) string {
	if b, ok := v.Backups.Get(id); ok {
		return b.Repository
	}
	if j, ok := v.Jobs.Get(id); ok {
		return j.Repository
	}

	return ""
}
