package sesamsync

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// Revision returns the revision of what managed servers should have.
func Revision(t *fsm.Tables) uint64 { return t.NumberSetting(fsm.SyncRevision) }

// Compare returns the steps that would bring a server to what the cluster wants, at most one for each object, in
// the order in which they can be carried out. Those with [fsm.Step.Held] wait for a person. The kinds for which the
// server lacks the capability are left out. The result depends on nothing but the state.
func Compare(t *fsm.Tables, s *fsm.SesamServer) []fsm.Step {
	compare := compareByPairings
	if t.ReplaysBefore(15) {
		compare = compareByNames
	}

	steps := compare(t, s)
	for i := range steps {
		steps[i].Identify()
		steps[i].Refused = fsm.ContainsHash(s.Sync.Refused, steps[i].Wish)
	}

	return steps
}

// comparison compares one server with the cluster.
type comparison struct {
	*inventory
	steps []fsm.Step

	groups       map[string]fsm.Identity // by the id in the cluster: those that the server has, or is about to get
	frozenGroups map[string]bool         // by name on the server: their members wait with them for a person
	neededGroups map[string]bool         // by the id in the cluster
}

func compareByPairings(t *fsm.Tables, s *fsm.SesamServer) []fsm.Step {
	c := &comparison{
		inventory:    newInventory(t, s),
		groups:       make(map[string]fsm.Identity),
		frozenGroups: make(map[string]bool),
		neededGroups: make(map[string]bool),
	}

	c.compareGroups()
	c.compareUsers()
	c.compareExternalGroups()
	c.compareCredentials()
	c.compareLists()
	c.disableStrangers()

	steps := slices.DeleteFunc(c.steps, c.isNeedless)
	if HasOldMonitor(t, s) {
		for i := range steps {
			holdForUpgrade(&steps[i])
		}
	}

	slices.SortStableFunc(steps, func(a, b fsm.Step) int {
		return cmp.Or(cmp.Compare(phaseOf(&a), phaseOf(&b)), cmp.Compare(a.Name, b.Name))
	})

	return steps
}

// isNeedless reports whether a step can't be judged, or is about an imported group that has no use on the server.
func (c *comparison) isNeedless(step fsm.Step) bool {
	if step.Kind == fsm.ServerGroup && step.Held == fsm.HeldUnpaired && !c.neededGroups[step.Object] {
		g, _ := c.Groups.Get(step.Object)
		return g.Origin != fsm.OriginCluster
	}

	return !c.server.CanSync(step.Kind) && step.Held != fsm.HeldUnseen
}

// phaseOf orders steps so that nobody has too much in between. Withdrawals come first, and objects exist before and
// after those that name them.
func phaseOf(step *fsm.Step) int {
	kinds := len(fsm.SyncedKinds)
	position := slices.IndexFunc(fsm.SyncedKinds, func(k fsm.SyncedKind) bool { return k.Kind == step.Kind })

	switch {
	case step.Do == fsm.RemoveStep && step.Kind == fsm.ServerGroup:
		return 2 * kinds
	case len(step.Gains) > 0:
		return kinds + position
	}

	return kinds - 1 - position
}

// holdForUpgrade holds the steps that an older node would get wrong. It takes a namesake for the object to create,
// replaces whole lists, and knows no roles.
func holdForUpgrade(step *fsm.Step) {
	isBeyondIt := step.Do == fsm.CreateStep || step.Kind == fsm.ServerACL ||
		step.NewName != "" || step.ResetPassword && step.Facts.Enabled || slices.Contains(step.Fields, fsm.FactRoles) ||
		step.Do == fsm.RemoveStep && step.Kind == fsm.ServerGroup
	if isBeyondIt && step.Held == "" {
		step.Held = fsm.HeldUpgrade
	}
}

// disableStrangers disables the users, groups and external groups that only the server has.
func (c *comparison) disableStrangers() {
	for _, kind := range conflictKinds {
		for _, m := range c.unpaired(kind) {
			own, isOwn := c.OwnPairing(m)

			switch {
			case isOwn && own.IsOrdered(fsm.FactExists):
				c.disable(&wish{pairing: *own, row: m})
			case isOwn && m.DisabledByCluster && own.IsOrdered(fsm.FactEnabled):
				w := wish{pairing: *own, row: m, facts: m.Facts}
				w.facts.Enabled = true
				c.change(&w)
			case !isOwn && !IsNamesake(c.Tables, m):
				c.disable(&wish{pairing: fsm.NewOwnPairing(m), row: m})
			}
		}
	}
}

// Unheld returns the steps that don't wait for a person.
func Unheld(steps []fsm.Step) []fsm.Step {
	return slices.DeleteFunc(slices.Clone(steps), func(s fsm.Step) bool { return s.Held != "" })
}
