package sesamsync

import "bcm/fsm"

// ServersReserving returns the ids of the servers on which a name is that of an account that the cluster
// never changes.
func ServersReserving(t *fsm.Tables, user string) (servers []string) {
	for s := range t.Servers.All() {
		if s.IsProtected(fsm.ServerUser, user) {
			servers = append(servers, s.ID)
		}
	}

	return servers
}

// HasLostUsers reports whether a server no longer lists the users that the cluster manages there, for
// example because the cluster's account has lost its rights.
func HasLostUsers(t *fsm.Tables, s *fsm.SesamServer) bool {
	if s.MissingCapabilities[fsm.CanUsers] == "" {
		return false
	}

	for m := range t.RemoteObjects.By("place", fsm.ServerKindKey(s.ID, fsm.ServerUser)) {
		_, isPaired := t.PairingTo(m)
		if isPaired || m.Managed {
			return true
		}
	}

	return false
}

// AccountOn returns a user's account as a server has it.
func AccountOn(t *fsm.Tables, u *fsm.User, server string) (*fsm.RemoteObject, bool) {
	return t.Paired(new(t.PairingOn(server, fsm.ServerUser, u.ID)))
}
