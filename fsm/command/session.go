package command

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// CreateSession records that a user has logged in.
type CreateSession struct {
	ID   string        `cbor:"id"`
	User string        `cbor:"user"` // id
	Hash []byte        `cbor:"hash"`
	From string        `cbor:"from"` // network address, for the audit trail
	TTL  time.Duration `cbor:"ttl"`
}

// Apply implements [fsm.Command].
func (c *CreateSession) Apply(tx *fsm.Tx) (string, error) {
	u, ok := tx.Users.Get(c.User)
	if !ok || !u.Enabled {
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

	fsm.Put(tx, tx.Tokens, &fsm.Token{
		Meta:      table.Meta{ID: c.ID},
		Kind:      fsm.Session,
		Hash:      c.Hash,
		User:      u.ID,
		ExpiresAt: tx.At.Add(c.TTL),
	})

	tx.Object = fsm.ObjectRef{
		Noun: "users",
		ID:   u.ID,
		Name: u.Name,
	}

	tx.Detail = "from " + c.From
	dropExpiredTokens(tx)
	return c.ID, nil
}

// TouchSession records that a session is in use, at most once in [fsm.SessionTouchInterval].
type TouchSession struct {
	ID string `cbor:"id"`
}

// Apply implements [fsm.Command].
func (c *TouchSession) Apply(tx *fsm.Tx) (string, error) {
	t, ok := tx.Tokens.Get(c.ID)
	if !ok || t.Kind != fsm.Session {
		return "", fsm.MissingObject("session", c.ID)
	}
	if tx.At.Sub(t.LastUse()) < fsm.SessionTouchInterval {
		return t.ID, nil
	}

	n := *t
	n.SeenAt = tx.At
	fsm.Put(tx, tx.Tokens, &n)

	return n.ID, nil
}

// EndSession logs a user out. Users may only end their own sessions.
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
	if by != nil && by.ID != t.User {
		return "", fsm.Errorf(fsm.Denied, "the session belongs to another user")
	}

	fsm.Drop(tx, tx.Tokens, t.ID)
	return c.ID, nil
}
