package simulation

import (
	"errors"
	"fmt"
	"slices"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// bigServer is the machine with two storages, and the name of the first.
const bigServer = "array1"

// disks returns the storages that are not in a bucket.
func (s *Simulation) disks() []*world.Machine {
	return slices.DeleteFunc(s.machines(world.Storage), func(m *world.Machine) bool { return m.InBucket })
}

// separateDisks returns one storage of each machine with disks.
func (s *Simulation) separateDisks() []*world.Machine {
	return slices.DeleteFunc(s.disks(), func(m *world.Machine) bool { return m.Host != m.Name })
}

// nodesOn returns the nodes that share a machine.
func (s *Simulation) nodesOn(host string) []*world.Machine {
	return slices.DeleteFunc(s.machines(), func(m *world.Machine) bool { return m.Host != host })
}

// addBigServer lets a machine with two large storages join, unless it has, and evens out the storages.
func addBigServer(s *Simulation, _ *choice.Source) error {
	if len(s.faults) > 0 || len(s.damage) > 0 {
		return errUnhealthy
	}

	if len(s.nodesOn(bigServer)) == 0 {
		s.state = nil // it wouldn't know the new nodes
		first, err := s.world.Add(bigServer, world.Storage, false)
		second, failure := first.AddStorage("array2")
		if err = errors.Join(err, failure, s.replace(first), s.replace(second), s.awaitStart()); err != nil {
			return Healed.broken("two storages on one machine can't join: %v", err)
		}
	}

	// The grid doesn't start moves of kilobytes by itself.
	return errors.Join(s.post("balance", nil), await(runLimit, s.checkMoves))
}

// loseBigServer destroys two storages at once.
func loseBigServer(s *Simulation, r *choice.Source) (fault, error) {
	if err := errors.Join(addBigServer(s, r), s.judgeMoves(false)); err != nil {
		return fault{}, err
	}

	return fault{}, s.replaceHost(bigServer)
}

// spread says on how many machines the copies of a volume lie.
type spread struct {
	machines, possible int
	text               string
}

// readSpreads returns the spread of each volume that has a client, by its id. Between two steps, a client with
// several copies may use all disks.
func (s *Simulation) readSpreads() (map[string]spread, error) {
	repositories, err := list[shownRepository](s, "repositories")
	clients, failure := list[struct {
		Repository string
		Copies     int
	}](s, "clients")

	wanted := map[string]int{}
	for _, c := range clients {
		wanted[c.Repository] = c.Copies
	}

	all := map[string]spread{}
	for _, r := range repositories {
		for _, v := range append(r.Volumes, r.shownVolume) {
			hosts, copies := map[string]bool{}, 0
			for _, m := range s.machines(world.Storage) {
				if slices.Contains(v.Storages, m.Name) {
					hosts[m.Host] = true
					copies++
				}
			}

			all[v.ID] = spread{
				machines: len(hosts),
				possible: min(copies, wanted[r.Name], len(s.separateDisks())),
				text:     fmt.Sprintf("the copies of %s on %v share a machine", r.Name, v.Storages),
			}
		}
	}

	return all, errors.Join(err, failure)
}

// checkApart returns an error if copies share a machine without need. It needs a grid without faults.
func (s *Simulation) checkApart() error {
	all, err := s.readSpreads()
	for _, now := range all {
		if now.machines < now.possible {
			return errors.New(now.text)
		}
	}

	return err
}

// judgeMoves checks that no volume has come to lie on fewer machines since the last call. A disturbed grid may have
// had no other place for a copy.
func (s *Simulation) judgeMoves(disturbed bool) (err error) {
	before := s.spreads
	s.spreads = nil
	if len(s.faults) > 0 {
		return nil
	}

	s.spreads, err = s.readSpreads()
	for id, now := range s.spreads {
		if !disturbed && now.machines < min(now.possible, before[id].machines) {
			return Kept.broken("after a move, %s; they were on %d", now.text, before[id].machines)
		}
	}

	return err
}
