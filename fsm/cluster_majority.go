package fsm

import (
	"slices"
	"strings"
)

// Voters tells for the id of each manager with a vote whether it works.
type Voters map[string]bool

// voters returns the voters as far as the state knows them.
func (t *tables) voters() Voters {
	all := make(Voters)
	for n := range t.Nodes.By("role", RoleManager) {
		if n.Status != Joining {
			all[n.ID] = n.Up()
		}
	}

	return all
}

// CheckMajority returns an error when a command would leave the cluster without a working majority
// of its voters. Nothing could be changed afterwards, so nobody could undo the command.
func (t *tables) CheckMajority(cmd Command, voters Voters) error {
	lost, action := t.disconnects(cmd)
	if lost == nil || !voters[lost.ID] || t.revoked(lost) {
		return nil
	}

	total := len(voters)
	if _, leaves := cmd.(*RemoveNode); leaves {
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
		case works && !t.revoked(n):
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

	return Errorf(Conflict, "%s manager %s would leave %d of %d managers working, which is no majority, "+
		"and nothing could be changed any more; %s", action, lost.Name, working, total, advice)
}

// disconnects returns the node that a command cuts off from the cluster, nil if there is none, and
// the action for messages.
func (t *tables) disconnects(cmd Command) (lost *Node, action string) {
	switch c := cmd.(type) {
	case *RemoveNode:
		lost, _ = t.Nodes.Get(c.ID)
		return lost, "removing"
	case *RevokeCertificate:
		for n := range t.Nodes.By("role", RoleManager) {
			if n.Certificate == c.ID {
				return n, "revoking the certificate of"
			}
		}
	}

	return nil, ""
}

// revoked reports whether the current certificate of a node is revoked.
func (t *tables) revoked(n *Node) bool {
	c, ok := t.Certificates.Get(n.Certificate)

	return ok && c.RevokedAt != 0
}
