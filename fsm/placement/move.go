package placement

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// withMove returns the storages of a volume with the target of its move, and the order in which they get the
// places for copies. The source comes last, so it leaves unless the volume needs it.
func (c *Chooser) withMove(r *fsm.Repository, nodes []*fsm.Node) (all, byRank []*fsm.Node) {
	move := r.StartedMove()
	target, ok := c.v.Nodes.Get(move.To)
	if !ok || !c.v.Nodes.Has(move.From) || !c.v.Nodes.Has(r.Primary()) {
		return nodes, nodes
	}
	if !slices.Contains(r.Storages, move.To) {
		if c.fitOf(r, target) == tooSmall {
			return nodes, nodes // other copies have just taken the room, so the move will end
		}
		nodes = append(nodes, target)
	}

	for _, id := range append(destinations(r, r.Moves[:1]), move.From) {
		if i := slices.IndexFunc(nodes, func(n *fsm.Node) bool { return n.ID == id }); i >= 0 {
			byRank = append(byRank, nodes[i])
		}
	}

	return nodes, byRank
}

// whySourceStays returns why the source of a move must keep its place now, "" if it needn't.
func (c *Chooser) whySourceStays(volume *fsm.Repository) string {
	move := volume.StartedMove()
	if !fsm.IsVolumeAvailable(c.v.Tables, move.From) {
		return ""
	}

	if c.v.CopyOn(volume, move.To).Lost > 0 {
		return "the new copy is damaged"
	}
	if j := c.jobUsing(volume); j != nil {
		return "a " + string(j.Kind) + " job uses the repository"
	}

	return c.whyUnavailable(volume.Storages...)
}

// jobUsing returns a running job that needs the data of a volume, nil if there is none.
func (c *Chooser) jobUsing(volume *fsm.Repository) *fsm.Job {
	for j := range c.v.Jobs.By("open", c.v.WholeRepository(volume.ID)) {
		if j.Status.Live() && fsm.VolumeUseOf(j) != fsm.VolumesUnused {
			return j
		}
	}

	return nil
}

func (c *Chooser) whyUnavailable(storages ...string) string {
	for _, id := range storages {
		if w := cmp.Or(unavailability(c.v, id, "a copy"), sickWait(c.v, id)); w.Text != "" {
			return w.Text
		}
	}
	return ""
}

// isSound reports whether nothing is known or suspected to be wrong with the copies of a volume.
func (c *Chooser) isSound(volume *fsm.Repository) bool {
	whole, ok := c.v.Repositories.Get(cmp.Or(volume.Parent, volume.ID))
	if !ok || whole.LostAt != 0 || whole.Repair.IsRunning() || IsPrimaryEmptied(c.v, volume) {
		return false
	}

	return len(c.v.UnmergedCopies(volume)) == 0 && !slices.ContainsFunc(c.v.Copies(volume), func(one fsm.Replica) bool {
		return one.Lost > 0 || one.Suspect || one.DifferingBlobs > 0 || c.v.RefillFrom(volume, one.Storage) != ""
	})
}

// isPlaced reports whether the plans choose the storages of a volume. Only then do they carry out its moves.
func (c *Chooser) isPlaced(volume *fsm.Repository) bool {
	for client := range c.v.Clients.By("repository", cmp.Or(volume.Parent, volume.ID)) {
		a, ok := c.v.Assignments.Get(client.ID)
		if ok && len(a.Storages) > 0 {
			return true
		}
	}

	return false
}

// mayReplace reports whether a copy is as well placed on one storage as on another.
func (req *requirements) mayReplace(from, to *fsm.Node) bool {
	return from.Site == to.Site && req.domain(from) == req.domain(to) && req.whyUnmet(to) == ""
}

// maxMoveFailures is the number of failed copies in a row that end a move.
const maxMoveFailures = 5

// MoveEnd says how the first move of a volume has ended, or why it must end. It is "" while the move can go on.
func (c *Chooser) MoveEnd(volume *fsm.Repository) string {
	move, req := volume.Moves[0], requirementsOf(c.v, volume.ID)
	from, hasSource := c.v.Nodes.Get(move.From)
	to, hasTarget := c.v.Nodes.Get(move.To)
	hasLeft, hasArrived := !slices.Contains(volume.Storages, move.From), slices.Contains(volume.Storages, move.To)

	switch {
	case !hasSource:
		return "given up, because its source was removed"
	case hasLeft && hasArrived:
		return fsm.MoveDone
	case hasLeft, !c.isPlaced(volume):
		return "given up, because the copy has gone, or has no client"
	case hasArrived && (move.StartedAt == 0 || len(volume.Storages) <= req.copies):
		return "given up, because both storages are needed for copies"
	case !hasTarget, !to.Has(fsm.RoleStorage), to.Mode == fsm.Draining, c.offlineTooLong(to), !req.mayReplace(from, to):
		return "given up, because the target is no longer suitable"
	case !keepsMachines(c.v, volume.Storages, from, to):
		return "given up, because two copies would be on one machine"
	case hasArrived && lacksRoom(c.v, volume, to), !hasArrived && c.fitOf(volume, to) == tooSmall:
		return "given up, because the target has too little room"
	case to.ID == volume.Primary(), c.v.HasCopy(volume, to.ID) && c.v.CopyOn(volume, to.ID).Lost == 0:
		return ""
	case fsm.IsVolumeFull(to):
		return "given up, because the target is nearly full"
	case !c.isSound(volume):
		return "given up, because the copies must first be compared or repaired"
	case c.v.CopyOn(volume, to.ID).Failures >= maxMoveFailures:
		return "given up, because copying keeps failing"
	}

	return ""
}

// MoveWait returns what the first move of a volume waits for, apart from other moves. It is "" if nothing.
func (c *Chooser) MoveWait(volume *fsm.Repository) string {
	move := volume.Moves[0]
	if why := cmp.Or(unavailability(c.v, move.To, "").Text, c.whyUnavailable(volume.Storages...)); why != "" {
		return why
	}

	target := c.v.CopyOn(volume, move.To)
	switch {
	case move.StartedAt == 0 && len(volume.Storages) > c.v.WantedCopies(volume.ID):
		return "another copy of the repository is moving"
	case move.StartedAt == 0:
		return ""
	case target.Error != "":
		return "copying has failed, and is tried again: " + target.Error
	case !target.IsComplete():
		return ""
	case c.v.IsBeingChanged(volume):
		return "a backup or a maintenance job uses the repository"
	}

	return c.whySourceStays(volume)
}
