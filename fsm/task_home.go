package fsm

import "slices"

// Home is the backup manager whose files or commands a task means. The same path on another machine has
// other data, unless both have mounted the same share.
type Home struct {
	Node    string  `cbor:"node"` // id
	Machine Machine `cbor:"machine"`
	Shares  Shares  `cbor:"shares,omitempty"` // empty if any part of the source is local

	// Declined has the ids of the nodes that didn't see the shares when they got the backup DeclinedRun.
	Declined    []string `cbor:"declined,omitempty"`
	DeclinedRun string   `cbor:"declined_run,omitempty"`
}

// Shares returns the shares by which any machine has all data of the task, nil if it needs its own machine.
// A command acts on its machine, wherever the files are.
func (t *Task) Shares() Shares {
	if t.Home == nil || len(t.Pre)+len(t.Post) > 0 {
		return nil
	}
	return t.Home.Shares
}

// IsOnShares reports whether other machines may have the task's files too, even if its commands bind it to one.
func (t *Task) IsOnShares() bool { return t.Home != nil && len(t.Home.Shares) > 0 }

// HasDeclined reports whether a node didn't see the shares when it got a backup.
func (h *Home) HasDeclined(backup, node string) bool {
	return h.DeclinedRun == backup && slices.Contains(h.Declined, node)
}

// IsAtHome reports whether a node has the local files of a home. A new node on the machine succeeds a removed one.
func (t *Tables) IsAtHome(n *Node, h *Home) bool {
	if owner, ok := t.Nodes.Get(h.Node); ok {
		return n.ID == owner.ID || n.PresentMachine().SeesFilesOf(owner.Machine)
	}

	return n.PresentMachine().SeesFilesOf(h.Machine) || n.PresentMachine().IsInstallationOf(h.Machine)
}

// SharesToProve returns the shares that a node must see before it reads a task, nil if it needs no proof.
func (t *Tables) SharesToProve(task *Task, node string) Shares {
	n, ok := t.Nodes.Get(node)
	if !ok || n.Has(RoleClient) || len(task.Nodes) > 0 || task.Home == nil || t.IsAtHome(n, task.Home) {
		return nil
	}

	return task.Home.Shares
}

// Share is a network file system with a part of a source, as one node sees it.
type Share struct {
	Name    string   `cbor:"name"`              // such as nas:/export
	Address string   `cbor:"address,omitempty"` // of the server, if the kernel tells it
	Layout  uint64   `cbor:"layout"`            // a hash of the source's paths and their places on the server
	Samples []uint64 `cbor:"samples,omitempty"` // hashes of a few entries
}

// Limits of what the state stores about the shares of a task.
const (
	MaxShares       = 64
	MaxShareSamples = 8
)

// isSame needs two of three signs. A server has several names and addresses, two sites may use one name for
// different servers, and a replica has the same inodes.
func (s Share) isSame(other Share) bool {
	common := 0
	for _, sample := range s.Samples {
		if slices.Contains(other.Samples, sample) {
			common++
		}
	}

	name, address := s.Name == other.Name, s.Address != "" && s.Address == other.Address
	entries := 2*common > len(s.Samples)

	return s.Layout == other.Layout && (name && address || entries && (name || address))
}

// Shares are the network file systems of a source, in the order of its paths.
type Shares []Share

// AreSame reports whether a node sees the shares that were recorded earlier.
func (all Shares) AreSame(seen Shares) bool {
	return len(all) > 0 && slices.EqualFunc(all, seen, Share.isSame)
}

// FitLimits reports whether the state can store the shares.
func (all Shares) FitLimits() bool {
	return len(all) <= MaxShares && !slices.ContainsFunc(all, func(s Share) bool {
		return len(s.Name)+len(s.Address) > MaxMessage || len(s.Samples) > MaxShareSamples
	})
}

// Names returns the name of each share.
func (all Shares) Names() (names []string) {
	for _, s := range all {
		names = append(names, s.Name)
	}
	return names
}
