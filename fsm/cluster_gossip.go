package fsm

import "maps"

// GossipRing returns the keys of the managers' gossip.
func (t *tables) GossipRing() GossipRing {
	var r GossipRing
	t.readSetting(GossipSetting, &r)
	return r
}

func (tx *Tx) putRing(r GossipRing) {
	put(tx, tx.Settings, &Setting{Meta{ID: GossipSetting}, encode(r)})
}

// RotateGossip begins a change of the key.
type RotateGossip struct {
	Key GossipKey `cbor:"key"`          // the new one
	Old GossipKey `cbor:"old,omitzero"` // the current one, which the state does not have before the first change
}

func (c *RotateGossip) apply(tx *Tx) (string, error) {
	r, err := tx.GossipRing().Rotate(c.Key, c.Old)
	if err != nil {
		return "", err
	}
	tx.putRing(r)
	return GossipSetting, nil
}

// TurnGossip takes the next step of a change, after all managers have taken the last one.
type TurnGossip struct {
	From uint64 `cbor:"from"` // the version that the managers use
}

func (c *TurnGossip) apply(tx *Tx) (string, error) {
	r := tx.GossipRing()
	if !r.Changing() || r.Version != c.From {
		return "", Errorf(Conflict, "the gossip keys are at version %d, not %d", r.Version, c.From)
	}
	tx.putRing(r.Advance())
	return GossipSetting, nil
}

// HoldGossip reports that a manager uses the keys of a version.
type HoldGossip struct {
	Version uint64 `cbor:"version"`
}

func (c *HoldGossip) apply(tx *Tx) (string, error) {
	r := tx.GossipRing()
	n, ok := tx.Nodes.Get(tx.node())
	if !ok || !n.Has(RoleManager) || r.Version != c.Version {
		return "", Errorf(Conflict, "the gossip keys are at version %d, not %d, and only for managers", r.Version, c.Version)
	}
	r.Held = maps.Clone(r.Held)
	if r.Held == nil {
		r.Held = make(map[string]uint64)
	}
	r.Held[n.ID] = c.Version
	tx.putRing(r)
	return GossipSetting, nil
}

// markGossipKeyKnown records that a removed manager knows the key.
func (tx *Tx) markGossipKeyKnown(manager string) {
	r := tx.GossipRing()
	r.Known = true
	r.Held = maps.Clone(r.Held)
	delete(r.Held, manager)
	tx.putRing(r)
}
