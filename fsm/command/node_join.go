package command

import (
	"bytes"
	"cmp"
	"crypto/subtle"
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// findJoinToken finds a join token and checks its secret. The error does not reveal whether the
// token exists.
func findJoinToken(t *fsm.Tables, id string, hash []byte) (*fsm.Token, error) {
	row, ok := t.Tokens.Get(id)
	if !ok || row.Kind != fsm.JoinToken || subtle.ConstantTimeCompare(row.Hash, hash) != 1 {
		return nil, fsm.Errorf(fsm.Unauthorized, "this join token is not known here; make a new one: bcm token create")
	}
	return row, nil
}

// JoinNode admits a node by a token. Repeating it with the same key and token admits no
// second node, and returns the id of the same certificate.
type JoinNode struct {
	Token       string          `cbor:"token"`  // id of the token
	Secret      []byte          `cbor:"secret"` // SHA-256 of its secret
	Key         []byte          `cbor:"key"`    // SHA-256 of the public key in the request
	Node        fsm.NewNode     `cbor:"node"`
	Certificate fsm.Certificate `cbor:"certificate"`
	// Replaces is the id of a lost manager whose name the new one takes over.
	Replaces string `cbor:"replaces,omitempty" since:"2"`

	// Enrolment creates the client of an agent that joins with a lasting token.
	Enrolment *fsm.Enrolment `cbor:"enrols,omitempty" since:"14"`
}

// NewName returns the name of the new node.
func (c *JoinNode) NewName() string { return c.Node.Name }

// Apply checks the token and its roles, and carries out the token's enrolment if it has one.
func (c *JoinNode) Apply(tx *fsm.Tx) (string, error) {
	t, err := findJoinToken(tx.Tables, c.Token, c.Secret)
	if err == nil && t.IsLasting() {
		err = c.checkStillAdmits(tx, t)
	}
	if err != nil {
		return "", err
	}

	for cert := range tx.Certificates.By("key", string(c.Key)) {
		if cert.Token == t.ID && cert.RevokedAt == 0 {
			return cert.ID, nil // a repeated request
		}
	}

	if err := checkJoinLimits(tx, t); err != nil {
		return "", err
	}
	if err := fsm.CheckRoles(c.Node.Roles, t.Roles); err != nil {
		return "", fsm.Errorf(fsm.Denied, "join token %s: %v", t.ID, err)
	}
	if err := c.makeRoom(tx, t); err != nil {
		return "", err
	}

	c.Certificate.Token, c.Certificate.Key = t.ID, c.Key
	if err := c.admit(tx); err != nil {
		return "", err
	}

	if e := cmp.Or(t.Enrolment, c.Enrolment); e != nil {
		if err := applyEnrolment(tx, e, c.Node.ID); err != nil {
			return "", err
		}
	}

	n := *t
	n.Used++
	if !tx.ReplaysBefore(16) {
		n.SeenAt = tx.At
	}

	fsm.Put(tx, tx.Tokens, &n)
	revokeOtherEnrolments(tx, cmp.Or(t.Enrolment, c.Enrolment))
	tx.Detail = fmt.Sprintf("roles %v by token %s", c.Node.Roles, t.ID)

	return c.Certificate.ID, nil
}

// checkJoinLimits returns an error if a join token has ended or is used up.
func checkJoinLimits(tx *fsm.Tx, t *fsm.Token) error {
	if t.IsLasting() {
		return nil
	}

	advice := "make a new one: bcm token create"
	if t.Enrolment != nil {
		advice = "unless the machine has joined, enrol it again: bcm client enroll NAME --again"
	}

	if t.Revoked || t.ExpiresAt <= tx.At {
		return fsm.Errorf(fsm.Unauthorized, "join token %s has expired or was revoked; %s", t.ID, advice)
	}

	if t.Used >= t.Uses {
		return fsm.Errorf(fsm.Unauthorized, "join token %s has been used %d times, which is its limit; %s",
			t.ID, t.Uses, advice)
	}

	return nil
}

// makeRoom removes the lost node whose place the token lets the new one take.
func (c *JoinNode) makeRoom(tx *fsm.Tx, t *fsm.Token) error {
	if err := c.replaceLostManager(tx); err != nil {
		return err
	}

	if t.IsLasting() {
		err := c.checkNewcomer(tx)
		if err != nil || c.Enrolment == nil {
			return err
		}
		return checkBackupManagers(tx)
	}

	err := c.replaceLostStorage(tx)
	if err != nil || t.Enrolment == nil {
		return err
	}

	return removeFormerAgent(tx, t.Enrolment, c.Node.ID)
}

// replaceLostManager removes the lost manager whose name the new one has. It returns an error when
// that manager is online again.
func (c *JoinNode) replaceLostManager(tx *fsm.Tx) error {
	if c.Replaces == "" {
		return nil
	}

	old, ok := tx.Nodes.Get(c.Replaces)
	if !ok || old.Name != c.Node.Name {
		return nil // it has been removed since
	}
	if old.Up() || !old.Has(fsm.RoleManager) || !slices.Contains(c.Node.Roles, fsm.RoleManager) {
		return fsm.Errorf(fsm.Conflict, "manager %s exists already and is %s; join with another name",
			old.Ref(), old.Status)
	}

	return replaceNode(tx, old, c.Node.ID)
}

// admit admits a new node, or renews the certificate of a known one. A node needs this after
// being away for longer than its certificate was valid. It proves its identity by its key.
func (c *JoinNode) admit(tx *fsm.Tx) error {
	old, ok := tx.Nodes.Get(c.Node.ID)
	if !ok {
		return admitNode(tx, &c.Node, c.Certificate)
	}

	last, ok := tx.Certificates.Get(old.Certificate)
	if !ok || len(c.Key) == 0 || !bytes.Equal(last.Key, c.Key) {
		return fsm.Errorf(fsm.Conflict,
			"node %s belongs to the grid already and has another key; remove it first, or join with an empty directory",
			old.Ref())
	}

	if err := fsm.CheckRoles(c.Node.Roles, old.Allowed); err != nil {
		return fsm.Errorf(fsm.Denied, "node %s: %v", old.Ref(), err)
	}

	n := *old
	n.Addresses = c.Node.Addresses
	n.Version = c.Node.Version
	n.Understands = c.Node.Understands
	n.Certificate = c.Certificate.ID
	n.NotAfter = c.Certificate.NotAfter
	fsm.Put(tx, tx.Nodes, &n)
	cert := c.Certificate

	cert.Node = n.ID
	if err := fsm.CheckNewID(tx.Certificates, "certificate", cert.ID); err != nil {
		return err
	}

	fsm.Put(tx, tx.Certificates, &cert)
	return nil
}

// admitNode creates the rows of a node and of its certificate.
func admitNode(tx *fsm.Tx, n *fsm.NewNode, c fsm.Certificate) error {
	if err := n.Check(); err != nil {
		return err
	}
	if err := fsm.CheckNewID(tx.Nodes, "node", n.ID); err != nil {
		return err
	}
	if err := fsm.CheckNameFree(tx.Nodes, "node", n.ID, n.Name); err != nil {
		return err
	}

	roles := table.SortedSet(n.Roles)
	slots := n.Slots
	if slots == 0 {
		slots = fsm.DefaultSlots
	}

	fsm.Put(tx, tx.Nodes, &fsm.Node{
		ID:          n.ID,
		Name:        n.Name,
		Roles:       roles,
		Allowed:     roles,
		Status:      fsm.Joining,
		Mode:        fsm.Active,
		Site:        tx.SpellSite(n.Site, n.ID),
		Labels:      n.Labels,
		Addresses:   n.Addresses,
		Version:     n.Version,
		Understands: n.Understands,
		Slots:       slots,
		Removable:   fsm.RemovableDisk{IsRemovable: n.Removable && slices.Contains(n.Roles, fsm.RoleStorage)},
		Certificate: c.ID,
		NotAfter:    c.NotAfter,
	})

	c.Node = n.ID
	if err := fsm.CheckNewID(tx.Certificates, "certificate", c.ID); err != nil {
		return err
	}

	fsm.Put(tx, tx.Certificates, &c)
	return nil
}
