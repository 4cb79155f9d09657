package simulation

import (
	"errors"
	"fmt"

	"bcm/internal/test/soak/choice"
)

// changeStripes makes some backups at once, since each is small and goes to one stripe.
var changeStripes = withItem("tasks", func(s *Simulation, r *choice.Source, t named) error {
	src := s.sources[firstName(t.Name)]
	clients, err := list[named](s, "clients", "q="+src.client)
	if len(clients) == 0 {
		return errors.Join(err, errNothing)
	}

	change := object{"stripes": choice.Of(r, "stripes", 1, 2, 3, 3), "placement": placement(object{})}
	err = s.patch("clients/"+clients[0].ID, change)
	for i := 0; i < 3 && err == nil; i++ {
		err = errors.Join(src.change(r.Noise, 2), s.post("backups", object{"task": t.ID}))
		s.settle()
	}

	return err
})

// balance starts moves, which the next steps may disturb. If the storages are even, it crowds all clients onto one
// disk instead.
func balance(s *Simulation, r *choice.Source) error {
	if len(s.damage) > 0 {
		return errDamaged
	}

	var plan struct{ Proposed struct{ Count int } }
	err := s.get("balance?consistent=true", &plan)
	if err == nil && plan.Proposed.Count == 0 {
		err = s.crowd(r)
	}

	return errors.Join(err, s.post("balance", nil))
}

func (s *Simulation) crowd(r *choice.Source) error {
	if len(s.faults) > 0 {
		return errUnhealthy
	}

	disk := pickOne(r, "disk", s.disks())
	clients, err := list[named](s, "clients", "sort=name")
	for _, c := range clients {
		copies := r.Number("copies", 1, 2)
		err = errors.Join(err, s.bringTo(disk, c.ID), s.patch("clients/"+c.ID, object{"copies": copies}))
	}

	s.settle()
	return err
}

// checkMoves returns an error while data moves.
func (s *Simulation) checkMoves() error {
	var now struct {
		Open  struct{ Count int }
		Moves []object
	}
	err := s.get("balance?consistent=true", &now)
	if now.Open.Count > 0 {
		return fmt.Errorf("moves don't end: %v", now.Moves)
	}

	return err
}
