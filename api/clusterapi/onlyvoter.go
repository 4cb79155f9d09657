package clusterapi

import (
	"slices"

	"bcm/internal/advice"

	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// isOnlyVoter reports whether a node is the only manager with a vote. The state doesn't know who votes.
// Managers that were removed, and are about to lose their vote, don't count.
func isOnlyVoter(c *rest.Call, n *fsm.Node) bool {
	for _, m := range c.Cluster.Status().Members {
		if m.Voter && m.ID != n.ID && c.View.Nodes.Has(m.ID) {
			return false
		}
	}

	return n.Has(fsm.RoleManager)
}

// isNeededForMajority reports whether the cluster would stop with a node.
func isNeededForMajority(c *rest.Call, id string) bool {
	s := c.Cluster.Status()
	works := slices.ContainsFunc(s.Voters(), func(m backend.Member) bool { return m.ID == id && m.Healthy })

	return works && s.FailureTolerance == 0
}

// heirOf returns a healthy manager that can take the vote of the only voter. Its ID is empty if there is none.
func heirOf(c *rest.Call, voter string) backend.Member {
	for _, m := range c.Cluster.Status().Members {
		if m.ID != voter && m.Healthy && c.View.Nodes.Has(m.ID) {
			return m
		}
	}

	return backend.Member{}
}

// prepareRemoval makes sure that the cluster goes on without a node. The only voter passes its vote on.
func prepareRemoval(c *rest.Call, cmd *command.RemoveNode) error {
	n, ok := c.View.Nodes.Get(cmd.ID)
	if !ok || !c.Access.May(fsm.ClusterWrite) {
		return nil // the command names a missing node or right
	}
	if err := c.CheckMajority(cmd); err != nil {
		return err
	}

	only, heir := isOnlyVoter(c, n), heirOf(c, n.ID)
	switch {
	case only && heir.ID == "":
		return fsm.Errorf(fsm.Conflict, "node %s is the only manager with a vote, so its removal would stop the "+
			"cluster; first let another manager join or return", n.Ref())
	case only && !cmd.Force:
		return fsm.Errorf(fsm.Conflict, "node %s is the only manager with a vote, so don't stop it; force its "+
			"removal, which passes the vote to %s, or first run bcm operator raft transfer-leadership %s",
			n.Ref(), heir.Name, advice.Quote(heir.Name))
	case !cmd.Force && isNeededForMajority(c, n.ID):
		return fsm.Errorf(fsm.Conflict, "node %s is needed for the majority, so don't stop it; "+
			"force its removal while it runs", n.Ref())
	case !only:
		return nil
	}

	// A removal that is refused must not move the vote.
	_, err := c.Rehearsal().Apply(cmd)
	if err != nil && rest.PendingApproval(err) == nil {
		return err
	}

	return c.Cluster.TransferLeadership(c.Context(), heir.ID)
}
