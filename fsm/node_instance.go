package fsm

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"bcm/fsm/table"
)

// Instances says which process acts for a node, and which others have tried to.
type Instances struct {
	Instance *Instance      `cbor:"instance,omitempty" since:"2"`
	Copies   []InstanceCopy `cbor:"copies,omitempty" since:"2"`

	// Machine is where the node belongs, as it was last seen. Accepted is how it was at first, or when a person
	// accepted it. Changes count from there, because a clone often gets its ID at one start and its name at the next.
	Machine  Machine `cbor:"machine,omitzero" since:"15"`
	Accepted Machine `cbor:"accepted_machine,omitzero" since:"15"`
}

// Instance is one process of a node, which has a directory of its own. When two run at once
// with one identity, one of their directories is a copy of the other. The first process
// acts for the node, unless it runs on a clone of the node's machine. The other one is refused.
type Instance struct {
	ID          string     `cbor:"id"`
	Location    string     `cbor:"place,omitempty"` // host, address and directory, for people
	Since       table.Time `cbor:"since"`
	LastContact table.Time `cbor:"heard,omitempty"` // only recorded when it matters for detecting copies
	Machine     Machine    `cbor:"machine,omitzero" since:"15"`
}

// InstanceCopy is a process that runs with the identity of a node at the same time as the
// one that acts for it.
type InstanceCopy struct {
	Instance
	Refused bool `cbor:"refused,omitempty"` // the other process has been in contact since
	// when it began to claim the node while the acting process was silent; 0 if that one is active
	UnopposedSince table.Time `cbor:"alone,omitempty"`
	// nothing shows that this process is the copy, and the acting one the original
	Rival bool `cbor:"rival,omitempty" since:"15"`
}

// How long the other process must have been silent before a process takes over the node.
const (
	// takeoverDelay is for a process that was not refused before. It may be the next one of
	// the same host, after the last one was killed. A node asks every few seconds.
	takeoverDelay = 15 * time.Second
	// refusedTakeoverDelay is for a copy that was refused, because the other process may
	// only be restarting.
	refusedTakeoverDelay = 10 * time.Minute
	// aliveAfter is how long after a copy's first request a request of the other process
	// proves that it is alive. An earlier request may have been sent before its process
	// ended.
	aliveAfter = time.Second
	// offlineMarkGrace is how long after the last contact with a process the mark of its node as
	// offline may still be outdated.
	offlineMarkGrace = 30 * time.Second
	// recordCopiesEvery is how often the last contact of a refused copy is recorded.
	recordCopiesEvery = 2 * time.Minute
	// keepCopies is how long a copy is remembered after its last contact.
	keepCopies         = 24 * time.Hour
	maxDirectoryCopies = 8
)

// InstanceClaim is the request of a process to act for its node.
type InstanceClaim struct {
	Instance   string
	PreviousID string // id of the instance that used the same data directory before
	Ended      bool   // the previous instance has certainly ended
	Location   string
	Machine    Machine

	onKnownMachine bool // it runs on the machine that the grid knows for the node
	displacesClone bool // so it takes over at once from a process that doesn't
}

func (c InstanceClaim) instance(now table.Time) Instance {
	return Instance{
		ID:       c.Instance,
		Location: c.Location,
		Since:    now,
		Machine:  c.Machine,
	}
}

