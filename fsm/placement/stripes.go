package placement

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// StripeStep is the next step towards the stripes that a repository should have.
type StripeStep struct {
	Stripes []string // ids of volumes; none if it should have no stripes
	Add     []string // storages of a further one

	// Promote is a complete copy that becomes the primary, because two stripes are written to one storage.
	Promote *fsm.Replica
}

// Changes reports whether the step gives a repository other stripes.
func (s StripeStep) Changes(r *fsm.Repository) bool {
	return s.Add != nil || !slices.Equal(s.Stripes, r.Stripes)
}

// Stripes returns the next step for a repository. It keeps the open volumes that have room, then opens older
// ones again, and only then adds one.
func (c *Chooser) Stripes(r *fsm.Repository) (step StripeStep) {
	wanted := c.v.WantedStripes(r.ID)
	if wanted == 1 {
		return step
	}

	open := fsm.OpenVolumes(c.v.Tables, r)
	used := map[string]bool{}
	take := func(volume *fsm.Repository, primary string) {
		if len(step.Stripes) < wanted && !slices.Contains(step.Stripes, volume.ID) {
			step.Stripes, used[primary] = append(step.Stripes, volume.ID), true
		}
	}

	var crowded []*fsm.Repository
	for _, volume := range slices.Backward(open) {
		switch primary := finalPrimary(volume); {
		case WhyFull(c.v, volume, c.now) != "":
		case used[primary]:
			crowded = append(crowded, volume)
		default:
			take(volume, primary)
		}
	}

	if len(step.Stripes) < wanted && len(crowded) > 0 {
		if spare, found := c.copyOnUnusedStorage(open, used); found {
			return StripeStep{Stripes: r.Stripes, Promote: spare}
		}
	}
	for _, volume := range fsm.AllVolumes(c.v.Tables, r) {
		primary := finalPrimary(volume)
		if !used[primary] && c.mayReopen(r, volume, open[0]) {
			take(volume, primary)
		}
	}
	if len(step.Stripes) < wanted {
		step.Add = c.newStripe(r, open[0], used)
	}
	if step.Add == nil {
		for _, volume := range crowded {
			take(volume, "")
		}
	}
	if len(step.Stripes)+len(step.Add) == 0 {
		step.Stripes = r.Stripes // all are full
	}

	step.Stripes = table.SortedSet(step.Stripes)
	return step
}

func finalPrimary(volume *fsm.Repository) string {
	return cmp.Or(destinations(volume, volume.Moves)...)
}

// WhyFull returns why a volume should get no more data, "" if it may.
func WhyFull(v *fsm.View, volume *fsm.Repository, now table.Time) string {
	if fsm.WasRefused(volume, now) {
		return v.NodeName(volume.Primary()) + " is full"
	}

	for _, n := range storageNodes(v, volume.Storages) {
		if fsm.IsVolumeFull(n) {
			return n.Name + " is nearly full"
		}
	}

	return ""
}

// copyOnUnusedStorage looks for a copy that can relieve a storage with several stripes, as when a storage is
// back after a failure. It returns the copy as soon as that is complete.
func (c *Chooser) copyOnUnusedStorage(open []*fsm.Repository, used map[string]bool) (_ *fsm.Replica, found bool) {
	for _, one := range c.v.Copies(open...) {
		isCrowded := slices.ContainsFunc(open, func(other *fsm.Repository) bool {
			return other != one.Volume && other.Primary() == one.Volume.Primary()
		})
		n, ok := c.v.Nodes.Get(one.Storage)
		if !isCrowded || !ok || used[n.ID] || one.IsPrimary() || len(one.Volume.Moves) > 0 {
			continue
		}

		req := requirementsOf(c.v, one.Repository)
		if n.Ready(fsm.RoleStorage) && req.whyUnmet(n) == "" && c.isSameKind(n, one.Volume) {
			found = true
			if one.IsComplete() && c.isSound(one.Volume) {
				return &one, true
			}
		}
	}

	return nil, found
}

// isSameKind reports whether a storage and the primary of a volume are both disks, or both buckets.
func (c *Chooser) isSameKind(n *fsm.Node, volume *fsm.Repository) bool {
	return n.InBucket() == c.v.PrimaryCopy(volume).InBucket()
}

func (c *Chooser) mayReopen(r, volume, model *fsm.Repository) bool {
	nodes := storageNodes(c.v, volume.Storages)
	isUnfit := func(n *fsm.Node) bool { return !n.Ready(fsm.RoleStorage) || !fsm.VolumeHasRoom(n) }
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, isUnfit) && WhyFull(c.v, volume, c.now) == "" &&
		c.isSameKind(nodes[0], model) && Weakening(c.v, r.ID, model.Storages, volume.Storages) == ""
}

// newStripe returns the storages for a further stripe that is as protected as model, nil if there are none.
func (c *Chooser) newStripe(r, model *fsm.Repository, used map[string]bool) []string {
	isExtension := len(r.Volumes)+1 >= c.v.WantedStripes(r.ID)
	if fsm.CheckExtensible(c.v.Tables, r) != nil || isExtension && (r.NoAutoExtend || c.v.Maintenance().NoAutoExtend) {
		return nil
	}

	storages := c.storagesWithRoom(r, func(n *fsm.Node) bool { return !used[n.ID] && c.isSameKind(n, model) })

	// Later volumes count too. A weaker stripe could get a copy on a full storage, as they have, and so be closed
	// and replaced again and again.
	for _, volume := range slices.Backward(fsm.AllVolumes(c.v.Tables, r)) {
		if Weakening(c.v, r.ID, destinations(volume, volume.Moves), storages) != "" {
			return nil
		}
		if volume.ID == model.ID {
			break
		}
	}

	return storages
}
