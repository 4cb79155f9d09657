package sesamsync

import (
	"cmp"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamaccount"
	"bcm/fsm/table"
)

// A list on a server is shared. The cluster adds plain grants, and removes only those that it has written.

// ListName returns the name that an access list of the cluster has on servers, "" if it has no counterpart there.
func ListName(t *fsm.Tables, a *fsm.ACL) string {
	o, err := t.NamedObject(a.Noun, a.Object)
	if err != nil || a.Noun == fsm.RepositorySchema.Name {
		return ""
	}
	return a.Noun + "/" + o.Name
}

// ListNamesOn returns the names of the lists that an access list of the cluster needs on a server.
func ListNamesOn(t *fsm.Tables, a *fsm.ACL, server string) (names []string) {
	if t.ReplaysBefore(16) {
		return []string{ListName(t, a)}
	}

	for _, id := range a.OnServers {
		itsServer, kind := fsm.SplitRemoteID(id)
		first, _ := t.ACL(fsm.ObjectRef{Noun: a.Noun, ID: id}) // a restore may have given it a second one
		if itsServer == server && kind == fsm.KindOf(a.Noun) && first == a {
			names = append(names, fsm.ListKey(kind, t.RemoteName(id)))
		}
	}

	return names
}

// WantsList reports whether the cluster has an access list for a list of a server.
func WantsList(t *fsm.Tables, server, list string) bool {
	noun, name, _ := strings.Cut(list, "/")
	if t.ReplaysBefore(16) {
		return ObjectNamedLike(t, fsm.ServerACL, list) != ""
	}

	_, ok := t.ACL(fsm.ObjectRef{Noun: noun, ID: fsm.RemoteObjectID(server, fsm.KindOf(noun), name)})
	return ok
}

// HasObjectOf reports whether a server has the object of a list, and can have a list for it.
func HasObjectOf(t *fsm.Tables, s *fsm.SesamServer, list string) bool {
	noun, _, _ := strings.Cut(list, "/")
	m, exists := t.ObjectOfList(s.ID, list)
	return exists && !m.IsLost() && s.MissingCapabilities[fsm.ACLCapability(noun)] == ""
}

func (c *comparison) compareLists() {
	wanted := make(map[string]bool)
	for a := range c.ACLs.All() {
		for _, name := range ListNamesOn(c.Tables, a, c.server.ID) {
			w := c.wishFor(fsm.ServerACL, name, name, a.Index)
			if w.pairing.Local || !HasObjectOf(c.Tables, c.server, name) {
				continue
			}

			wanted[name] = true
			w.row = c.named[key{fsm.ServerACL, name}]
			c.compareList(w, a)
		}
	}

	for _, w := range c.unwanted(fsm.ServerACL, func(name string) bool { return wanted[name] }) {
		left := c.withoutWritten(w, nil)
		step := w.step(fsm.ChangeStep, fsm.Facts{Enabled: true, Rights: left})
		step.Ordered = true

		switch {
		case !HasObjectOf(c.Tables, c.server, step.Name):
		case len(left) == 0 && w.pairing.Made:
			c.remove(w)
		case len(step.Fields) > 0:
			c.steps = append(c.steps, step)
		}
	}
}

// grantsOf returns the entries for the users and groups of a list that the server has. It leaves out disabled groups,
// because a server may apply an entry to their members.
func (c *comparison) grantsOf(a *fsm.ACL, w *wish) (grants []string, waiting waitingGrants) {
	grant := func(m *fsm.RemoteObject) {
		if m != nil {
			grants = append(grants, fsm.Subject(m.Kind, m.Name))
			w.mention(m.Kind, m.Identity())
		}
	}

	for _, id := range a.GroupIDs {
		g, ok := c.Groups.Get(id)
		if ok && !g.Disabled {
			c.neededGroups[id] = true
			grant(c.named[key{fsm.ServerGroup, c.groups[id].Name}])
		}
	}

	for _, id := range a.UserIDs {
		l := c.PairingOn(c.server.ID, fsm.ServerUser, id)
		m, subject := c.rowOf(&l), fsm.Subject(l.Kind, l.Seen.Name)

		if slices.Contains(fsm.ValueOf(w.row).Facts.Rights, subject) {
			grant(m)
			continue
		}

		gain := sesamaccount.OtherGain
		if c.isAmong(w.pairing.Written, subject) {
			gain = sesamaccount.GetsBack
		}

		switch decision := sesamaccount.DecideChange(c.passwordOf(&l), gain); {
		case m == nil || decision == sesamaccount.ResetFirst: // the entry follows the account's own step
		case decision.Hold() != "":
			waiting.add(subject, id, decision.Hold())
		default:
			grant(m)
		}
	}

	return grants, waiting
}

