package model

import (
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Object identifies an object by kind, id and name.
type Object struct {
	// Plural noun as in API paths, such as users
	Kind string `json:"kind"`

	ID   string `json:"id"`
	Name string `json:"name"`
}

// ObjectOf returns an [Object].
func ObjectOf(kind, id, name string) Object { return Object{kind, id, name} }

// nameOrID returns the name of the row with an id, or the id if the row no longer exists.
func nameOrID[T any](t table.Table[T], id string, name func(*T) string) string {
	if row, ok := t.Get(id); ok {
		return name(row)
	}
	return id
}

// NodeName returns the name of a node, also of a removed one.
func NodeName(v *fsm.View, id string) string {
	return fsm.NameOf(v.Tombstones, v.Nodes, id)
}

// NodeNames returns the names of nodes.
func NodeNames(v *fsm.View, ids []string) []string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, NodeName(v, id))
	}
	return names
}

// CurrentStorageNames returns the names of the storages that now serve the data written to the given ones.
// They differ if a storage in a bucket was replaced.
func CurrentStorageNames(v *fsm.View, ids []string) []string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, NodeName(v, v.CurrentStorage(id)))
	}

	return names
}

// ClientName returns the name of a client, also of a removed one.
func ClientName(v *fsm.View, id string) string {
	return fsm.NameOf(v.Tombstones, v.Clients, id)
}

// TaskName returns the name of a task, also of a removed one.
func TaskName(v *fsm.View, id string) string {
	return fsm.NameOf(v.Tombstones, v.Tasks, id)
}

// UserName returns the name of a user.
func UserName(v *fsm.View, id string) string {
	return nameOrID(v.Users, id, func(u *fsm.User) string { return u.Name })
}

// GroupNames returns the names of groups.
func GroupNames(v *fsm.View, ids []string) []string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, nameOrID(v.Groups, id, func(g *fsm.Group) string { return g.Name }))
	}
	return names
}

// RepositoryName returns the name of a repository.
func RepositoryName(v *fsm.View, id string) string {
	return nameOrID(v.Repositories, id, func(r *fsm.Repository) string { return r.Name })
}

// ScheduleName returns the name of a schedule.
func ScheduleName(v *fsm.View, id string) string {
	return nameOrID(v.Schedules, id, func(s *fsm.Schedule) string { return s.Name })
}

// MatchedIDs returns the ids of all objects, existing or removed, whose id or name is ref.
func MatchedIDs[T any](v *fsm.View, t table.Table[T], ref string) (ids []string) {
	if row, ok := t.Find(ref); ok {
		ids = append(ids, t.Meta(row).ID)
	} else if fsm.NameOf(v.Tombstones, t, ref) != ref {
		ids = append(ids, ref)
	}

	for removed := range v.Tombstones.By(table.NameIndex, ref) {
		if removed.Object.Noun == t.Name() {
			ids = append(ids, removed.Object.ID)
		}
	}

	return ids
}

// TaskNodeNames returns the names of the nodes that may run a task. Removed nodes are marked, because a
// new node with the same name does not take their place.
func TaskNodeNames(v *fsm.View, t *fsm.Task) []string {
	names := NodeNames(v, t.Nodes)
	for i, id := range t.Nodes {
		if !v.Nodes.Has(id) {
			names[i] += " (removed)"
		}
	}

	return names
}

// idsLike returns the ids of the present and the removed objects whose name contains q.
func idsLike[T any](v *fsm.View, t table.Table[T], q string) map[string]bool {
	ids := IDsMatching(t, q, func(row *T) string { return t.Meta(row).ID }, t.Label)
	for removed := range v.Tombstones.All() {
		if removed.Object.Noun == t.Name() && AnyContains(q, removed.Object.Name) {
			ids[removed.Object.ID] = true
		}
	}

	return ids
}

// IDsMatching returns the ids of the rows whose name contains q. With them, a search for a name
// also finds the objects that refer to it.
func IDsMatching[T any](t table.Table[T], q string, id, name func(*T) string) map[string]bool {
	ids := make(map[string]bool)
	for row := range t.All() {
		if strings.Contains(strings.ToLower(name(row)), q) {
			ids[id(row)] = true
		}
	}

	return ids
}

// ClientsLike returns the ids of the clients whose name contains q, or one of whose labels contains KEY=VALUE.
func ClientsLike(v *fsm.View, q string) map[string]bool {
	ids := idsLike(v, v.Clients, q)
	if !strings.Contains(q, "=") {
		return ids
	}

	for c := range v.Clients.All() {
		for key, value := range c.Labels {
			if AnyContains(q, key+"="+value) {
				ids[c.ID] = true
			}
		}
	}

	return ids
}

// TasksLike returns the ids of the tasks whose name contains q.
func TasksLike(v *fsm.View, q string) map[string]bool {
	return idsLike(v, v.Tasks, q)
}

// NodesLike returns the ids of the nodes whose name contains q.
func NodesLike(v *fsm.View, q string) map[string]bool {
	return idsLike(v, v.Nodes, q)
}

// AnyContains reports whether one of the names contains q. Rows of servers have names instead of
// ids.
func AnyContains(q string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(strings.ToLower(name), q) })
}
