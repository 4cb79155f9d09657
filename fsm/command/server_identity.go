package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Lists, limits and marks know a server's client, task or schedule by its server and its name. This file keeps them
// with the same object when the name is used again, and when the object moves.

// rememberObject keeps a trace of an object that its server no longer lists.
func rememberObject(tx *fsm.Tx, m *fsm.RemoteObject) {
	if !hasIdentities(tx) || m.IsLost() {
		return
	}

	trace := fsm.TraceOf(m)
	paired, isPaired := tx.PairingTo(m)

	switch {
	case isPaired && (m.Kind == fsm.ServerUser || m.Kind == fsm.ServerGroup):
		l := *paired
		trace.Made, trace.Kept = l.Made, l.Kept
		trace.OwnPassword = l.OwnPassword || l.OldPassword || l.DoubtPassword
		l.Remember(trace)
		putPairing(tx, l)
	case m.Kind.TakesLists() && isReferredTo(tx, m.Server, m.Kind, m.Name):
		putTrace(tx, m, trace)
	}
}

func putTrace(tx *fsm.Tx, m *fsm.RemoteObject, trace fsm.Trace) {
	old, _ := tx.Pairings.Get(m.ID)
	l := fsm.NewOwnPairing(m)
	l.Former = fsm.ValueOf(old).Former
	l.Remember(trace)
	putPairing(tx, l)
}

// isReferredTo reports whether the cluster has anything that a namesake of a server's object would inherit.
func isReferredTo(tx *fsm.Tx, server string, kind fsm.RemoteKind, name string) bool {
	id := fsm.RemoteObjectID(server, kind, name)
	s, _ := tx.Servers.Get(server)
	if isCovered(tx, id) || marksOf(s, kind, name) != (marks{}) {
		return true
	}

	if kind != fsm.ServerClient {
		return false
	}

	hasHistory := tx.KeptClients.Has(id) || tx.MoveOf(server, name) != nil
	return hasHistory || isInLimit(tx, id)
}

// identify decides what a listed object inherits from the one that has had its name. old may be nil.
func identify(tx *fsm.Tx, old, m *fsm.RemoteObject) {
	isReplaced := old != nil && old.Remote != m.Remote
	if isReplaced {
		rememberObject(tx, old)
	}

	isNew := old == nil || old.IsLost() || isReplaced
	if !isNew || !hasIdentities(tx) || !m.Kind.TakesLists() {
		return
	}

	traces, hasTraces := tx.Pairings.Get(m.ID)
	move := moveThatCreates(tx, m)
	isRefill := move != nil && move.From == m.Server
	if hasTraces && !isRefill {
		if _, isSame := traces.Recognise(m); !isSame {
			forgetPredecessor(tx, m.Server, m.Kind, m.Name)
		}
	}

	if move != nil {
		shareWithCopy(tx, move, m.Kind, m.Name)
	}
}

// moveThatCreates returns the unfinished move that has ordered an object of a server, or nil.
func moveThatCreates(tx *fsm.Tx, row *fsm.RemoteObject) *fsm.ClientMove {
	for m := range tx.ClientMoves.By("open", row.Server) {
		ordered := fsm.Definition{Objects: m.Objects}.Find(row.Kind, row.Name)
		mayHaveOtherID := row.Kind != fsm.ServerClient || m.Step.Do == fsm.DefineClient
		if ordered != nil && (row.Remote == ordered.Remote || mayHaveOtherID) {
			return m
		}
	}

	return nil
}

// shareWithCopy gives the copy of a moving client or task the lists and limits of the original.
func shareWithCopy(tx *fsm.Tx, m *fsm.ClientMove, kind fsm.RemoteKind, name string) {
	if kind == fsm.ServerSchedule || m.From == m.To.Server { // other clients may use a schedule
		return
	}

	original := fsm.RemoteObjectID(m.From, kind, name)
	if kind == fsm.ServerTask {
		original = fsm.RemoteObjectID(m.From, kind, m.To.TaskOf(name))
	}

	copied := fsm.RemoteObjectID(m.To.Server, kind, name)
	if isCovered(tx, original) { // a client that was made by hand may have another list
		uncover(tx, fsm.Selection{OnServers: []string{copied}})
	}

	replaceOneInAccess(tx, original, original, copied)
}

