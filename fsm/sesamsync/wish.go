package sesamsync

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamaccount"
	"bcm/fsm/table"
)

// wish is an object as the cluster wants it on a server.
type wish struct {
	pairing fsm.Pairing
	row     *fsm.RemoteObject // nil if the server lacks it
	name    string
	facts   fsm.Facts
	ids     map[string]string // see [fsm.Step.IDs]
	index   uint64            // see [fsm.Step.WantedSince]

	isGroupless bool // of an account, which then is disabled and gets no password
}

func (c *comparison) wishFor(kind fsm.RemoteKind, object, name string, index uint64) *wish {
	w := &wish{pairing: c.PairingOn(c.server.ID, kind, object), name: name, index: index}
	w.row = c.rowOf(&w.pairing)
	return w
}

func (w *wish) isOrdered() bool {
	return len(w.pairing.Ordered) > 0 || w.pairing.OldPassword || w.pairing.Removed
}

// mention records the id that the wish means by the name of a user or group.
func (w *wish) mention(kind fsm.RemoteKind, subject fsm.Identity) {
	if w.ids == nil {
		w.ids = make(map[string]string)
	}
	w.ids[fsm.Subject(kind, subject.Name)] = subject.Remote
}

// step returns a step that leads to the facts.
func (w *wish) step(do fsm.StepKind, facts fsm.Facts) fsm.Step {
	step := fsm.Step{
		Do:          do,
		Kind:        w.pairing.Kind,
		Object:      w.pairing.Object,
		Name:        w.name,
		Facts:       facts,
		IDs:         w.ids,
		WantedSince: w.index,
		Ordered:     w.isOrdered(),
	}

	if w.row != nil {
		step.Name, step.Remote = w.row.Name, w.row.Remote
		step.Was = &w.row.Facts
	}
	if w.row != nil && do != fsm.RemoveStep {
		step.Fields = step.Was.Diff(&facts)
	}

	return step
}

// fulfil adds the step for a wish, if it needs one. It returns the object that the server has afterwards, if any.
func (c *comparison) fulfil(w *wish) fsm.Identity {
	isDisabledUser := w.pairing.Kind == fsm.ServerUser && !w.facts.Enabled

	switch {
	case w.pairing.Local || c.server.IsProtected(w.pairing.Kind, w.name):
		return fsm.Identity{}
	case w.row == nil && isDisabledUser && MayBeRenamed(c.Tables, &w.pairing) != nil:
		return fsm.Identity{} // a new account would hide the one that still works
	case w.row == nil:
		return c.create(w)
	}

	c.change(w)
	return w.row.Identity()
}

func (c *comparison) create(w *wish) (created fsm.Identity) {
	l, step := &w.pairing, w.step(fsm.CreateStep, w.facts)
	step.Remote, step.Gains = c.chooseID(l), []string{fsm.FactExists}
	step.Ordered = step.Ordered || l.Seen.Name == ""

	namesake := c.alike[key{l.Kind, fsm.FoldName(w.name)}]
	getsOtherID := l.Seen.Remote != "" && l.Seen.Remote != step.Remote
	isOrdered := l.IsOrdered(fsm.FactExists)
	enablesAgain := l.WasDisabled && w.facts.Enabled && !l.Groupless

	step.Held = sesamaccount.DecideCreation(sesamaccount.Creation{
		HasNamesake:      namesake != nil,
		NamesakeIsPaired: c.isPaired[namesake],
		MayBeRenamed:     l.Made && l.Kind == fsm.ServerUser && MayBeRenamed(c.Tables, l) != nil,
		AwaitsTakeOver:   l.Waiting,
		UndoesDisabling:  enablesAgain && !l.IsOrdered(fsm.FactEnabled) && !isOrdered,
		EscapesDenial:    getsOtherID && c.deniesID(l.Kind, l.Seen.Remote) && !isOrdered,
	})

	switch step.Held {
	case fsm.HeldUnpaired:
		step.Name, step.Was = namesake.Name, &namesake.Facts
	case "":
		c.addSecret(&step, sesamaccount.Apply)
		created = fsm.Identity{Remote: step.Remote, Name: step.Name}
	}

	c.steps = append(c.steps, step)
	return created
}