// Claim returns who acts for the node after a claim, and whether that differs from before.
// offline says that the node has left or is marked as offline.
func (n Instances) Claim(c InstanceClaim, offline bool, now table.Time) (next Instances, changed bool) {
	next = n
	next.Copies = slices.Clone(n.Copies)
	if n.Instance != nil && n.Instance.ID == c.Instance {
		changed = next.recordAlive(now)
		known := n.Instance.Machine
		addsMachine := c.Machine.IsKnown() && !known.IsKnown()
		addsBoot := c.Machine.Boot != "" && known.Boot == ""
		if addsMachine || addsBoot { // it has run since before the formats had that
			next.Instance, changed = new(*next.Instance), true
			next.Instance.Machine = c.Machine
		}

		return next, changed
	}

	position := slices.IndexFunc(
		next.Copies,
		func(o InstanceCopy) bool { return o.ID == c.Instance || o.ID == c.PreviousID },
	)
	var entry InstanceCopy
	if position >= 0 {
		entry = next.Copies[position]
	}

	gone := n.Instance != nil && offline && now.Sub(max(n.Instance.Since, n.Instance.LastContact)) > offlineMarkGrace
	restarted := n.Instance != nil && c.Ended && c.PreviousID == n.Instance.ID
	if n.Instance == nil || restarted || c.displacesClone || entry.mayTakeOver(gone, now) {
		if position >= 0 {
			next.Copies = slices.Delete(next.Copies, position, position+1)
		}

		next.Instance = new(c.instance(now))
		return next, true
	}

	before := entry
	if position < 0 { // a directory that names the acting process was copied while that ran
		entry.Rival = c.onKnownMachine && c.PreviousID != n.Instance.ID
	}
	if entry.ID != c.Instance {
		entry.Instance = c.instance(now)
	}

	if entry.UnopposedSince == 0 && (!entry.Refused || gone) {
		entry.UnopposedSince = now
	}
	if entry.Refused && now.Sub(entry.LastContact) > recordCopiesEvery {
		entry.LastContact = now
	}
	if entry == before {
		return next, false
	}

	if position >= 0 {
		next.Copies[position] = entry
	} else {
		next.Copies = append(next.Copies, entry)
	}

	next.dropCopies(now)
	return next, true
}

// mayTakeOver reports whether a process may replace the one that acts for the node. gone says
// that the latter has ended, or is offline.
func (c InstanceCopy) mayTakeOver(gone bool, now table.Time) bool {
	switch {
	case c.Refused:
		return c.UnopposedSince != 0 && now.Sub(c.UnopposedSince) >= refusedTakeoverDelay
	case gone:
		return true
	}

	return c.UnopposedSince != 0 && now.Sub(c.UnopposedSince) >= takeoverDelay
}

// recordAlive records a sign of life of the process that acts for the node. All others that have
// claimed the node before are refused, because they run at the same time.
func (n *Instances) recordAlive(now table.Time) (changed bool) {
	for i := range n.Copies {
		c := &n.Copies[i]
		if c.UnopposedSince != 0 && now.Sub(c.UnopposedSince) >= aliveAfter {
			c.UnopposedSince = 0
			c.Refused = true
			changed = true
			c.LastContact = max(c.LastContact, c.Since)
		}
	}

	if changed {
		entry := *n.Instance
		entry.LastContact = now
		n.Instance = &entry
	}

	return changed
}

// dropCopies drops copies that no longer ask, and the oldest ones when there are too many.
func (n *Instances) dropCopies(now table.Time) {
	n.Copies = slices.DeleteFunc(n.Copies, func(c InstanceCopy) bool {
		return now.Sub(max(c.LastContact, c.Since)) > keepCopies
	})
	if extra := len(n.Copies) - maxDirectoryCopies; extra > 0 {
		n.Copies = slices.Delete(n.Copies, 0, extra)
	}
}

// CopyOf returns what is known of another process, nil when it has not tried to act for the node.
func (n *Instances) CopyOf(instance string) *InstanceCopy {
	for i := range n.Copies {
		if n.Copies[i].ID == instance {
			return &n.Copies[i]
		}
	}

	return nil
}

// RefusedCopies returns the copies that have asked recently and were refused.
func (n *Instances) RefusedCopies(now table.Time) (all []InstanceCopy) {
	for _, c := range n.Copies {
		if c.Refused && now.Sub(c.LastContact) < 3*recordCopiesEvery {
			all = append(all, c)
		}
	}

	return all
}

