package command

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Bounds on second factors.
const (
	maxFactors = 20

	maxFactorAttempts = 10 // in factorAttemptTime, without a success
	factorAttemptTime = time.Hour

	// freshLogin is how long after a login its session may change factors.
	freshLogin = 10 * time.Minute
)

// CheckFreshLogin returns an error unless a token is the session of a recent login with all factors.
func CheckFreshLogin(t *fsm.Token, now table.Time) error {
	switch {
	case t == nil || t.Kind != fsm.Session:
		return fsm.Errorf(fsm.Denied, "an API token can't change second factors; log in for that")
	case t.Method == fsm.ByBrowser:
		return fsm.Errorf(fsm.Denied, "this session comes from the console; change second factors there")
	case now.Sub(t.CreatedAt) > freshLogin:
		return fsm.Errorf(fsm.Denied, "second factors can only be changed for %.0f minutes after a login; log in again",
			freshLogin.Minutes())
	}

	return nil
}

// ownLogin returns the author's row, if their session may change factors.
func ownLogin(tx *fsm.Tx, session string) (fsm.Login, error) {
	by := tx.AuthorUser()
	t, ok := tx.Tokens.Get(session)
	if by == nil || !ok || t.User != by.ID {
		return fsm.Login{}, fsm.Errorf(fsm.Unauthorized, "the session has ended; log in again")
	}
	if tx.UsesOIDC(by) {
		return fsm.Login{}, fsm.Errorf(fsm.Conflict, "user %s logs in at a provider; set up a factor there", by.Name)
	}

	tx.SetObject(tx.Users.Name(), by.ID, by.Name)

	return tx.LoginOf(by.ID), CheckFreshLogin(t, tx.At)
}

// redeemTicket makes a ticket of some index void, or returns an error if it is.
func redeemTicket(tx *fsm.Tx, l *fsm.Login, index uint64) error {
	if l.TicketIndex > index {
		return fsm.Errorf(fsm.Unauthorized, "this ticket was used already, or a newer one was; begin again")
	}

	l.TicketIndex = tx.Index

	return nil
}

// AddFactor gives its author a second factor. The API has checked that it works.
type AddFactor struct {
	Session       string     `cbor:"session"`
	Ticket        uint64     `cbor:"ticket"` // its index
	Factor        fsm.Factor `cbor:"factor"`
	RecoveryCodes [][]byte   `cbor:"codes,omitempty"` // hashes that replace the present ones
}

// Apply ends the user's other sessions if it is the first factor, because they began without one.
func (c *AddFactor) Apply(tx *fsm.Tx) (string, error) {
	l, err := ownLogin(tx, c.Session)
	if err != nil {
		return "", err
	}
	if err := cmp.Or(redeemTicket(tx, &l, c.Ticket), fsm.CheckText("name", c.Factor.Name, fsm.MaxName)); err != nil {
		return "", err
	}
	if len(l.Factors) >= maxFactors {
		return "", fsm.Errorf(fsm.Conflict, "a user can have %d factors; remove one first", maxFactors)
	}

	if len(l.Factors) == 0 {
		endSessions(tx, l.ID, c.Session)
	}
	if len(c.RecoveryCodes) > 0 {
		l.RecoveryCodes = c.RecoveryCodes
	}

	f := c.Factor
	f.CreatedAt = tx.At
	l.Factors = append(slices.Clip(l.Factors), f)
	fsm.Put(tx, tx.Logins, &l)
	tx.Detail = string(f.Type) + " " + f.Name

	return f.ID, nil
}

// RemoveFactor removes a factor of its author. The recovery codes go with the last one.
type RemoveFactor struct {
	Session string `cbor:"session"`
	Factor  string `cbor:"factor"` // id
}

// Apply implements [fsm.Command].
func (c *RemoveFactor) Apply(tx *fsm.Tx) (string, error) {
	l, err := ownLogin(tx, c.Session)
	if err != nil {
		return "", err
	}

	i := slices.IndexFunc(l.Factors, func(f fsm.Factor) bool { return f.ID == c.Factor })
	if i < 0 {
		return "", fsm.MissingObject("factor", c.Factor)
	}

	tx.Detail = string(l.Factors[i].Type) + " " + l.Factors[i].Name
	if l.Factors = slices.Delete(slices.Clone(l.Factors), i, i+1); len(l.Factors) == 0 {
		l.RecoveryCodes = nil
	}

	fsm.Put(tx, tx.Logins, &l)

	return c.Factor, nil
}

