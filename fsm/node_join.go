package fsm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"bcm/fsm/check"
	"bcm/fsm/instance"
)

// JoinNode admits a node by a token. Repeating it with the same key and token admits no
// second node, and returns the id of the same certificate.
type JoinNode struct {
	Token       string      `cbor:"token"`  // id of the token
	Secret      []byte      `cbor:"secret"` // SHA-256 of its secret
	Key         []byte      `cbor:"key"`    // SHA-256 of the public key in the request
	Node        NewNode     `cbor:"node"`
	Certificate Certificate `cbor:"certificate"`
	// Replaces is the id of a lost manager whose name the new one takes over.
	Replaces string `cbor:"replaces,omitempty" since:"2"`
}

func (c *JoinNode) newName() string { return c.Node.Name }

func (c *JoinNode) apply(tx *Tx) (string, error) {
	t, err := tx.joinToken(c.Token, c.Secret)
	if err != nil {
		return "", err
	}
	for cert := range tx.Certificates.By("key", string(c.Key)) {
		if cert.Token == t.ID && cert.RevokedAt == 0 {
			return cert.ID, nil // a repeated request
		}
	}
	if t.Revoked || t.ExpiresAt <= tx.At {
		return "", Errorf(Unauthorized, "join token %s has expired or was revoked; make a new one: bcm token create", t.ID)
	}
	if t.Used >= t.Uses {
		return "", Errorf(Unauthorized, "join token %s has been used %d times, which is its limit; make a new one: bcm token create", t.ID, t.Uses)
	}
	if err := checkRoles(c.Node.Roles, t.Roles); err != nil {
		return "", Errorf(Denied, "join token %s: %v", t.ID, err)
	}
	if err := c.replace(tx); err != nil {
		return "", err
	}
	if t.Enrols != nil {
		if err := t.Enrols.makeRoom(tx, c.Node.ID); err != nil {
			return "", err
		}
	}
	c.Certificate.Token, c.Certificate.Key = t.ID, c.Key
	if err := c.admit(tx); err != nil {
		return "", err
	}
	if t.Enrols != nil {
		if err := t.Enrols.apply(tx, c.Node.ID); err != nil {
			return "", err
		}
	}
	n := *t
	n.Used++
	put(tx, tx.Tokens, &n)
	tx.detail = fmt.Sprintf("roles %v by token %s", c.Node.Roles, t.ID)
	return c.Certificate.ID, nil
}

// replace removes the lost manager whose name the new one has. It returns an error when
// that manager is online again.
func (c *JoinNode) replace(tx *Tx) error {
	if c.Replaces == "" {
		return nil
	}
	old, ok := tx.Nodes.Get(c.Replaces)
	if !ok || old.Name != c.Node.Name {
		return nil // it has been removed since
	}
	if old.Up() || !old.Has(RoleManager) || !slices.Contains(c.Node.Roles, RoleManager) {
		return Errorf(Conflict, "manager %s exists already and is %s; join with another name", old.Name, old.Status)
	}
	return tx.supersede(old, c.Node.ID)
}

// admit admits a new node, or renews the certificate of a known one. A node needs this after
// being away for longer than its certificate was valid. It proves its identity by its key.
func (c *JoinNode) admit(tx *Tx) error {
	old, ok := tx.Nodes.Get(c.Node.ID)
	if !ok {
		return c.Node.admit(tx, c.Certificate)
	}
	last, ok := tx.Certificates.Get(old.Certificate)
	if !ok || len(c.Key) == 0 || !bytes.Equal(last.Key, c.Key) {
		return Errorf(Conflict, "node %s belongs to the grid already and has another key; remove it first, or join with an empty directory", old.Name)
	}
	if err := checkRoles(c.Node.Roles, old.Allowed); err != nil {
		return Errorf(Denied, "node %s: %v", old.Name, err)
	}
	n := *old
	n.Addresses, n.Version, n.Understands = c.Node.Addresses, c.Node.Version, c.Node.Understands
	n.Certificate, n.NotAfter = c.Certificate.ID, c.Certificate.NotAfter
	put(tx, tx.Nodes, &n)
	cert := c.Certificate
	cert.Node = n.ID
	if err := checkNewID(tx.Certificates, "certificate", cert.ID); err != nil {
		return err
	}
	put(tx, tx.Certificates, &cert)
	return nil
}

