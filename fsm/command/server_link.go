package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// LinkObjects says whether objects of servers are those of the cluster that have their names.
type LinkObjects struct {
	Kind    fsm.RemoteKind `cbor:"kind"`
	Objects []LinkTarget   `cbor:"objects"`
	Local   bool           `cbor:"local,omitempty"` // they are not: the servers keep their own
}

// LinkTarget is an object of a server.
type LinkTarget struct {
	Server string `cbor:"server"`           // id or name
	Name   string `cbor:"name"`             // on the server, or in the cluster
	Remote string `cbor:"remote,omitempty"` // its id there, as the author saw it; "" accepts any
}

const maxLinkTargets = 10_000

// Apply imports a user or group that the cluster lacks. An account keeps its groups and its password.
func (c *LinkObjects) Apply(tx *fsm.Tx) (string, error) {
	if err := checkResolver(tx, c.Kind); err != nil {
		return "", err
	}
	if len(c.Objects) == 0 || len(c.Objects) > maxLinkTargets {
		return "", fsm.InvalidField("names", "there must be 1 to %d", maxLinkTargets)
	}

	decided := make(map[string][]string)
	for _, target := range c.Objects {
		p, err := findPair(tx, c.Kind, target)
		if err == nil && !c.Local {
			p.preferNamed(tx, target.Name)
		}
		if err == nil {
			err = p.checkAuthor(tx)
		}
		if err == nil {
			err = c.decide(tx, p)
		}
		if err != nil {
			return "", err
		}

		decided[p.server.ID] = append(decided[p.server.ID], p.name)
	}

	for _, s := range slices.Collect(tx.Servers.All()) {
		if len(decided[s.ID]) > 0 {
			compareAgain(tx, s, c.Kind, decided[s.ID]...)
		}
	}

	tx.Detail = "decided about " + fsm.Plural(len(c.Objects), string(c.Kind))
	return "", nil
}

func (c *LinkObjects) decide(tx *fsm.Tx, p *pair) error {
	decide, detail := p.join, "linked to that of "
	if c.Local {
		decide, detail = p.separate, "is not that of "
	}

	if _, _, object := sesamsync.WantedObject(tx.Tables, c.Kind, p.name); object.ID != "" {
		tx.AddAuditRow(object, detail+tx.NodeName(p.server.ID))
	}

	return decide(tx)
}

// pair is an object of a server together with the cluster's that it is, or might be. One of them may be missing.
type pair struct {
	server *fsm.SesamServer
	name   string
	row    *fsm.RemoteObject
	link   fsm.Link // its Object is "" if the cluster has none
}

func findPair(tx *fsm.Tx, kind fsm.RemoteKind, target LinkTarget) (*pair, error) {
	n, ok := tx.Nodes.Find(target.Server)
	if !ok {
		return nil, fsm.MissingObject("node", target.Server)
	}

	_, s, err := findEnabledServer(tx, n.ID)
	if err != nil {
		return nil, err
	}

	p := pairOn(tx, s, kind, target.Name)
	_, hasDrift := sesamsync.DriftOf(s, kind, p.name)

	switch {
	case p.row == nil && !hasDrift && !p.link.Local && !p.link.Unended && !p.link.Waiting:
		return nil, fsm.Errorf(fsm.NotFound, "%s has no %s %q; see \"bcm server sync conflicts\"",
			n.Ref(), kind, target.Name)
	case p.row != nil && s.IsProtected(kind, p.name):
		return nil, fsm.Errorf(fsm.Conflict, "the cluster never changes the %s %s of %s", kind, p.name, n.Ref())
	case target.Remote != "" && target.Remote != fsm.ValueOf(p.row).Remote:
		return nil, fsm.Errorf(fsm.Precondition,
			"the %s %s of %s doesn't have the id %s; check that it is the right one",
			kind, p.name, n.Ref(), target.Remote)
	}

	return p, nil
}

