package placement

import (
	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// ResponsibleServers returns the SEP sesam servers that are responsible for a client and accept
// connections of their own clients. The client is given by its name or id. It is the server
// that the client is assigned to, or else every server that knows a client of that name.
func ResponsibleServers(v *fsm.View, client string) []*fsm.SesamServer {
	name := client
	if c, ok := v.Clients.Find(client); ok {
		name = c.Name
		a, ok := v.Assignments.Get(c.ID)
		if ok && a.Server != "" {
			s, ok := v.Servers.Get(a.Server)
			if ok && s.PassThrough {
				return []*fsm.SesamServer{s}
			}
			return nil
		}
	}

	var known []*fsm.SesamServer
	for m := range sesamsync.RemoteObjectsNamed(v.Tables, fsm.ServerClient, name) {
		s, ok := v.Servers.Get(m.Server)
		if ok && s.PassThrough {
			known = append(known, s)
		}
	}

	return known
}
