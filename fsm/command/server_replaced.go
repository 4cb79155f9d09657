package command

import (
	"maps"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
)

// Another machine may get the name and the id of a client between two reads. Only its tasks tell them apart.

// clientsWithOtherTasks returns the clients that have tasks after a report, but none of their former ones.
func (c *ObserveObjects) clientsWithOtherTasks(tx *fsm.Tx) (clients []*fsm.RemoteObject) {
	if c.Kind != fsm.ServerTask || len(c.Objects) == 0 || tx.AwaitsFormat(17) {
		return nil
	}

	reported, parentOf := make(map[string][]string), make(map[string]string)
	for _, o := range c.Objects {
		reported[o.Parent], parentOf[o.Name] = append(reported[o.Parent], o.Name), o.Parent
	}

	listed := make(map[string][]*fsm.RemoteObject)
	for task := range tx.RemoteObjects.By("place", fsm.ServerKindKey(c.Server, c.Kind)) {
		listed[task.Parent] = append(listed[task.Parent], task)
	}

	for _, name := range slices.Sorted(maps.Keys(reported)) {
		client, ok := tx.RemoteObject(c.Server, fsm.ServerClient, name)
		stays := func(task *fsm.RemoteObject) bool { return parentOf[task.Name] == "" || parentOf[task.Name] == name }
		if !ok || slices.ContainsFunc(listed[name], stays) {
			continue
		}

		former := formerTasks(tx, client, listed[name])
		isKnown := func(task string) bool {
			_, isFormer := former[task]
			return isFormer || isOrderedTask(tx, c.Server, task)
		}
		if len(former) > 0 && !slices.ContainsFunc(reported[name], isKnown) && !isOlderThan(client, former) {
			clients = append(clients, client)
		}
	}

	return clients
}

// formerTasks returns the times of change of the listed and the recently deleted tasks of a client, by name.
func formerTasks(tx *fsm.Tx, client *fsm.RemoteObject, listed []*fsm.RemoteObject) map[string]table.Time {
	const millisecond = 1_000_000

	former := make(map[string]table.Time)
	for _, task := range listed {
		former[task.Name] = task.Changed
	}

	kept, _ := tx.KeptClients.Get(client.ID)
	if kept != nil && kept.Find(client.Kind, client.Name).Remote == client.Remote {
		for _, task := range kept.Of(fsm.ServerTask) {
			former[task.Name] = table.Time(sesamdoc.Parse(task.Doc).Number("mtime")) * millisecond
		}
	}

	return former
}

// isOlderThan reports whether a client was last changed before one of some tasks. It has then had that task, so it is
// the same machine.
func isOlderThan(client *fsm.RemoteObject, tasks map[string]table.Time) bool {
	return client.Changed != 0 && client.Changed <= slices.Max(slices.Collect(maps.Values(tasks)))
}

// isOrderedTask reports whether the cluster is creating a task.
func isOrderedTask(tx *fsm.Tx, server, task string) bool {
	for j := range tx.Jobs.By("change", server) {
		if (fsm.Definition{Objects: j.Objects}).Find(fsm.ServerTask, task) != nil {
			return true
		}
	}

	return false
}