func pairOn(tx *fsm.Tx, s *fsm.SesamServer, kind fsm.RemoteKind, name string) *pair {
	p := &pair{server: s, name: name}
	p.row, _ = tx.RemoteObject(s.ID, kind, name)
	if p.row == nil && kind != fsm.ServerACL {
		if alike := sesamsync.ObjectsByFoldedName(tx.Tables, s.ID, kind)[fsm.FoldName(name)]; len(alike) == 1 {
			p.row, p.name = alike[0], alike[0].Name
		}
	}

	drift, _ := sesamsync.DriftOf(s, kind, p.name)
	p.link = tx.LinkOn(s.ID, kind, cmp.Or(drift.Object, sesamsync.ObjectNamedLike(tx.Tables, kind, p.name)))
	if p.row != nil {
		if l, ok := tx.LinkTo(p.row); ok {
			p.link = *l
		}
	}

	return p
}

// preferNamed pairs an unlinked object with the cluster's of exactly that name. Earlier versions have imported names
// that differ only in case, and the server's drift may be about the other one.
func (p *pair) preferNamed(tx *fsm.Tx, name string) {
	object := sesamsync.ObjectNamedLike(tx.Tables, p.link.Kind, name)
	if object != "" && p.row != nil && !p.isLinked() {
		p.link = tx.LinkOn(p.server.ID, p.link.Kind, object)
	}
}

func (p *pair) isLinked() bool { return p.row != nil && p.link.Object != "" && p.link.PointsTo(p.row) }

// checkAuthor returns an error unless the author may manage both objects.
func (p *pair) checkAuthor(tx *fsm.Tx) error {
	var all []error
	if p.row != nil {
		all = append(all, checkRank(tx, tx.AccessLike(p.row)))
	}

	switch object := p.link.Object; p.link.Kind {
	case fsm.ServerUser:
		if u, ok := tx.Users.Get(object); ok {
			all = append(all, checkRank(tx, tx.AccessAnywhere(u)))
		}
	case fsm.ServerGroup, fsm.ServerExternal:
		for g := range tx.Groups.All() {
			if g.ID == object || slices.Contains(g.External, object) {
				all = append(all, CheckGroupRank(tx, g))
			}
		}
	case fsm.ServerCredential:
		all = append(all, checkDirectoryRights(tx))
	case fsm.ServerACL:
		o, err := tx.ObjectOfListOn(p.server.ID, p.name)
		all = append(all, err, tx.CheckAccess(o))
		if object, ok := tx.ObjectOfList(p.server.ID, p.name); ok { // or the author could end her own denial
			all = append(all, tx.CheckAccess(tx.GuardsOf(object)...))
		}
	}

	return cmp.Or(all...)
}

// join links the two objects.
func (p *pair) join(tx *fsm.Tx) error {
	kind, from := p.link.Kind, tx.NodeName(p.server.ID)
	other, hasOther := tx.Linked(&p.link)
	isPerson := kind == fsm.ServerUser || kind == fsm.ServerGroup

	switch {
	case p.link.Object == "" && isPerson && p.row != nil:
		return importByPerson(tx, p.row)
	case p.link.Object == "":
		return fsm.Errorf(fsm.Conflict, "the cluster has no %s %q to link; create it first", kind, p.name)
	case p.row == nil && isPerson && !p.link.Local:
		return fsm.Errorf(fsm.Conflict, "%s lists no %s %s to link", from, kind, p.name)
	case p.row == nil || kind == fsm.ServerACL || p.isLinked():
		p.link.Local, p.link.Waiting = false, false
		p.link.OldPassword = p.link.OldPassword || p.link.DoubtPassword
		putLink(tx, p.link)
		return nil
	case hasOther:
		return fsm.Errorf(fsm.Conflict, "the %s %s of %s is linked already, and a second one can't be; "+
			"leave %s to the server with --local", kind, other.Name, from, p.name)
	}

	former := p.link.Former
	p.link = fsm.NewLink(p.server.ID, kind, p.link.Object)
	p.link.Former = former

	switch kind {
	case fsm.ServerUser:
		return p.joinUser(tx)
	case fsm.ServerGroup:
		return p.joinGroup(tx)
	}

	p.link.Ordered = []string{fsm.FactGroups}
	linkTo(tx, p.link, p.row)
	return nil
}

func importByPerson(tx *fsm.Tx, m *fsm.RemoteObject) error {
	if err := cmp.Or(fsm.CheckName(m.Name), fsm.CheckUnambiguous(m.Name)); err != nil {
		return err
	}

	importLinked(tx, m, importedID(m, tx.Index))
	return nil
}

