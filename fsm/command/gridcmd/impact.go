package gridcmd

import (
	"fmt"
	"strings"

	"bcm/fsm"
	"bcm/fsm/errcode"
	"bcm/fsm/grid"
	"bcm/fsm/sesamsync"
)

// maxNamed is how many repositories an error names.
const maxNamed = 5

// checkOnlyCopies returns an error when a node has the only copy of something.
func checkOnlyCopies(t *fsm.Tables, n *grid.Node) error {
	only := t.OnlyCopies(n)
	if len(only) == 0 {
		return nil
	}

	var named []string
	for _, r := range only[:min(len(only), maxNamed)] {
		var clients []string
		for c := range t.Clients.By("repository", r.ID) {
			clients = append(clients, c.Name)
		}
		named = append(named, fmt.Sprintf("%s (of client %s)", r.Name, strings.Join(clients, ", ")))
	}

	more := ""
	if len(only) > maxNamed {
		more = fmt.Sprintf(" and %d more", len(only)-maxNamed)
	}

	return fsm.Errorf(fsm.Conflict,
		"node %s holds the only complete copy of repository %s%s; "+
			"drain it first, or use force if that data may be lost",
		n.Name, strings.Join(named, ", "), more)
}

// rerouteServers lets managers connect to the servers that were reached through a removed
// node. It requires force, because managers may be unable to reach them.
func rerouteServers(tx *fsm.Tx, n *grid.Node, force bool) error {
	var named []string
	for _, old := range sesamsync.ReachedThrough(tx.Tables, n.ID) {
		s := *old
		s.Via = ""
		fsm.Put(tx, tx.Servers, &s)
		named = append(named, tx.NodeName(s.ID))
	}

	switch {
	case len(named) == 0:
		return nil
	case !force:
		return fsm.Errorf(fsm.Conflict,
			"node %s is the only connection to server %s; "+
				"change the server's via setting first, or use force to let managers connect to it",
			n.Name, strings.Join(named, ", "))
	}

	tx.Detail = "managers are to reach " + strings.Join(named, ", ")
	return nil
}

// DrainNode records that a draining node has nothing left.
type DrainNode struct {
	ID string `cbor:"id"`
}

func (c *DrainNode) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Nodes.Get(c.ID)
	if !ok {
		return "", errcode.Missing("node", c.ID)
	}
	if !tx.Drained(old) {
		return "", fsm.Errorf(fsm.Conflict, "node %s is not drained", old.Name)
	}

	n := *old
	n.Drained = true
	fsm.Put(tx, tx.Nodes, &n)
	tx.Detail = "it runs nothing, and nothing lies on it"

	return n.ID, nil
}
