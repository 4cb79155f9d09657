package preview

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// place has the objects that decide about access on one server, or in the grid.
type place struct {
	view    *fsm.View
	server  *fsm.SesamServer // nil for the grid
	name    string
	objects map[key]object
	entries map[string][]entry // by subject; see [place.indexLists]
}

type key struct {
	kind fsm.RemoteKind
	name string
}

type object struct {
	id       string
	facts    *fsm.Facts
	newOwner *fsm.User // of an account that is created or paired, or whose password is replaced

	keepsPassword bool
}

// gridPlace returns the users and external groups that are in groups of the grid.
func gridPlace(v *fsm.View) *place {
	p := &place{view: v, name: fsm.OriginCluster, objects: make(map[key]object)}
	join := func(k key, enabled bool, g *fsm.Group) {
		groups := append(fsm.ValueOf(p.objects[k].facts).Groups, g.Name)
		p.objects[k] = object{facts: &fsm.Facts{Enabled: enabled, Groups: groups}}
	}

	for g := range v.Groups.All() {
		p.objects[key{fsm.ServerGroup, g.Name}] = object{id: g.ID, facts: &fsm.Facts{Enabled: !g.Disabled}}
		for _, name := range g.External {
			join(key{fsm.ServerExternal, name}, true, g)
		}
	}

	for u := range v.Users.All() {
		for _, id := range u.Groups {
			if g, ok := v.Groups.Get(id); ok {
				join(key{fsm.ServerUser, u.Name}, u.Enabled, g)
			}
		}
	}

	return p
}

// serverPlace returns a server as it was last read.
func serverPlace(v *fsm.View, s *fsm.SesamServer) *place {
	p := &place{
		view:    v,
		server:  s,
		name:    v.NodeName(s.ID),
		objects: make(map[key]object),
	}

	for _, k := range fsm.SyncedKinds {
		for m := range v.RemoteObjects.By("place", fsm.ServerKindKey(s.ID, k.Kind)) {
			p.objects[key{m.Kind, m.Name}] = object{id: m.Remote, facts: &m.Facts}
		}
	}

	return p
}

// syncedPlace returns a server as it will be without a further decision.
func syncedPlace(v *fsm.View, s *fsm.SesamServer) *place {
	p := serverPlace(v, s)
	if s.Mode == fsm.Managed {
		steps := sesamsync.Differences(v, s)
		p.carryOut(sesamsync.ClusterChanges(v.Tables, s, steps))
		p.removeLimitedGroups(steps)
	}

	for l := range v.Pairings.By("server", s.ID) { // a pairing counts even if its step has to wait
		k := (key{l.Kind, l.Seen.Name})
		if l.OldPassword || l.OwnPassword {
			o := p.objects[k]
			o.keepsPassword = !l.OldPassword
			o.newOwner, _ = v.Users.Get(l.Object)
			p.objects[k] = o
		}
	}

	return p
}

func (p *place) carryOut(steps []fsm.Step) {
	newcomers := make(map[string]string) // subjects, by the id in the cluster
	for i, step := range steps {
		o := object{id: step.Remote, facts: &steps[i].Facts}
		if step.Do == fsm.RemoveStep {
			o = object{}
		}
		if step.Do == fsm.CreateStep || step.ResetPassword {
			o.newOwner, _ = p.view.Users.Get(step.User)
			newcomers[step.Object] = fsm.Subject(step.Kind, step.Name)
		}

		p.objects[key{step.Kind, step.Name}] = o
	}

	p.addToLists(newcomers)
}

// addToLists adds the entries that a second round of steps writes, once their users and groups exist.
func (p *place) addToLists(newcomers map[string]string) {
	for a := range p.view.ACLs.All() {
		for _, name := range sesamsync.ListNamesOn(p.view.Tables, a, p.server.ID) {
			p.addToList(key{fsm.ServerACL, name}, a, newcomers)
		}
	}
}

func (p *place) addToList(k key, a *fsm.ACL, newcomers map[string]string) {
	l := p.view.PairingOn(p.server.ID, k.kind, k.name)
	if l.Local || l.Waiting || p.objects[k].facts == nil {
		return
	}

	for _, id := range slices.Concat(a.UserIDs, a.GroupIDs) {
		if subject, ok := newcomers[id]; ok {
			rights := append(slices.Clip(p.objects[k].facts.Rights), subject)
			p.objects[k] = object{facts: &fsm.Facts{Rights: rights}}
		}
	}
}

// removeLimitedGroups removes the limited groups that a second round of steps deletes. The cluster has made them,
// and the first round has taken them off the last list.
func (p *place) removeLimitedGroups(steps []fsm.Step) {
	for _, step := range steps {
		if step.Held != fsm.HeldLimited {
			continue
		}

		if p.view.PairingOn(p.server.ID, step.Kind, step.Object).Made && !p.mayBeListed(step.Name) {
			p.objects[key{step.Kind, step.Name}] = object{}
		}
	}
}

func (p *place) mayBeListed(group string) bool {
	namesIt := func(right string) bool {
		return right == fsm.UnreadableList || fsm.ListEntry(right).Subject() == fsm.Subject(fsm.ServerGroup, group)
	}

	for _, o := range p.objects {
		if slices.ContainsFunc(fsm.ValueOf(o.facts).Rights, namesIt) {
			return true
		}
	}

	return !p.server.CanSync(fsm.ServerACL)
}

// hasRemoved reports whether a step has removed an object. An object that bcm has not read may still exist.
func (p *place) hasRemoved(k key) bool {
	o, isKnown := p.objects[k]
	return isKnown && o.facts == nil
}

// standsForPeople reports whether an object gets a row in a preview.
func (p *place) standsForPeople(k key) bool {
	if k.kind == fsm.ServerGroup {
		return p.server != nil && !p.server.CanSync(fsm.ServerUser) && p.objects[k].facts != nil
	}
	return k.kind != fsm.ServerACL
}

// passwordNote says how a user gets into an account that is new, or had another password.
func (p *place) passwordNote(account object, existed bool) string {
	if account.keepsPassword {
		return "the account keeps its password; further rights wait until it has got one from bcm"
	}

	u, replaced := account.newOwner, ""
	if existed && p.server.Mode == fsm.Managed {
		replaced = "the old password stops working; "
	} else if existed {
		replaced = "once the server is managed, the old password stops working; "
	}

	switch kept, _ := p.view.Passwords.Get(u.ID); {
	case len(fsm.ValueOf(kept).Sealed) > 0:
		return replaced + "the account gets the user's password"
	case u.Password == fsm.NoPassword:
		return replaced + `the user can't log in there until you run "bcm user update USER --password"`
	}

	return replaced + "the user can't log in there until their next login to bcm"
}
