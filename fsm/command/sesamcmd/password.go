package sesamcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/errcode"
	"bcm/fsm/sesamstate"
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