// ReplaceRecoveryCodes gives its author new recovery codes.
type ReplaceRecoveryCodes struct {
	Session string   `cbor:"session"`
	Hashes  [][]byte `cbor:"hashes"`
}

// Apply implements [fsm.Command].
func (c *ReplaceRecoveryCodes) Apply(tx *fsm.Tx) (string, error) {
	l, err := ownLogin(tx, c.Session)
	if err != nil {
		return "", err
	}
	if len(l.Factors) == 0 {
		return "", fsm.Errorf(fsm.Conflict, "recovery codes stand in for a second factor; add one first")
	}

	l.RecoveryCodes = c.Hashes
	fsm.Put(tx, tx.Logins, &l)

	return l.ID, nil
}

// ResetFactors removes all factors of another user, who has lost them.
type ResetFactors struct {
	ID string `cbor:"id"` // of the user
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *ResetFactors) AuditObject() (noun, ref string) { return fsm.UserSchema.Name, c.ID }

// Apply counts like setting the user's password.
func (c *ResetFactors) Apply(tx *fsm.Tx) (string, error) {
	old, err := fsm.FindEditable(tx, tx.Users, "user", c.ID, 0)
	if err != nil {
		return "", err
	}
	if err := checkUserRank(tx, old); err != nil {
		return "", err
	}
	if tx.By == "user:"+old.Name {
		return "", fsm.Errorf(fsm.Denied, "users can't reset their own factors; remove them with bcm factor remove")
	}

	u, l := *old, tx.LoginOf(old.ID)
	recordControl(tx, &u)
	fsm.Put(tx, tx.Users, &u)

	l.Factors = nil
	l.RecoveryCodes = nil
	l.Attempts = nil
	fsm.Put(tx, tx.Logins, &l)
	endSessions(tx, u.ID, "")

	return u.ID, nil
}

// TryFactor counts an attempt to give a second factor. It comes before the check, so that simultaneous
// guesses count, too.
type TryFactor struct {
	ID string `cbor:"id"` // of the user
}

// Apply refuses too many attempts.
func (c *TryFactor) Apply(tx *fsm.Tx) (string, error) {
	if !tx.Users.Has(c.ID) {
		return "", fsm.MissingObject("user", c.ID)
	}

	l := tx.LoginOf(c.ID)
	l.Attempts = slices.DeleteFunc(slices.Clone(l.Attempts), func(at table.Time) bool {
		return tx.At.Sub(at) >= factorAttemptTime
	})
	if len(l.Attempts) >= maxFactorAttempts {
		return "", fsm.Errorf(fsm.Exhausted, "too many wrong codes; wait %s, or ask an administrator to reset "+
			"your factors", fsm.RoughDuration(l.Attempts[0].Add(factorAttemptTime).Sub(tx.At)))
	}

	l.Attempts = append(l.Attempts, tx.At)
	fsm.Put(tx, tx.Logins, &l)

	return c.ID, nil
}

// FactorProof is a second factor that the API has checked.
type FactorProof struct {
	Factor       string `cbor:"factor,omitempty"`     // id; "" for a recovery code
	Step         uint64 `cbor:"step,omitempty"`       // of a TOTP code
	Credential   []byte `cbor:"credential,omitempty"` // of a passkey, with its new counter
	RecoveryCode []byte `cbor:"code,omitempty"`       // its hash
}

// use records a proof in a copy of a user's row, so that it can't be used again. It returns a description.
func (p *FactorProof) use(tx *fsm.Tx, l *fsm.Login) (string, error) {
	l.Attempts = nil

	code := slices.IndexFunc(l.RecoveryCodes, func(hash []byte) bool { return bytes.Equal(hash, p.RecoveryCode) })
	if code >= 0 {
		l.RecoveryCodes = slices.Delete(slices.Clone(l.RecoveryCodes), code, code+1)
		return "a recovery code", nil
	}

	i := slices.IndexFunc(l.Factors, func(f fsm.Factor) bool { return f.ID == p.Factor })
	if i < 0 || l.Factors[i].Type == fsm.TOTP && p.Step <= l.Factors[i].Step {
		return "", fsm.Errorf(fsm.Unauthorized, "this code was used already; give the next one")
	}

	l.Factors = slices.Clone(l.Factors)
	f := &l.Factors[i]
	f.UsedAt = tx.At
	f.Step = p.Step
	f.Credential = p.Credential

	return string(f.Type) + " " + f.Name, nil
}
