package clusterapi

import (
	"bcm/api/rest"
	"bcm/fsm"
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

// checkVoterStays refuses the removal of the only voter, after which no leader could be elected.
func checkVoterStays(c *rest.Call, id string) error {
	n, ok := c.View.Nodes.Get(id)
	if !ok || !c.Access.May(fsm.ClusterWrite) || !isOnlyVoter(c, n) {
		return nil // the command names a missing node or right
	}

	advice := "let another manager join or return, and run bcm operator raft transfer-leadership with its name"
	for _, m := range c.Cluster.Status().Members {
		if m.ID != id && m.Healthy && c.View.Nodes.Has(m.ID) {
			advice = "pass the vote on: bcm operator raft transfer-leadership " + m.Name
		}
	}

	return fsm.Errorf(fsm.Conflict, "node %s is the only manager with a vote, so its removal would stop the cluster; "+
		"first %s", n.Name, advice)
}
