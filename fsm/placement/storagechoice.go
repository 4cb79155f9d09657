package placement

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"bcm/fsm"
)

// expectedLoads are the loads that the storages will have after all moves, first backups and choices so far.
type expectedLoads struct {
	*loads
	scale
	byStorage map[string]Load
	chosen    map[string][]string // storages that a chooser has added, by volume
}

func (c *Chooser) loads() *expectedLoads {
	if c.expected != nil {
		return c.expected
	}

	e := &expectedLoads{loads: newLoads(c.v, c.now), byStorage: map[string]Load{}, chosen: map[string][]string{}}
	var total Load
	for volume := range c.v.Repositories.All() {
		storages := destinations(volume, volume.Moves)
		for i, id := range storages {
			load := e.of(volume.ID).forCopy(i, len(storages))
			e.byStorage[id], total = e.byStorage[id].plus(load), total.plus(load)
		}
	}

	e.scale = newScale(slices.Collect(c.v.Nodes.By("role", fsm.RoleStorage)), cmp.Or(total, e.typical))
	c.expected = e
	return e
}

// count adds the new storages of a volume to the loads, so that the next choices go elsewhere.
func (c *Chooser) count(volume *fsm.Repository, storages []string) []string {
	e := c.expected
	if e == nil {
		return storages
	}

	counted := slices.Concat(destinations(volume, volume.Moves), volume.Storages, e.chosen[volume.ID])
	for i, id := range storages {
		if !slices.Contains(counted, id) {
			e.chosen[volume.ID] = append(e.chosen[volume.ID], id)
			e.byStorage[id] = e.byStorage[id].plus(e.of(volume.ID).forCopy(i, len(storages)))
		}
	}

	return storages
}

// bestStorage returns the accepted storage that a volume has already, or else the one that its load burdens
// least. The stripes of a repository avoid each other.
func (c *Chooser) bestStorage(w wish, accept func(*candidate) bool) *fsm.Node {
	kept := w.current
	if c.expected != nil {
		kept = slices.Concat(kept, c.expected.chosen[w.key])
	}
	for _, id := range kept {
		i := slices.IndexFunc(c.storages.all, func(one candidate) bool { return one.node.ID == id })
		if i >= 0 && accept(&c.storages.all[i]) {
			return c.storages.all[i].node
		}
	}

	var accepted []*fsm.Node
	for i := range c.storages.all {
		if accept(&c.storages.all[i]) {
			accepted = append(accepted, c.storages.all[i].node)
		}
	}
	if len(accepted) < 2 {
		return cmp.Or(accepted...)
	}

	return c.leastBurdened(w, accepted)
}

func (c *Chooser) leastBurdened(w wish, storages []*fsm.Node) (best *fsm.Node) {
	e, stripes := c.loads(), c.otherStripes(w)
	added := e.of(w.key)

	var least [3]float64
	for _, n := range storages {
		load := e.byStorage[n.ID]
		rank := [3]float64{0, stripes[n.ID], e.cost(n, load.plus(added)) - e.cost(n, load)}
		if fsm.IsVolumeFull(n) {
			rank[0] = 1
		}
		if best == nil || slices.Compare(rank[:], least[:]) < 0 {
			best, least = n, rank
		}
	}

	return best
}

// otherStripes counts by storage the primary or the secondary copies of the other stripes, whichever is wanted.
func (c *Chooser) otherStripes(w wish) map[string]float64 {
	r, ok := c.v.Repositories.Get(cmp.Or(fsm.VolumeParentID(w.key), w.key))
	if !ok || c.v.WantedStripes(r.ID) == 1 {
		return nil
	}

	counts := map[string]float64{}
	for _, other := range c.v.Copies(fsm.OpenVolumes(c.v.Tables, r)...) {
		if other.Repository != w.key && other.IsPrimary() == (len(w.taken) == 0) {
			counts[other.Storage]++
		}
	}

	return counts
}

// nextVolume returns the key of a volume that doesn't exist yet.
func (c *Chooser) nextVolume(r *fsm.Repository) string { return fsm.NewVolumeID(c.v.Tables, r, c.now) }

// describeLoad returns a clause about the load of a storage.
func (c *Chooser) describeLoad(n *fsm.Node) string {
	shares := c.loads().shares(n, c.loads().byStorage[n.ID])
	return fmt.Sprintf("its data is %d %% and its traffic %d %% of an even share",
		Percent(shares.Bytes), Percent(shares.Traffic))
}

// Percent rounds a share.
func Percent(share float64) int { return int(math.Round(100 * share)) }
