package command

import (
	"maps"

	"bcm/fsm"
)

// RotateGossip begins a rotation of the key that encrypts the managers' gossip.
type RotateGossip struct {
	Key fsm.GossipKey `cbor:"key"`          // the new one
	Old fsm.GossipKey `cbor:"old,omitzero"` // the current one, which the state does not have before the first change
}

// Apply implements [fsm.Command].
func (c *RotateGossip) Apply(tx *fsm.Tx) (string, error) {
	r, err := tx.GossipRing().Rotate(c.Key, c.Old)
	if err != nil {
		return "", err
	}

	tx.PutGossipRing(r)
	return fsm.GossipSetting, nil
}

// AdvanceGossipRotation takes the next step of a key rotation, after all managers have taken the
// last one.
type AdvanceGossipRotation struct {
	From uint64 `cbor:"from"` // the version that the managers use
}

// Apply implements [fsm.Command].
func (c *AdvanceGossipRotation) Apply(tx *fsm.Tx) (string, error) {
	r := tx.GossipRing()
	if !r.Changing() || r.Version != c.From {
		return "", fsm.Errorf(fsm.Conflict, "the gossip keys are at version %d, not %d", r.Version, c.From)
	}

	tx.PutGossipRing(r.Advance())
	return fsm.GossipSetting, nil
}

// ReportGossipVersion reports that a manager uses the keys of a version.
type ReportGossipVersion struct {
	Version uint64 `cbor:"version"`
}

// Apply implements [fsm.Command].
func (c *ReportGossipVersion) Apply(tx *fsm.Tx) (string, error) {
	r := tx.GossipRing()
	n, ok := tx.Nodes.Get(tx.AuthorNode())
	if !ok || !n.Has(fsm.RoleManager) || r.Version != c.Version {
		return "", fsm.Errorf(fsm.Conflict, "the gossip keys are at version %d, not %d, and only for managers",
			r.Version, c.Version)
	}

	r.VersionByManager = maps.Clone(r.VersionByManager)
	if r.VersionByManager == nil {
		r.VersionByManager = make(map[string]uint64)
	}

	r.VersionByManager[n.ID] = c.Version
	tx.PutGossipRing(r)
	return fsm.GossipSetting, nil
}