// shareWithCopies is [shareWithCopy] for the objects that the target had before the move.
func shareWithCopies(tx *fsm.Tx, m *fsm.ClientMove) {
	if !hasIdentities(tx) {
		return
	}

	shareWithCopy(tx, m, fsm.ServerClient, m.Client)
	for _, task := range m.Tasks {
		shareWithCopy(tx, m, fsm.ServerTask, m.To.NameOf(task.Name))
	}
}

// forgetPredecessor ends all that has concerned an earlier object of a name.
func forgetPredecessor(tx *fsm.Tx, server string, kind fsm.RemoteKind, name string) {
	id := fsm.RemoteObjectID(server, kind, name)
	replaceOneInAccess(tx, id)
	setMarks(tx, server, kind, name, marks{})
	fsm.Drop(tx, tx.Pairings, id)
	if kind == fsm.ServerClient {
		tx.MoveClientMonths(id, "")
	}

	for _, old := range slices.Collect(tx.ClientMoves.By(table.NameIndex, name)) {
		isArriving := old.To.Server == server && !old.Switched
		if kind == fsm.ServerClient && old.Place(server) != nil && !isArriving {
			m := old.Clone()
			m.Place(server).Remote = fsm.NoRemote
			putClientMove(tx, m)
		}
	}
}

// forgetTasksOfStrangers ends what has concerned the tasks of clients that other machines have replaced. Tasks have no
// ids that would tell the new ones from the old.
func forgetTasksOfStrangers(tx *fsm.Tx, report *ObserveObjects, replaced []*fsm.RemoteObject) {
	for _, old := range replaced {
		client, _ := tx.RemoteObjects.Get(old.ID)
		isKnown := tx.Pairings.Has(old.ID) || moveThatCreates(tx, client) != nil
		if old.Kind != fsm.ServerClient || isKnown || report.withID(old.Remote) != nil {
			continue
		}

		for _, task := range taskNamesOf(tx, old.Server, old.Name) {
			forgetPredecessor(tx, old.Server, fsm.ServerTask, task)
			beginAnew(tx, fsm.RemoteObjectID(old.Server, fsm.ServerTask, task))
		}

		tx.MoveClientMonths(old.ID, "")
		beginAnew(tx, old.ID)
	}
}

// beginAnew takes the age and the results of its predecessor from the row of a server's object.
func beginAnew(tx *fsm.Tx, id string) {
	old, _ := tx.RemoteObjects.Get(id)
	m := *old
	m.Runs, m.AlteredAt = nil, 0

	fsm.Drop(tx, tx.RemoteObjects, id)
	fsm.Put(tx, tx.RemoteObjects, &m)
}

// forgetResultsOfStrangers drops the results of deleted clients whose tasks' names are in use again. The lists that
// have guarded them are gone.
func forgetResultsOfStrangers(tx *fsm.Tx, server string, reported fsm.RemoteKind) {
	if !slices.Contains([]fsm.RemoteKind{fsm.ServerClient, fsm.ServerTask, fsm.ServerResult}, reported) {
		return
	}

	for _, result := range sesamsync.RemoteObjectsOf(tx.Tables, server, fsm.ServerResult) {
		client, isFormer := tx.FormerClientOf(result)
		if isFormer && client == nil {
			fsm.Drop(tx, tx.RemoteObjects, result.ID)
		}
	}
}

func taskNamesOf(tx *fsm.Tx, server, client string) (names []string) {
	for task := range tx.RemoteObjects.By("place", fsm.ServerKindKey(server, fsm.ServerTask)) {
		if task.Parent == client {
			names = append(names, task.Name)
		}
	}

	return table.SortedSet(names)
}
