package fsm

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"bcm/fsm/table"
)

// TokenKind is the purpose of a token.
type TokenKind string

// The kinds of tokens.
const (
	JoinToken TokenKind = "join"    // admits nodes
	APIToken  TokenKind = "api"     // acts for a user, for automation
	Session   TokenKind = "session" // acts for a user who has logged in
)

// Token is a secret that a user or a new node presents. The state only has its SHA-256.
type Token struct {
	table.Meta
	Kind      TokenKind  `cbor:"kind"`
	Name      string     `cbor:"name,omitempty"` // a description by its author
	Hash      []byte     `cbor:"hash"`
	User      string     `cbor:"user,omitempty"`  // id of the user for whom it acts
	Roles     []string   `cbor:"roles,omitempty"` // the roles that a joining node may have
	Uses      int        `cbor:"uses,omitempty"`  // how many nodes may join
	Used      int        `cbor:"used,omitempty"`  // how many have joined
	ExpiresAt table.Time `cbor:"expires_at"`
	Revoked   bool       `cbor:"revoked,omitempty"`
	// created by somebody else than the user, while approvals were required
	CreatedByOther bool       `cbor:"lent,omitempty"`
	SeenAt         table.Time `cbor:"seen_at,omitempty"` // last use, to within [SessionTouchInterval]

	Enrolment *Enrolment `cbor:"enrols,omitempty" since:"5"` // set if a client's agent joins with it

	// The token was revoked for a reason that has nothing to do with its machine, which should still join.
	StillAwaited bool `cbor:"awaited,omitempty" since:"14"`

	// Only of a join token without limits of time and uses: the sealed key by which nodes recognise the managers.
	ProofKey []byte `cbor:"proof_key,omitempty" since:"14"`

	// names of other users who may have its secret; see [Control]
	SecretHolders []string `cbor:"holders,omitempty" since:"7"`

	Creator string `cbor:"creator,omitempty" since:"11"` // id of a user; a join token ends with their access

	FormerCreator string `cbor:"former_creator,omitempty" since:"16"` // the name of that user, once they are removed

	// Only of API tokens:
	Rights []Right `cbor:"rights,omitempty" since:"11"` // none means all that the user has and the limit permits
	Limit  Limit   `cbor:"limit,omitzero" since:"11"`

	// Only of sessions:
	From     string      `cbor:"from,omitempty" since:"11"` // network address
	Method   LoginMethod `cbor:"method,omitempty" since:"11"`
	NoFactor bool        `cbor:"no_factor,omitempty" since:"14"` // OpenID Connect has reported no second factor
}

// LoginMethod says how a session began.
type LoginMethod string

// The methods. Sessions of older versions have none.
const (
	ByPassword LoginMethod = "password"
	ByOIDC     LoginMethod = "oidc"
	ByRoot     LoginMethod = "root"    // on the machine of a manager
	ByBrowser  LoginMethod = "browser" // a session of the console has confirmed it
)

// IsLasting reports whether a join token is valid until it is revoked. States before version 14 have none.
func (t *Token) IsLasting() bool { return len(t.ProofKey) > 0 }

// isOpen reports whether neither a join nor a user has ended the token's enrolment.
func (t *Token) isOpen() bool { return t.StillAwaited || t.Used == 0 && !t.Revoked }

// AwaitedMachine returns the name of the client that an open token enrols, also after the token has expired.
// It returns "" for other tokens, and if the client has an agent, is retired or was removed.
func (t *Tables) AwaitedMachine(token *Token) string {
	e := token.Enrolment
	if e == nil || !token.isOpen() {
		return ""
	}

	c, exists := t.Clients.Get(e.ClientID())
	if !exists && e.New != nil {
		if c, exists = t.Clients.Named(e.New.Name); !exists {
			return e.New.Name
		}
	}

	if !exists || c.Retired {
		return ""
	}
	if _, hasAgent := t.Nodes.Get(c.Node); hasAgent {
		return ""
	}

	return c.Name
}

