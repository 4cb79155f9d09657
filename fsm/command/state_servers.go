package command

import (
	"reflect"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// A restore doesn't take SEP sesam servers back in time. So the cluster keeps what it knows about them, gives no access
// there, and leaves alone what they had before it was imported or paired.

func isObjectOfPresentServer(r *restoration, m *fsm.RemoteObject) bool {
	return r.present.Servers.Has(m.Server)
}

func isPairingOfPresentServer(r *restoration, l *fsm.Pairing) bool {
	return r.present.Servers.Has(l.Server)
}

func isKeptForPresentServer(r *restoration, k *fsm.KeptClient) bool {
	return r.present.Servers.Has(k.Server)
}

func isServerJob(_ *restoration, j *fsm.Job) bool { return j.Server != "" }

// adoptedPairings returns [restoration.adopted].
func adoptedPairings(snapshot, present *fsm.Tables, hadPairings bool) map[string]bool {
	adopted := make(map[string]bool)
	for l := range present.Pairings.All() {
		saved := snapshot.PairingOn(l.Server, l.Kind, l.Object)
		isNew := saved.Seen.Name == "" || saved.Seen.Remote != l.Seen.Remote
		isMade := l.Made || (!hadPairings && wasMadeSince(snapshot, present, l))
		hasBothEnds := l.Object != "" && l.Seen.Name != ""
		isPaired := hasBothEnds && !l.Removed
		adopted[l.ID] = isNew && isPaired && !isMade
	}

	return adopted
}

// wasMadeSince reports whether the cluster has made an account after a snapshot. Before pairings, nothing recorded
// that. Neither the user nor the account existed then, and the user doesn't come from a server.
func wasMadeSince(snapshot, present *fsm.Tables, l *fsm.Pairing) bool {
	if !snapshot.Servers.Has(l.Server) || l.Kind != fsm.ServerUser || present.ReplaysBefore(16) {
		return false
	}

	u, ok := present.Users.Get(l.Object)
	_, hadAccount := snapshot.RemoteObject(l.Server, l.Kind, l.Seen.Name)
	isLaterUser := ok && u.Origin == fsm.OriginCluster && !snapshot.Users.Has(u.ID)

	return isLaterUser && !hadAccount && !l.DoubtPassword
}

func (r *restoration) isAdopted(l *fsm.Pairing) bool { return r.adopted[l.ID] }

// removeReplacedServers removes the snapshot's servers that were removed and added again.
func removeReplacedServers(r *restoration) error {
	addresses := make(map[[2]string]bool)
	for s := range r.present.Servers.All() {
		addresses[[2]string{s.Address, s.Fingerprint}] = true
	}

	for _, s := range slices.Collect(r.tx.Servers.All()) {
		if r.present.Servers.Has(s.ID) || !addresses[[2]string{s.Address, s.Fingerprint}] {
			continue
		}
		if _, err := (&RemoveNode{ID: s.ID, Force: true}).Apply(r.tx); err != nil {
			return err
		}
	}

	return nil
}

func keepServerNodes(r *restoration) {
	for s := range r.present.Servers.All() {
		freeName(r.tx, r.tx.Nodes, s.ID, r.present.NodeName(s.ID))
		copyRow(r.tx, r.tx.Nodes, r.present.Nodes, s.ID)
	}
}

// closeServer lets a removed server come back disabled, standalone and without any way in.
func closeServer(r *restoration, s *fsm.SesamServer) {
	s.Mode, s.Sync = fsm.Standalone, fsm.SyncState{}
	s.PassThrough, s.SNI = false, ""
	s.Entrances, s.Accounts = nil, nil
	s.KeyPair, s.DataKeyPair = fsm.KeyPairState{}, fsm.KeyPairState{}

	node, _ := r.tx.Nodes.Get(s.ID)
	disableServer(r.tx, node, s)
	distrustPairings(r.tx, s.ID)
}

// distrustPairings lets a person decide on the differences of a server whose pairings are outdated.
func distrustPairings(tx *fsm.Tx, server string) {
	for _, old := range slices.Collect(tx.Pairings.By("server", server)) {
		l := *old
		l.Ordered, l.Waiting = nil, l.Object != ""
		putPairing(tx, l)
	}
}

// detachServers ends the references of servers to nodes and groups that the restore takes away.
func detachServers(r *restoration) {
	tx := r.tx
	for now := range r.present.Servers.All() {
		merged, _ := tx.Servers.Get(now.ID)
		s := *merged
		s.Accounts = onlyThose(s.Accounts, func(a fsm.GroupAccount) bool { return tx.Groups.Has(a.Group) })
		if !tx.Nodes.Has(s.Via) {
			s.Via = ""
		}
		if !tx.Nodes.Has(s.Monitor) {
			s.Monitor = ""
		}

		keepRow(tx, tx.Servers, s)

		for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, s.ID, fsm.ServerUser) {
			if now.IsProtected(m.Kind, m.Name) && !s.IsProtected(m.Kind, m.Name) { // it would be disabled as a stranger
				markOwn(tx, m)
			}
		}
	}
}

func keepAssignedServers(r *restoration) {
	for _, saved := range slices.Collect(r.tx.Assignments.All()) {
		now, _ := r.present.Assignments.Get(saved.ID)
		if server := presentIfBoth(saved.Server, fsm.ValueOf(now).Server); server != saved.Server {
			setAssignedServer(r.tx, saved, server)
		}
	}
}