// change adds the step for the differences that need no decision. If none is left, it adds a held step for the others.
func (c *comparison) change(w *wish) {
	allowed, held := c.withoutUnorderedGains(w)
	decision := c.decideChange(w, &allowed)
	if decision.Hold() != "" {
		allowed, held = c.onlyWithdrawals(&w.row.Facts, allowed), decision.Hold()
	}

	step := w.step(fsm.ChangeStep, allowed)
	step.Gains = c.gainsOf(step.Was, &allowed)
	if !w.isGroupless {
		c.addSecret(&step, decision)
	}

	renames := c.needsOtherName(w)
	other := cmp.Or(c.named[key{step.Kind, w.name}], c.alike[key{step.Kind, fsm.FoldName(w.name)}])
	if renames && (other == nil || other == w.row) {
		step.NewName, step.Fields = w.name, append(step.Fields, fsm.FactName)
	}

	switch {
	case len(step.Fields) > 0:
	case renames:
		step.Held = fsm.HeldNameTaken
		step.NewName, step.Fields = w.name, []string{fsm.FactName}
	case held != "":
		step = w.step(fsm.ChangeStep, w.facts)
		step.Held, step.Gains = held, c.gainsOf(step.Was, &w.facts)
	default:
		return
	}

	if decision == sesamaccount.AwaitPassword {
		step.Awaits = []string{step.Object}
	}

	c.steps = append(c.steps, step)
}

// needsOtherName reports whether the server's object must be renamed. An account keeps its spelling.
func (c *comparison) needsOtherName(w *wish) bool {
	switch w.pairing.Kind {
	case fsm.ServerGroup, fsm.ServerCredential:
		return w.name != "" && w.name != w.row.Name
	case fsm.ServerUser:
		differs := w.name != "" && fsm.FoldName(w.name) != fsm.FoldName(w.row.Name)
		return differs && !c.ReplaysBefore(16)
	}

	return false
}

// withoutUnorderedGains returns the wanted facts, except where a person has to overrule the server, and the reason.
func (c *comparison) withoutUnorderedGains(w *wish) (allowed fsm.Facts, held fsm.HoldReason) {
	l, was := &w.pairing, &w.row.Facts
	allowed = w.facts

	if l.Waiting {
		allowed.Directory = was.Directory
		if !l.IsOrdered(fsm.FactGroups) {
			allowed.Groups = was.Groups
		}
		if !l.IsOrdered(fsm.FactRoles) {
			allowed.Roles = was.Roles
		}
		if len(allowed.Diff(&w.facts)) > 0 {
			held = fsm.HeldTakeOver
		}
	}

	for _, left := range fsm.Without(was.Groups, allowed.Groups) {
		if c.isDeniedGroup(left) && !l.IsOrdered(fsm.FactGroups) {
			allowed.Groups, held = table.SortedSet(append(slices.Clip(allowed.Groups), left)), fsm.HeldDenial
		}
	}

	if allowed.Enabled && !was.Enabled && !l.IsOrdered(fsm.FactEnabled) && !l.Groupless {
		allowed.Enabled, held = false, fsm.HeldDisabled
	}

	return allowed, held
}

// gainsOf returns the facts by whose change somebody may gain access.
func (c *comparison) gainsOf(was, wanted *fsm.Facts) (gains []string) {
	if wanted.Enabled && !was.Enabled {
		gains = append(gains, fsm.FactEnabled)
	}
	if len(fsm.Without(wanted.Groups, was.Groups)) > 0 ||
		slices.ContainsFunc(fsm.Without(was.Groups, wanted.Groups), c.isDeniedGroup) {
		gains = append(gains, fsm.FactGroups)
	}
	if len(fsm.Without(wanted.Roles, was.Roles)) > 0 {
		gains = append(gains, fsm.FactRoles)
	}
	if len(fsm.Without(wanted.Rights, was.Rights)) > 0 {
		gains = append(gains, fsm.FactRights)
	}

	return gains
}

// disable adds the step that disables the server's object, if it is enabled.
func (c *comparison) disable(w *wish) {
	if !w.row.Facts.Enabled {
		return
	}

	facts := w.row.Facts
	facts.Enabled = false
	step := w.step(fsm.DisableStep, facts)

	// It is unknown whether the denials of a disabled group still hold.
	endsDenial := step.Kind == fsm.ServerGroup && c.isDeniedGroup(step.Name) ||
		step.Kind == fsm.ServerExternal && slices.ContainsFunc(facts.Groups, c.isDeniedGroup)
	if endsDenial && !w.pairing.IsOrdered(fsm.FactExists) {
		step.Held, step.Gains = fsm.HeldDenial, []string{fsm.FactExists}
	}

	c.steps = append(c.steps, step)
}

func (c *comparison) remove(w *wish) { c.steps = append(c.steps, w.step(fsm.RemoveStep, fsm.Facts{})) }

// unwanted returns the paired objects of a kind that the server has, and that isWanted rejects.
func (c *comparison) unwanted(kind fsm.RemoteKind, isWanted func(object string) bool) (all []*wish) {
	for _, l := range c.pairings[kind] {
		m := c.rowOf(l)
		if m != nil && !isWanted(l.Object) && !c.server.IsProtected(kind, m.Name) {
			all = append(all, &wish{pairing: *l, row: m})
		}
	}

	return all
}