// OpenEnrolments returns the open tokens for the id of an existing client, or the name of a new one in any case.
func (t *Tables) OpenEnrolments(client string) iter.Seq[*Token] {
	return t.Tokens.By("enrols", strings.ToLower(client))
}

// EnrolmentsOf returns the open tokens for the client with exactly that name.
func (t *Tables) EnrolmentsOf(name string) []*Token {
	all := slices.DeleteFunc(slices.Collect(t.OpenEnrolments(name)), func(token *Token) bool {
		return ValueOf(token.Enrolment.New).Name != name
	})
	if c, ok := t.Clients.Named(name); ok {
		all = slices.AppendSeq(all, t.OpenEnrolments(c.ID))
	}

	return all
}

// IsLimited reports whether the token can do less than its user. The token may be nil.
func (t *Token) IsLimited() bool { return t != nil && (len(t.Rights) > 0 || t.Limit != Limit{}) }

// permits reports whether a limited token passes a right of its user on.
func (t *Token) permits(r Right) bool {
	return (len(t.Rights) == 0 || slices.Contains(t.Rights, r)) && !slices.Contains(AccountRights(), r) &&
		(t.Limit.Clients == nil || slices.Contains(ClientRights(), r))
}

// Bounds on tokens.
const (
	MaxJoinTTL  = 24 * time.Hour
	MaxJoinUses = 10_000

	SessionIdle          = 30 * time.Minute // a session ends when it is not used for so long
	SessionTouchInterval = 5 * time.Minute  // how often its use is recorded
)

// TokenSchema describes the table and its indexes.
var TokenSchema = table.Define(table.Schema[Token]{
	Name: "tokens",
	Meta: func(t *Token) *table.Meta { return &t.Meta },
	Indexes: []table.Index[Token]{
		table.ByEach("hash", func(t *Token, emit func(string)) { emit(string(t.Hash)) }),
		table.ByText("kind", func(t *Token) *string { return (*string)(&t.Kind) }, nil),
		table.ByText("user", func(t *Token) *string { return &t.User }, func(t *Token) bool { return t.User != "" }),
		table.ByEach("enrols", func(t *Token, emit func(string)) {
			e := t.Enrolment
			if e != nil && t.isOpen() {
				emit(strings.ToLower(cmp.Or(e.Client, ValueOf(e.New).Name)))
			}
		}),
		table.ByNumber("expires", func(t *Token) *table.Time { return &t.ExpiresAt }, nil),
	},
	Texts: func(t *Token, emit func(string)) {
		emit(t.Name)
		for _, r := range t.Roles {
			emit(r)
		}
	},
})

// NewTable returns an empty table for these rows.
func (*Token) NewTable() table.Any { return table.New(TokenSchema) }

// LastUse returns the last known use, or the creation.
func (t *Token) LastUse() table.Time { return max(t.CreatedAt, t.SeenAt) }

// Works reports whether the token is neither revoked nor expired.
func (t *Token) Works(now table.Time) bool {
	return !t.Revoked && (t.ExpiresAt == 0 || t.ExpiresAt > now)
}

// IsUseDue reports whether a use of the token at a time is worth a change of the state.
func (t *Token) IsUseDue(now table.Time) bool {
	return t.Kind == APIToken && t.SeenAt == 0 || now.Sub(t.LastUse()) >= SessionTouchInterval
}

// CreatorOf returns the name of the user who has created a token, or "" if that is not known.
func (t *Tables) CreatorOf(token *Token) string {
	u, _ := t.Users.Get(token.Creator)
	return cmp.Or(ValueOf(u).Name, token.FormerCreator)
}

// LentTokens returns the working API tokens that were created for another user, whose creator has seen the secret.
func (t *Tables) LentTokens(now table.Time) (lent []*Token) {
	for token := range t.Tokens.By("kind", string(APIToken)) {
		if token.Works(now) && token.Creator != "" && token.Creator != token.User {
			lent = append(lent, token)
		}
	}

	return lent
}
