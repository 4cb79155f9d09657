package command

import (
	"bytes"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamaccount"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// followPairings updates the pairings of one kind after a report. gone has the objects that the report has dropped.
func followPairings(tx *fsm.Tx, s *fsm.SesamServer, kind fsm.RemoteKind, gone []*fsm.RemoteObject) {
	if !hasPairings(tx) || kind == fsm.ServerACL || !kind.IsSynced() {
		return
	}

	for _, m := range gone {
		if old, ok := tx.PairingTo(m); ok {
			followGone(tx, *old, m, len(gone) == 1 && s.Reachable())
		}
	}

	for _, l := range slices.Collect(tx.Pairings.By("server", s.ID)) {
		mayReturn := l.Gone != nil || len(l.Former) > 0
		mayChange := l.Awaited.Remote != "" || mayReturn || l.RolesUnread
		if l.Kind == kind && mayChange {
			followPairing(tx, *l)
		}
	}

	markNamesakes(tx, s, kind)
}

// followGone notes that a paired object is no longer listed. It may only have been renamed on the server. isAlone says
// that nothing else has vanished, so that the server was not installed anew.
func followGone(tx *fsm.Tx, l fsm.Pairing, gone *fsm.RemoteObject, isAlone bool) {
	for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, l.Server, l.Kind) {
		if m.Remote != gone.Remote || len(m.Facts.Diff(&gone.Facts)) > 0 {
			continue
		}

		isUnordered := isAlone && m.Identity() != l.Awaited && hasIdentities(tx)
		switch {
		case l.Kind == fsm.ServerGroup && (l.Made || hasMembers(tx, m)):
			pairWith(tx, l, m)
			return
		case l.Kind == fsm.ServerUser && isUnordered && isFree(tx, m):
			l.OwnPassword = true // the id may have gone to a new account
			pairWith(tx, l, m)
			return
		}
	}

	l.Gone, l.WasDisabled = stateDigest(gone), !gone.Facts.Enabled
	putPairing(tx, l)
}

// isFree reports whether a server's object has no pairing, and no person has left it to its server.
func isFree(tx *fsm.Tx, m *fsm.RemoteObject) bool {
	s, _ := tx.Servers.Get(m.Server)
	own, _ := tx.OwnPairing(m)
	_, isPaired := tx.PairingTo(m)

	return !isPaired && !fsm.ValueOf(own).Local && !s.IsProtected(m.Kind, m.Name)
}

// hasMembers reports whether a group has a paired account that should be in the group whose id it has. A new group
// with a reused id would have lost its members. Users are reported before groups.
func hasMembers(tx *fsm.Tx, group *fsm.RemoteObject) bool {
	for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, group.Server, fsm.ServerUser) {
		l, _ := tx.PairingTo(m)
		u, ok := tx.Users.Get(fsm.ValueOf(l).Object)
		hasItsID := func(id string) bool { return tx.PairingOn(m.Server, group.Kind, id).Seen.Remote == group.Remote }
		if ok && slices.Contains(m.Facts.Groups, group.Name) && slices.ContainsFunc(u.GroupsOn(m.Server), hasItsID) {
			return true
		}
	}

	return false
}

func stateDigest(m *fsm.RemoteObject) []byte {
	return table.Digest(table.MustEncode([]any{m.Changed, &m.Facts}))[:8]
}

func followPairing(tx *fsm.Tx, l fsm.Pairing) {
	awaited, _ := tx.RemoteObject(l.Server, l.Kind, l.Awaited.Name)
	paired, isListed := tx.Paired(&l)
	former, trace := findFormer(tx, &l)

	switch sesamaccount.DecideFollow(sesamaccount.Sighting{
		HasAwaited:   awaited != nil && awaited.Identity() == l.Awaited,
		AwaitsRename: l.Awaited.Remote == l.Seen.Remote,
		HasPaired:    isListed,
		WasGone:      l.Gone != nil,
		IsUnchanged:  isListed && (l.Made || bytes.Equal(l.Gone, stateDigest(paired))),
		HasFormer:    former != nil,
	}) {
	case sesamaccount.FollowRename:
		pairWith(tx, l, awaited)
	case sesamaccount.PairWithMade:
		pairWithMade(tx, l, awaited)
	case sesamaccount.PairWithFormer:
		pairWithFormer(tx, l, former, trace)
	case sesamaccount.Unpair:
		l.Seen.Remote, l.Gone = "", nil
		putPairing(tx, l)
	case sesamaccount.Confirm:
		confirmPairing(tx, l, paired)
	}
}

func confirmPairing(tx *fsm.Tx, l fsm.Pairing, m *fsm.RemoteObject) {
	isOtherState := l.Gone != nil && !bytes.Equal(l.Gone, stateDigest(m))
	if isOtherState && hasIdentities(tx) {
		notePutBack(tx, &l)
	}
	if l.RolesUnread {
		keepRoles(tx, &l, m)
	}

	l.Gone = nil
	putPairing(tx, l)
}

// findFormer returns the newest of a pairing's former objects that the server lists again, or nil.
func findFormer(tx *fsm.Tx, l *fsm.Pairing) (*fsm.RemoteObject, fsm.Trace) {
	for _, trace := range slices.Backward(l.Former) {
		m, isListed := tx.RemoteObject(l.Server, l.Kind, trace.Name)
		isBack := isListed && trace.Matches(m)
		if isBack && (l.PointsTo(m) || isFree(tx, m)) {
			return m, trace
		}
	}

	return nil, fsm.Trace{}
}

func pairWithFormer(tx *fsm.Tx, l fsm.Pairing, m *fsm.RemoteObject, trace fsm.Trace) {
	l.Made, l.Kept = trace.Made, trace.Kept
	l.OwnPassword, l.Local = trace.OwnPassword, false
	notePutBack(tx, &l)
	pairWith(tx, l, m)

	if l.Kind != fsm.ServerUser {
		return
	}

	if hasPassword(tx, l.Object) {
		awaitPassword(tx, l.Server, l.Object)
	} else {
		stopAwaitingPassword(tx, l.Server, l.Object) // the account has its own one again
	}
}
