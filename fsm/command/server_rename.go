package command

import (
	"slices"

	"bcm/fsm"
)

// withID returns the reported object that has an id on its server, or nil.
func (c *ObserveObjects) withID(remote string) *fsm.Observed {
	i := slices.IndexFunc(c.Objects, func(o fsm.Observed) bool { return o.Remote == remote })
	if i < 0 {
		return nil
	}

	return &c.Objects[i]
}

// replacedRows returns the stored clients and lists whose names the report gives to objects with other ids.
func (c *ObserveObjects) replacedRows(tx *fsm.Tx, server string) (rows []*fsm.RemoteObject) {
	if !hasIdentities(tx) || c.Kind != fsm.ServerClient && c.Kind != fsm.ServerACL {
		return nil
	}

	for i := range c.Objects {
		old, ok := tx.RemoteObject(server, c.Kind, c.Objects[i].Name)
		if ok && !old.IsLost() && old.Remote != c.Objects[i].Remote {
			rows = append(rows, old)
		}
	}

	return rows
}

func asideName(name, remote string) string { return name + "#" + remote }

// setAsideRenamed keeps what concerns a client that may have been renamed, although a namesake has followed at once.
func setAsideRenamed(tx *fsm.Tx, report *ObserveObjects, replaced []*fsm.RemoteObject) {
	for _, old := range replaced {
		mayBeRenamed := old.Kind == fsm.ServerClient && report.withID(old.Remote) != nil
		if !mayBeRenamed || !isReferredTo(tx, old.Server, old.Kind, old.Name) {
			continue
		}

		aside := *old
		aside.Name = asideName(old.Name, old.Remote)
		aside.ID = fsm.RemoteObjectID(old.Server, old.Kind, aside.Name)
		putTrace(tx, &aside, fsm.TraceOf(&aside))
		handOver(tx, old.Name, &aside)
	}
}

// handOver gives a client the marks, lists and limits of another name.
func handOver(tx *fsm.Tx, oldName string, client *fsm.RemoteObject) {
	s, _ := tx.Servers.Get(client.Server)
	setMarks(tx, s.ID, client.Kind, client.Name, marksOf(s, client.Kind, oldName))
	setMarks(tx, s.ID, client.Kind, oldName, marks{})

	oldID := fsm.RemoteObjectID(s.ID, client.Kind, oldName)
	if isCovered(tx, oldID) {
		uncover(tx, fsm.Selection{OnServers: []string{client.ID}})
	}

	replaceOneInAccess(tx, oldID, client.ID)
	tx.MoveClientMonths(oldID, client.ID)
}

// followRename lets a listed client continue a vanished one, if that had the same id on the server. Ids are used again,
// so the caller needs further evidence.
func followRename(tx *fsm.Tx, oldName string, client *fsm.RemoteObject) {
	aside := asideName(oldName, client.Remote)
	if tx.Pairings.Has(fsm.RemoteObjectID(client.Server, fsm.ServerClient, aside)) {
		oldName = aside
	}

	oldID := fsm.RemoteObjectID(client.Server, fsm.ServerClient, oldName)
	traces, hasTraces := tx.Pairings.Get(oldID)
	row, isListed := tx.RemoteObjects.Get(oldID)

	hasVanished := hasTraces && (!isListed || row.IsLost())
	if !hasVanished || traces.Seen.Remote != client.Remote {
		return
	}

	handOver(tx, oldName, client)
	fsm.Drop(tx, tx.Pairings, oldID)
	dropKept(tx, oldID)
	reviewLoss(tx, client.Server)
}

// followTask takes it for a rename if a task has gone over to a client with the id of its vanished one.
func followTask(tx *fsm.Tx, old, task *fsm.RemoteObject) {
	if old == nil || old.Kind != fsm.ServerTask || old.Parent == task.Parent {
		return
	}

	if client, ok := tx.RemoteObject(task.Server, fsm.ServerClient, task.Parent); ok {
		followRename(tx, old.Parent, client)
	}
}

// followIdleClients takes it for a rename if one read has replaced a client without tasks by another with its id.
func followIdleClients(tx *fsm.Tx, s *fsm.SesamServer, report *ObserveObjects, replaced []*fsm.RemoteObject) {
	mayBeInstalledAnew := report.Complete || report.AfterRestart || !s.Reachable()
	if report.Kind != fsm.ServerClient || mayBeInstalledAnew {
		return
	}

	oldNames := slices.Clone(report.Gone) // an earlier report has dropped their rows
	for _, old := range replaced {
		oldNames = append(oldNames, old.Name)
	}

	for _, name := range oldNames {
		kept, _ := tx.KeptClients.Get(fsm.RemoteObjectID(s.ID, report.Kind, name))
		if len(fsm.ValueOf(kept).Of(fsm.ServerTask)) > 0 || len(taskNamesOf(tx, s.ID, name)) > 0 {
			continue
		}

		for _, o := range report.Objects {
			if client, ok := tx.RemoteObject(s.ID, report.Kind, o.Name); ok {
				followRename(tx, name, client)
			}
		}
	}
}

// followLists keeps the pairing of a server's list when its object is renamed or deleted, so that the cluster can still
// withdraw the entries that it has written.
func followLists(tx *fsm.Tx, report *ObserveObjects, former []*fsm.RemoteObject) {
	if report.Kind != fsm.ServerACL || !hasIdentities(tx) {
		return
	}

	var followed []fsm.Pairing // two lists may have swapped their names
	for _, old := range former {
		now := report.withID(old.Remote)
		paired, isPaired := tx.PairingTo(old)
		if !isPaired || now == nil || !slices.Equal(now.ListKeys, old.ListKeys) {
			continue
		}

		l, renamed := *paired, fsm.NewPairing(old.Server, old.Kind, now.Name)
		l.Meta, l.Object = renamed.Meta, renamed.Object
		l.Seen.Name = renamed.Object

		fsm.Drop(tx, tx.Pairings, paired.ID)
		followed = append(followed, l)
	}

	for _, l := range followed {
		putPairing(tx, l)
	}
}
