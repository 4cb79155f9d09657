package command

import (
	"bytes"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

func hasIdentities(tx *fsm.Tx) bool { return !tx.ReplaysBefore(16) }

func hasPairings(tx *fsm.Tx) bool { return !tx.ReplaysBefore(15) }

// putPairing stores a pairing if it has changed. It never becomes the object of the audit row.
func putPairing(tx *fsm.Tx, l fsm.Pairing) {
	if old, ok := tx.Pairings.Get(l.ID); ok {
		if l.Meta = old.Meta; bytes.Equal(table.MustEncode(old), table.MustEncode(&l)) {
			return
		}
	}

	object := tx.Object
	fsm.Put(tx, tx.Pairings, &l)
	tx.Object = object
}

// pairWith stores a pairing that points to a server's object, in place of any other.
func pairWith(tx *fsm.Tx, l fsm.Pairing, m *fsm.RemoteObject) {
	other, ok := tx.PairingTo(m)
	if ok && other.ID != l.ID {
		fsm.Drop(tx, tx.Pairings, other.ID)
	}

	l.Seen, l.Awaited = m.Identity(), fsm.Identity{}
	l.Gone = nil
	putPairing(tx, l)
	fsm.Drop(tx, tx.Pairings, m.ID)
}

// markOwn leaves an object to its server.
func markOwn(tx *fsm.Tx, m *fsm.RemoteObject) {
	if _, isOwn := tx.OwnPairing(m); !isOwn {
		putPairing(tx, fsm.NewOwnPairing(m))
	}
}

// order records that a person has set facts of an object. Only then does the cluster overrule a server's withdrawal.
func order(tx *fsm.Tx, l fsm.Pairing, facts ...string) {
	l.Ordered = table.SortedSet(slices.Concat(l.Ordered, facts))
	putPairing(tx, l)
}

// orderEverywhere is [order] for all servers that have a pairing of the object.
func orderEverywhere(tx *fsm.Tx, kind fsm.RemoteKind, object string, facts ...string) {
	for _, l := range tx.PairingsOf(kind, object) {
		order(tx, *l, facts...)
	}
}

// markRemoved records that a person has removed a user or group.
func markRemoved(tx *fsm.Tx, kind fsm.RemoteKind, object string) {
	for _, old := range tx.PairingsOf(kind, object) {
		l := *old
		l.Removed = true
		l.DoubtPassword, l.DoubtRights = false, false
		putPairing(tx, l)
	}
}

// orderList records that a person has set an access list. also has further objects of servers that have got it.
func orderList(tx *fsm.Tx, a *fsm.ACL, also ...string) {
	var pairings []*fsm.Pairing
	if !hasIdentities(tx) {
		pairings = tx.PairingsOf(fsm.ServerACL, sesamsync.ListName(tx.Tables, a))
	}

	for _, id := range table.SortedSet(slices.Concat(a.OnServers, also)) {
		server, kind := fsm.SplitRemoteID(id)
		list := fsm.ListKey(kind, tx.RemoteName(id))
		if l, ok := tx.Pairings.Get(fsm.NewPairing(server, fsm.ServerACL, list).ID); ok {
			pairings = append(pairings, l)
		}
	}

	for _, old := range pairings {
		l := *old
		l.Waiting = false
		s, _ := tx.Servers.Get(l.Server)
		if drift, _ := sesamsync.DriftOf(s, l.Kind, l.Object); drift.Held == fsm.HeldEntries {
			order(tx, l, fsm.NoDrift) // the disputed entries still need a decision of their own
		} else {
			order(tx, l, fsm.FactRights)
		}
	}
}

// orderGroup records what a person has changed in a group. old is nil for a new one, and g for a removed one.
func orderGroup(tx *fsm.Tx, old, g *fsm.Group) {
	before, after := fsm.ValueOf(old).External, fsm.ValueOf(g).External
	for _, name := range append(fsm.Without(before, after), fsm.Without(after, before)...) {
		orderEverywhere(tx, fsm.ServerExternal, name, fsm.FactGroups)
	}

	if old != nil && g != nil && old.Gives(fsm.DataRead) != g.Gives(fsm.DataRead) {
		orderEverywhere(tx, fsm.ServerGroup, g.ID, fsm.FactRoles)
	}
}

// dropPairings forgets the pairings and accounts of a server that leaves the grid.
func dropPairings(tx *fsm.Tx, server string) {
	replaceInAccess(tx, func(id string) []string {
		if itsServer, _ := fsm.SplitRemoteID(id); itsServer == server {
			return nil
		}
		return []string{id}
	})

	for _, l := range slices.Collect(tx.Pairings.By("server", server)) {
		fsm.Drop(tx, tx.Pairings, l.ID)
	}

	for _, old := range slices.Collect(tx.Users.All()) {
		if u := withoutAccount(old, server); len(u.Accounts) < len(old.Accounts) {
			fsm.Put(tx, tx.Users, u)
		}
	}
}
