package naming

import (
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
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

// NameOrID returns the name of the row with an id, or the id if the row no longer exists.
func NameOrID[T any](t fsm.Table[T], id string, name func(*T) string) string {
	if row, ok := t.Get(id); ok {
		return name(row)
	}
	return id
}

// Node returns the name of a node, also of a removed one.
func Node(v *fsm.View, id string) string {
	return audit.NameOf(v.Tombstones, v.Nodes, id)
}

// Nodes returns the names of nodes.
func Nodes(v *fsm.View, ids []string) []string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, Node(v, id))
	}
	return names
}

// CurrentStorages returns the names of the storages that now serve the data written to the given ones.
// They differ if a storage in a bucket was replaced.
func CurrentStorages(v *fsm.View, ids []string) []string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, Node(v, v.CurrentStorage(id)))
	}

	return names
}

// Client returns the name of a client, also of a removed one.
func Client(v *fsm.View, id string) string {
	return audit.NameOf(v.Tombstones, v.Clients, id)
}

// Task returns the name of a task, also of a removed one.
func Task(v *fsm.View, id string) string {
	return audit.NameOf(v.Tombstones, v.Tasks, id)
}

// User returns the name of a user.
func User(v *fsm.View, id string) string {
	return NameOrID(v.Users, id, func(u *access.User) string { return u.Name })
}

// Groups returns the names of groups.
func Groups(v *fsm.View, ids []string) []string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, NameOrID(v.Groups, id, func(g *access.Group) string { return g.Name }))
	}
	return names
}

// Repository returns the name of a repository.
func Repository(v *fsm.View, id string) string {
	return NameOrID(v.Repositories, id, func(r *catalog.Repository) string { return r.Name })
}

// Schedule returns the name of a schedule.
func Schedule(v *fsm.View, id string) string {
	return NameOrID(v.Schedules, id, func(s *catalog.Schedule) string { return s.Name })
}
