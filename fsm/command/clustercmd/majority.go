package clustercmd

import (
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/command/certcmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/grid"
)

// CheckMajority returns an error when a command would leave the cluster without a working majority
// of its voters. Nothing could be changed afterwards, so nobody could undo the command.
func CheckMajority(t *fsm.Tables, cmd fsm.Command, voters fsm.Voters) error {
	lost, action := disconnectedNode(t, cmd)
	if lost == nil || !voters[lost.ID] || isRevoked(t, lost) {
		return nil
	}

	total := len(voters)
	if _, leaves := cmd.(*gridcmd.RemoveNode); leaves {
		total--
	}

	var down []string
	working := 0
	for id, works := range voters {
		n, ok := t.Nodes.Get(id)
		switch {
		case id == lost.ID:
		case !ok:
			total-- // it was removed, and is about to lose its vote
		case works && !isRevoked(t, n):
			working++
		default:
			down = append(down, n.Name)
		}
	}

	if 2*working > total || total == 0 { // the command itself refuses to remove the only manager
		return nil
	}

	advice := "add a manager first"
	if len(down) > 0 {
		slices.Sort(down)
		advice = "first bring back or remove " + strings.Join(down, ", ")
	}

	return fsm.Errorf(fsm.Conflict, "%s manager %s would leave %d of %d managers working, which is no majority, "+
		"and nothing could be changed any more; %s", action, lost.Name, working, total, advice)
}

// disconnectedNode returns the node that a command cuts off from the cluster, nil if there is none,
// and the action for messages.
func disconnectedNode(t *fsm.Tables, cmd fsm.Command) (lost *grid.Node, action string) {
	switch c := cmd.(type) {
	case *gridcmd.RemoveNode:
		lost, _ = t.Nodes.Get(c.ID)
		return lost, "removing"
	case *certcmd.RevokeCertificate:
		for n := range t.Nodes.By("role", grid.RoleManager) {
			if n.Certificate == c.ID {
				return n, "revoking the certificate of"
			}
		}
	}

	return nil, ""
}

// isRevoked reports whether the current certificate of a node is revoked.
func isRevoked(t *fsm.Tables, n *grid.Node) bool {
	c, ok := t.Certificates.Get(n.Certificate)

	return ok && c.RevokedAt != 0
}
