package command

import (
	"bytes"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamaccount"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// followLinks updates the links of one kind after a report. gone has the objects that the report has dropped.
func followLinks(tx *fsm.Tx, s *fsm.SesamServer, kind fsm.RemoteKind, gone []*fsm.RemoteObject) {
	if !hasLinks(tx) || kind == fsm.ServerACL || !kind.IsSynced() {
		return
	}

	for _, m := range gone {
		if old, ok := tx.LinkTo(m); ok {
			followGone(tx, *old, m, len(gone) == 1 && s.Reachable())
		}
	}

	for _, l := range slices.Collect(tx.Links.By("server", s.ID)) {
		mayReturn := l.Gone != nil || len(l.Former) > 0
		mayChange := l.Awaited.Remote != "" || mayReturn || l.RolesUnread
		if l.Kind == kind && mayChange {
			followLink(tx, *l)
		}
	}

	markNamesakes(tx, s, kind)
}

// followGone notes that a linked object is no longer listed. It may only have been renamed on the server. isAlone says
// that nothing else has vanished, so that the server was not installed anew.
func followGone(tx *fsm.Tx, l fsm.Link, gone *fsm.RemoteObject, isAlone bool) {
	for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, l.Server, l.Kind) {
		if m.Remote != gone.Remote || len(m.Facts.Diff(&gone.Facts)) > 0 {
			continue
		}

		isUnordered := isAlone && m.Identity() != l.Awaited && hasIdentities(tx)
		switch {
		case l.Kind == fsm.ServerGroup && (l.Made || hasMembers(tx, m)):
			linkTo(tx, l, m)
			return
		case l.Kind == fsm.ServerUser && isUnordered && isFree(tx, m):
			l.OwnPassword = true // the id may have gone to a new account
			linkTo(tx, l, m)
			return
		}
	}

	l.Gone, l.WasDisabled = stateDigest(gone), !gone.Facts.Enabled
	putLink(tx, l)
}

// isFree reports whether a server's object has no link, and no person has left it to its server.
func isFree(tx *fsm.Tx, m *fsm.RemoteObject) bool {
	s, _ := tx.Servers.Get(m.Server)
	own, _ := tx.OwnLink(m)
	_, isLinked := tx.LinkTo(m)

	return !isLinked && !fsm.ValueOf(own).Local && !s.IsProtected(m.Kind, m.Name)
}

// hasMembers reports whether a group has a linked account that should be in the group whose id it has. A new group
// with a reused id would have lost its members. Users are reported before groups.
func hasMembers(tx *fsm.Tx, group *fsm.RemoteObject) bool {
	for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, group.Server, fsm.ServerUser) {
		l, _ := tx.LinkTo(m)
		u, ok := tx.Users.Get(fsm.ValueOf(l).Object)
		hasItsID := func(id string) bool { return tx.LinkOn(m.Server, group.Kind, id).Seen.Remote == group.Remote }
		if ok && slices.Contains(m.Facts.Groups, group.Name) && slices.ContainsFunc(u.GroupsOn(m.Server), hasItsID) {
			return true
		}
	}

	return false
}

func stateDigest(m *fsm.RemoteObject) []byte {
	return table.Digest(table.MustEncode([]any{m.Changed, &m.Facts}))[:8]
}

func followLink(tx *fsm.Tx, l fsm.Link) {
	awaited, _ := tx.RemoteObject(l.Server, l.Kind, l.Awaited.Name)
	linked, isListed := tx.Linked(&l)
	former, trace := findFormer(tx, &l)

	switch sesamaccount.DecideFollow(sesamaccount.Sighting{
		HasAwaited:   awaited != nil && awaited.Identity() == l.Awaited,
		AwaitsRename: l.Awaited.Remote == l.Seen.Remote,
		HasLinked:    isListed,
		WasGone:      l.Gone != nil,
		IsUnchanged:  isListed && (l.Made || bytes.Equal(l.Gone, stateDigest(linked))),
		HasFormer:    former != nil,
	}) {
	case sesamaccount.FollowRename:
		linkTo(tx, l, awaited)
	case sesamaccount.LinkToMade:
		linkToMade(tx, l, awaited)
	case sesamaccount.LinkToFormer:
		linkToFormer(tx, l, former, trace)
	case sesamaccount.Unlink:
		l.Seen.Remote, l.Gone = "", nil
		putLink(tx, l)
	case sesamaccount.Confirm:
		confirmLink(tx, l, linked)
	}
}

func confirmLink(tx *fsm.Tx, l fsm.Link, m *fsm.RemoteObject) {
	isOtherState := l.Gone != nil && !bytes.Equal(l.Gone, stateDigest(m))
	if isOtherState && hasIdentities(tx) {
		notePutBack(tx, &l)
	}
	if l.RolesUnread {
		keepRoles(tx, &l, m)
	}

	l.Gone = nil
	putLink(tx, l)
}

// findFormer returns the newest of a link's former objects that the server lists again, or nil.
func findFormer(tx *fsm.Tx, l *fsm.Link) (*fsm.RemoteObject, fsm.Trace) {
	for _, trace := range slices.Backward(l.Former) {
		m, isListed := tx.RemoteObject(l.Server, l.Kind, trace.Name)
		isBack := isListed && trace.Matches(m)
		if isBack && (l.PointsTo(m) || isFree(tx, m)) {
			return m, trace
		}
	}

	return nil, fsm.Trace{}
}

func linkToFormer(tx *fsm.Tx, l fsm.Link, m *fsm.RemoteObject, trace fsm.Trace) {
	l.Made, l.Kept = trace.Made, trace.Kept
	l.OwnPassword, l.Local = trace.OwnPassword, false
	notePutBack(tx, &l)
	linkTo(tx, l, m)

	if l.Kind != fsm.ServerUser {
		return
	}

	if hasPassword(tx, l.Object) {
		awaitPassword(tx, l.Server, l.Object)
	} else {
		stopAwaitingPassword(tx, l.Server, l.Object) // the account has its own one again
	}
}
