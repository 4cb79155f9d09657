package fsm

import (
	"crypto/subtle"
	"slices"
	"time"

	"bcm/fsm/check"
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
	Meta
	Kind      TokenKind `cbor:"kind"`
	Name      string    `cbor:"name,omitempty"` // what it is for, as its author says
	Hash      []byte    `cbor:"hash"`
	User      string    `cbor:"user,omitempty"`  // id of the user for whom it acts
	Roles     []string  `cbor:"roles,omitempty"` // that a node may join with
	Uses      int       `cbor:"uses,omitempty"`  // how many nodes may join
	Used      int       `cbor:"used,omitempty"`  // how many have joined
	ExpiresAt Time      `cbor:"expires_at"`
	Revoked   bool      `cbor:"revoked,omitempty"`
	Lent      bool      `cbor:"lent,omitempty"`    // created by somebody else than the user, while approvals were required
	SeenAt    Time      `cbor:"seen_at,omitempty"` // last use of a session, to within [SeeEvery]

	Enrols *Enrolment `cbor:"enrols,omitempty" since:"5"` // the client whose own agent joins with it

	Holders []string `cbor:"holders,omitempty" since:"7"` // names of other users who may have its secret; see [Control]
}

// Bounds on tokens.
const (
	MaxJoinTTL  = 24 * time.Hour
	MaxJoinUses = 10_000

	SessionIdle = 30 * time.Minute // a session ends when it is not used for so long
	SeeEvery    = 5 * time.Minute  // how often its use is recorded
)

var tokens = table.Define(table.Schema[Token]{
	Name: "tokens",
	Meta: func(t *Token) *Meta { return &t.Meta },
	Indexes: []table.Index[Token]{
		table.ByEach("hash", func(t *Token, emit func(string)) { emit(string(t.Hash)) }),
		table.ByText("kind", func(t *Token) *string { return (*string)(&t.Kind) }, nil),
		table.ByText("user", func(t *Token) *string { return &t.User }, func(t *Token) bool { return t.User != "" }),
		table.ByNumber("expires", func(t *Token) *Time { return &t.ExpiresAt }, nil),
	},
	Texts: func(t *Token, emit func(string)) {
		emit(t.Name)
		for _, r := range t.Roles {
			emit(r)
		}
	},
})

func (*Token) define() (schema table.AnySchema, commands []kind) {
	return tokens, []kind{
		command[CreateToken]("token.create", 1, TokensWrite, "system"),
		command[RevokeToken]("token.revoke", 1, TokensWrite, "system"),
		command[CreateSession]("session.create", 1, "", "system"),
		command[SeeSession]("session.see", 1, "", "system").routine(),
		command[EndSession]("session.end", 1, Self, "system"),
	}
}

// joinToken finds a join token and checks its secret. The error does not reveal whether the
// token exists.
func (t *tables) joinToken(id string, hash []byte) (*Token, error) {
	row, ok := t.Tokens.Get(id)
	if !ok || row.Kind != JoinToken || subtle.ConstantTimeCompare(row.Hash, hash) != 1 {
		return nil, Errorf(Unauthorized, "this join token is not known here; make a new one: bcm token create")
	}
	return row, nil
}

// Bearer finds the token with that hash and the user for whom it acts. It returns an error
// when the token has expired or was revoked, or the user is disabled.
func (v *View) Bearer(hash []byte, now Time) (*Token, *User, error) {
	for t := range v.Tokens.By("hash", string(hash)) {
		u, ok := v.Users.Get(t.User)
		switch {
		case t.Kind == JoinToken || !ok:
		case t.Revoked || t.ExpiresAt != 0 && t.ExpiresAt <= now:
			return nil, nil, Errorf(Unauthorized, "the session or token has ended; log in again")
		case !u.Enabled:
			return nil, nil, Errorf(Unauthorized, "user %s is disabled", u.Name)
		default:
			return t, u, nil
		}
	}
	return nil, nil, Errorf(Unauthorized, "the token is not known; log in again")
}

