package command

import (
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// pairByNames pairs the objects that the cluster has managed.
func pairByNames(tx *fsm.Tx) {
	for _, s := range slices.Collect(tx.Servers.All()) {
		for _, k := range fsm.SyncedKinds {
			for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, s.ID, k.Kind) {
				pairByName(tx, s, m)
			}
		}

		pairDeleted(tx, s)
	}

	for _, u := range slices.Collect(tx.Users.All()) {
		if u.Origin != fsm.OriginCluster && u.Provider == "" {
			confineImported(tx, u)
		}
	}
}

// keepDrift records the drift of servers anew after a conversion, so that it doesn't pass for a change of the cluster.
func keepDrift(tx *fsm.Tx) {
	for _, old := range slices.Collect(tx.Servers.All()) {
		if len(old.Sync.Drift) > 0 {
			s := *old
			s.Sync.Drift = fsm.Drift(slices.DeleteFunc(sesamsync.Compare(tx.Tables, old), func(step fsm.Step) bool {
				_, wasDrift := sesamsync.DriftOf(old, step.Kind, step.Name)
				return !wasDrift
			}))
			fsm.Put(tx, tx.Servers, &s)
		}
	}
}

// pairDeleted pairs the objects whose deletion on a server waits for a person. They would otherwise count as new.
func pairDeleted(tx *fsm.Tx, s *fsm.SesamServer) {
	for _, d := range s.Sync.Drift {
		id := fsm.RemoteObjectID(s.ID, d.Kind, d.Name)
		if d.Do == fsm.CreateStep && !tx.RemoteObjects.Has(id) {
			m := &fsm.RemoteObject{Server: s.ID, Kind: d.Kind, Managed: true}
			m.ID, m.Name = id, d.Name
			pairByName(tx, s, m)
		}
	}
}

func pairByName(tx *fsm.Tx, s *fsm.SesamServer, m *fsm.RemoteObject) {
	object := sesamsync.ObjectNamedLike(tx.Tables, m.Kind, m.Name)
	isOrigin := strings.HasPrefix(object, m.ID)
	if !m.Managed && !isOrigin {
		return
	}

	l := fsm.NewPairing(s.ID, m.Kind, object)
	wanted, _, ref := sesamsync.WantedObject(tx.Tables, m.Kind, m.Name)
	g, isBuiltIn := tx.BuiltInGroup(m.Name)

	switch {
	case isBuiltIn && m.Kind == fsm.ServerGroup:
		l = fsm.NewPairing(s.ID, m.Kind, g.ID)
	case s.IsProtected(m.Kind, m.Name):
		return
	case m.Kind == fsm.ServerACL:
		l = pairingOfList(tx, s, m, wanted)
	case m.Kind == fsm.ServerExternal:
		l = fsm.NewPairing(s.ID, m.Kind, m.Name)
		l.DoubtRights = wanted != nil
	case wanted == nil || ref.Name != m.Name: // its removal is pending
		l = fsm.NewPairing(s.ID, m.Kind, fsm.DeriveID(m.ID))
		l.Removed = true
	case m.Kind == fsm.ServerGroup:
		l.RolesUnread = true
	case m.Kind == fsm.ServerUser && tx.RemoteObjects.Has(m.ID):
		l.DoubtPassword = hasForeignPassword(tx, &l, isOrigin)
	}

	pairWith(tx, l, m)
}

// pairingOfList takes the plain grants for the cluster's, because it has replaced whole lists. Drift is the server's.
func pairingOfList(tx *fsm.Tx, s *fsm.SesamServer, m *fsm.RemoteObject, wanted *fsm.Facts) fsm.Pairing {
	l, written := fsm.NewPairing(s.ID, m.Kind, m.Name), m.Facts.Rights
	_, hasDrifted := sesamsync.DriftOf(s, m.Kind, m.Name)
	if hasDrifted || s.Mode != fsm.Managed {
		written = fsm.ValueOf(wanted).Rights
	}

	l.Made = true
	l.Written = onlyThose(entryKeys(tx, s.ID, written), func(e string) bool { return fsm.ListEntry(e).IsPlain() })
	return l
}

// hasForeignPassword reports whether an account may still have the password of a namesake.
func hasForeignPassword(tx *fsm.Tx, l *fsm.Pairing, isOrigin bool) bool {
	u, _ := tx.Users.Get(l.Object)
	p, ok := tx.Passwords.Get(l.Object)
	isMissing := ok && len(p.Sealed) == 0 && slices.Contains(p.Waiting, l.Server)

	return !isOrigin && (u.Password == fsm.NoPassword || isMissing)
}

// confineImported keeps an imported user on her present servers. Unless she can log in to the grid, her groups
// move into her accounts.
func confineImported(tx *fsm.Tx, old *fsm.User) {
	u, usesGrid := new(*old), canLogIn(tx, fsm.ServerUser, old)
	u.SomeServers = true
	if !usesGrid {
		u.Groups = fsm.Without(old.Groups, groupsOnServers(tx, old))
	}

	for _, stored := range tx.PairingsOf(fsm.ServerUser, u.ID) {
		l, a := *stored, fsm.Account{Server: stored.Server}
		if !usesGrid {
			a.OwnGroups, a.Groups = true, groupsOnServers(tx, old)
		}

		u, l.DoubtRights = withAccount(u, a), usesGrid && len(u.Groups) > 0
		putPairing(tx, l)
	}

	fsm.Put(tx, tx.Users, u)
}

// acceptDoubts ends the doubts that the upgrade has left about an object, and reports whether there were any.
func acceptDoubts(tx *fsm.Tx, kind fsm.RemoteKind, name string) (had bool, err error) {
	for _, l := range tx.PairingsOf(kind, sesamsync.ObjectNamedLike(tx.Tables, kind, name)) {
		p := pair{name: name, pairing: *l}
		if l.DoubtPassword || l.DoubtRights || l.DoubtDisabled {
			had, err = true, p.checkAuthor(tx)
			p.pairing.DoubtPassword, p.pairing.DoubtRights = false, false
			p.pairing.DoubtDisabled = false
			putPairing(tx, p.pairing)
		}
	}

	return had, err
}

// disableGroupless has the accounts without a group disabled under every drift policy, and lists them in a notice.
func disableGroupless(tx *fsm.Tx) {
	for _, s := range slices.Collect(tx.Servers.By("mode", string(fsm.Managed))) {
		for _, step := range sesamsync.Compare(tx.Tables, s) {
			if sesamsync.DisablesGroupless(tx.Tables, s.ID, &step) {
				l := tx.PairingOn(s.ID, step.Kind, step.Object)
				l.DoubtDisabled = true
				order(tx, l, fsm.NoDrift)
			}
		}
	}
}
