package plan

import (
	"cmp"
	"fmt"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

const (
	// A disk that stays mounted is updated after the next backups, but not before minTurnPause. After maxTurnPause it
	// is updated in any case.
	minTurnPause = 12 * time.Hour
	maxTurnPause = 24 * time.Hour

	// removableEvery limits how often the plan looks at a mounted disk, because it reads all repositories each time.
	removableEvery = 500 * time.Millisecond
)

// occasionalTurns returns [Turns], for a grid whose state changes all the time.
func occasionalTurns() Func {
	var mu sync.Mutex // two terms of one manager may overlap
	var last time.Time

	return func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		mu.Lock()
		defer mu.Unlock()

		const smallGrid = 100 // repositories
		if v.Repositories.Len() > smallGrid && now.Sub(last).Abs() < removableEvery {
			return nil, now.Add(removableEvery)
		}

		cmds, next := Turns(v, now)
		for n := range v.RemovableDisks() {
			if n.Removable.Mount != 0 {
				last = now
			}
		}

		return cmds, next
	}
}

// Turns updates the removable disks that are mounted, and releases those that the grid doesn't need.
func Turns(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	for n := range v.RemovableDisks() {
		if !n.Up() || n.Removable.Mount == 0 || n.Removable.Problem != "" {
			continue
		}

		more, at := decideDisk(v, n, table.At(now))
		cmds = append(cmds, more...)
		if at != 0 {
			next = earlier(next, at.Time())
		}
	}

	return cmds, next
}

func decideDisk(v *fsm.View, n *fsm.Node, now table.Time) (cmds []fsm.Command, next table.Time) {
	d := &n.Removable
	switch {
	case d.Turn.IsRunning() && n.Mode == fsm.Active:
		return continueTurn(v, n, now)
	case d.Turn.IsRunning():
		return []fsm.Command{&command.HoldDisk{Storage: n.ID, Mount: d.Mount}}, 0
	}

	dueAt := nextTurnAt(v, n)
	if n.Mode == fsm.Active && dueAt <= now {
		return []fsm.Command{&command.BeginTurn{Storage: n.ID, Mount: d.Mount}}, 0
	}

	isWanted := v.WhyDiskNeeded(n) != "" && n.Mode != fsm.Maintenance
	if isWanted != (d.Wanted != 0) {
		cmds = []fsm.Command{&command.HoldDisk{Storage: n.ID, Mount: d.Mount, IsWanted: isWanted}}
	}
	if n.Mode != fsm.Active {
		return cmds, 0
	}

	return cmds, dueAt
}

// nextTurnAt returns when a mounted disk should be updated, 0 for at once.
func nextTurnAt(v *fsm.View, n *fsm.Node) table.Time {
	switch d := &n.Removable; {
	case d.Turn.Mount != d.Mount, v.HasSourceAgain(d.Failure) && d.Failure == d.Turn.Failure:
		return 0
	case haveBackupsEnded(v, d.Turn.BeganAt):
		return d.Turn.EndedAt.Add(minTurnPause)
	default:
		return d.Turn.EndedAt.Add(maxTurnPause)
	}
}

// haveBackupsEnded reports whether a backup has ended since a time, and none runs now.
func haveBackupsEnded(v *fsm.View, since table.Time) bool {
	for range v.Backups.Walk("active", false, nil) {
		return false
	}

	for _, b := range v.Backups.Walk(table.ChangedIndex, true, nil) {
		if b.UpdatedAt < since || b.FinishedAt > since {
			return b.FinishedAt > since
		}
	}

	return false
}

// continueTurn creates the jobs of a turn. When they are over, package statecopy stores the state and ends the turn.
func continueTurn(v *fsm.View, n *fsm.Node, now table.Time) (cmds []fsm.Command, next table.Time) {
	if !n.Serves() || n.Removable.Turn.AwaitsState() {
		return nil, 0
	}

	progress := v.ProgressOfTurn(n, now)
	if progress.IsOver() {
		return []fsm.Command{&command.FinishTurnCopies{
			Storage: n.ID,
			Mount:   n.Removable.Mount,
			Failure: progress.Failure,
			Newest:  v.NewestBackupOn(n.ID),
		}}, 0
	}

	for _, c := range progress.Due {
		primary := c.Volume.Primary()
		cmds = append(cmds, &command.CreateJob{
			ID:         fsm.DeriveID("turn", c.ID, fmt.Sprint(v.Epoch(), n.Removable.Turn.BeganAt, c.Usage.Turn)),
			Kind:       fsm.CopyJob,
			Repository: c.Repository,
			Storage:    cmp.Or(v.DiskInsteadOf(c.Volume, primary), primary),
			Node:       n.ID,
			IsTurn:     true,
		})
	}

	return cmds, progress.Until
}
