package command

import (
	"cmp"
	"time"

	"bcm/fsm"
)

// CreateSession records that a user has logged in.
type CreateSession struct {
	ID   string        `cbor:"id"`
	User string        `cbor:"user"` // id
	Hash []byte        `cbor:"hash"`
	From string        `cbor:"from"` // network address, for the audit trail
	TTL  time.Duration `cbor:"ttl"`

	Method  fsm.LoginMethod `cbor:"method,omitempty" since:"11"`
	Checked uint64          `cbor:"checked,omitempty" since:"11"` // index of the state in which the user was checked
	Ticket  uint64          `cbor:"ticket,omitempty" since:"11"`  // index of the ticket that the login redeems
	Proof   *FactorProof    `cbor:"proof,omitempty" since:"11"`

	NoFactor bool `cbor:"no_factor,omitempty" since:"14"`
}

// Apply implements [fsm.Command].
func (c *CreateSession) Apply(tx *fsm.Tx) (string, error) {
	u, ok := tx.Users.Get(c.User)
	if !ok || !u.IsActive() {
		return "", fsm.Errorf(fsm.Unauthorized, "user does not exist or is disabled")
	}
	if err := fsm.CheckNewID(tx.Tokens, "session", c.ID); err != nil {
		return "", err
	}
	if err := checkHash(tx, c.Hash); err != nil {
		return "", err
	}
	if c.TTL <= 0 || c.TTL > 24*time.Hour {
		return "", fsm.InvalidField("ttl", "must lie between 0 and 24h")
	}

	tx.Detail = "from " + c.From
	if err := c.redeem(tx, u); err != nil {
		return "", err
	}

	t := &fsm.Token{
		ID:        c.ID,
		Kind:      fsm.Session,
		Hash:      c.Hash,
		User:      u.ID,
		ExpiresAt: tx.At.Add(c.TTL),
		NoFactor:  c.NoFactor,
	}
	if c.Method != "" {
		t.From, t.Method = c.From, c.Method
	}

	fsm.Put(tx, tx.Tokens, t)

	tx.Object = fsm.ObjectRef{
		Noun: "users",
		ID:   u.ID,
		Name: u.Name,
	}

	dropExpiredTokens(tx)
	return c.ID, nil
}

// redeem uses up the ticket and the second factor of a login.
func (c *CreateSession) redeem(tx *fsm.Tx, u *fsm.User) error {
	l := tx.LoginOf(u.ID)
	lacksFactor := len(l.Factors) > 0 && c.Proof == nil && (c.Method == "" || c.Method == fsm.ByPassword)
	if lacksFactor || c.Checked != 0 && u.Index > c.Checked {
		return fsm.Errorf(fsm.Unauthorized, "the account has just changed; log in again")
	}

	if c.Ticket == 0 {
		return nil
	}
	if err := redeemTicket(tx, &l, c.Ticket); err != nil {
		return err
	}

	with := string(c.Method)
	if c.Proof != nil {
		var err error
		if with, err = c.Proof.use(tx, &l); err != nil {
			return err
		}
	}

	tx.Detail += " with " + with
	fsm.Put(tx, tx.Logins, &l)

	return nil
}

// TouchSession records that a session or an API token is in use, at most once in [fsm.SessionTouchInterval].
type TouchSession struct {
	ID string `cbor:"id"`
}

// Apply implements [fsm.Command].
func (c *TouchSession) Apply(tx *fsm.Tx) (string, error) {
	t, ok := tx.Tokens.Get(c.ID)
	if !ok || t.Kind != fsm.Session && tx.ReplaysBefore(16) {
		return "", fsm.MissingObject("session", c.ID)
	}
	if !t.IsUseDue(tx.At) {
		return t.ID, nil
	}

	n := *t
	n.SeenAt = tx.At
	fsm.Put(tx, tx.Tokens, &n)

	return n.ID, nil
}

// EndSession logs a user out. The session of another user needs the rights to change that user.
type EndSession struct {
	ID string `cbor:"id"`
}

// Apply implements [fsm.Command].
func (c *EndSession) Apply(tx *fsm.Tx) (string, error) {
	t, ok := tx.Tokens.Get(c.ID)
	if !ok || t.Kind != fsm.Session {
		return "", fsm.MissingObject("session", c.ID)
	}

	by := tx.AuthorUser()
	if by != nil && !tx.ReplaysBefore(11) {
		if err := checkSessionOwner(tx, by, t); err != nil {
			return "", err
		}
	} else if by != nil && by.ID != t.User {
		return "", fsm.Errorf(fsm.Denied, "the session belongs to another user")
	}

	fsm.Drop(tx, tx.Tokens, t.ID)
	return c.ID, nil
}

// checkSessionOwner returns an error unless a user may end a session.
func checkSessionOwner(tx *fsm.Tx, by *fsm.User, t *fsm.Token) error {
	owner, ok := tx.Users.Get(t.User)
	if !ok || owner.ID == by.ID {
		return tx.Access(by).NeedWholeAccount("end sessions")
	}

	tx.SetObject(tx.Users.Name(), owner.ID, owner.Name)

	return cmp.Or(tx.Access(by).Need(fsm.UsersWrite, "the sessions of other users"), checkUserRank(tx, owner))
}

// endSessions ends all sessions of a user except one.
func endSessions(tx *fsm.Tx, user, except string) {
	var old []string
	for t := range tx.Tokens.By("user", user) {
		if t.Kind == fsm.Session && t.ID != except {
			old = append(old, t.ID)
		}
	}

	for _, id := range old {
		fsm.Drop(tx, tx.Tokens, id)
	}
}
