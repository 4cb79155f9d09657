package fsmtest

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/dispatch"
)

// CheckNodesAreWoken fails the test if an entry has changed the orders of a node that
// [dispatch.NodesWithChangedOrders] doesn't name. That node would get its orders late.
func CheckNodesAreWoken(t testing.TB, e fsm.Entry, before, after *fsm.View) {
	t.Helper()
	if after.Version() < fsm.Previous { // such a state is only replayed, and gives no orders
		return
	}

	woken, all := dispatch.NodesWithChangedOrders(before, after)
	if all {
		return
	}

	for n := range after.Nodes.All() {
		if !woken[n.ID] && dispatch.Orders(before, n.ID).Version != dispatch.Orders(after, n.ID).Version {
			t.Errorf("%s by %s has changed the orders of %s, but wakes only %v", e.Kind, e.By, n.ID, woken)
		}
	}
}
