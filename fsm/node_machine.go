package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/fsm/table"
)

// Machine describes where the process of a node runs. No single trait identifies a machine: hosts are renamed,
// containers have no machine ID, and a clone may keep both. A trait that the process can't read is "".
type Machine struct {
	Host      string `cbor:"host,omitempty" json:"host,omitempty"`
	ID        string `cbor:"id,omitempty" json:"id,omitempty"`                // a hash of /etc/machine-id
	Hardware  string `cbor:"hardware,omitempty" json:"hardware,omitempty"`    // a hash of the firmware's UUID
	DataDir   string `cbor:"dir,omitempty" json:"dir,omitempty"`              // differs for a copy of the directory
	Mounts    string `cbor:"mounts,omitempty" json:"mounts,omitempty"`        // the running kernel and mount namespace
	Boot      string `cbor:"boot,omitempty" json:"boot,omitempty" since:"16"` // the running kernel
	Container bool   `cbor:"container,omitempty" json:"container,omitempty"`  // with a generated host name
}

// IsKnown reports whether the node has described its machine. Older programs don't.
func (m Machine) IsKnown() bool { return m != Machine{} }

// String names the machine for people. The ID tells a clone from an original with the same name.
func (m Machine) String() string {
	if m.ID == "" {
		return m.Host
	}
	return fmt.Sprintf("%s (%s)", m.Host, m.ID)
}

// Truncated limits the size of what a node has reported.
func (m Machine) Truncated() Machine {
	for _, trait := range []*string{&m.Host, &m.ID, &m.Hardware, &m.DataDir, &m.Mounts, &m.Boot} {
		*trait = Truncate(*trait, MaxName)
	}
	return m
}

func differ(a, b string) bool { return a != "" && b != "" && a != b }

// IsOtherThan reports whether a node has moved from a known machine to another one. One changed trait is
// ordinary, unless it is the hardware. A container that is made anew keeps only its data directory.
func (m Machine) IsOtherThan(known Machine) bool {
	host := differ(m.Host, known.Host)
	id := differ(m.ID, known.ID)
	dir := differ(m.DataDir, known.DataDir)

	return differ(m.Hardware, known.Hardware) || dir && (host || id) || host && id && !m.Container
}

// SeesFilesOf reports whether two processes find the same file at each path.
func (m Machine) SeesFilesOf(other Machine) bool {
	return m.Mounts != "" && m.Mounts == other.Mounts && m.Host == other.Host && m.ID == other.ID
}

// IsInstallationOf reports whether two nodes belong to one installed system, also across its restarts.
func (m Machine) IsInstallationOf(other Machine) bool {
	return m.ID != "" && m.ID == other.ID && m.Host == other.Host && !differ(m.Hardware, other.Hardware)
}

// PresentMachine returns the machine of the process that acts for the node. It may be a clone.
func (n *Node) PresentMachine() Machine {
	if n.Instance != nil && n.Instance.Machine.IsKnown() {
		return n.Instance.Machine
	}
	return n.Machine
}

// HasMoved reports whether the node runs on a machine that no person has accepted for it.
func (n *Node) HasMoved() bool { return n.PresentMachine().IsOtherThan(n.Accepted) }

// IsDisputed reports whether a clone may be acting for the node.
func (n *Node) IsDisputed(now table.Time) bool {
	return n.HasMoved() || slices.ContainsFunc(n.RefusedCopies(now), func(c InstanceCopy) bool { return c.Rival })
}

// followMachine records the present machine of a node, unless that is another one.
func (tx *Tx) followMachine(n *Node) {
	m := n.PresentMachine()

	// A new ID alone was harmless. It was that of a clone if a second change follows, or the old ID returns.
	provesClone := m.ID == n.Accepted.ID || n.HasMoved() && m.ID == n.Machine.ID
	if provesClone && differ(n.Machine.ID, n.Accepted.ID) && !m.Container {
		tx.disputeBackups(n.ID, n.Machine, n.Accepted)
		n.Machine = n.Accepted
	}

	if n.HasMoved() {
		tx.Detail = fmt.Sprintf("it runs on %s instead of %s", m, n.Machine)
		return
	}

	n.Machine, n.Accepted = m, cmp.Or(n.Accepted, m)
	n.Accepted.ID, n.Accepted.Hardware = cmp.Or(n.Accepted.ID, m.ID), cmp.Or(n.Accepted.Hardware, m.Hardware)
}

// disputeBackups marks the backups of a machine that has turned out to be a clone.
func (tx *Tx) disputeBackups(node string, clone, original Machine) {
	for _, old := range slices.Collect(tx.Backups.By("node", node)) {
		if !old.IsStored() || old.MachineID != clone.ID || old.Disputed {
			continue
		}

		b := *old
		b.Status, b.Disputed = Warning, true
		b.Anomaly = CloneAnomaly(clone, original)
		b.SetError(b.Anomaly)
		Put(tx, tx.Backups, &b)
		tx.RecordResult(old, &b)
	}
}

// CloneAnomaly says why a backup from another machine is disputed.
func CloneAnomaly(clone, original Machine) string {
	return fmt.Sprintf("it was read on %s, which may be a clone of %s", clone, original)
}
