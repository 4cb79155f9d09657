package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamclient"
	"bcm/fsm/sesamsync"
)

// keepDefinitions keeps the clients or tasks that a report is about to drop. Monitors report those first, so that
// the events and lists are still there.
func keepDefinitions(tx *fsm.Tx, s *fsm.SesamServer, gone []*fsm.RemoteObject, afterRestart bool) {
	if len(gone) == 0 || tx.ReplaysBefore(15) ||
		gone[0].Kind != fsm.ServerClient && gone[0].Kind != fsm.ServerTask {
		return
	}

	isGone := make(map[string]bool)
	for _, m := range gone {
		isGone[m.ID] = true
	}

	in := sesamclient.NewInventory(tx.Tables, s)
	needsBackups := make(map[string]bool)
	goneTasks, allTasks := 0, 0
	var kept []*fsm.KeptClient

	for _, client := range sesamsync.RemoteObjectsOf(tx.Tables, s.ID, fsm.ServerClient) {
		if client.IsLost() || !tx.Owns(s.ID, client.Name) {
			continue
		}

		stays := func(task string) bool {
			return !isGone[client.ID] && !isGone[fsm.RemoteObjectID(s.ID, fsm.ServerTask, task)]
		}

		tasks := in.TasksOf(client.Name)
		n := len(onlyThose(tasks, func(task *fsm.RemoteObject) bool { return !stays(task.Name) }))
		if n > 0 || isGone[client.ID] {
			k := &fsm.KeptClient{Server: s.ID, Name: client.Name, Definition: in.Define(client).WithoutTasks(stays)}
			k.ID, kept = client.ID, append(kept, k)
		}

		if client.Remote != fsm.ServerItself && !s.Retired[client.Name] {
			needsBackups[client.ID] = true
			goneTasks, allTasks = goneTasks+n, allTasks+len(tasks)
		}
	}

	// A new installation or an older image looks like this.
	mostTasksGone := goneTasks > 1 && 2*goneTasks > allTasks
	goneDuringOutage := goneTasks > 0 && (afterRestart || !s.Reachable())
	isLoss := mostTasksGone || goneDuringOutage

	for _, k := range kept {
		// The cluster has stopped the old tasks of a moved client, so it must not vanish in silence.
		hadArrived := isGone[k.ID] && tx.MoveOf(s.ID, k.Name) != nil && len(k.Of(fsm.ServerTask)) > 0
		k.Lost = (isLoss || hadArrived) && needsBackups[k.ID]
		putKept(tx, k)
	}
}

// putKept adds to what is kept of a client. Lost tasks replace deleted ones, which a refill must not bring back.
func putKept(tx *fsm.Tx, k *fsm.KeptClient) {
	old, ok := tx.KeptClients.Get(k.ID)
	isSame := ok && old.Find(fsm.ServerClient, k.Name).Remote == k.Find(fsm.ServerClient, k.Name).Remote

	switch {
	case ok && old.Lost && (!k.Lost || !isSame):
		return
	case isSame && old.Lost == k.Lost:
		k.Definition = k.WithTasksOf(old.Definition)
	}

	fsm.Normalise(tx, k)
	fsm.Put(tx, tx.KeptClients, k)
}

// markLost lets the row of a lost client stay, and reports whether it has. The row takes over the denials, because
// the server has lost its lists too.
func markLost(tx *fsm.Tx, m *fsm.RemoteObject) bool {
	k, ok := tx.KeptClients.Get(m.ID)
	if !ok || !k.Lost || m.IsLost() {
		return ok && k.Lost
	}

	lost := *m
	lost.State, lost.ListKeys = fsm.LostState, []string{fsm.ListKey(m.Kind, m.Name)}
	for _, e := range k.Find(m.Kind, m.Name).Entries {
		lost.Facts.Rights = append(lost.Facts.Rights, string(e.Right))
	}

	fsm.Put(tx, tx.RemoteObjects, &lost)
	return true
}

// stopKeepingDefinitions ends the keeping of clients and tasks that their server lists again.
func stopKeepingDefinitions(tx *fsm.Tx, c *ObserveObjects, listed map[string]bool) {
	if c.Kind != fsm.ServerClient && c.Kind != fsm.ServerTask {
		return
	}

	for _, old := range slices.Collect(tx.KeptClients.By("server", c.Server)) {
		k := *old
		k.Definition = k.WithoutTasks(func(task string) bool {
			id := fsm.RemoteObjectID(c.Server, fsm.ServerTask, task)
			return listed[id] || listed[k.ID] && tx.RemoteObjects.Has(id)
		})

		switch move := tx.MoveOf(k.Server, k.Name); {
		case move != nil && !move.Switched: // an interrupted refill still needs the events
		case len(k.Objects) == len(old.Objects) && !listed[k.ID]:
		case len(k.Of(fsm.ServerTask)) == 0:
			dropKept(tx, k.ID)
		case len(k.Objects) < len(old.Objects):
			fsm.Put(tx, tx.KeptClients, &k)
		}
	}
}

// dropKept forgets a kept client.
func dropKept(tx *fsm.Tx, id string) {
	fsm.Drop(tx, tx.KeptClients, id)
	m, _ := tx.RemoteObjects.Get(id)
	if m != nil && m.IsLost() {
		fsm.Drop(tx, tx.RemoteObjects, id)
	}
}

// reviewLoss takes vanished clients for deleted ones once it is clear that the server has lost no task.
func reviewLoss(tx *fsm.Tx, server string) {
	kept := slices.Collect(tx.KeptClients.By("server", server))
	lost := onlyThose(kept, func(k *fsm.KeptClient) bool { return k.Lost })
	if slices.ContainsFunc(lost, func(k *fsm.KeptClient) bool { return len(k.Of(fsm.ServerTask)) > 0 }) {
		return
	}

	for _, old := range lost {
		k := *old
		k.Lost = false
		dropKept(tx, k.ID)
		fsm.Put(tx, tx.KeptClients, &k)
	}
}

// expireDefinitions forgets the clients and tasks of a server that were deleted or retired long ago.
func expireDefinitions(tx *fsm.Tx, server string) {
	for _, k := range slices.Collect(tx.KeptClients.By("server", server)) {
		if !k.Lost && k.UpdatedAt.Add(fsm.KeepDefinitions) < tx.SureTime() {
			dropKept(tx, k.ID)
			if !isReferredTo(tx, server, fsm.ServerClient, k.Name) {
				fsm.Drop(tx, tx.Pairings, k.ID) // its trace
			}
		}
	}
}

// acceptLoss lets the definition of a retired client expire like that of a deleted one.
func acceptLoss(tx *fsm.Tx, client *fsm.RemoteObject, retired bool) {
	old, ok := tx.KeptClients.Get(client.ID)
	if ok && (old.Lost || client.IsLost()) {
		k := *old
		k.Lost = !retired
		fsm.Put(tx, tx.KeptClients, &k)
	}
}
