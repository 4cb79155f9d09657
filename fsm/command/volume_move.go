package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"bcm/fsm"
)

// PlanMoves sets the moves that wait for their turn. A repository without data moves at once.
type PlanMoves struct {
	Volumes []VolumeMoves `cbor:"volumes"`
}

// VolumeMoves are all moves of one volume.
type VolumeMoves struct {
	ID      string     `cbor:"id"`
	IfIndex uint64     `cbor:"if_index"`
	Moves   []fsm.Move `cbor:"moves,omitempty"`
}

// NewPlanMoves returns the command for the moves of some volumes, by their ids.
func NewPlanMoves(t *fsm.Tables, moves map[string][]fsm.Move) *PlanMoves {
	c := &PlanMoves{}
	for _, id := range slices.Sorted(maps.Keys(moves)) {
		if volume, ok := t.Repositories.Get(id); ok {
			c.Volumes = append(c.Volumes, VolumeMoves{id, volume.Index, moves[id]})
		}
	}

	return c
}

// Apply leaves out the volumes that have changed meanwhile. The next plan considers them again.
func (c *PlanMoves) Apply(tx *fsm.Tx) (string, error) {
	tx.SetObject(fsm.SettingSchema.Name, fsm.BalanceSetting, fsm.BalanceSetting)

	count := 0
	for _, planned := range c.Volumes {
		volume, ok := tx.Repositories.Get(planned.ID)
		if !ok || volume.Index != planned.IfIndex {
			continue
		}

		count += len(planned.Moves)
		if volume.HasData {
			changeRepository(tx, volume.ID, func(r *fsm.Repository) { r.Moves = planned.Moves })
		} else {
			moveEmpty(tx, *volume, planned.Moves)
		}
	}

	tx.Detail = fsm.Plural(count, "move")
	return fsm.BalanceSetting, nil
}

func moveEmpty(tx *fsm.Tx, r fsm.Repository, moves []fsm.Move) {
	r.Storages = slices.Clone(r.Storages)
	for _, move := range moves {
		i := slices.Index(r.Storages, move.From)
		if i >= 0 && tx.Nodes.Has(move.To) && !slices.Contains(r.Storages, move.To) {
			r.Storages[i] = move.To
		}
	}

	putWithAssignments(tx, &r)
	dropRepositoryCopies(tx, r.ID, r.Storages)
}

// AdvanceMove starts or ends the first move of a volume.
type AdvanceMove struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index"`
	End     string `cbor:"end,omitempty"` // how it has ended; "" starts it
}

// Apply implements [fsm.Command].
func (c *AdvanceMove) Apply(tx *fsm.Tx) (string, error) {
	volume, err := fsm.FindEditable(tx, tx.Repositories, "repository", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if len(volume.Moves) == 0 {
		return "", fsm.Errorf(fsm.Conflict, "%s does not move", volume.Ref())
	}

	moves := slices.Clone(volume.Moves)
	tx.Detail = fmt.Sprintf("from %s to %s: %s",
		tx.NodeName(moves[0].From), tx.NodeName(moves[0].To), cmp.Or(c.End, "started"))
	if moves[0].StartedAt = tx.At; c.End != "" {
		moves = append([]fsm.Move(nil), moves[1:]...)
	}

	changeRepository(tx, c.ID, func(r *fsm.Repository) { r.Moves = moves })
	if c.End != "" && c.End != fsm.MoveDone {
		countGivenUp(tx, 1)
	}

	return c.ID, nil
}

func countGivenUp(tx *fsm.Tx, moves int) {
	count := tx.NumberSetting(fsm.GivenUpMovesSetting) + uint64(moves)
	putSetting(tx, fsm.GivenUpMovesSetting, strconv.AppendUint(nil, count, 10))
}

// NoteBalanceGain records what automatic moves would bring to an upgraded grid.
type NoteBalanceGain struct {
	Gain fsm.BalanceGain `cbor:"gain,omitzero"`
}

// Apply implements [fsm.Command].
func (c *NoteBalanceGain) Apply(tx *fsm.Tx) (string, error) {
	if !tx.BalanceRule().Decided {
		tx.PutBalanceRule(fsm.BalanceRule{Gain: c.Gain})
	}
	return fsm.BalanceSetting, nil
}

// setAutoBalance switches automatic moves on, or ends all moves whose targets have no copy yet.
func setAutoBalance(tx *fsm.Tx, on bool) {
	if tx.PutBalanceRule(fsm.BalanceRule{Automatic: on, Decided: true}); on {
		return
	}

	for _, volume := range tx.MovingVolumes() {
		var kept []fsm.Move
		move := volume.StartedMove()
		if move.To == volume.Primary() || tx.HasCopy(volume, move.To) {
			kept = append(kept, move)
		}

		changeRepository(tx, volume.ID, func(r *fsm.Repository) { r.Moves = kept })
		countGivenUp(tx, len(volume.Moves)-len(kept))
	}
}
