package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// queuePassword keeps a user's new password for all servers that can have the user.
// Standalone servers get it when they are managed again. Without a sealed password, they
// wait until the user sets it again.
func queuePassword(tx *fsm.Tx, user string, sealed []byte) {
	u, _ := tx.Users.Get(user)
	p := &fsm.ServerPassword{
		Meta:    table.Meta{ID: user},
		Sealed:  sealed,
		Expires: tx.At.Add(fsm.KeepPasswords),
	}

	for s := range tx.Servers.All() {
		l := tx.LinkOn(s.ID, fsm.ServerUser, user)
		_, belongs := u.AccountOn(s.ID)
		if (belongs && s.CanSync(fsm.ServerUser) || l.Seen.Name != "") && !s.IsProtected(fsm.ServerUser, u.Name) {
			p.Waiting = append(p.Waiting, s.ID)
		}

		if l.DoubtPassword {
			l.OldPassword = true
			putLink(tx, l)
		}
	}

	if len(sealed) == 0 && tx.Version() < 9 || len(p.Waiting) == 0 {
		fsm.Drop(tx, tx.Passwords, user)
		return
	}

	fsm.Put(tx, tx.Passwords, p)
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

// awaitPassword records that a server doesn't have the password of a user. It gets the password if the cluster still
// keeps it for another server, and otherwise at the user's next login.
func awaitPassword(tx *fsm.Tx, server, user string) {
	p := fsm.ServerPassword{Meta: table.Meta{ID: user}}
	if old, ok := tx.Passwords.Get(user); ok {
		p = *old
	}

	u, ok := tx.Users.Get(user)
	if ok && u.Provider == "" && !slices.Contains(p.Waiting, server) {
		p.Waiting = addID(p.Waiting, server)
		fsm.Put(tx, tx.Passwords, &p)
	}
}

// noticePasswordLoss compares two states of an object of a server; now is nil if it is gone. Passwords
// can't be read, so the id and the time of the last change have to tell.
func noticePasswordLoss(tx *fsm.Tx, s *fsm.SesamServer, old *fsm.RemoteObject, now *fsm.Observed) {
	if old.Kind != fsm.ServerUser {
		return
	}

	isReplaced := now == nil || now.Remote != old.Remote
	hasTimes := !isReplaced && old.Changed != 0 && now.Changed != 0
	isPutBack := hasTimes && now.Changed < old.Changed
	isEdited := hasTimes && now.Changed > old.Changed && tx.Jobs.Count("sync", s.ID) == 0
	isLost := isReplaced || isPutBack || isEdited && len(old.Facts.Diff(&now.Facts)) == 0

	stored, isLinked := tx.LinkTo(old)
	if !isLinked {
		if isLost && old.Managed && !hasLinks(tx) {
			markPasswordMissing(tx, s, old.Name)
		}
		return
	}

	l := *stored
	if l.Edited = l.Edited || isEdited; isPutBack {
		l.Ordered = addID(l.Ordered, fsm.NoDrift)
	}
	putLink(tx, l)

	u, _ := tx.Users.Get(l.Object)
	if isLost && fsm.ValueOf(u).Password != fsm.NoPassword { // an imported user's password is the server's business
		awaitPassword(tx, s.ID, l.Object)
	}
}

// OfferPassword brings the password of a user who has just logged in to the servers that may lack it.
type OfferPassword struct {
	ID       string `cbor:"id"`       // of the user
	Password string `cbor:"password"` // the hash that it has matched
	Secret   []byte `cbor:"secret"`   // as in [CreateUser]
}

// Apply does nothing if the password has changed since.
func (c *OfferPassword) Apply(tx *fsm.Tx) (string, error) {
	u, isUser := tx.Users.Get(c.ID)
	if !isUser || u.Password != c.Password {
		return c.ID, nil
	}

	for _, l := range tx.LinksOf(fsm.ServerUser, c.ID) {
		if l.Edited {
			awaitPassword(tx, l.Server, c.ID)
		}
	}

	old, isLacking := tx.Passwords.Get(c.ID)
	if isLacking && len(old.Sealed) == 0 {
		p := *old
		p.Sealed, p.Expires = c.Secret, tx.At.Add(fsm.KeepPasswords)
		fsm.Put(tx, tx.Passwords, &p)
	}

	return c.ID, nil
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
