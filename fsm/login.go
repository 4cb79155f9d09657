package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// Login has what changes when a user logs in. It is apart from the user, whose changes reach SEP sesam
// servers.
type Login struct {
	table.Meta // ID is that of the user

	Factors       []Factor     `cbor:"factors,omitempty"`
	RecoveryCodes [][]byte     `cbor:"codes,omitempty"`    // SHA-256 of those that are unused
	Attempts      []table.Time `cbor:"attempts,omitempty"` // to give a second factor, since the last success

	// TicketIndex is the index at which the user last redeemed a ticket. All older tickets are void, so each
	// works once.
	TicketIndex uint64 `cbor:"ticket,omitempty"`

	// Only of the users of providers:
	ConfirmedAt table.Time `cbor:"confirmed_at,omitempty"` // when the provider last knew them, to within a day
	LoginIndex  uint64     `cbor:"login,omitempty"`        // of their last login there
	Refresh     []byte     `cbor:"refresh,omitempty"`      // OAuth's refresh token, sealed under "refresh/ID"

	RefreshFailure RefreshFailure `cbor:"refresh_failure,omitempty" since:"14"`
	GroupsInInfo   bool           `cbor:"groups_in_info,omitempty" since:"14"` // the ID token of the login lacked them
}

// RefreshFailure says how the last use of a refresh token has failed.
type RefreshFailure string

// The failures.
const (
	RefreshRefused    RefreshFailure = "refused"    // some providers say that only once
	RefreshIncomplete RefreshFailure = "incomplete" // the answer had a new token, but did not describe the user
	RefreshUnanswered RefreshFailure = "unanswered" // the token may be used up, so its refusal proves nothing
)

// LoginSchema describes the table.
var LoginSchema = table.Define(table.Schema[Login]{
	Name:  "logins",
	Since: 11,
	Meta:  func(l *Login) *table.Meta { return &l.Meta },
})

// NewTable returns an empty table for these rows.
func (*Login) NewTable() table.Any { return table.New(LoginSchema) }

// LoginOf returns a copy of a user's row, or an empty one.
func (t *Tables) LoginOf(user string) Login {
	if l, ok := t.Logins.Get(user); ok {
		return *l
	}
	return Login{ID: user}
}

// FactorType is a kind of second factor.
type FactorType string

// The kinds of second factors.
const (
	TOTP    FactorType = "totp"
	Passkey FactorType = "passkey"
)

// Factor is a second factor of a user.
type Factor struct {
	ID        string     `cbor:"id"`
	Type      FactorType `cbor:"type"`
	Name      string     `cbor:"name"`
	CreatedAt table.Time `cbor:"created_at,omitempty"`
	UsedAt    table.Time `cbor:"used_at,omitempty"`

	Sealed []byte `cbor:"sealed,omitempty"` // of TOTP: the secret, sealed under "factor/ID"
	Step   uint64 `cbor:"step,omitempty"`   // of TOTP: the time step of the last code

	Credential []byte `cbor:"credential,omitempty"` // of a passkey: WebAuthn's credential record, as JSON
	Domain     string `cbor:"domain,omitempty"`     // of a passkey: see [Console]
}

// UsesOIDC reports whether a user logs in at the pages of a provider, which asks for factors itself.
func (t *Tables) UsesOIDC(u *User) bool {
	p, ok := t.Providers.Get(u.Provider)
	return ok && p.Type() == OIDCProvider
}

// NeedsFactor reports whether a group of the user requires a second factor.
func (t *Tables) NeedsFactor(u *User) bool {
	return slices.ContainsFunc(u.Groups, func(id string) bool {
		g, ok := t.Groups.Get(id)
		return ok && g.RequireFactor && !g.Disabled
	})
}

// MustEnrol reports whether a token is a session that can do nothing but set up a second factor.
func (t *Tables) MustEnrol(u *User, token *Token) bool {
	return token != nil && token.Kind == Session && t.NeedsFactor(u) && !t.UsesOIDC(u) &&
		len(t.LoginOf(u.ID).Factors) == 0
}

// ConsoleSetting is the name of the setting that holds a [Console].
const ConsoleSetting = "console"

// Console says where people open the console.
type Console struct {
	URLs   []string `cbor:"urls,omitempty"`   // origins, such as https://backup.example.org
	Domain string   `cbor:"domain,omitempty"` // to which passkeys belong; "" if the URLs have none
}

// Console returns where people open the console.
func (t *Tables) Console() Console {
	var c Console
	t.readSetting(ConsoleSetting, &c)
	return c
}
