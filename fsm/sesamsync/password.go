package sesamsync

import (
	"slices"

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
		if ok && s.Mode == fsm.Managed && needsPassword(t, user, id) {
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
		if !ok || !u.Enabled || !needsPassword(t, u.ID, server) {
			continue
		}

		all = append(all, u.Name)
		if len(p.Sealed) == 0 || t.PairingOn(server, fsm.ServerUser, u.ID).DoubtPassword {
			lost = append(lost, u.Name)
		}
	}

	return table.SortedSet(all), table.SortedSet(lost)
}

// addSecret adds the secret that a server still has to get: the new password of a user, or
// the secret of a credential. The secret of a credential cannot be read back from the
// server, so it is sent once, and again when the credential has to be created again.
func addSecret(t *fsm.Tables, s *fsm.SesamServer, step *fsm.Step) {
	c, ok := t.Credentials.Get(step.User)
	if ok && step.Kind == fsm.ServerCredential && len(c.Sealed) > 0 &&
		(step.Do == fsm.CreateStep || s.SecretVersions[c.ID] != c.Version) {
		step.Sealed, step.Version = c.Sealed, c.Version
		step.Fields = append(step.Fields, "secret")
	}

	p, ok := t.Passwords.Get(step.User)
	if ok && step.Kind == fsm.ServerUser && len(p.Sealed) > 0 && slices.Contains(p.Waiting, s.ID) {
		step.Sealed = p.Sealed
		step.Fields = append(step.Fields, fsm.FactPassword)
	}
}

// needsPassword reports whether a user has a working account on a server, or is getting one.
func needsPassword(t *fsm.Tables, user, server string) bool {
	u, ok := t.Users.Get(user)
	if !ok {
		return false
	}

	account, belongs := u.AccountOn(server)
	l := t.PairingOn(server, fsm.ServerUser, user)
	_, isPaired := t.Paired(&l)
	_, isTaken := t.RemoteObject(server, fsm.ServerUser, u.Name)

	return belongs && !account.Disabled && !l.Local && (isPaired || !isTaken) && !LacksGroup(t, u, server)
}