// keepAdoptedGroup keeps a later group that a server had before, with its roles there and no rights in the grid.
func keepAdoptedGroup(r *restoration, g *fsm.Group) bool {
	pairings := onlyThose(r.present.PairingsOf(fsm.ServerGroup, g.ID), r.isAdopted)
	if len(pairings) == 0 {
		return false
	}

	for _, now := range pairings {
		l := *now
		l.OwnRoles, l.Roles = true, g.RolesOn(now)
		putPairing(r.tx, l)
	}

	g.Rights, g.Claims = nil, nil
	g.Rank = 0
	freeName(r.tx, r.tx.Groups, g.ID, g.Name)

	return true
}

// keepAdoptedUser keeps a later user for the accounts that servers had before. The user can't log in to the grid.
func keepAdoptedUser(r *restoration, u *fsm.User) bool {
	if !slices.ContainsFunc(r.present.PairingsOf(fsm.ServerUser, u.ID), r.isAdopted) {
		return false
	}

	now := *u
	u.Groups, u.Password = nil, fsm.NoPassword
	u.Provider, u.Subject = "", ""
	u.SomeServers = true
	mergeAccounts(r, u, &fsm.User{SomeServers: true}, &now)
	freeName(r.tx, r.tx.Users, u.ID, u.Name)

	return true
}

// mergeAccounts gives each account what it has in both states. The snapshot says nothing about an adopted account.
func mergeAccounts(r *restoration, u, saved, now *fsm.User) {
	u.Accounts = nil
	for s := range r.tx.Servers.All() {
		before := saved
		if r.adopted[fsm.NewPairing(s.ID, fsm.ServerUser, u.ID).ID] {
			before = now
		}

		old, belonged := before.AccountOn(s.ID)
		a, belongs := now.AccountOn(s.ID)
		if belonged && !r.present.Servers.Has(s.ID) { // the removal of the server was no withdrawal
			*u = *withAccount(u, old)
			continue
		}
		if !belonged || !belongs {
			continue
		}

		groups := onlyThose(inBoth(before.GroupsOn(s.ID), now.GroupsOn(s.ID)), r.tx.Groups.Has)
		a.Disabled = a.Disabled || old.Disabled
		if a.OwnGroups || old.OwnGroups || len(groups) != len(u.Groups) {
			a.OwnGroups, a.Groups = true, groups
		}

		*u = *withAccount(u, a)
	}
}

// restrainSync looks at what the restored state would write to each server beyond what the present one would. It
// leaves adopted objects and lists that would open to the server, and lets each gain wait for a person.
func restrainSync(r *restoration) {
	tx := r.tx
	for now := range r.present.Servers.All() {
		leaveListsToServer(r, now.ID)

		pending := make(map[string]fsm.Facts)
		for _, step := range sesamsync.Unheld(sesamsync.Compare(r.present, now)) {
			pending[fsm.NewPairing(now.ID, step.Kind, step.Object).ID] = step.Facts
		}

		s, _ := tx.Servers.Get(now.ID)
		for _, step := range sesamsync.Unheld(sesamsync.Compare(tx.Tables, s)) {
			l := tx.PairingOn(s.ID, step.Kind, step.Object)
			facts, isPending := pending[l.ID]
			m, isListed := tx.Paired(&l)

			switch {
			case step.Object == "", isPending && reflect.DeepEqual(facts, step.Facts):
			case isListed && r.isAdopted(&l) && (l.Kind == fsm.ServerExternal || l.Kind == fsm.ServerCredential):
				fsm.Drop(tx, tx.Pairings, l.ID)
				markOwn(tx, m)
			case len(step.Gains) > 0 && (step.Facts.Enabled || step.Do != fsm.CreateStep):
				l.Ordered, l.Waiting = fsm.Without(l.Ordered, step.Gains), true
				putPairing(tx, l)
			default:
				order(tx, l, fsm.NoDrift)
			}
		}
	}
}

// leaveListsToServer leaves a list to its server if the restore takes its client or task away, because a removal would
// open the server's object. It also ends the finished removals of users and groups that are back.
func leaveListsToServer(r *restoration, server string) {
	tx := r.tx
	for _, old := range slices.Collect(tx.Pairings.By("server", server)) {
		l := *old
		_, isListed := tx.Paired(old)

		switch {
		case l.Kind == fsm.ServerACL && !sesamsync.WantsList(tx.Tables, server, l.Object):
			l.Made, l.Written = false, nil
		case l.Removed && !isListed && (tx.Users.Has(l.Object) || tx.Groups.Has(l.Object)):
			l.Removed = false
		default:
			continue
		}

		putPairing(tx, l)
	}
}

// TakeServersOverAgain is for a state that is rebuilt from a copy, and so knows nothing of later changes on managed
// servers. The cluster reads each anew, imports later accounts, and gives no access back until a person decides.
func TakeServersOverAgain(tx *fsm.Tx) {
	if !hasPairings(tx) { // a take-over would go by names
		return
	}

	for _, old := range slices.Collect(tx.Servers.By("mode", string(fsm.Managed))) {
		s := *old
		s.Sync.TakingOver, s.LoginIndex = true, tx.Index
		fsm.Put(tx, tx.Servers, &s)
		cancelOrders(tx, s.ID, "sync", "change")
		haltMoves(tx, s.ID)
		distrustPairings(tx, s.ID)
	}
}