func (p *pair) joinUser(tx *fsm.Tx) error {
	old, ok := tx.Users.Get(p.link.Object)
	if !ok || old.Provider != "" {
		return fsm.Errorf(fsm.Conflict, "user %s comes from a provider, and can't have an account on a server; "+
			"leave it to the server with --local", p.name)
	}

	u := withAccount(old, fsm.Account{Server: p.server.ID, Disabled: !p.row.Facts.Enabled})
	fsm.Put(tx, tx.Users, keepGroups(tx, u, &p.link, p.row))

	if hasIdentities(tx) {
		p.link.OwnPassword = true
		stopAwaitingPassword(tx, p.server.ID, u.ID)
	} else {
		p.link.OldPassword = true
		awaitPassword(tx, p.server.ID, u.ID)
	}

	linkTo(tx, p.link, p.row)
	return nil
}

func (p *pair) joinGroup(tx *fsm.Tx) error {
	g, ok := tx.Groups.Get(p.link.Object)
	if !ok || g.Predefined || g.ServerName() == "" {
		return fsm.Errorf(fsm.Conflict, "group %s of the cluster is predefined or limited, and can't be linked; "+
			"leave the other to its server with --local", p.name)
	}

	keepRoles(tx, &p.link, p.row)
	linkTo(tx, p.link, p.row)
	keepMembers(tx, p.row)

	return nil
}

// keepMembers lets the linked members of a server's group stay in it, when the group gets or loses its link.
func keepMembers(tx *fsm.Tx, group *fsm.RemoteObject) {
	g, isLinked := sesamsync.GroupOn(tx.Tables, group.Server, group.Name)

	for _, old := range slices.Collect(tx.Links.By("server", group.Server)) {
		l := *old
		m, _ := tx.Linked(old)
		u, _ := tx.Users.Get(l.Object)
		a, _ := new(fsm.ValueOf(u)).AccountOn(l.Server)

		switch {
		case m == nil || l.Object == "" || !slices.Contains(m.Facts.Groups, group.Name):
			continue
		case !isLinked:
			l.Kept = addID(l.Kept, group.Remote)
		case a.OwnGroups && slices.Contains(l.Kept, group.Remote):
			a.Groups, l.Kept = addID(a.Groups, g.ID), fsm.Without(l.Kept, []string{group.Remote})
			fsm.Put(tx, tx.Users, withAccount(u, a))
		}

		putLink(tx, l)
	}
}

// separate leaves the server's object as it is, and keeps the cluster's off that server.
func (p *pair) separate(tx *fsm.Tx) error {
	if p.link.Unended && !p.server.CanSync(fsm.ServerUser) { // the person has seen to it; the link stays
		p.link.Unended = false
		putLink(tx, p.link)
		return nil
	}

	_, hasLinked := tx.Linked(&p.link)
	if p.link.Object != "" && (p.isLinked() || !hasLinked) {
		l := fsm.NewLink(p.server.ID, p.link.Kind, p.link.Object)
		l.Local = true
		l.Former = onlyThose(p.link.Former, func(t fsm.Trace) bool { return p.row == nil || !t.Matches(p.row) })
		putLink(tx, l)

		if u, ok := tx.Users.Get(l.Object); ok {
			fsm.Put(tx, tx.Users, withoutAccount(u, l.Server))
		}
	}

	if p.row != nil && p.row.Kind != fsm.ServerACL {
		own := fsm.NewOwnLink(p.row)
		own.Local = true
		putLink(tx, own)
	}
	if p.isLinked() && p.row.Kind == fsm.ServerGroup {
		keepMembers(tx, p.row)
	}

	return nil
}

// compareAgain takes decided objects out of a server's drift.
func compareAgain(tx *fsm.Tx, old *fsm.SesamServer, kind fsm.RemoteKind, names ...string) {
	s, names := *old, table.SortedSet(names)
	s.Sync.Drift = slices.DeleteFunc(slices.Clone(s.Sync.Drift), func(d fsm.Step) bool {
		_, isDecided := slices.BinarySearch(names, d.Name)
		return d.Kind == kind && isDecided
	})

	s.Sync.NeedsComparison = true
	s.Sync.RetryAt, s.Sync.Failures = 0, 0
	fsm.Put(tx, tx.Servers, &s)
}
