package naming

import (
	"bcm/fsm"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/table"
)

// IDs returns the ids of all objects, existing or removed, whose id or name is ref.
func IDs[T any](v *fsm.View, t fsm.Table[T], ref string) (ids []string) {
	if row, ok := t.Find(ref); ok {
		ids = append(ids, t.Meta(row).ID)
	} else if audit.NameOf(v.Tombstones, t, ref) != ref {
		ids = append(ids, ref)
	}

	for removed := range v.Tombstones.By(table.NameIndex, ref) {
		if removed.Object.Noun == t.Name() {
			ids = append(ids, removed.Object.ID)
		}
	}

	return ids
}

// TaskNodes returns the names of the nodes that may run a task. Removed nodes are marked, because a
// new node with the same name does not take their place.
func TaskNodes(v *fsm.View, t *catalog.Task) []string {
	names := Nodes(v, t.Nodes)
	for i, id := range t.Nodes {
		if !v.Nodes.Has(id) {
			names[i] += " (removed)"
		}
	}

	return names
}

// idsLike returns the ids of the present and the removed objects whose name contains q.
func idsLike[T any](v *fsm.View, t fsm.Table[T], q string) map[string]bool {
	ids := Matching(t, q, func(row *T) string { return t.Meta(row).ID }, t.Label)
	for removed := range v.Tombstones.All() {
		if removed.Object.Noun == t.Name() && AnyContains(q, removed.Object.Name) {
			ids[removed.Object.ID] = true
		}
	}

	return ids
}