// LastUse returns the last known use of a session.
func (t *Token) LastUse() Time { return max(t.CreatedAt, t.SeenAt) }

// CreateToken creates a join token or an API token.
type CreateToken struct {
	ID    string        `cbor:"id"`
	Kind  TokenKind     `cbor:"kind"`
	Name  string        `cbor:"name,omitempty"`
	Hash  []byte        `cbor:"hash"`
	User  string        `cbor:"user,omitempty"` // of an API token: its id; "" means the author
	Roles RoleNames     `cbor:"roles,omitempty"`
	Uses  int           `cbor:"uses,omitempty"`
	TTL   time.Duration `cbor:"ttl"` // 0 means that an API token never expires

	Enrols *Enrolment `cbor:"enrols,omitempty" since:"5"` // needed for the role backup-client, and only for that
}

func (c *CreateToken) newName() string {
	if c.Enrols == nil || c.Enrols.New == nil {
		return ""
	}
	return c.Enrols.New.Name
}

func (c *CreateToken) apply(tx *Tx) (string, error) {
	if err := checkNewID(tx.Tokens, "token", c.ID); err != nil {
		return "", err
	}
	if err := tx.checkHash(c.Hash); err != nil {
		return "", err
	}
	if err := check.Text("name", c.Name, check.MaxName); err != nil {
		return "", err
	}
	t := &Token{Meta: Meta{ID: c.ID}, Kind: c.Kind, Name: c.Name, Hash: c.Hash, User: c.User}
	if c.TTL != 0 {
		t.ExpiresAt = tx.At.Add(c.TTL)
	}
	switch c.Kind {
	case JoinToken:
		if err := c.checkJoin(tx); err != nil {
			return "", err
		}
		t.User, t.Roles, t.Uses, t.Enrols = "", sorted(c.Roles), c.Uses, c.Enrols
	case APIToken:
		if err := c.bindUser(tx, t); err != nil {
			return "", err
		}
	default:
		return "", invalidField("kind", "%q is not one of join, api", c.Kind)
	}
	put(tx, tx.Tokens, t)
	tx.dropExpiredTokens()
	return t.ID, nil
}

// checkHash returns an error when a secret is missing or belongs to another token.
func (tx *Tx) checkHash(hash []byte) error {
	if len(hash) == 0 {
		return invalidField("hash", "must not be empty")
	}
	for t := range tx.Tokens.By("hash", string(hash)) {
		return Errorf(Conflict, "token %s has the same secret", t.ID)
	}
	return nil
}

// checkJoin validates a join token. A token for managers gives access to the secrets of the
// cluster, so it needs the right to change the cluster itself.
func (c *CreateToken) checkJoin(tx *Tx) error {
	if err := checkRoles(c.Roles, Roles()); err != nil {
		return err
	}
	if by := tx.user(); by != nil && slices.Contains(c.Roles, RoleManager) {
		if err := tx.Access(by).Need(ClusterWrite, "a token that admits managers"); err != nil {
			return err
		}
	}
	if c.TTL < time.Minute || c.TTL > MaxJoinTTL {
		return invalidField("ttl", "must lie between 1m and %v", MaxJoinTTL)
	}
	if c.Uses < 1 || c.Uses > MaxJoinUses {
		return invalidField("uses", "must lie between 1 and %d", MaxJoinUses)
	}
	switch enrols := slices.Contains(c.Roles, RoleClient); {
	case enrols != (c.Enrols != nil):
		return invalidField("roles", "a %s joins as the agent of one client; enrol that client instead: bcm client enroll NAME", RoleClient)
	case enrols && c.Uses != 1:
		return invalidField("uses", "must be 1, because a client has one agent")
	case enrols:
		return c.Enrols.check(tx)
	}
	return nil
}

// bindUser makes the token act for its author, or for a user whom the author may change.
func (c *CreateToken) bindUser(tx *Tx, t *Token) error {
	if c.TTL < 0 {
		return invalidField("ttl", "must not be negative")
	}
	by := tx.user()
	if t.User == "" && by != nil {
		t.User = by.ID
	}
	u, ok := tx.Users.Get(t.User)
	if !ok {
		return notFound("user", t.User)
	}
	t.Lent, t.Holders = tx.changesOther(u), tx.actors(u.Name)
	return tx.checkRank(u)
}