// maxPlace bounds the description of a process, in bytes.
const maxPlace = 300

// ClaimNode is the request of a process to act for its node.
type ClaimNode struct {
	ID       string `cbor:"id"`
	Instance string `cbor:"instance"`
	Before   string `cbor:"before,omitempty"` // the previous instance with its directory
	Ended    bool   `cbor:"ended,omitempty"`  // the previous instance has certainly ended: it ran in the same directory, and the host has not been restarted since
	Place    string `cbor:"place,omitempty"`  // host, address and directory, for people
}

// InstanceHeader is the header of a node's requests that identifies the process.
const InstanceHeader = "Bcm-Instance"

// Header returns the claim as the value of [InstanceHeader].
func (c *ClaimNode) Header() string {
	text, err := json.Marshal(instanceText{c.Instance, c.Before, c.Ended, c.Place})
	if err != nil {
		return ""
	}
	return string(text)
}

// ReadClaim parses the claim of a node's request. The instance is empty for older programs,
// which send no claim.
func ReadClaim(node, header string) *ClaimNode {
	var text instanceText
	if header == "" || json.Unmarshal([]byte(header), &text) != nil {
		return &ClaimNode{ID: node}
	}
	return &ClaimNode{ID: node, Instance: text.ID, Before: text.Before, Ended: text.Ended, Place: check.Truncate(text.Place, maxPlace)}
}

type instanceText struct {
	ID     string `json:"id"`
	Before string `json:"before,omitempty"`
	Ended  bool   `json:"ended,omitempty"`
	Place  string `json:"place,omitempty"`
}

func (c *ClaimNode) apply(tx *Tx) (string, error) {
	old, err := tx.reportingNode(c.ID)
	if err != nil {
		return "", err
	}
	if c.Instance == "" || len(c.Instance) > check.MaxName || len(c.Before) > check.MaxName || len(c.Place) > maxPlace {
		return "", invalidField("instance", "an id is needed, and no text may be too long")
	}
	next, changed := old.claimed(c, tx.At)
	if !changed {
		return old.ID, nil
	}
	n := *old
	n.Instances = next
	if refused := n.CopyOf(c.Instance); refused != nil && refused.Refused {
		tx.detail = fmt.Sprintf("%s runs with a copied directory and is refused", c.Place)
	}
	put(tx, tx.Nodes, &n)
	return n.ID, nil
}

// Claim reports whether the state has to record a process's claim.
func (n *Node) Claim(c *ClaimNode, now Time) bool {
	_, changed := n.claimed(c, now)
	return changed
}

func (n *Node) claimed(c *ClaimNode, now Time) (next instance.Instances, changed bool) {
	return n.Instances.Claim(instance.Claim{Instance: c.Instance, Before: c.Before, Ended: c.Ended, Place: c.Place},
		n.Status == Left || n.Status == Offline, now)
}

// Refuses returns why a process may not act for the node, nil when it may.
func (n *Node) Refuses(instance string) error {
	if n.Instance == nil || n.Instance.ID == instance {
		return nil
	}
	if c := n.CopyOf(instance); c != nil && c.Refused {
		return Errorf(Denied, "node %s runs already at %s. This is a second process with its identity, at %s: one directory is a copy of the other. "+
			"If this one is the copy, stop it, empty its directory, and let it join with a token of its own. "+
			"If it is the original, stop the other one: this one takes over after 10 minutes", n.Name, n.Instance.Place, c.Place)
	}
	return Errorf(Unavailable, "another process acted for node %s moments ago, at %s; this one takes over when the other one stays silent", n.Name, n.Instance.Place)
}
