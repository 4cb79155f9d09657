package naming

import (
	"slices"
	"strings"

	"bcm/fsm"
)

// Matching returns the ids of the rows whose name contains q. With them, a search for a name
// also finds the objects that refer to it.
func Matching[T any](t fsm.Table[T], q string, id, name func(*T) string) map[string]bool {
	ids := make(map[string]bool)
	for row := range t.All() {
		if strings.Contains(strings.ToLower(name(row)), q) {
			ids[id(row)] = true
		}
	}

	return ids
}

// ClientsLike returns the ids of the clients whose name contains q.
func ClientsLike(v *fsm.View, q string) map[string]bool {
	return idsLike(v, v.Clients, q)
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
