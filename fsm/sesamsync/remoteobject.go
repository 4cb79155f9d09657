package sesamsync

import (
	"iter"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// RemoteObjectsOf returns the known objects of one kind on a server.
func RemoteObjectsOf(t *fsm.Tables, server string, kind fsm.RemoteKind) []*fsm.RemoteObject {
	return slices.Collect(t.RemoteObjects.By("place", fsm.ServerKindKey(server, kind)))
}

// RemoteObjectsNamed yields the objects of one kind and name on all servers, in the order of their
// ids.
func RemoteObjectsNamed(t *fsm.Tables, kind fsm.RemoteKind, name string) iter.Seq[*fsm.RemoteObject] {
	return func(yield func(*fsm.RemoteObject) bool) {
		for m := range t.RemoteObjects.By(table.NameIndex, name) {
			if m.Kind == kind && !yield(m) {
				return
			}
		}
	}
}
