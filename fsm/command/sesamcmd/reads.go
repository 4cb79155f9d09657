package sesamcmd

import (
	"bcm/fsm"
	"bcm/fsm/grid"
	"bcm/fsm/sesamstate"
)

// A monitoring node reports only changes. So that its silence isn't taken for "nothing has changed", it
// also confirms regularly that it still reads the server.

var readCommands = []fsm.CommandKind{
	fsm.DefineCommand[ConfirmRead]("server.read", 9, "", "node").WithoutAudit(),
	fsm.DefineCommand[MarkUnread]("server.unread", 9, "", "plan"),
}

// ConfirmRead reports that a server was read, and is as it was last reported.
type ConfirmRead struct {
	ID string `cbor:"id"`
}

// Apply refuses a server that counts as unreachable. The node then reports everything again.
func (c *ConfirmRead) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := findMonitoredServer(tx, c.ID)
	if err != nil {
		return "", err
	}
	if !old.Reachable() {
		return "", fsm.Errorf(fsm.Conflict, "server %s counts as unreachable; report its state", node.Name)
	}

	s := *old
	s.ReadAt = tx.At
	fsm.Put(tx, tx.Servers, &s)

	return s.ID, nil
}

// MarkUnread records that nobody has confirmed a read of a server for [sesamstate.MaxUnread].
type MarkUnread struct {
	ID     string   `cbor:"id"`
	ReadAt fsm.Time `cbor:"read_at"` // that the plan saw
}

// Apply implements [fsm.Command].
func (c *MarkUnread) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := FindServer(tx, c.ID)
	if err != nil {
		return "", err
	}
	if old.ReadAt != c.ReadAt || !old.Reachable() {
		return "", fsm.Errorf(fsm.Conflict, "server %s was reported meanwhile", node.Name)
	}

	s := *old
	s.Error = "node " + tx.NodeName(s.Monitor) + " has not read it for more than " + sesamstate.MaxUnread.String()
	setServerStatus(tx, node, grid.Offline, s.Error)
	fsm.Put(tx, tx.Servers, &s)

	return s.ID, nil
}
