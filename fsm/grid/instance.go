package grid

import "bcm/fsm/errcode"

// MaxLocationBytes bounds the description of a process, in bytes.
const MaxLocationBytes = 300

// InstanceHeader is the header of a node's requests that identifies the process.
const InstanceHeader = "Bcm-Instance"

// InstanceHeaderValue is the JSON in an [InstanceHeader]. Its fields are those of an
// [instance.Claim].
type InstanceHeaderValue struct {
	ID         string `json:"id"`
	PreviousID string `json:"before,omitempty"`
	Ended      bool   `json:"ended,omitempty"`
	Location   string `json:"place,omitempty"`
}

// CheckInstance returns why a process may not act for the node, nil when it may.
func (n *Node) CheckInstance(instance string) error {
	if n.Instance == nil || n.Instance.ID == instance {
		return nil
	}

	c := n.CopyOf(instance)
	if c != nil && c.Refused {
		return errcode.Errorf(errcode.Denied,
			"node %s runs already at %s. This is a second process with its identity, at %s: "+
				"one directory is a copy of the other. "+
				"If this one is the copy, stop it, empty its directory, and let it join with a token of its own. "+
				"If it is the original, stop the other one: this one takes over after 10 minutes",
			n.Name, n.Instance.Location, c.Location)
	}

	return errcode.Errorf(errcode.Unavailable,
		"another process acted for node %s moments ago, at %s; this one takes over when the other one stays silent",
		n.Name, n.Instance.Location)
}
