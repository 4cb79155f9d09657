package command

import (
	"bytes"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

func hasIdentities(tx *fsm.Tx) bool { return !tx.ReplaysBefore(16) }

func hasLinks(tx *fsm.Tx) bool { return !tx.ReplaysBefore(15) }

// putLink stores a link if it has changed. It never becomes the object of the audit row.
func putLink(tx *fsm.Tx, l fsm.Link) {
	if old, ok := tx.Links.Get(l.ID); ok {
		if l.Meta = old.Meta; bytes.Equal(table.MustEncode(old), table.MustEncode(&l)) {
			return
		}
	}

	object := tx.Object
	fsm.Put(tx, tx.Links, &l)
	tx.Object = object
}

// linkTo stores a link that points to a server's object, in place of any other.
func linkTo(tx *fsm.Tx, l fsm.Link, m *fsm.RemoteObject) {
	other, ok := tx.LinkTo(m)
	if ok && other.ID != l.ID {
		fsm.Drop(tx, tx.Links, other.ID)
	}

	l.Seen, l.Awaited = m.Identity(), fsm.Identity{}
	l.Gone = nil
	putLink(tx, l)
	fsm.Drop(tx, tx.Links, m.ID)
}

// markOwn leaves an object to its server.
func markOwn(tx *fsm.Tx, m *fsm.RemoteObject) {
	if _, isOwn := tx.OwnLink(m); !isOwn {
		putLink(tx, fsm.NewOwnLink(m))
	}
}

// order records that a person has set facts of an object. Only then does the cluster overrule a server's withdrawal.
func order(tx *fsm.Tx, l fsm.Link, facts ...string) {
	l.Ordered = table.SortedSet(slices.Concat(l.Ordered, facts))
	putLink(tx, l)
}

// orderEverywhere is [order] for all servers that have a link of the object.
func orderEverywhere(tx *fsm.Tx, kind fsm.RemoteKind, object string, facts ...string) {
	for _, l := range tx.LinksOf(kind, object) {
		order(tx, *l, facts...)
	}
}

// markRemoved records that a person has removed a user or group.
func markRemoved(tx *fsm.Tx, kind fsm.RemoteKind, object string) {
	for _, old := range tx.LinksOf(kind, object) {
		l := *old
		l.Removed = true
		l.DoubtPassword, l.DoubtRights = false, false
		putLink(tx, l)
	}
}

// orderList records that a person has set an access list. also has further objects of servers that have got it.
func orderList(tx *fsm.Tx, a *fsm.ACL, also ...string) {
	var links []*fsm.Link
	if !hasIdentities(tx) {
		links = tx.LinksOf(fsm.ServerACL, sesamsync.ListName(tx.Tables, a))
	}

	for _, id := range table.SortedSet(slices.Concat(a.OnServers, also)) {
		server, kind := fsm.SplitRemoteID(id)
		if l, ok := tx.Links.Get(fsm.NewLink(server, fsm.ServerACL, fsm.ListKey(kind, tx.RemoteName(id))).ID); ok {
			links = append(links, l)
		}
	}

	for _, old := range links {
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

// dropLinks forgets the links and accounts of a server that leaves the grid.
func dropLinks(tx *fsm.Tx, server string) {
	replaceInAccess(tx, func(id string) []string {
		if itsServer, _ := fsm.SplitRemoteID(id); itsServer == server {
			return nil
		}
		return []string{id}
	})

	for _, l := range slices.Collect(tx.Links.By("server", server)) {
		fsm.Drop(tx, tx.Links, l.ID)
	}

	for _, old := range slices.Collect(tx.Users.All()) {
		if u := withoutAccount(old, server); len(u.Accounts) < len(old.Accounts) {
			fsm.Put(tx, tx.Users, u)
		}
	}
}
