package fsm

import (
	"slices"

	"bcm/fsm/table"
)

const (
	// BalanceSetting is the name of the setting that holds a [BalanceRule].
	BalanceSetting = "balance"
	// GivenUpMovesSetting counts the moves that have ended early, as a decimal number.
	GivenUpMovesSetting = "balance.given_up"
	// MoveDone is the end of the other moves.
	MoveDone = "done"
)

// Move takes one copy of a volume to another storage, to even out the storages. As in a drain, the target gets
// a further copy, and the source is left when all others are complete.
type Move struct {
	From      string     `cbor:"from"`
	To        string     `cbor:"to"`
	StartedAt table.Time `cbor:"started_at,omitempty"`
}

// StartedMove returns the move of a volume that is under way, or the zero value.
func (r *Repository) StartedMove() Move {
	if len(r.Moves) == 0 || r.Moves[0].StartedAt == 0 || !slices.Contains(r.Storages, r.Moves[0].From) {
		return Move{}
	}
	return r.Moves[0]
}

// IsSpare reports whether a copy is the target of a move, and the volume has all its wanted copies without it.
func (c Replica) IsSpare() bool {
	move := c.Volume.StartedMove()
	return move.To == c.Storage && !c.IsPrimary() && len(c.Volume.Storages) > c.t.WantedCopies(c.Repository) &&
		IsVolumeAvailable(c.t, move.From)
}

// BalanceRule says whether the leader plans moves by itself.
type BalanceRule struct {
	Automatic bool `cbor:"automatic,omitempty"`
	Decided   bool `cbor:"decided,omitempty"` // false in an upgraded grid, until a user sets it

	Gain BalanceGain `cbor:"gain,omitzero"` // that the moves would bring, while it is undecided
}

// BalanceGain is what some moves cost and bring.
type BalanceGain struct {
	Bytes int64 `cbor:"bytes"`

	// The load of the storage that they change most, in percent of an even share.
	Storage string `cbor:"storage"`
	Before  int    `cbor:"before"`
	After   int    `cbor:"after"`
}

// BalanceRule returns whether the leader plans moves by itself.
func (t *Tables) BalanceRule() (r BalanceRule) {
	t.readSetting(BalanceSetting, &r)
	return r
}

// PutBalanceRule stores the rule.
func (tx *Tx) PutBalanceRule(r BalanceRule) {
	Put(tx, tx.Settings, &Setting{table.Meta{ID: BalanceSetting}, table.MustEncode(r)})
}

// MovingVolumes returns the volumes that have moves, by name.
func (t *Tables) MovingVolumes() (all []*Repository) {
	for _, volume := range t.Repositories.Walk("moving", false, nil) {
		all = append(all, volume)
	}
	return all
}
