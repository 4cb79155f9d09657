package fsm

import (
	"slices"

	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/division"
	"bcm/fsm/grid"
)

// NodeName returns the name of a node, also of a removed one.
func (t *Tables) NodeName(id string) string { return audit.NameOf(t.Tombstones, t.Nodes, id) }

// RepositoriesOnlyOn returns the repositories with data of which no other online storage has a
// complete copy.
func (t *Tables) RepositoriesOnlyOn(n *grid.Node) (only []*catalog.Repository) {
	for r := range t.Repositories.By("storage", n.ID) {
		if !r.HasData {
			continue
		}
		if !t.HasCompleteCopy(r, n.ID) && !t.HasCopy(r, n.ID) {
			continue
		}

		elsewhere := slices.ContainsFunc(r.Storages, func(id string) bool {
			other, ok := t.Nodes.Get(id)
			return ok && id != n.ID && other.Up() && t.HasCompleteCopy(r, id)
		})
		if !elsewhere {
			only = append(only, r)
		}
	}

	return only
}

// Drained reports whether a draining node has nothing left: no active run, no client and no
// data.
func (t *Tables) Drained(n *grid.Node) bool {
	return n.Mode == grid.Draining && t.Backups.Count("active", n.ID) == 0 && t.Jobs.Count("active", n.ID) == 0 &&
		t.Divisions.Count("reader", n.ID) == 0 && t.Assignments.Count("node", n.ID) == 0 &&
		t.Repositories.Count("storage", n.ID) == 0
}

// ReportingNode finds a node by its id, and returns an error when the command comes from
// another node.
func (tx *Tx) ReportingNode(id string) (*grid.Node, error) {
	n, ok := tx.Nodes.Get(id)
	if !ok {
		return nil, notFound("node", id)
	}

	by := tx.AuthorNode()
	if by != "" && by != id {
		return nil, Errorf(Denied, "node %s may not act for node %s", by, id)
	}

	return n, nil
}

// IsAssignedTo reports whether a backup, a job or an order for parts was assigned to a node last.
func (v *View) IsAssignedTo(node, id string) bool {
	d, ok := v.Divisions.Get(division.RunOf(id))
	if ok && d.ReaderID(node) == id {
		return d.Reader(node) != nil
	}

	b, j := v.BackupRun(id), v.JobRun(id)
	return (b != nil && b.Node == node) || (j != nil && j.Node == node)
}

// BackupRun returns the run of a backup, nil when there is no backup with that id.
func (v *View) BackupRun(id string) *Run {
	if b, ok := v.Backups.Get(id); ok {
		return &b.Run
	}
	return nil
}

// JobRun returns the run of a job, nil when there is no job with that id.
func (v *View) JobRun(id string) *Run {
	if j, ok := v.Jobs.Get(id); ok {
		return &j.Run
	}
	return nil
}

// Voters maps the id of each voting manager to whether that manager works.
type Voters map[string]bool
