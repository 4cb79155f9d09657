package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// setExternalGroup makes an external group give exactly the groups with those ids. On
// error, it changes nothing.
func setExternalGroup(tx *fsm.Tx, external string, ids []string) error {
	var changed []*fsm.Group
	for old := range tx.Groups.All() {
		gives := slices.Contains(ids, old.ID) && old.ServerName() != ""
		if gives == slices.Contains(old.External, external) {
			continue
		}

		g := *old
		if gives {
			g.External = table.SortedSet(append(slices.Clone(g.External), external))
		} else {
			g.External = slices.DeleteFunc(slices.Clone(g.External), func(name string) bool { return name == external })
		}

		if err := CheckGroupRank(tx, &g); err != nil {
			return err
		}
		if err := g.CheckExternal(tx.Version()); err != nil {
			return err
		}

		changed = append(changed, &g)
	}

	for _, g := range changed {
		fsm.Put(tx, tx.Groups, g)
		detail := "given to the external group "
		if !slices.Contains(g.External, external) {
			detail = "taken from the external group "
		}

		tx.AddAuditRow(fsm.ObjectRef{
			Noun: fsm.GroupSchema.Name,
			ID:   g.ID,
			Name: g.Name,
		}, detail+external)
	}

	return nil
}

const maxGroupAccounts = 64 // of one server

// setAccounts replaces the group accounts of a server. An existing account keeps its
// password when none is given.
func setAccounts(tx *fsm.Tx, s *fsm.SesamServer, all []fsm.GroupAccount) error {
	if len(all) > maxGroupAccounts {
		return fsm.InvalidField("accounts", "at most %d", maxGroupAccounts)
	}

	old := s.Accounts
	s.Accounts = nil
	for _, a := range all {
		g, ok := tx.Groups.Find(a.Group)
		if !ok {
			return fsm.UnknownField("accounts", "group", a.Group)
		}

		a.Group, a.PasswordIndex = g.ID, tx.Index
		if a.Account == "" || len(a.Account) > 255 || a.Account == s.Account {
			return fsm.InvalidField("accounts",
				"group %s needs an account of its own, with at most 255 bytes: not %q",
				g.Name, a.Account)
		}

		if slices.ContainsFunc(s.Accounts, func(b fsm.GroupAccount) bool { return b.Group == a.Group }) {
			return fsm.InvalidField("accounts", "group %s is named twice", g.Name)
		}

		if len(a.Password) == 0 {
			i := slices.IndexFunc(old, func(b fsm.GroupAccount) bool {
				return b.Group == a.Group && b.Account == a.Account
			})
			if i < 0 {
				return fsm.InvalidField("accounts", "the password of %s is needed", a.Account)
			}

			a = old[i]
		}

		s.Accounts = append(s.Accounts, a)
	}

	slices.SortFunc(s.Accounts, func(a, b fsm.GroupAccount) int { return cmp.Compare(a.Group, b.Group) })
	return nil
}

// describeAccounts describes accounts for the audit trail.
func describeAccounts(t *fsm.Tables, all []fsm.GroupAccount) (descriptions []string) {
	for _, a := range all {
		if g, ok := t.Groups.Get(a.Group); ok {
			descriptions = append(descriptions, g.Name+":"+a.Account)
		}
	}

	return descriptions
}

// removePasswordRecipient records that a server no longer waits for a password.
func removePasswordRecipient(tx *fsm.Tx, old *fsm.ServerPassword, server string) {
	p := *old
	p.Waiting = slices.DeleteFunc(slices.Clone(p.Waiting), func(id string) bool { return id == server })
	if len(p.Waiting) == 0 {
		fsm.Drop(tx, tx.Passwords, p.ID)
		return
	}

	fsm.Put(tx, tx.Passwords, &p)
}

// markPasswordMissing records that a server doesn't have the password of a user of the cluster. It gets
// the password if the cluster still keeps it for another server; otherwise the user has to set it again.
func markPasswordMissing(tx *fsm.Tx, s *fsm.SesamServer, name string) {
	u, ok := tx.Users.Named(name)
	if !ok || u.Provider != "" || tx.Version() < 9 || s.IsProtected(fsm.ServerUser, name) {
		return
	}

	p := fsm.ServerPassword{Meta: table.Meta{ID: u.ID}}
	if old, ok := tx.Passwords.Get(u.ID); ok {
		p = *old
	}

	if !slices.Contains(p.Waiting, s.ID) {
		p.Waiting = table.SortedSet(append(slices.Clip(p.Waiting), s.ID))
		fsm.Put(tx, tx.Passwords, &p)
	}
}

// markUnsentPasswords records the passwords that a server lacks when it becomes managed: those of the
// users that the cluster has not managed there before.
func markUnsentPasswords(tx *fsm.Tx, s *fsm.SesamServer) {
	for u := range tx.Users.All() {
		m, exists := tx.RemoteObject(s.ID, fsm.ServerUser, u.Name)
		if exists && !m.Managed && u.Password != fsm.NoPassword {
			markPasswordMissing(tx, s, u.Name)
		}
	}
}

// noticePasswordLoss compares two states of an object of a server; now is nil if it is gone. Passwords
// can't be read, so the id and the time of the last change have to tell.
func noticePasswordLoss(tx *fsm.Tx, s *fsm.SesamServer, old *fsm.RemoteObject, now *fsm.Observed) {
	if old.Kind != fsm.ServerUser || !old.Managed {
		return
	}

	lost := now == nil || now.Remote != old.Remote
	if !lost && old.Changed != 0 && now.Changed != 0 {
		putBack := now.Changed < old.Changed
		changedUnseen := now.Changed > old.Changed && len(old.Facts.Diff(&now.Facts)) == 0
		lost = putBack || changedUnseen && tx.Jobs.Count("sync", s.ID) == 0
	}

	if lost {
		markPasswordMissing(tx, s, old.Name)
	}
}

// ExpirePassword deletes a password that some servers did not get in time.
type ExpirePassword struct {
	ID string `cbor:"id"` // of the user
}

// Apply implements [fsm.Command].
func (c *ExpirePassword) Apply(tx *fsm.Tx) (string, error) {
	p, ok := tx.Passwords.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("password", c.ID)
	}
	if p.Expires > tx.At {
		return "", fsm.Errorf(fsm.Conflict, "the password is kept until %s", p.Expires)
	}

	old := *p
	old.Sealed = nil
	fsm.Put(tx, tx.Passwords, &old)

	return c.ID, nil
}
