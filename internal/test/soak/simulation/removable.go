package simulation

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// This file has what an operator does with removable disks. They share a mount point, so at most one is mounted.

const (
	maxRemovables   = 2
	removablePrefix = "offsite" // of their names
)

// removable is what the model knows about a removable disk.
type removable struct {
	*world.Machine
	addedAt   time.Time
	isMounted bool

	isFresh   bool            // the grid has not released it since it was mounted
	updatedAt time.Time       // the end of the last turn that was judged
	due       []*backup       // they had ended before the next turn that will be judged began
	whole     map[string]bool // the snapshots that it had at the last look
}

// shownDisk is a removable disk, as the API shows it.
type shownDisk struct {
	State, Reason, Error string
	UpdatedAt            time.Time `json:"updated_at"`
}

func (s *Simulation) showDisk(d *removable) (shownDisk, error) {
	var node struct{ Removable shownDisk }
	err := s.get("nodes/"+d.Name+"?consistent=true", &node)

	return node.Removable, err
}

// awaitDisk waits until the grid shows a disk in one of some states.
func (s *Simulation) awaitDisk(d *removable, states string) (shown shownDisk, err error) {
	err = await(runLimit, func() (err error) {
		shown, err = s.showDisk(d)
		if err == nil && !hasWord(states, shown.State) {
			return fmt.Errorf("%s is %s: %s", d.Name, shown.State, shown.Reason)
		}
		return err
	})

	return shown, err
}

// mountedDisk returns nil if the mount point is free.
func (s *Simulation) mountedDisk() *removable {
	for _, d := range s.removables {
		if d.isMounted {
			return d
		}
	}

	return nil
}

// addRemovable lets a removable storage join. Its disk stays mounted.
func addRemovable(s *Simulation, _ *choice.Source) error {
	if len(s.removables) == maxRemovables {
		return errors.New("there are enough removable disks")
	}
	if len(s.faults) > 0 {
		return errUnhealthy
	}
	if err := errors.Join(s.eject(), s.observe()); err != nil {
		return err
	}

	s.state = nil // it wouldn't know the new node
	m, err := s.world.AddRemovable(fmt.Sprint(removablePrefix, len(s.removables)+1))
	d := &removable{Machine: m, addedAt: time.Now()}
	s.removables = append(s.removables, d)
	if err = errors.Join(err, s.plugIn(d), s.replace(m)); err != nil {
		return Healed.broken("a removable storage can't join: %v", err)
	}

	return s.awaitTurn(d)
}

// pickRemovable adds a disk if there is none, because few seeds choose several of these steps.
func (s *Simulation) pickRemovable(r *choice.Source) (*removable, error) {
	wantsAnother := len(s.removables) == 1 && r.OneIn(3, "another")
	if len(s.removables) == 0 || wantsAnother {
		if err := addRemovable(s, r); err != nil {
			return nil, err
		}
	}

	return choice.By(r, "disk", s.removables, func(d *removable) string { return d.Name }), nil
}

// mountRemovable swaps the disks. The turn may meet the next steps.
func mountRemovable(s *Simulation, r *choice.Source) error {
	d, err := s.pickRemovable(r)
	if err != nil {
		return err
	}

	err = s.swapTo(d)
	if err != nil || r.OneIn(2, "walk-away") {
		return err
	}

	return s.awaitTurn(d)
}

// unmountRemovable carries a disk off site. If none is mounted, one gets a turn first.
func unmountRemovable(s *Simulation, r *choice.Source) error {
	if s.mountedDisk() == nil {
		if err := mountRemovable(s, r); err != nil {
			return err
		}
	}

	return s.eject()
}

