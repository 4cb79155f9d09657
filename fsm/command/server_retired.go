package command

import (
	"slices"

	"bcm/fsm"
)

// Nothing watches the tasks of a retired client. Another machine may take its name and id between two reads, so a new
// task ends the retirement.

// newTasks returns the reported tasks of retired clients that the cluster has never seen.
func (c *ObserveObjects) newTasks(tx *fsm.Tx, server string) (tasks []*fsm.RemoteObject) {
	s, _ := tx.Servers.Get(server)
	if c.Kind != fsm.ServerTask || !hasIdentities(tx) {
		return nil
	}

	for _, o := range c.Objects {
		task := &fsm.RemoteObject{Server: server, Kind: c.Kind, Observed: o}
		if s.Retired[o.Parent] && !isKnownTask(tx, task) {
			tasks = append(tasks, task)
		}
	}

	return tasks
}

// isKnownTask is also true for a task that an older image or a move brings.
func isKnownTask(tx *fsm.Tx, task *fsm.RemoteObject) bool {
	_, isListed := tx.RemoteObject(task.Server, task.Kind, task.Name)
	kept, _ := tx.KeptClients.Get(fsm.RemoteObjectID(task.Server, fsm.ServerClient, task.Parent))
	isKept := fsm.ValueOf(kept).Find(task.Kind, task.Name) != nil
	isMoved := tx.MoveOf(task.Server, task.Parent).TaskOn(task.Server, task.Name) != nil

	return isListed || isKept || isMoved
}

// endRetirements lets the clients of new tasks be watched again. The old copy of a moved client stays what it is while
// it has a moved task; an alert names its other tasks.
func endRetirements(tx *fsm.Tx, newTasks []*fsm.RemoteObject) {
	for _, task := range newTasks {
		server, client := task.Server, task.Parent
		move := tx.MoveOf(server, client)
		isMoved := func(name string) bool { return move.TaskOn(server, name) != nil }

		switch {
		case tx.Owns(server, client):
			setRetired(tx, server, client, false)
		case hasChangedSince(tx, server, move) && !slices.ContainsFunc(taskNamesOf(tx, server, client), isMoved):
			forgetPredecessor(tx, server, fsm.ServerClient, client)
		}
	}
}

// hasChangedSince reports whether a server has listed a moved client in another form since the last step of its move.
func hasChangedSince(tx *fsm.Tx, server string, move *fsm.ClientMove) bool {
	client, _ := tx.RemoteObject(server, fsm.ServerClient, move.Client)
	return fsm.ValueOf(client).Index > move.Index
}
