package sesamcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/errcode"
	"bcm/fsm/sesamstate"
	"bcm/fsm/table"
)

var passwordCommands = []fsm.CommandKind{
	fsm.DefineCommand[ExpirePassword]("password.expire", 1, "", "plan"),
}

// RemovePasswordRecipient records that a server no longer waits for a password.
func RemovePasswordRecipient(tx *fsm.Tx, old *sesamstate.Password, server string) {
	p := *old
	p.Waiting = slices.DeleteFunc(slices.Clone(p.Waiting), func(id string) bool { return id == server })
	if len(p.Waiting) == 0 {
		fsm.Drop(tx, tx.Passwords, p.ID)
		return
	}

	fsm.Put(tx, tx.Passwords, &p)
}

// MarkPasswordMissing records that a server doesn't have the password of a user of the cluster. It gets
// the password if the cluster still keeps it for another server; otherwise the user has to set it again.
func MarkPasswordMissing(tx *fsm.Tx, s *sesamstate.SesamServer, name string) {
	u, ok := tx.Users.Named(name)
	if !ok || tx.Version() < 9 || s.IsProtected(fsm.ServerUser, name) {
		return
	}

	p := sesamstate.Password{Meta: fsm.Meta{ID: u.ID}}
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
func markUnsentPasswords(tx *fsm.Tx, s *sesamstate.SesamServer) {
	for u := range tx.Users.All() {
		m, exists := tx.RemoteObject(s.ID, fsm.ServerUser, u.Name)
		if exists && !m.Managed && u.Password != sesamstate.NoPassword {
			MarkPasswordMissing(tx, s, u.Name)
		}
	}
}

// noticePasswordLoss compares two states of an object of a server; now is nil if it is gone. Passwords
// can't be read, so the id and the time of the last change have to tell.
func noticePasswordLoss(tx *fsm.Tx, s *sesamstate.SesamServer, old *sesamstate.RemoteObject, now *fsm.Observed) {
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
		MarkPasswordMissing(tx, s, old.Name)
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
		return "", errcode.Missing("password", c.ID)
	}
	if p.Expires > tx.At {
		return "", fsm.Errorf(fsm.Conflict, "the password is kept until %s", p.Expires)
	}

	old := *p
	old.Sealed = nil
	fsm.Put(tx, tx.Passwords, &old)

	return c.ID, nil
}
