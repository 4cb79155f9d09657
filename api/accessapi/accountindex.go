package accessapi

import (
	"iter"
	"slices"
	"sync/atomic"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// viewResult is a value that all rows of a list need, and that takes too long to compute for each.
type viewResult[T any] struct {
	index uint64
	value T
}

// oncePerView caches the result of compute, by its type. The caller must not modify it.
func oncePerView[T any](v *fsm.View, compute func() T) T {
	cache := fsm.Cache[atomic.Pointer[viewResult[T]]](v)
	if cache == nil {
		return compute()
	}

	known := cache.Load()
	if known == nil || known.index != v.Index {
		known = &viewResult[T]{v.Index, compute()}
		cache.Store(known)
	}

	return known.value
}

// foreignUsers yields the users that only servers have. Finding them takes a look at every account.
func foreignUsers(v *fsm.View) iter.Seq[*fsm.User] {
	return slices.Values(oncePerView(v, func() []*fsm.User {
		return slices.Collect(model.AllForeign(fsm.ServerUser, model.ForeignUser)(v))
	}))
}

type objectKey struct {
	server string
	kind   fsm.RemoteKind
	name   string
}

// openSteps returns the differences of all managed servers.
func openSteps(v *fsm.View) map[objectKey]*fsm.Step {
	return oncePerView(v, func() map[objectKey]*fsm.Step {
		all := make(map[objectKey]*fsm.Step)
		for s := range v.Servers.By("mode", string(fsm.Managed)) {
			steps := sesamsync.Differences(v, s)
			for i := range steps {
				all[objectKey{s.ID, steps[i].Kind, steps[i].Name}] = &steps[i]
			}
		}

		return all
	})
}

// groupRows remembers which row of the list of groups shows a group of a server.
type groupRows map[objectKey]string

// of returns the folded name of the row.
func (rows groupRows) of(v *fsm.View, server, group string) string {
	key := objectKey{server, fsm.ServerGroup, group}
	if rows[key] == "" {
		if g, ok := sesamsync.GroupOn(v.Tables, server, group); ok {
			group = g.Name
		}
		rows[key] = fsm.FoldName(group)
	}

	return rows[key]
}

// serverMembers has the folded names of accounts by the row of their group.
type serverMembers map[string]map[string]bool

func findServerMembers(v *fsm.View) serverMembers {
	all, rows := serverMembers{}, groupRows{}
	for m := range v.RemoteObjects.By("kind", string(fsm.ServerUser)) {
		if !model.IsListed(v, m) {
			continue
		}

		for _, group := range m.Facts.Groups {
			row := rows.of(v, m.Server, group)
			if all[row] == nil {
				all[row] = make(map[string]bool)
			}
			all[row][fsm.FoldName(m.Name)] = true
		}
	}

	return all
}

// countMembers returns the number of the cluster's users who have a group anywhere. For a group that only servers
// have, it counts their accounts.
func countMembers(v *fsm.View, g *fsm.Group) int {
	if v.Groups.Has(g.ID) {
		onServers := oncePerView(v, func() accountMembers { return findAccountMembers(v) })
		return v.Users.Count("group", g.ID) + onServers[g.ID]
	}

	row := groupRows{}.of(v, model.ServerOf(g.ID), g.Name)
	return len(oncePerView(v, func() serverMembers { return findServerMembers(v) })[row])
}

// accountMembers counts, by the id of a group, the users who have it only on servers.
type accountMembers map[string]int

func findAccountMembers(v *fsm.View) accountMembers {
	all := accountMembers{}
	for u := range v.Users.All() {
		var ids []string
		for _, a := range u.Accounts {
			ids = append(ids, fsm.Without(a.Groups, ids)...)
		}
		for _, id := range fsm.Without(ids, u.Groups) {
			all[id]++
		}
	}

	return all
}
