package sesamsync

import (
	"bcm/fsm"
	"bcm/fsm/sesamstate"
)

// ServersLackingPassword returns the ids of the managed servers that lack a user's newest password,
// and until when it is kept for them. The time is 0 when the user has to set the password again.
func ServersLackingPassword(t *fsm.Tables, user string) (servers []string, until fsm.Time) {
	p, ok := t.Passwords.Get(user)
	if !ok {
		return nil, 0
	}

	for _, id := range p.Waiting {
		s, ok := t.Servers.Get(id)
		if ok && s.Mode == sesamstate.Managed {
			servers = append(servers, id)
		}
	}

	if len(p.Sealed) == 0 {
		return servers, 0
	}

	return servers, p.Expires
}
