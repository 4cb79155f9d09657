package fsm

import (
	"encoding/json"
	"fmt"

	"bcm/fsm/check"
	"bcm/fsm/grid"
	"bcm/fsm/instance"
)

// ClaimNode is the request of a process to act for its node.
type ClaimNode struct {
	ID       string `cbor:"id"`
	Instance string `cbor:"instance"`
	Before   string `cbor:"before,omitempty"` // id of the instance that used the same data directory before
	// the previous instance has certainly ended: it ran in the same directory, and the host has not
	// been restarted since
	Ended bool   `cbor:"ended,omitempty"`
	Place string `cbor:"place,omitempty"` // host, address and directory, for people
}

// Header returns the claim as the value of [grid.InstanceHeader].
func (c *ClaimNode) Header() string {
	text, err := json.Marshal(grid.InstanceHeaderValue{
		ID:         c.Instance,
		PreviousID: c.Before,
		Ended:      c.Ended,
		Location:   c.Place,
	})
	if err != nil {
		return ""
	}

	return string(text)
}

// Apply records which process acts for the node. A refused copy is recorded too, and is no error.
func (c *ClaimNode) Apply(tx *Tx) (string, error) {
	old, err := tx.ReportingNode(c.ID)
	if err != nil {
		return "", err
	}

	tooLong := len(c.Instance) > check.MaxName || len(c.Before) > check.MaxName || len(c.Place) > grid.MaxLocationBytes
	if c.Instance == "" || tooLong {
		return "", invalidField("instance", "an id is needed, and no text may be too long")
	}

	next, changed := InstancesAfterClaim(old, c, tx.At)
	if !changed {
		return old.ID, nil
	}

	n := *old
	n.Instances = next
	refused := n.CopyOf(c.Instance)
	if refused != nil && refused.Refused {
		tx.Detail = fmt.Sprintf("%s runs with a copied directory and is refused", c.Place)
	}

	Put(tx, tx.Nodes, &n)
	return n.ID, nil
}

// InstancesAfterClaim returns the processes of a node after a claim, and whether the claim changes
// them.
func InstancesAfterClaim(n *grid.Node, c *ClaimNode, now Time) (next instance.Instances, changed bool) {
	offline := n.Status == grid.Left || n.Status == grid.Offline
	claim := instance.Claim{
		Instance:   c.Instance,
		PreviousID: c.Before,
		Ended:      c.Ended,
		Location:   c.Place,
	}

	return n.Instances.Claim(claim, offline, now)
}