// RevokeToken ends a token at once.
type RevokeToken struct {
	ID string `cbor:"id"`
}

func (c *RevokeToken) apply(tx *Tx) (string, error) {
	t, ok := tx.Tokens.Get(c.ID)
	if !ok {
		return "", notFound("token", c.ID)
	}
	if u, ok := tx.Users.Get(t.User); ok {
		if err := tx.checkRank(u); err != nil {
			return "", err
		}
	}
	n := *t
	n.Revoked = true
	put(tx, tx.Tokens, &n)
	return n.ID, nil
}

// CreateSession records that a user has logged in.
type CreateSession struct {
	ID   string        `cbor:"id"`
	User string        `cbor:"user"` // id
	Hash []byte        `cbor:"hash"`
	From string        `cbor:"from"` // network address, for the audit trail
	TTL  time.Duration `cbor:"ttl"`
}

func (c *CreateSession) apply(tx *Tx) (string, error) {
	u, ok := tx.Users.Get(c.User)
	if !ok || !u.Enabled {
		return "", Errorf(Unauthorized, "user does not exist or is disabled")
	}
	if err := checkNewID(tx.Tokens, "session", c.ID); err != nil {
		return "", err
	}
	if err := tx.checkHash(c.Hash); err != nil {
		return "", err
	}
	if c.TTL <= 0 || c.TTL > 24*time.Hour {
		return "", invalidField("ttl", "must lie between 0 and 24h")
	}
	put(tx, tx.Tokens, &Token{Meta: Meta{ID: c.ID}, Kind: Session, Hash: c.Hash, User: u.ID, ExpiresAt: tx.At.Add(c.TTL)})
	tx.object = Object{"users", u.ID, u.Name}
	tx.detail = "from " + c.From
	tx.dropExpiredTokens()
	return c.ID, nil
}

// SeeSession records that a session is in use, at most once in [SeeEvery].
type SeeSession struct {
	ID string `cbor:"id"`
}

func (c *SeeSession) apply(tx *Tx) (string, error) {
	t, ok := tx.Tokens.Get(c.ID)
	if !ok || t.Kind != Session {
		return "", notFound("session", c.ID)
	}
	if tx.At.Sub(t.LastUse()) < SeeEvery {
		return t.ID, nil
	}
	n := *t
	n.SeenAt = tx.At
	put(tx, tx.Tokens, &n)
	return n.ID, nil
}

// EndSession logs a user out. Users may only end their own sessions.
type EndSession struct {
	ID string `cbor:"id"`
}

func (c *EndSession) apply(tx *Tx) (string, error) {
	t, ok := tx.Tokens.Get(c.ID)
	if !ok || t.Kind != Session {
		return "", notFound("session", c.ID)
	}
	if by := tx.user(); by != nil && by.ID != t.User {
		return "", Errorf(Denied, "the session belongs to another user")
	}
	drop(tx, tx.Tokens, t.ID)
	return c.ID, nil
}

// keepExpired is how long an expired token is kept.
const keepExpired = 24 * time.Hour

// dropExpiredTokens drops tokens that expired long ago, a few at a time.
func (tx *Tx) dropExpiredTokens() {
	var old []string
	for key, t := range tx.Tokens.Walk("expires", false, &table.Position{Key: table.TimeKey(1)}) {
		if len(old) == 16 || key >= table.TimeKey(tx.At.Add(-keepExpired)) {
			break
		}
		old = append(old, t.ID)
	}
	for _, id := range old {
		drop(tx, tx.Tokens, id)
	}
}

// endSessions ends all sessions of a user except one.
func (tx *Tx) endSessions(user, but string) {
	var old []string
	for t := range tx.Tokens.By("user", user) {
		if t.Kind == Session && t.ID != but {
			old = append(old, t.ID)
		}
	}
	for _, id := range old {
		drop(tx, tx.Tokens, id)
	}
}
