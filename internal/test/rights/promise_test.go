package rights_test

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// takeOver checks the second property, unless earlier commands concern the server's subjects.
func (w *world) takeOver(s *server) {
	isDecided := func(one *subject) bool { return one.owner != "" && isCustom(one) }
	isUntouched := !w.isManaged(s) && s.writes == 0 && !slices.ContainsFunc(s.subjects, isDecided)
	if !isUntouched {
		w.setMode(s, fsm.Managed, true)
		return
	}

	w.expectSameAccess(s, "the take-over", func() { w.setMode(s, fsm.Managed, true) })
}

func isCustom(one *subject) bool { return one.kind != group || !fsm.IsBuiltInServerGroup(one.name) }

// upgrade checks the second property for the upgrade. The judge begins here, and accepts what exists.
func (w *world) upgrade() {
	w.rest()
	v := w.state.Now()
	for _, s := range w.servers {
		w.acceptServer(v, s)
	}

	for g := range v.Groups.All() {
		w.giveMapping(g, g.External)
	}

	for u := range v.Users.All() {
		if u.Enabled {
			delete(w.ended, u.ID)
		}

		w.giveGroups(nil, u.ID, filter(u.Groups, func(id string) bool {
			g, _ := v.Groups.Get(id)
			return u.Password != fsm.NoPassword || g.ServerName() == "" // only a person makes a group that servers lack
		})...)
	}

	w.unjudged = false
	w.expectNoWrite(theUpgrade, filter(w.servers, w.succeeds), w.raiseFormat)
}

// acceptServer takes equal names on a managed server for the same object, as the former format did.
func (w *world) acceptServer(v *fsm.View, s *server) {
	s.ungiven = nil
	for _, f := range s.facts {
		w.give(s, f)
	}

	for _, one := range filter(s.all(user, group, external), isCustom) {
		owner := w.ownerByName(one)
		if m, _ := v.RemoteObject(s.name, one.kind, one.name); fsm.ValueOf(m).Managed {
			isHers := includes(w.gifts, nil, fact{who: owned(owner), verb: hasPassword, text: one.password})
			if one.owner != owner && !isHers {
				one.foreign = one.password
			}
			one.owner = owner
		}

		if u, ok := v.Users.Get(one.owner); ok {
			w.giveGroups(s, u.ID, u.Groups...)
		}
	}
}

// theUpgrade is the one event that may write: it disables the accounts without a group.
const theUpgrade = "the upgrade"

func (w *world) expectNoWrite(event string, servers []*server, cause func()) {
	count := func() (n int) {
		for _, s := range servers {
			n += s.writes
			if event == theUpgrade {
				n -= s.grouplessWrites
			}
		}
		return n
	}

	before := count()
	w.logf("%s", event)
	cause()

	if w.rest(); count() > before {
		w.failf("%s writes to a server", event)
	}
}

// isInStep is true at least whenever the API says "in-step".
func (w *world) isInStep(s *server) bool {
	v, stored := w.state.Now(), w.stored(s)
	return w.isManaged(s) && !w.isBusy(s) && w.succeeds(s) && len(stored.Sync.Drift) == 0 &&
		len(sesamsync.Unsynced(v.Tables, stored)) == 0
}

// judgeInStep checks the first half of the third property.
func (w *world) judgeInStep(s *server) {
	if !w.isInStep(s) {
		return
	}
	if !s.Guesses.Users {
		w.failf("%s is in step, although its users can't be read", s.name)
	}

	for u := range w.state.Now().Users.All() {
		if !u.Enabled {
			w.expectNoLogin(s, u)
		}
	}
}

func (w *world) expectNoLogin(s *server, u *fsm.User) {
	for _, one := range s.all(user) {
		if one.owner != u.ID {
			continue
		}
		if _, err := s.Accounts.Login(one.name, one.password); err == nil {
			w.failf("%s is disabled or removed, but logs in to %s", u.Name, s.name)
		}
	}
}

// syncAgain checks the second half of the third property.
func (w *world) syncAgain() {
	w.rest()
	inStep := filter(w.servers, w.isInStep)
	w.expectNoWrite("a further sync", inStep, func() {
		for _, s := range inStep {
			w.run("server sync run "+s.name, &command.RetrySync{IDs: []string{s.name}}, func() {})
		}
	})
}

// end disables or removes a user. That must reach all managed servers, even those that are not in step.
func (w *world) end(u *fsm.User, verb string, cmd fsm.Command) {
	isEnabling := func(f fact) bool { return f.verb == isEnabled && f.who.owner == u.ID }
	for _, s := range filter(w.servers, w.isManaged) {
		if slices.ContainsFunc(without(s.facts, s.oldFacts), isEnabling) {
			w.rest() // an enabling that bcm reads only after the command counts as drift
		}
	}

	if !w.run("user "+verb+" "+u.Name, cmd, func() {}) {
		return
	}

	w.rest()
	w.ended[u.ID] = true
	for _, s := range filter(w.servers, w.isManaged) {
		w.expectNoLogin(s, u)
	}
}
