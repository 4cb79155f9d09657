package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// PairObjects says whether objects of servers are those of the cluster that have their names.
type PairObjects struct {
	Kind    fsm.RemoteKind  `cbor:"kind"`
	Objects []PairingTarget `cbor:"objects"`
	Local   bool            `cbor:"local,omitempty"` // they are not: the servers keep their own
}

// PairingTarget is an object of a server.
type PairingTarget struct {
	Server string `cbor:"server"`           // id or name
	Name   string `cbor:"name"`             // on the server, or in the cluster
	Remote string `cbor:"remote,omitempty"` // its id there, as the author saw it; "" accepts any
}

const maxPairingTargets = 10_000

// Apply imports a user or group that the cluster lacks. An account keeps its groups and its password.
func (c *PairObjects) Apply(tx *fsm.Tx) (string, error) {
	if err := checkResolver(tx, c.Kind); err != nil {
		return "", err
	}
	if len(c.Objects) == 0 || len(c.Objects) > maxPairingTargets {
		return "", fsm.InvalidField("names", "there must be 1 to %d", maxPairingTargets)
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

func (c *PairObjects) decide(tx *fsm.Tx, p *pair) error {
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
	server  *fsm.SesamServer
	name    string
	row     *fsm.RemoteObject
	pairing fsm.Pairing // its Object is "" if the cluster has none
}

func findPair(tx *fsm.Tx, kind fsm.RemoteKind, target PairingTarget) (*pair, error) {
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
	case p.row == nil && !hasDrift && !p.pairing.Local && !p.pairing.Unended && !p.pairing.Waiting:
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
	p.pairing = tx.PairingOn(s.ID, kind, cmp.Or(drift.Object, sesamsync.ObjectNamedLike(tx.Tables, kind, p.name)))
	if p.row != nil {
		if l, ok := tx.PairingTo(p.row); ok {
			p.pairing = *l
		}
	}

	return p
}

// preferNamed matches an unpaired object with the cluster's of exactly that name. Earlier versions have imported names
// that differ only in case, and the server's drift may be about the other one.
func (p *pair) preferNamed(tx *fsm.Tx, name string) {
	object := sesamsync.ObjectNamedLike(tx.Tables, p.pairing.Kind, name)
	if object != "" && p.row != nil && !p.isPaired() {
		p.pairing = tx.PairingOn(p.server.ID, p.pairing.Kind, object)
	}
}

func (p *pair) isPaired() bool {
	return p.row != nil && p.pairing.Object != "" && p.pairing.PointsTo(p.row)
}

// checkAuthor returns an error unless the author may manage both objects.
func (p *pair) checkAuthor(tx *fsm.Tx) error {
	var all []error
	if p.row != nil {
		all = append(all, checkRank(tx, tx.AccessLike(p.row)))
	}

	switch object := p.pairing.Object; p.pairing.Kind {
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

// join pairs the two objects.
func (p *pair) join(tx *fsm.Tx) error {
	kind, from := p.pairing.Kind, tx.NodeName(p.server.ID)
	other, hasOther := tx.Paired(&p.pairing)
	isPerson := kind == fsm.ServerUser || kind == fsm.ServerGroup

	switch {
	case p.pairing.Object == "" && isPerson && p.row != nil:
		return importByPerson(tx, p.row)
	case p.pairing.Object == "":
		return fsm.Errorf(fsm.Conflict, "the cluster has no %s %q to link; create it first", kind, p.name)
	case p.row == nil && isPerson && !p.pairing.Local:
		return fsm.Errorf(fsm.Conflict, "%s lists no %s %s to link", from, kind, p.name)
	case p.row == nil || kind == fsm.ServerACL || p.isPaired():
		p.pairing.Local, p.pairing.Waiting = false, false
		p.pairing.OldPassword = p.pairing.OldPassword || p.pairing.DoubtPassword
		putPairing(tx, p.pairing)
		return nil
	case hasOther:
		return fsm.Errorf(fsm.Conflict, "the %s %s of %s is linked already, and a second one can't be; "+
			"leave %s to the server with --local", kind, other.Name, from, p.name)
	}

	former := p.pairing.Former
	p.pairing = fsm.NewPairing(p.server.ID, kind, p.pairing.Object)
	p.pairing.Former = former

	switch kind {
	case fsm.ServerUser:
		return p.joinUser(tx)
	case fsm.ServerGroup:
		return p.joinGroup(tx)
	}

	p.pairing.Ordered = []string{fsm.FactGroups}
	pairWith(tx, p.pairing, p.row)
	return nil
}

func importByPerson(tx *fsm.Tx, m *fsm.RemoteObject) error {
	if err := cmp.Or(fsm.CheckName(m.Name), fsm.CheckUnambiguous(m.Name)); err != nil {
		return err
	}

	importPaired(tx, m, importedID(m, tx.Index))
	return nil
}

func (p *pair) joinUser(tx *fsm.Tx) error {
	old, ok := tx.Users.Get(p.pairing.Object)
	if !ok || old.Provider != "" {
		return fsm.Errorf(fsm.Conflict, "user %s comes from a provider, and can't have an account on a server; "+
			"leave it to the server with --local", p.name)
	}

	u := withAccount(old, fsm.Account{Server: p.server.ID, Disabled: !p.row.Facts.Enabled})
	fsm.Put(tx, tx.Users, keepGroups(tx, u, &p.pairing, p.row))

	if hasIdentities(tx) {
		p.pairing.OwnPassword = true
		stopAwaitingPassword(tx, p.server.ID, u.ID)
	} else {
		p.pairing.OldPassword = true
		awaitPassword(tx, p.server.ID, u.ID)
	}

	pairWith(tx, p.pairing, p.row)
	return nil
}

func (p *pair) joinGroup(tx *fsm.Tx) error {
	g, ok := tx.Groups.Get(p.pairing.Object)
	if !ok || g.Predefined || g.ServerName() == "" {
		return fsm.Errorf(fsm.Conflict, "group %s of the cluster is predefined or limited, and can't be linked; "+
			"leave the other to its server with --local", p.name)
	}

	keepRoles(tx, &p.pairing, p.row)
	pairWith(tx, p.pairing, p.row)
	keepMembers(tx, p.row)

	return nil
}

// keepMembers lets the paired members of a server's group stay in it, when the group gets or loses its pairing.
func keepMembers(tx *fsm.Tx, group *fsm.RemoteObject) {
	g, isPaired := sesamsync.GroupOn(tx.Tables, group.Server, group.Name)

	for _, old := range slices.Collect(tx.Pairings.By("server", group.Server)) {
		l := *old
		m, _ := tx.Paired(old)
		u, _ := tx.Users.Get(l.Object)
		a, _ := new(fsm.ValueOf(u)).AccountOn(l.Server)

		switch {
		case m == nil || l.Object == "" || !slices.Contains(m.Facts.Groups, group.Name):
			continue
		case !isPaired:
			l.Kept = addID(l.Kept, group.Remote)
		case a.OwnGroups && slices.Contains(l.Kept, group.Remote):
			a.Groups, l.Kept = addID(a.Groups, g.ID), fsm.Without(l.Kept, []string{group.Remote})
			fsm.Put(tx, tx.Users, withAccount(u, a))
		}

		putPairing(tx, l)
	}
}

// separate leaves the server's object as it is, and keeps the cluster's off that server.
func (p *pair) separate(tx *fsm.Tx) error {
	if p.pairing.Unended && !p.server.CanSync(fsm.ServerUser) { // the person has seen to it; the pairing stays
		p.pairing.Unended = false
		putPairing(tx, p.pairing)
		return nil
	}

	_, hasPaired := tx.Paired(&p.pairing)
	if p.pairing.Object != "" && (p.isPaired() || !hasPaired) {
		l := fsm.NewPairing(p.server.ID, p.pairing.Kind, p.pairing.Object)
		l.Local = true
		l.Former = onlyThose(p.pairing.Former, func(t fsm.Trace) bool { return p.row == nil || !t.Matches(p.row) })
		putPairing(tx, l)

		if u, ok := tx.Users.Get(l.Object); ok {
			fsm.Put(tx, tx.Users, withoutAccount(u, l.Server))
		}
	}

	if p.row != nil && p.row.Kind != fsm.ServerACL {
		own := fsm.NewOwnPairing(p.row)
		own.Local = true
		putPairing(tx, own)
	}
	if p.isPaired() && p.row.Kind == fsm.ServerGroup {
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
