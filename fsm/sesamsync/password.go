package sesamsync

import (
	"bcm/fsm"
	"bcm/fsm/table"
)

// ServersLackingPassword returns the ids of the managed servers that lack a user's newest password,
// and until when it is kept for them. The time is 0 when the user has to set the password again.
func ServersLackingPassword(t *fsm.Tables, user string) (servers []string, until table.Time) {
	p, ok := t.Passwords.Get(user)
	if !ok {
		return nil, 0
	}

	for _, id := range p.Waiting {
		s, ok := t.Servers.Get(id)
		if ok && s.Mode == fsm.Managed {
			servers = append(servers, id)
		}
	}

	if len(p.Sealed) == 0 {
		return servers, 0
	}

	return servers, p.Expires
}

// UsersLackingPassword returns the sorted names of the enabled users whose password a server lacks. lost
// are those of them who have to set it again.
func UsersLackingPassword(t *fsm.Tables, server string) (all, lost []string) {
	for p := range t.Passwords.By("waiting", server) {
		u, ok := t.Users.Get(p.ID)
		if !ok || !u.Enabled {
			continue
		}

		if all = append(all, u.Name); len(p.Sealed) == 0 {
			lost = append(lost, u.Name)
		}
	}

	return table.SortedSet(all), table.SortedSet(lost)
}
