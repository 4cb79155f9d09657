package fsm

import (
	"fmt"
	"slices"
	"strings"
)

// OnlyCopies returns the repositories with data of which no other online storage has a
// complete copy.
func (t *tables) OnlyCopies(n *Node) (only []*Repository) {
	for r := range t.Repositories.By("storage", n.ID) {
		if !r.Filled || !t.Complete(r, n.ID) && !t.hasCopy(r, n.ID) {
			continue
		}
		elsewhere := slices.ContainsFunc(r.Storages, func(id string) bool {
			other, ok := t.Nodes.Get(id)
			return ok && id != n.ID && other.Up() && t.Complete(r, id)
		})
		if !elsewhere {
			only = append(only, r)
		}
	}
	return only
}

// maxNamed is how many repositories an error names.
const maxNamed = 5

// checkOnlyCopies returns an error when a node has the only copy of something.
func (t *tables) checkOnlyCopies(n *Node) error {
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
	return Errorf(Conflict, "node %s holds the only complete copy of repository %s%s; drain it first, or use force if that data may be lost",
		n.Name, strings.Join(named, ", "), more)
}

// rerouteServers lets managers connect to the servers that were reached through a removed
// node. It requires force, because managers may be unable to reach them.
func (tx *Tx) rerouteServers(n *Node, force bool) error {
	var named []string
	for _, old := range tx.ReachedThrough(n.ID) {
		s := *old
		s.Via = ""
		put(tx, tx.Servers, &s)
		named = append(named, tx.nodeName(s.ID))
	}
	switch {
	case len(named) == 0:
		return nil
	case !force:
		return Errorf(Conflict, "node %s is the only connection to server %s; change the server's via setting first, or use force to let managers connect to it",
			n.Name, strings.Join(named, ", "))
	}
	tx.detail = "managers are to reach " + strings.Join(named, ", ")
	return nil
}

// Drained reports whether a draining node has nothing left: no active run, no client and no
// data.
func (t *tables) Drained(n *Node) bool {
	return n.Mode == Draining && t.Backups.Count("active", n.ID) == 0 && t.Jobs.Count("active", n.ID) == 0 &&
		t.Assignments.Count("node", n.ID) == 0 && t.Repositories.Count("storage", n.ID) == 0
}

// DrainNode records that a draining node has nothing left.
type DrainNode struct {
	ID string `cbor:"id"`
}

func (c *DrainNode) apply(tx *Tx) (string, error) {
	old, ok := tx.Nodes.Get(c.ID)
	if !ok {
		return "", notFound("node", c.ID)
	}
	if !tx.Drained(old) {
		return "", Errorf(Conflict, "node %s is not drained", old.Name)
	}
	n := *old
	n.Drained = true
	put(tx, tx.Nodes, &n)
	tx.detail = "it runs nothing, and nothing lies on it"
	return n.ID, nil
}
