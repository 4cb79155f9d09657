package placement

import (
	"cmp"
	"math"
	"slices"

	"bcm/fsm"
)

const (
	// minGain is by how much a move must lower the cost, for each even share that it moves. Smaller
	// differences than about 5 % between two storages stay.
	minGain = 0.15
	// overshootWeight makes moves unattractive that take a storage past its even share, since other data would
	// have to move back.
	overshootWeight = 50

	maxTriedUnits = 64 // of a storage, once one of them may move
	maxSweeps     = 4
)

// movable is a volume during the planning.
type movable struct {
	volume  *fsm.Repository
	at      []string // storages after the moves so far
	rules   func() *moveRules
	stripes []*movable // of its repository, if it is one of them
}

type moveRules struct {
	requirements
	barred []string // storages
	v      *fsm.View
}

func (m *movable) findStripes(v *fsm.View, byID map[string]*movable) {
	whole, ok := v.Repositories.Get(cmp.Or(m.volume.Parent, m.volume.ID))
	if !ok || len(whole.Stripes) == 0 || !whole.IsOpen(m.volume.ID) {
		return
	}

	for _, volume := range fsm.OpenVolumes(v.Tables, whole) {
		m.stripes = append(m.stripes, cmp.Or(byID[volume.ID], &movable{at: volume.Storages}))
	}
}

// unit is one copy of a volume.
type unit struct {
	*movable
	position int
	origin   string // the storage that has it now
	load     Load
}

func (u unit) mayGo(from, to *seat) bool {
	id, rules := to.node.ID, u.rules()
	if rules == nil || slices.Contains(u.at, id) || !rules.mayReplace(from.node, to.node) {
		return false
	}

	hasStripe := func(other *movable) bool { return slices.Index(other.at, id) == u.position }
	isOpen := id == u.origin || u.load.Bytes <= to.room && !slices.Contains(rules.barred, id)
	return isOpen && !slices.ContainsFunc(u.stripes, hasStripe) && u.staysApart(from.node, to.node)
}

// staysApart reports whether a move keeps the number of machines, with and without the volume's other moves.
func (u unit) staysApart(from, to *fsm.Node) bool {
	v := u.rules().v
	origin, ok := v.Nodes.Get(u.origin)
	return ok && keepsMachines(v, u.at, from, to) && keepsMachines(v, u.volume.Storages, origin, to)
}

// seat is a storage during the planning.
type seat struct {
	node      *fsm.Node
	usable    bool
	now, load Load    // before and after the moves
	room      float64 // bytes; data that leaves frees none, because it stays for some days
	units     []unit  // that may move
}

func (s *seat) add(u unit, mayMove bool) {
	if s.load = s.load.plus(u.load); u.origin != s.node.ID {
		s.room -= u.load.Bytes
	}
	if mayMove {
		s.units = append(s.units, u)
	}
}

func (s *seat) give(i int, to *seat) {
	u := s.units[i]
	copy(s.units[1:], s.units[:i]) // the chosen unit is near the front
	s.units = s.units[1:]
	if s.load = s.load.plus(u.load.times(-1)); u.origin != s.node.ID {
		s.room += u.load.Bytes
	}

	u.at[u.position] = to.node.ID
	to.add(u, true)
}

// site has the storages among which data may move.
type site struct {
	scale
	seats []*seat
}

// evenOut moves units while that is worthwhile, and takes all back if no share has changed by threshold.
func (s *site) evenOut(threshold float64) {
	var total Load
	var nodes []*fsm.Node
	for _, one := range s.seats {
		total, nodes = total.plus(one.load), append(nodes, one.node)
	}

	s.scale = newScale(nodes, total)
	before := make([]seat, len(s.seats))
	for i, one := range s.seats {
		slices.SortStableFunc(one.units, func(a, b unit) int { return cmp.Compare(s.weight(b.load), s.weight(a.load)) })
		before[i] = seat{load: one.load, units: slices.Clone(one.units)}
	}

	for range maxSweeps {
		if !s.sweep() {
			break
		}
	}

	for i, one := range s.seats {
		change := s.shares(one.node, one.load.plus(before[i].load.times(-1)))
		if max(math.Abs(change.Bytes), math.Abs(change.Traffic)) >= threshold {
			return
		}
	}
	for i, one := range s.seats {
		one.load = before[i].load
		for _, u := range before[i].units {
			u.at[u.position] = one.node.ID
		}
	}
}

func (s *site) weight(l Load) float64 { return max(l.Bytes/s.even.Bytes, l.Traffic/s.even.Traffic) }

// sweep relieves the most loaded storage again and again, until each has failed to give something away.
func (s *site) sweep() (moved bool) {
	byLoad := func(a, b *seat) int {
		x, y := s.shares(a.node, a.load), s.shares(b.node, b.load)
		return cmp.Compare(x.Bytes+x.Traffic, y.Bytes+y.Traffic)
	}

	order := slices.DeleteFunc(slices.Clone(s.seats), func(one *seat) bool { return !one.usable })
	slices.SortStableFunc(order, byLoad)

	done := map[*seat]bool{}
	for i := len(order) - 1; i >= 0; i-- {
		from := order[i]
		if done[from] {
			continue
		}

		to := s.relieve(from, order)
		if done[from] = to == nil; to == nil {
			continue
		}

		order = slices.DeleteFunc(order, func(one *seat) bool { return one == from || one == to })
		for _, one := range []*seat{from, to} {
			at, _ := slices.BinarySearchFunc(order, one, byLoad)
			order = slices.Insert(order, at, one)
		}
		moved, i = true, len(order)
	}

	return moved
}

// relieve gives a unit to the first target for which that is worthwhile, and returns that one.
func (s *site) relieve(from *seat, targets []*seat) *seat {
	for _, to := range targets {
		if to == from || !s.isDownhill(from, to) {
			continue
		}
		if i := s.bestUnit(from, to); i >= 0 {
			from.give(i, to)
			return to
		}
	}

	return nil
}

// isDownhill reports whether any unit could be worth moving. A tiny one gains most for its size.
func (s *site) isDownhill(from, to *seat) bool {
	const tiny = 1e-4
	data, traffic := Load{Bytes: s.even.Bytes * tiny}, Load{Traffic: s.even.Traffic * tiny}
	return max(s.gain(from, to, data), 0)+max(s.gain(from, to, traffic), 0) > minGain*tiny
}

func (s *site) gain(from, to *seat, l Load) float64 {
	return s.cost(from.node, from.load) - s.cost(from.node, from.load.plus(l.times(-1))) +
		s.cost(to.node, to.load) - s.cost(to.node, to.load.plus(l))
}

func (s *site) bestUnit(from, to *seat) (best int) {
	best, highest := -1, math.Inf(-1)
	for i, u := range from.units {
		if i >= maxTriedUnits && highest > 0 {
			break
		}

		gain := s.gain(from, to, u.load)
		if gain <= minGain*s.weight(u.load) {
			continue
		}

		left, reached := s.shares(from.node, from.load.plus(u.load.times(-1))), s.shares(to.node, to.load.plus(u.load))
		overshoot := max(1-left.Bytes, 1-left.Traffic, reached.Bytes-1, reached.Traffic-1, 0)
		score := gain - overshootWeight*overshoot*overshoot
		if score > highest && u.mayGo(from, to) {
			best, highest = i, score
		}
	}

	return best
}
