package placement

import (
	"bcm/fsm"
	"bcm/fsm/sesamclient"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// ResponsibleServers returns the SEP sesam servers that are responsible for a client and accept
// connections of their own clients. The client is given by its name or id. It is the server
// that the client is assigned to, or else every server that backs up a client of that name.
func ResponsibleServers(v *fsm.View, client string) (all []*fsm.SesamServer) {
	if c, ok := v.Clients.Find(client); ok {
		client = c.Name
	}

	ids := []string{AssignedServer(v, client)}
	if ids[0] == "" {
		for m := range sesamsync.RemoteObjectsNamed(v.Tables, fsm.ServerClient, client) {
			ids = append(ids, ServerInCharge(v, m))
		}
	}

	for _, id := range table.SortedSet(ids) {
		s, ok := v.Servers.Get(id)
		if ok && s.PassThrough {
			all = append(all, s)
		}
	}

	return all
}

// AssignedServer returns the id of the server that a person has chosen for the clients with a name, or "".
func AssignedServer(v *fsm.View, client string) string {
	own, _ := v.Clients.Named(client)
	if a, _ := v.Assignments.Get(fsm.ValueOf(own).ID); fsm.ValueOf(a).Server != "" {
		return a.Server
	}

	for s := range v.Servers.All() {
		if s.Routed[client] {
			return s.ID
		}
	}

	return ""
}

// ServerInCharge returns the id of the server that backs up a server's client, which may have moved. An old server
// that has come back is in charge until the new one has succeeded.
func ServerInCharge(v *fsm.View, client *fsm.RemoteObject) string {
	m := v.MoveOf(client.Server, client.Name)
	if m == nil {
		return client.Server
	}

	_, isThere := v.RemoteObject(m.From, client.Kind, client.Name)
	if isThere && !m.HasArrived() && sesamclient.IsReached(v.Tables, m.From) {
		return m.From
	}

	return m.Owner()
}
