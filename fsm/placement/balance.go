package placement

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"bcm/fsm"
)

// maxPlannedVolumes keeps a plan small enough for one entry of the log. The next plan has the rest.
const maxPlannedVolumes = 10_000

// Balance is a plan that evens out the disks of each site. It takes the present moves as done, but may
// change those that have not started.
type Balance struct {
	Storages []StorageBalance      // by site and name
	Moves    map[string][]fsm.Move // all moves of the volumes whose moves change, by their ids
	Gain     fsm.BalanceGain

	loads *loads
}

// StorageBalance is the load of a storage now and after all moves.
type StorageBalance struct {
	Node                *fsm.Node
	Load                Load
	Shares, SharesAfter Load // multiples of an even share
}

// Size returns the bytes that a move of a volume copies.
func (b *Balance) Size(volume string) int64 { return int64(b.loads.known[volume].Bytes) }

// Balance plans the moves of stored data. It leaves a site alone unless the share of some storage would change by
// threshold or more.
func (c *Chooser) Balance(threshold float64) *Balance { return c.balance(threshold, false) }

// BalanceEmpty plans the moves of repositories without data, which cost nothing.
func (c *Chooser) BalanceEmpty() *Balance { return c.balance(0, true) }

func (c *Chooser) balance(threshold float64, empty bool) *Balance {
	b := &Balance{Moves: map[string][]fsm.Move{}, loads: c.loads().loads}
	sites, seats := map[string]*site{}, map[string]*seat{}

	for n := range c.v.Nodes.By("role", fsm.RoleStorage) {
		c.addSeat(sites, seats, n)
	}

	var volumes []*movable
	byID := map[string]*movable{}
	for volume := range c.v.Repositories.All() {
		_, known := b.loads.known[volume.ID]
		if known || empty {
			m := c.seatCopies(volume, seats, volume.HasData != empty)
			volumes, byID[volume.ID] = append(volumes, m), m
		}
	}
	for _, m := range volumes {
		m.findStripes(c.v, byID)
	}

	for _, name := range slices.Sorted(maps.Keys(sites)) {
		sites[name].evenOut(threshold)
		b.addSite(sites[name])
	}
	for _, m := range volumes {
		b.addMoves(m)
	}

	return b
}

// addSeat adds a storage if it is a disk that is to stay.
func (c *Chooser) addSeat(sites map[string]*site, seats map[string]*seat, n *fsm.Node) {
	if n.InBucket() || n.Mode == fsm.Draining || sizeOf(n) == 0 || c.offlineTooLong(n) {
		return
	}
	if sites[n.Site] == nil {
		sites[n.Site] = &site{}
	}

	seats[n.ID] = &seat{
		node:   n,
		room:   fsm.RoomForVolumes(n),
		usable: n.TakesData() && n.Mode == fsm.Active && !n.IsUnreachable(),
	}
	sites[n.Site].seats = append(sites[n.Site].seats, seats[n.ID])
}

// seatCopies adds the copies of a volume to the storages on which they are, and will be.
func (c *Chooser) seatCopies(volume *fsm.Repository, seats map[string]*seat, mayMove bool) *movable {
	m := &movable{volume: volume, at: destinations(volume, volume.Moves)}
	m.rules = sync.OnceValue(func() *moveRules { return c.moveRules(volume) })
	mayMove = mayMove && len(m.at) == len(volume.Storages) && volume.StartedMove().To == ""

	for i, id := range m.at {
		origin, load := id, c.loads().of(volume.ID).forCopy(i, len(m.at))
		for _, move := range volume.Moves {
			if move.To == id && slices.Contains(volume.Storages, move.From) {
				origin = move.From
			}
		}

		if s := seats[origin]; s != nil {
			s.now = s.now.plus(load)
			s.room -= float64(lackingBytes(c.v, volume, origin))
		}
		if s := seats[id]; s != nil {
			s.add(unit{m, i, origin, load}, mayMove)
		}
	}

	return m
}

// moveRules returns where the copies of a volume may go, nil if they stay.
func (c *Chooser) moveRules(volume *fsm.Repository) *moveRules {
	rules := &moveRules{requirementsOf(c.v, volume.ID), slices.Clone(volume.Storages), c.v}
	mayHaveData := !volume.HasData && c.v.FoundRepositories.Has(volume.ID)
	if !c.isPlaced(volume) || len(volume.Storages) > rules.copies || mayHaveData || !c.isSound(volume) {
		return nil
	}

	// A move reads from the primary, which costs money in a bucket.
	if c.v.PrimaryCopy(volume).InBucket() {
		return nil
	}

	for u := range c.v.Usages.By("repository", volume.ID) {
		if u.Old { // data that has just left doesn't return
			rules.barred = append(rules.barred, u.Storage)
		}
	}

	sources := c.sources(volume)
	present := closestKinship(sources, storageNodes(c.v, volume.Storages)...)
	for _, one := range c.storages.all {
		if closestKinship(sources, one.node) > present {
			rules.barred = append(rules.barred, one.node.ID)
		}
	}

	return rules
}

func (b *Balance) addSite(s *site) {
	slices.SortFunc(s.seats, func(a, b *seat) int { return strings.Compare(a.node.Name, b.node.Name) })
	for _, one := range s.seats {
		before, after := s.shares(one.node, one.now), s.shares(one.node, one.load)
		b.Storages = append(b.Storages, StorageBalance{one.node, one.now, before, after})

		for _, share := range [][2]float64{{before.Traffic, after.Traffic}, {before.Bytes, after.Bytes}} {
			if from, to := Percent(share[0]), Percent(share[1]); from-to > b.Gain.Before-b.Gain.After {
				b.Gain = fsm.BalanceGain{Storage: one.node.ID, Before: from, After: to}
			}
		}
	}
}

func (b *Balance) addMoves(m *movable) {
	if len(b.Moves) == maxPlannedVolumes || slices.Equal(m.at, destinations(m.volume, m.volume.Moves)) {
		return
	}

	var moves []fsm.Move
	for i, id := range m.at {
		if from := m.volume.Storages[i]; from != id {
			moves = append(moves, fsm.Move{From: from, To: id})
			b.Gain.Bytes += b.Size(m.volume.ID)
		}
	}

	b.Moves[m.volume.ID] = moves
}
