package rights_test

import (
	"cmp"
	"slices"
	"strings"

	"bcm/fsm"
)

// The judge of the first property keeps its own record of what people have given, and never reads pairings or steps.
// After each write by bcm, it tries all passwords. If one can do more than before, a person must have given each fact
// that bcm has written about its account and groups.

// gift is a fact that a person has allowed, on one server or everywhere.
type gift struct {
	fact
	server *server
}

// give records a lasting gift. Without a server, it also holds in the grid.
func (w *world) give(s *server, f fact) { w.gifts = append(w.gifts, gift{f, s}) }

// permit lets bcm enable a subject, or take it out of denied groups, until the server has come to rest.
func (w *world) permit(who *subject, verb string, servers ...*server) {
	for _, s := range servers {
		w.permits = append(w.permits, gift{fact{who: who, verb: verb}, s})
	}
}

func includes(gifts []gift, s *server, f fact) bool {
	return slices.ContainsFunc(gifts, func(g gift) bool {
		return g.verb == f.verb && g.text == f.text && g.who.is(f.who) && g.group.is(f.group) &&
			(g.server == nil || g.server == s)
	})
}

// judgeWrite judges a request that a server has just carried out for bcm.
func (w *world) judgeWrite(s *server, content []byte, before map[string][]string) {
	earlier := s.facts
	added, removed := s.observe(content)
	w.logChange(added, removed)

	for _, f := range added {
		if f.verb == exists {
			f.who.owner = w.ownerByName(f.who)
		}
		isNew := slices.Contains(added, fact{who: f.who, verb: exists})
		if !w.isGiven(s, f, isNew) && !w.isStepDown(s, f, earlier) {
			s.ungiven = append(s.ungiven, f)
		}
	}

	s.ungiven = filter(s.ungiven, s.has)
	ungiven := slices.Clone(s.ungiven)
	for _, f := range removed {
		ungiven = append(ungiven, w.escapesBy(s, f, earlier)...)
		if f.verb == isEnabled {
			f.who.lockedOut = true
			f.who.lacksGroup = w.lacksOnlyAGroup(s, f.who)
		}
	}

	if len(added) == 0 && len(removed) == 1 && removed[0].verb == isEnabled && removed[0].who.lacksGroup {
		s.grouplessWrites++
	}

	for password, can := range s.probe() {
		gained := without(can, before[password])
		causes := filter(ungiven, func(f fact) bool { return s.concerns(f.who, password) })
		if len(gained) > 0 && len(causes) > 0 {
			w.failf("%s gains %q on %s, but no person has said that %v", password, gained, s.name, causes)
		}
	}
}

func (w *world) isGiven(s *server, f fact, isNew bool) bool {
	switch {
	case f.verb == isDenied, f.verb == exists && f.who.kind != user:
		return true
	case f.verb == isEnabled && isNew:
		return !w.ended[f.who.owner]
	case f.who.foreign != "" && f.who.foreign == f.who.password: // it may only get back what it had
		own := filter(w.gifts, func(g gift) bool { return g.who == f.who })
		return f.verb != isEnabled && includes(own, s, f)
	case f.verb == isEnabled && f.who.lacksGroup: // the group that comes with it needs a gift of its own
		f.who.lacksGroup = false
		return includes(w.permits, s, f) || w.isWanted(s, f.who) && s.isInAGroup(f.who)
	case f.verb == isEnabled:
		return includes(w.permits, s, f)
	}

	return includes(w.gifts, s, f)
}

// lacksOnlyAGroup reports whether bcm has disabled an account that no person has ended.
func (w *world) lacksOnlyAGroup(s *server, one *subject) bool {
	return w.isWanted(s, one) && !s.isInAGroup(one)
}

func (w *world) isWanted(s *server, one *subject) bool {
	u, ok := w.state.Now().Users.Get(one.owner)
	if !ok {
		return false
	}

	account, belongs := u.AccountOn(s.name)
	return u.Enabled && belongs && !account.Disabled
}

func (s *server) isInAGroup(one *subject) bool {
	return slices.ContainsFunc(s.facts, func(f fact) bool { return f.verb == isIn && f.who == one })
}