// MaxLocationBytes bounds the description of a process, in bytes.
const MaxLocationBytes = 300

// InstanceHeader is the header of a node's requests that identifies the process.
const InstanceHeader = "Bcm-Instance"

// InstanceHeaderValue is the JSON in an [InstanceHeader]. Its fields are those of an
// [InstanceClaim].
type InstanceHeaderValue struct {
	ID         string  `json:"id"`
	PreviousID string  `json:"before,omitempty"`
	Ended      bool    `json:"ended,omitempty"`
	Location   string  `json:"place,omitempty"`
	Machine    Machine `json:"machine,omitzero"`
}

// CheckInstance returns why a process may not act for the node, nil when it may.
func (n *Node) CheckInstance(instance string) error {
	if n.Instance == nil || n.Instance.ID == instance {
		return nil
	}

	c := n.CopyOf(instance)
	if c != nil && c.Refused {
		return Errorf(Denied,
			"node %s runs already at %s. This is a second process with its identity, at %s: "+
				"one directory is a copy of the other. "+
				"If this one is the copy, stop it, empty its directory, and let it join with a token of its own. "+
				"If it is the original, stop the other one: this one takes over after 10 minutes",
			n.Ref(), n.Instance.Location, c.Location)
	}

	return Errorf(Unavailable,
		"another process acted for node %s moments ago, at %s; this one takes over when the other one stays silent",
		n.Ref(), n.Instance.Location)
}

// ClaimNode is the request of a process to act for its node.
type ClaimNode struct {
	ID       string `cbor:"id"`
	Instance string `cbor:"instance"`
	Before   string `cbor:"before,omitempty"` // id of the instance that used the same data directory before
	// the previous instance has certainly ended: it ran in the same directory, and the host has not
	// been restarted since
	Ended bool   `cbor:"ended,omitempty"`
	Place string `cbor:"place,omitempty"` // host, address and directory, for people

	Machine Machine `cbor:"machine,omitzero" since:"15"`
}

// Header returns the claim as the value of [InstanceHeader].
func (c *ClaimNode) Header() string {
	text, err := json.Marshal(InstanceHeaderValue{
		ID:         c.Instance,
		PreviousID: c.Before,
		Ended:      c.Ended,
		Location:   c.Place,
		Machine:    c.Machine,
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

	tooLong := len(c.Instance) > MaxName || len(c.Before) > MaxName || len(c.Place) > MaxLocationBytes ||
		c.Machine != c.Machine.Truncated()
	if c.Instance == "" || tooLong {
		return "", InvalidField("instance", "an id is needed, and no text may be too long")
	}

	next, changed := InstancesAfterClaim(old, c, tx.At)
	if !changed {
		return old.ID, nil
	}

	n := *old
	n.Instances = next
	tx.followMachine(&n)

	refused := n.CopyOf(c.Instance)
	if refused != nil && refused.Refused {
		tx.Detail = fmt.Sprintf("%s runs with a copied directory and is refused", c.Place)
	}

	Put(tx, tx.Nodes, &n)
	return n.ID, nil
}

// InstancesAfterClaim returns the processes of a node after a claim, and whether the claim changes
// them.
func InstancesAfterClaim(n *Node, c *ClaimNode, now table.Time) (next Instances, changed bool) {
	offline := n.Status == Left || n.Status == Offline
	claim := InstanceClaim{
		Instance:   c.Instance,
		PreviousID: c.Before,
		Ended:      c.Ended,
		Location:   c.Place,
		Machine:    c.Machine,
	}

	// The clone of a storage may have received data meanwhile, so a person has to stop it.
	claim.onKnownMachine = c.Machine.IsKnown() && !c.Machine.IsOtherThan(n.Accepted)
	claim.displacesClone = claim.onKnownMachine && n.HasMoved() && !n.Has(RoleStorage)

	return n.Instances.Claim(claim, offline, now)
}
