package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Impact is what depends on one node: what stops or is lost when the node fails.
type Impact struct {
	Clients  []string // ids of the clients that it is responsible for
	Stranded []string // ids of the clients with a task that no other node could run now
	Waiting  []string // ids of the clients whose backups would wait, because their data is written here
	Only     []string // ids of the repositories of which it has the only complete copy
	Backups  []string // ids of the backups that it runs
	Jobs     []string // ids of the jobs that it runs
	Servers  []string // ids of the servers that are reached through it alone
}

// Impact returns what depends on a node.
func (v *View) Impact(n *Node) Impact {
	var i Impact
	for a := range v.Assignments.By("node", n.ID) {
		i.Clients = append(i.Clients, a.ID)
		if len(a.Storages) > 0 && a.Storages[0] == n.ID {
			i.Waiting = append(i.Waiting, a.ID)
		}
	}
	stranded := make(map[string]bool)
	if n.Has(n.As(RoleBackupManager)) {
		for t := range v.Tasks.All() {
			if c, ok := v.Clients.Get(t.Client); ok && !v.runnable(t, c, n) {
				stranded[c.ID] = true
			}
		}
	}
	i.Stranded = slices.Sorted(maps.Keys(stranded))
	for _, r := range v.OnlyCopies(n) {
		i.Only = append(i.Only, r.ID)
	}
	for b := range v.Backups.By("active", n.ID) {
		i.Backups = append(i.Backups, b.ID)
	}
	for j := range v.Jobs.By("active", n.ID) {
		i.Jobs = append(i.Jobs, j.ID)
	}
	for _, s := range v.reachedThrough(n.ID) {
		i.Servers = append(i.Servers, s.ID)
	}
	return i
}

// runnable reports whether a node other than without could run a task now. It also returns
// true when without could not run it either, because nothing depends on that node then.
func (v *View) runnable(t *Task, c *Client, without *Node) bool {
	if c.Node != "" {
		return c.Node != without.ID
	}
	here := false
	for n := range v.Nodes.By("role", RoleBackupManager) {
		if !n.Ready(RoleBackupManager) || n.WhyUnfit(&c.Placement.Managers) != "" || len(t.Nodes) > 0 && !slices.Contains(t.Nodes, n.ID) {
			continue
		}
		if n.ID != without.ID {
			return true
		}
		here = true
	}
	return !here
}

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
	for _, old := range tx.reachedThrough(n.ID) {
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
