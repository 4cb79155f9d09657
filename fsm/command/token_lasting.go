package command

import (
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/table"
)

// checkLasting validates a join token without an end.
func (c *CreateToken) checkLasting(tx *fsm.Tx) error {
	if c.TTL != 0 || c.Uses != 0 || c.Enrolment != nil {
		return fsm.InvalidField("lasting", "can't be combined with ttl or uses: the token lasts until it is revoked")
	}

	by := tx.AuthorUser()
	if by != nil && slices.Contains(c.Roles, fsm.RoleClient) {
		return tx.Access(by).Need(fsm.DataWrite, "a token that creates clients")
	}

	return nil
}

// checkStillAdmits refuses a lasting token that is revoked, and a manager that has forgotten its log and its vote.
// Both also hold for a repeated request.
func (c *JoinNode) checkStillAdmits(tx *fsm.Tx, t *fsm.Token) error {
	if t.Revoked {
		return fsm.Errorf(fsm.Unauthorized, "secret %s was revoked, by a user or by a rebuild of the cluster; "+
			"make a new one: bcm token create --lasting --roles %s", t.ID, advice.Quote(strings.Join(t.Roles, ",")))
	}

	old, ok := tx.Nodes.Get(c.Node.ID)
	if ok && old.Has(fsm.RoleManager) && old.LastSeen != 0 {
		return fsm.Errorf(fsm.Conflict, "manager %s has lost a part of its files; "+
			"empty its data directory, so that it joins as a new member", old.Ref())
	}

	return nil
}

// checkNewcomer returns an error if a node would take the place of another node or of a client. Many hosts have a
// lasting token, so it admits only new ones.
func (c *JoinNode) checkNewcomer(tx *fsm.Tx) error {
	n := &c.Node
	if tx.Nodes.Has(n.ID) || tx.Tombstones.Has(fsm.NodeSchema.Name+"/"+n.ID) {
		return fsm.Errorf(fsm.Conflict, "node %s has joined before, and a secret admits only new nodes; "+
			"use a join token: bcm token create", n.Name)
	}

	for _, ref := range []string{n.Name, n.ID} { // commands accept both
		switch {
		case isTaken(tx.Clients, ref) && !mayShareName(tx, n, ref):
			return fsm.Errorf(fsm.Conflict, "client %s exists already, and a secret can't take its name; "+
				"join with another --name, or with a join token from bcm client enroll or bcm token create", ref)
		case isBeingEnrolled(tx, ref):
			return fsm.Errorf(fsm.Conflict, "client %s is being enrolled, and a secret can't take its name; "+
				"join with another --name, or with the command that bcm client enroll has printed", ref)
		case isTaken(tx.Nodes, ref):
			return &fsm.Error{
				Code:    fsm.Conflict,
				Message: "node " + ref + " exists already",
				Fields:  []fsm.FieldError{{Field: "name", Message: "is taken"}},
			}
		}
	}

	return nil
}

// mayShareName reports whether a new node may be called like a client, such as the one for its own host's files.
// The name gives it nothing, unless people could take it for the client's own agent and restore to it.
func mayShareName(tx *fsm.Tx, n *fsm.NewNode, ref string) bool {
	if slices.Contains(n.Roles, fsm.RoleManager) {
		return true
	}

	c, ok := tx.Clients.Find(ref)
	return ok && c.Node == "" && !slices.Contains(n.Roles, fsm.RoleClient) && !tx.ReplaysBefore(15)
}

// isBeingEnrolled reports whether a valid join token would create a client with that name.
func isBeingEnrolled(tx *fsm.Tx, name string) bool {
	for t := range tx.OpenEnrolments(name) {
		if checkJoinLimits(tx, t) == nil {
			return true
		}
	}

	return false
}

// isTaken reports whether a row has that id, or that name in any case.
func isTaken[T any](t table.Table[T], ref string) bool {
	for row := range t.All() {
		if strings.EqualFold(t.Label(row), ref) {
			return true
		}
	}

	return t.Has(ref)
}

// keepLastingTokens carries the lasting tokens over into a restored state, because the files on the hosts don't
// go back in time, and a revocation must not either.
func keepLastingTokens(tx *fsm.Tx, previous *fsm.Tables) {
	RevokeLastingTokens(tx)

	for t := range previous.Tokens.By("kind", string(fsm.JoinToken)) {
		if t.IsLasting() {
			keepRow(tx, tx.Tokens, *t)
		}
	}
}

// RevokeLastingTokens is for a state from the past, which can't know which of them were revoked since.
func RevokeLastingTokens(tx *fsm.Tx) {
	revokeTokens(tx, tx.Tokens.By("kind", string(fsm.JoinToken)), (*fsm.Token).IsLasting)
}
