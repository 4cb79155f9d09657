package gridcmd

import (
	"slices"
	"strconv"

	"bcm/fsm"
	"bcm/fsm/grid"
	"bcm/fsm/table"
)

const (
	// RewindSince is the first version of the stored formats with [ReportRewind].
	RewindSince = 9

	rewindKind = "cluster.rewind"
	// maxEpoch is above all real epochs, which are at most a time in seconds.
	maxEpoch = 1 << 32
)

// ReportRewind names the newest state that a storage has seen. The storage sends it when the cluster
// may have an older one.
type ReportRewind struct {
	Seen fsm.Witness `cbor:"seen"`
}

// Apply begins a new epoch if the state has gone back, as a restore does. So the nodes accept its
// orders, and report again what it has lost.
func (c *ReportRewind) Apply(tx *fsm.Tx) (string, error) {
	n, ok := tx.Nodes.Get(tx.AuthorNode())
	if !ok || !slices.Contains(n.Allowed, grid.RoleStorage) {
		return "", fsm.Errorf(fsm.Denied, "node %s is not a storage", tx.NodeName(tx.AuthorNode()))
	}
	if c.Seen.Epoch > maxEpoch || len(c.Seen.Event)+len(c.Seen.Trail) > 64 {
		return "", fsm.Errorf(fsm.Invalid, "no cluster had such a state")
	}
	if !tx.WentBack(c.Seen) {
		return n.ID, nil
	}

	tx.SetClusterObject()
	epoch := strconv.AppendUint(nil, c.Seen.Epoch+1, 10)
	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.RecoveryEpoch}, Value: epoch})
	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.RewindSetting}, Value: table.MustEncode(&c.Seen)})

	tx.Detail = "the state went back: storage " + n.Name + " has seen one of " + c.Seen.At.String()
	tx.RecordEntry(fsm.Entry{Kind: rewindKind, By: tx.By}, nil)

	return n.ID, nil
}
