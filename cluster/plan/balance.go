package plan

import (
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

const (
	// balanceEvery is the least time between two plans, since each reads all repositories.
	balanceEvery = 30 * time.Second
	// settleTime lets storages that join together get into one plan.
	settleTime = time.Minute
	// recoveryTime leaves people a day to correct the placements in a restored state.
	recoveryTime = fsm.Day

	// Automatic moves must change the share of some storage by so much, and move so many bytes.
	autoThreshold = 0.12
	minAutoBytes  = 32 << 20

	// gainStep is the change in percent at which the notice of an upgraded grid is updated.
	gainStep = 10

	// A target copies one volume at a time, which leaves it a slot for the copies that protect new backups.
	movesPerSource = 4
)

// Balance plans moves that even out the storages; see [placement.Chooser.Balance]. Repositories without data
// move even if automatic moves are off.
func Balance(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	rule := v.BalanceRule()
	if v.Nodes.Count("role", fsm.RoleStorage) < 2 && rule.Gain.Bytes == 0 {
		return nil, next
	}

	chooser := placement.New(v, now)
	for n := range v.Nodes.By("role", fsm.RoleStorage) {
		if settled := n.CreatedAt.Add(settleTime).Time(); settled.After(now) {
			next = earlier(next, settled)
		}
	}

	if calm := v.ReplacedAt().Add(recoveryTime).Time(); calm.After(now) {
		return nil, calm
	}

	if next.IsZero() && (rule.Automatic || !rule.Decided) {
		if cmd := balanceData(v, chooser.Balance(autoThreshold)); cmd != nil {
			return []fsm.Command{cmd}, next
		}
	}
	if moves := chooser.BalanceEmpty().Moves; len(moves) > 0 {
		cmds = append(cmds, command.NewPlanMoves(v.Tables, moves))
	}

	return cmds, next
}

func balanceData(v *fsm.View, b *placement.Balance) fsm.Command {
	if b.Gain.Bytes < minAutoBytes {
		b.Gain = fsm.BalanceGain{}
	}

	rule := v.BalanceRule()
	change := max(b.Gain.Before-rule.Gain.Before, rule.Gain.Before-b.Gain.Before)
	switch {
	case rule.Automatic && b.Gain.Bytes > 0:
		return command.NewPlanMoves(v.Tables, b.Moves)
	case !rule.Decided && change >= gainStep:
		return &command.NoteBalanceGain{Gain: b.Gain}
	}

	return nil
}

// occasionalBalance returns [Balance] as a plan that runs at once for another number of storages or another rule,
// and after a while for other changes.
func occasionalBalance() Func {
	var mu sync.Mutex // two terms of one manager may overlap
	var last *fsm.View
	var ranAt, next time.Time

	return func(v *fsm.View, now time.Time) (cmds []fsm.Command, _ time.Time) {
		mu.Lock()
		defer mu.Unlock()

		if last != nil && !now.Before(ranAt) && !isUrgentForBalance(last, v) {
			if !v.Usages.Same(last.Usages) || !v.Repositories.Same(last.Repositories) || !v.Nodes.Same(last.Nodes) {
				next = earlier(next, ranAt.Add(balanceEvery*time.Duration(1+v.Repositories.Len()/1000)))
			}
			if next.IsZero() || now.Before(next) {
				return nil, next
			}
		}

		last, ranAt = v, now
		if cmds, next = Balance(v, now); len(cmds) > 0 {
			last = nil // they may get lost
		}
		return cmds, next
	}
}

func isUrgentForBalance(last, v *fsm.View) bool {
	count := func(v *fsm.View) (measured int) {
		for n := range v.Nodes.By("role", fsm.RoleStorage) {
			if n.Capacity.Total > 0 && n.Ready(fsm.RoleStorage) {
				measured++
			}
		}
		return measured
	}

	return !v.Settings.Same(last.Settings) && v.BalanceRule() != last.BalanceRule() ||
		!v.Nodes.Same(last.Nodes) && count(v) != count(last)
}

// Move starts the planned moves, a few at a time, and ends them.
// [Assign], [volumePlan] and [copyPlan] carry them out.
func Move(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	volumes := v.MovingVolumes()
	if len(volumes) == 0 {
		return nil, next
	}

	chooser := placement.New(v, now)
	sending, receiving := map[string]int{}, map[string]bool{}
	for _, volume := range volumes {
		move := volume.Moves[0]
		isCopying := move.StartedAt != 0 && move.To != volume.Primary() && !v.HasCopy(volume, move.To)
		if isCopying && storageUsable(v, volume.Primary()) && storageUsable(v, move.To) {
			sending[volume.Primary()]++
			receiving[move.To] = true
		}
	}

	for _, volume := range volumes {
		move := volume.Moves[0]
		waits := move.StartedAt == 0
		if waits && (receiving[move.To] || sending[volume.Primary()] >= movesPerSource) {
			continue
		}

		cmd := &command.AdvanceMove{ID: volume.ID, IfIndex: volume.Index, End: chooser.MoveEnd(volume)}
		if cmd.End != "" {
			cmds = append(cmds, cmd)
		} else if waits && chooser.MoveWait(volume) == "" {
			cmds, receiving[move.To] = append(cmds, cmd), true
			sending[volume.Primary()]++
		}
	}

	return cmds, chooser.NextChange()
}
