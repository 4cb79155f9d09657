package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamaccount"
)

// queuePassword keeps a user's new password for all servers that can have the user.
// Standalone servers get it when they are managed again. Without a sealed password, they
// wait until the user sets it again.
func queuePassword(tx *fsm.Tx, user string, sealed []byte) {
	u, _ := tx.Users.Get(user)
	p := &fsm.ServerPassword{
		ID:      user,
		Sealed:  sealed,
		Expires: tx.At.Add(fsm.KeepPasswords),
	}

	for s := range tx.Servers.All() {
		l := tx.PairingOn(s.ID, fsm.ServerUser, user)
		_, belongs := u.AccountOn(s.ID)
		if (belongs && s.CanSync(fsm.ServerUser) || l.Seen.Name != "") && !s.IsProtected(fsm.ServerUser, u.Name) {
			p.Waiting = append(p.Waiting, s.ID)
		}

		if l.DoubtPassword {
			l.OldPassword = true
			putPairing(tx, l)
		}
		if l.OwnPassword { // the new password must replace it, even if that takes until the next login
			l.OwnPassword, l.Edited = false, true
			l.BeforeEdit = nil
			putPairing(tx, l)
		}
	}

	if len(sealed) == 0 && tx.ReplaysBefore(9) || len(p.Waiting) == 0 {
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

func stopAwaitingPassword(tx *fsm.Tx, server, user string) {
	p, ok := tx.Passwords.Get(user)
	if ok && slices.Contains(p.Waiting, server) {
		removePasswordRecipient(tx, p, server)
	}
}

// awaitPassword records that a server doesn't have the password of a user. It gets the password if the cluster still
// keeps it for another server, and otherwise at the user's next login.
func awaitPassword(tx *fsm.Tx, server, user string) {
	p := fsm.ServerPassword{ID: user}
	if old, ok := tx.Passwords.Get(user); ok {
		p = *old
	}

	u, ok := tx.Users.Get(user)
	if ok && u.Provider == "" && !slices.Contains(p.Waiting, server) {
		p.Waiting = addID(p.Waiting, server)
		fsm.Put(tx, tx.Passwords, &p)
	}
}

// noticePasswordLoss compares two states of an object of a server; now is nil if it is gone.
func noticePasswordLoss(tx *fsm.Tx, s *fsm.SesamServer, old *fsm.RemoteObject, now *fsm.Observed) {
	if old.Kind != fsm.ServerUser {
		return
	}

	edit := sesamaccount.ClassifyEdit(&old.Observed, now, isBeingChanged(tx, old))
	stored, isPaired := tx.PairingTo(old)
	if !isPaired {
		if edit.LosesPassword() && old.Managed && !hasPairings(tx) {
			markPasswordMissing(tx, s, old.Name)
		}
		return
	}

	l := *stored
	switch edit {
	case sesamaccount.PutBack:
		notePutBack(tx, &l)
	case sesamaccount.Reset, sesamaccount.OtherEdit:
		l.Edited = true
		if l.BeforeEdit == nil && hasIdentities(tx) {
			l.BeforeEdit = new(old.Facts)
		}
	}

	putPairing(tx, l)

	awaitsRename := l.Awaited.Remote == old.Remote && l.Awaited.Name != old.Name
	isRenamed := now == nil && awaitsRename && hasIdentities(tx)
	if edit.LosesPassword() && !isRenamed && hasPassword(tx, l.Object) {
		awaitPassword(tx, s.ID, l.Object)
	}
}

// hasPassword is false for an imported user, whose password is the business of her servers.
func hasPassword(tx *fsm.Tx, user string) bool {
	u, _ := tx.Users.Get(user)
	return fsm.ValueOf(u).Password != fsm.NoPassword
}

// isBeingChanged reports whether an unfinished order may change an account.
func isBeingChanged(tx *fsm.Tx, account *fsm.RemoteObject) bool {
	mayChangeIt := func(step fsm.Step) bool {
		isForAccount := step.Kind == account.Kind && step.Remote == account.Remote
		return step.Kind == fsm.ServerGroup || isForAccount
	}

	for j := range tx.Jobs.By("sync", account.Server) {
		if !hasIdentities(tx) || slices.ContainsFunc(j.Steps, mayChangeIt) {
			return true
		}
	}

	return false
}

// notePutBack makes the cluster repeat its withdrawals for an object from an older image, under every drift policy.
func notePutBack(tx *fsm.Tx, l *fsm.Pairing) {
	l.Ordered = addID(l.Ordered, fsm.NoDrift)
	if l.Kind == fsm.ServerUser && hasIdentities(tx) {
		l.Edited, l.BeforeEdit = true, nil
	}
}

// requestPasswords asks for the passwords for which gains wait. An account that has kept its own one needs no other
// while it gains nothing.
func requestPasswords(tx *fsm.Tx, server string, steps []fsm.Step) {
	var awaited []string
	for i := range steps {
		awaited = append(awaited, steps[i].Awaits...)
	}

	for _, p := range slices.Collect(tx.Passwords.By("waiting", server)) {
		l := tx.PairingOn(server, fsm.ServerUser, p.ID)
		_, isListed := tx.Paired(&l)
		isOnItsWay := len(p.Sealed) > 0
		keepsOwn := l.OwnPassword && !l.OldPassword
		needsNone := isListed && keepsOwn && !slices.Contains(awaited, p.ID)
		if needsNone && !isOnItsWay {
			removePasswordRecipient(tx, p, server)
		}
	}

	for _, user := range awaited {
		awaitPassword(tx, server, user)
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

	for _, l := range tx.PairingsOf(fsm.ServerUser, c.ID) {
		if l.Edited && !l.OwnPassword {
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