// waitingGrants has the entries for accounts whose password may be another person's.
type waitingGrants struct {
	subjects []string
	held     fsm.HoldReason
	awaits   []string // see [fsm.Step.Awaits]
}

func (g *waitingGrants) add(subject, user string, held fsm.HoldReason) {
	g.subjects = append(g.subjects, subject)
	g.held = cmp.Or(g.held, held)
	if held == fsm.HeldPassword {
		g.awaits = append(g.awaits, user)
	}
}

// withoutWritten returns the entries of a list without those that the cluster has written and no longer wants.
func (c *comparison) withoutWritten(w *wish, grants []string) []string {
	return slices.DeleteFunc(slices.Clone(fsm.ValueOf(w.row).Facts.Rights), func(right string) bool {
		return c.isAmong(w.pairing.Written, right) && !slices.Contains(grants, right)
	})
}

func (c *comparison) isAmong(keys []string, right string) bool {
	return slices.Contains(keys, EntryKey(c.Tables, c.server.ID, right))
}

func (c *comparison) compareList(w *wish, a *fsm.ACL) {
	grants, waiting := c.grantsOf(a, w)
	was, staying := fsm.ValueOf(w.row).Facts, c.withoutWritten(w, grants)
	missing := slices.DeleteFunc(slices.Clone(grants), func(grant string) bool {
		return slices.ContainsFunc(staying, func(right string) bool { return fsm.ListEntry(right).Subject() == grant })
	})

	stepTo := func(held fsm.HoldReason, rights ...[]string) fsm.Step {
		step := w.step(fsm.ChangeStep, fsm.Facts{Enabled: true, Rights: table.SortedSet(slices.Concat(rights...))})
		if w.row == nil {
			step.Do = fsm.CreateStep
		}

		isNew := func(grant string) bool { return !c.isAmong(w.pairing.Written, grant) }
		step.Ordered = step.Ordered || len(staying) < len(was.Rights) || slices.ContainsFunc(missing, isNew)
		step.Held, step.Gains = held, c.gainsOf(&fsm.Facts{Enabled: true, Rights: was.Rights}, &step.Facts)
		step.Awaits = waiting.awaits

		return step
	}

	switch disputed := c.disputedEntries(w, staying, grants); {
	case slices.Contains(was.Rights, fsm.UnreadableList):
		c.steps = append(c.steps, stepTo(fsm.HeldUnreadable, grants))
	case len(staying) < len(was.Rights) && w.pairing.Waiting:
		c.steps = append(c.steps, stepTo("", staying))
	case w.pairing.Waiting && (len(missing) > 0 || w.row == nil):
		c.steps = append(c.steps, stepTo(fsm.HeldTakeOver, staying, missing))
	case len(staying) < len(was.Rights) || len(missing) > 0 || w.row == nil:
		c.steps = append(c.steps, stepTo("", staying, missing))
	case len(disputed) > 0:
		c.steps = append(c.steps, stepTo(fsm.HeldEntries, fsm.Without(staying, disputed), grants))
	case waiting.held != "":
		c.steps = append(c.steps, stepTo(waiting.held, staying, waiting.subjects))
	}
}

// disputedEntries returns the server's entries that a person should see: those that keep a grant of the cluster from
// taking effect, and grants that were added after a person set the list.
func (c *comparison) disputedEntries(w *wish, rights, grants []string) []string {
	isJustSet := w.pairing.Seen.Name == "" || w.pairing.IsOrdered(fsm.FactRights)

	return slices.DeleteFunc(fsm.Without(rights, grants), func(right string) bool {
		entry := fsm.ListEntry(right)
		return c.isAmong(w.pairing.Kept, right) ||
			!slices.Contains(grants, entry.Subject()) && (isJustSet || entry.Denies())
	})
}