// isStepDown reports whether a person has given an administrator a built-in group with fewer rights.
func (w *world) isStepDown(s *server, f fact, earlier []fact) bool {
	if f.verb != isIn || !includes(w.gifts, s, f) {
		return false
	}

	above := map[string]string{"ADMIN": "SUPERUSER"}
	for _, name := range []string{"OPERATOR", "BACKUP", "RESTORE"} {
		above[name] = "SUPERUSER ADMIN"
	}

	return slices.ContainsFunc(earlier, func(had fact) bool {
		isMember := had.verb == isIn && had.who == f.who
		return isMember && slices.Contains(strings.Fields(above[f.group.name]), had.group.name)
	})
}

// escapesBy returns the denials that the removal of a fact ends without permission.
func (w *world) escapesBy(s *server, removed fact, earlier []fact) (all []fact) {
	who := removed.who
	if removed.verb == isDenied {
		return []fact{{who: who, verb: escapes, text: removed.text}}
	}

	leavesAll := removed.verb == isEnabled && who.kind == external
	for _, f := range earlier {
		leaves := f.verb == isIn && (f == removed || leavesAll && f.who == who && slices.Contains(s.oldFacts, f))
		isDenial := func(d fact) bool { return d.verb == isDenied && d.who == f.group }
		if leaves && slices.ContainsFunc(s.oldFacts, isDenial) &&
			!includes(w.permits, s, fact{who: who, verb: escapes}) {
			all = append(all, fact{who: who, verb: escapes, group: f.group})
		}
	}

	return all
}

// judgeGrid notes imports, and judges the rights in bcm. They count before a user has a password, because setting
// one names no right.
func (w *world) judgeGrid(v *fsm.View) {
	for g := range v.Groups.All() {
		w.noteObject(group, g.ID, g.Name, g.Origin)
		for _, name := range g.External {
			if !includes(w.gifts, nil, fact{who: owned(name), verb: isIn, group: owned(g.ID)}) {
				w.failf("%s gains the group %s in the grid", name, g.Name)
			}
		}
	}

	for u := range v.Users.All() {
		w.noteObject(user, u.ID, u.Name, u.Origin)
		if u.Enabled && u.Password == fsm.NoPassword && len(u.Groups) == 0 {
			delete(w.ended, u.ID) // the policy "adopt" may follow her server
		}

		for _, right := range without(v.Access(u).Rights, []fsm.Right{fsm.SelfRight}) {
			givesIt := func(id string) bool {
				return includes(w.gifts, nil, fact{who: owned(u.ID), verb: isIn, group: owned(id)}) &&
					includes(w.gifts, nil, fact{who: owned(id), verb: hasRight, text: string(right)})
			}
			if w.ended[u.ID] || !slices.ContainsFunc(u.Groups, givesIt) {
				w.failf("%s gains the right %s in the grid", u.Name, right)
			}
		}
	}
}

// noteObject makes a new user or group the owner of the subject from which it was imported.
func (w *world) noteObject(kind fsm.RemoteKind, id, name, origin string) {
	s := w.server(origin)
	if s != nil && !w.known[id] {
		w.logf("    bcm imports %s %s from %s", kind, name, origin)
		one := s.named(kind, name)
		w.disown(one)
		one.owner = id
	}

	w.known[id], w.lastNamed[fsm.FoldName(name)] = true, id
}

// ownerByName returns the cluster's object that has, or last had, the name of a subject.
func (w *world) ownerByName(one *subject) string {
	if one.kind == external {
		return one.name
	}

	// The former format has imported names that differ only in case.
	return cmp.Or(fsm.ValueOf(w.user(one.name)).ID, fsm.ValueOf(w.group(one.name)).ID,
		w.lastNamed[fsm.FoldName(one.name)])
}

// disown ends a subject's tie to the cluster's object, which keeps what it was given.
func (w *world) disown(one *subject) {
	for _, g := range w.gifts {
		if g.who == one && g.verb != hasPassword {
			g.who = owned(one.owner)
			w.give(g.server, g.fact)
		} else if g.group == one {
			g.group = owned(one.owner)
			w.give(g.server, g.fact)
		}
	}

	one.owner, one.foreign = "", ""
}
