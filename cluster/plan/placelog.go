package plan

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/placement"
)

// workerForLog returns a node with a free slot for the log of a database, the client's preferred one first.
func (p *placePass) workerForLog(b *fsm.Backup, a *fsm.Assignment) *worker {
	c, ok := p.v.Clients.Get(b.Client)
	if !ok {
		return nil
	}

	runners := placement.RunnersOfBackup(p.v, b)
	mayRun := func(n *fsm.Node) bool {
		return n.Ready(fsm.RoleBackupManager) && n.WhyUnfit(&c.Placement.Managers) == "" && runners.Has(n)
	}

	candidates := []string{c.Node}
	if c.Node == "" {
		candidates = slices.Concat(a.Managers, runners.IDs())
	}

	for _, id := range candidates {
		w := p.worker(id)
		if w == nil || c.Node == "" && !mayRun(w.node) {
			continue
		}

		if p.v.HasLogSlot(w.node, w.newLogs) {
			return w
		}
	}

	return nil
}
