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
}

func (c *Chooser) loads() *expectedLoads {
	if c.expected != nil {
		return c.expected
	}

	e := &expectedLoads{loads: newLoads(c.v, c.now), byStorage: map[string]Load{}}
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
func (c *Chooser) count(volume *fsm.Repository, storages []string) {
	for i, id := range storages {
		if slices.Contains(volume.Storages, id) {
			continue
		}

		c.chosen[volume.ID] = storages
		c.incoming[id] = c.incomingBytes(id) + lackingBytes(c.v, volume, id)

		e := c.expected
		if e != nil && !slices.Contains(destinations(volume, volume.Moves), id) {
			e.byStorage[id] = e.byStorage[id].plus(e.of(volume.ID).forCopy(i, len(storages)))
		}
	}
}

// leastBurdened returns the storage that the load of a volume burdens least. Stripes avoid each other.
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