// pullRemovable unplugs a disk during a turn that has new data to copy. The dead mount may stay for a while.
func pullRemovable(s *Simulation, r *choice.Source) (fault, error) {
	d, err := s.pickRemovable(r)
	if err != nil {
		return fault{}, err
	}
	if err := s.eject(); err != nil {
		return fault{}, err
	}

	files, linger := choice.Of(r, "files", 5, 10, 15, 20, 30, 40, 60, 90), choice.Of(r, "linger", 0, 0, 2, 40)
	if f := findingOf(s.backUpNewData(r, s.pickSource(r))); f != nil { // other faults may prevent the backup
		return fault{}, f
	}
	if err := s.swapTo(d); err != nil {
		return fault{}, err
	}

	pulled, detach, err := d.PullDiskAfter(files)
	if err != nil {
		return fault{}, err
	}

	select {
	case <-pulled:
		time.Sleep(time.Duration(linger) * time.Second)
	case <-time.After(time.Minute):
		err = errors.New("the turn has opened too few files")
	}

	s.note("pulled %s", d.Name)
	d.isMounted = false

	return fault{}, errors.Join(err, detach())
}

// swapTo begins a turn of a disk, even if that disk is mounted already.
func (s *Simulation) swapTo(d *removable) error {
	if err := s.eject(); err != nil {
		return err
	}

	// Otherwise, the judge would take the last release for that of the new turn.
	if _, err := s.awaitDisk(d, "away"); err != nil {
		return err
	}
	if err := s.observe(); err != nil {
		return err
	}

	return s.plugIn(d)
}

func (s *Simulation) plugIn(d *removable) error {
	s.note("mounting %s", d.Name)
	d.isMounted, d.isFresh = true, true
	d.due = s.backupsToCarry()

	return d.MountDisk()
}

func (s *Simulation) awaitTurn(d *removable) error {
	shown, err := s.awaitDisk(d, "released needed unusable")
	s.note("%s is %+v", d.Name, shown)

	return errors.Join(err, s.judgeRemovables())
}

// eject unmounts the mounted disk after its release. If the grid needs the disk, the operator overrules that.
func (s *Simulation) eject() error {
	d := s.mountedDisk()
	if d == nil {
		return nil
	}

	shown, err := s.awaitDisk(d, "released needed unusable")
	if err == nil && shown.State == "needed" {
		setMode := func(mode string) error { return s.patch("nodes/"+d.Name, object{"mode": mode}) }
		f := &fault{inState: true, repair: func() error { return setMode("active") }}
		s.faults = append(s.faults, f)
		defer func() { _ = s.repair(f) }() // it stays among the faults if that fails

		if err = setMode("maintenance"); err == nil {
			_, err = s.awaitDisk(d, "released")
		}
	}
	if err = errors.Join(err, s.judgeRemovables()); err != nil {
		return err
	}

	return s.unmount(d)
}

// unmount tries for some seconds, because each storage opens the ids on the disk after a change.
func (s *Simulation) unmount(d *removable) error {
	err := await(5*time.Second, d.UnmountDisk)
	if err == nil {
		s.note("unmounted %s", d.Name)
		d.isMounted = false
		return nil
	}

	if shown, _ := s.showDisk(d); shown.State == "released" { // another turn may have begun
		return True.broken("%s is released, but can't be unmounted: %v", d.Name, err)
	}

	return err
}

// mountNamedDisks gives a turn to each disk that an alert names.
func (s *Simulation) mountNamedDisks(a shownAlert) (err error) {
	for _, d := range s.removables {
		if strings.Contains(a.Text, d.Name) {
			err = errors.Join(err, s.giveTurn(d))
		}
	}

	return err
}

// mountOldestDisk follows the alert that all disks are overdue.
func (s *Simulation) mountOldestDisk() error {
	byUpdate := func(a, b *removable) int { return a.updatedAt.Compare(b.updatedAt) }
	return s.giveTurn(slices.MinFunc(s.removables, byUpdate))
}

func (s *Simulation) giveTurn(d *removable) error {
	if err := s.swapTo(d); err != nil {
		return err
	}

	return s.awaitTurn(d)
}
