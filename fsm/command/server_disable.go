package command

import (
	"bcm/fsm"
	"bcm/internal/advice"
)

// DisableServer ends all contact with a SEP sesam server. The cluster keeps what it knows about the server.
type DisableServer struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"` // of its node
}

// Apply takes the server away from the nodes that connect to it, and cancels its orders.
func (c *DisableServer) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := findServer(tx, c.ID)
	if err != nil {
		return "", err
	}
	if err := fsm.CheckUnchanged(&node.Meta, c.IfIndex); err != nil {
		return "", err
	}

	for j := range tx.Jobs.By("certify", old.ID) {
		if j.Status.Live() { // an installation can't be cancelled
			return "", fsm.Errorf(fsm.Conflict,
				"server %s is getting another certificate; disable it when job %s has ended", node.Ref(), j.ID)
		}
	}

	s := *old
	disableServer(tx, node, &s)

	return s.ID, nil
}

func disableServer(tx *fsm.Tx, node *fsm.Node, s *fsm.SesamServer) {
	s.Disabled, s.Error = true, "it is disabled"
	s.Monitor = ""
	s.FailedRoutes = nil
	s.ReadAt = 0
	fsm.Put(tx, tx.Servers, s)
	setServerStatus(tx, node, fsm.Disabled, "")
	cancelOrders(tx, s.ID, "sync", "launched", "change")
}

// EnableServer lets the cluster contact a disabled server again.
type EnableServer struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"` // of its node
}

// Apply requests a new report. The server counts as unreachable until then, so that no order rests on old data.
func (c *EnableServer) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := findServer(tx, c.ID)
	if err != nil {
		return "", err
	}
	if err := fsm.CheckUnchanged(&node.Meta, c.IfIndex); err != nil {
		return "", err
	}
	if !old.Disabled {
		return old.ID, nil
	}

	s := *old
	s.Disabled = false
	s.Error = "it has not been read since it was enabled"
	s.LoginIndex = tx.Index
	fsm.Put(tx, tx.Servers, &s)
	setServerStatus(tx, node, fsm.Joining, s.Error)

	return s.ID, nil
}

// findEnabledServer is like [findServer], but refuses a disabled server.
func findEnabledServer(tx *fsm.Tx, id string) (*fsm.Node, *fsm.SesamServer, error) {
	n, s, err := findServer(tx, id)
	if err == nil && s.Disabled {
		return nil, nil, fsm.Errorf(fsm.Conflict,
			"server %s is disabled; enable it first: bcm server enable %s", n.Ref(), advice.Quote(n.Name))
	}

	return n, s, err
}
