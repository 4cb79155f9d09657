package command

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Authenticate finds the token with that hash and the user for whom it acts. It returns an error
// when the token has expired or was revoked, or the user may not log in.
func Authenticate(v *fsm.View, hash []byte, now table.Time) (*fsm.Token, *fsm.User, error) {
	for t := range v.Tokens.By("hash", string(hash)) {
		u, ok := v.Users.Get(t.User)
		switch {
		case t.Kind == fsm.JoinToken || !ok:
		case !t.Works(now):
			return nil, nil, fsm.Errorf(fsm.Unauthorized, "the session or token has ended; log in again")
		case !u.Enabled:
			return nil, nil, fsm.Errorf(fsm.Unauthorized, "user %s is disabled", u.Name)
		case u.Suspended != nil:
			return nil, nil, fsm.Errorf(fsm.Unauthorized, "user %s is suspended: %s", u.Name, u.Suspended.Reason)
		case u.Provider != "":
			if err := checkProviderUser(v, u, t, now); err != nil {
				return nil, nil, err
			}

			return t, u, nil
		default:
			return t, u, nil
		}
	}

	return nil, nil, fsm.Errorf(fsm.Unauthorized, "the token is not known; log in again")
}

// CreateToken creates a join token or an API token.
type CreateToken struct {
	ID    string        `cbor:"id"`
	Kind  fsm.TokenKind `cbor:"kind"`
	Name  string        `cbor:"name,omitempty"`
	Hash  []byte        `cbor:"hash"`
	User  string        `cbor:"user,omitempty"` // of an API token: its id; "" means the author
	Roles fsm.RoleNames `cbor:"roles,omitempty"`
	Uses  int           `cbor:"uses,omitempty"`
	TTL   time.Duration `cbor:"ttl"` // 0 means that an API token never expires

	// needed for the role backup-client, and only for that
	Enrolment *fsm.Enrolment `cbor:"enrols,omitempty" since:"5"`

	ProofKey []byte `cbor:"proof_key,omitempty" since:"14"` // makes a join token a lasting one

	// Only of API tokens:
	Rights []fsm.Right `cbor:"rights,omitempty" since:"11"`
	Limit  LimitChange `cbor:"limit,omitzero" since:"11"`
}

// NewName returns the name of the client that the token creates, "" when it creates none.
func (c *CreateToken) NewName() string {
	if c.Enrolment == nil || c.Enrolment.New == nil {
		return ""
	}
	return c.Enrolment.New.Name
}

// Apply also drops a few tokens that expired long ago.
func (c *CreateToken) Apply(tx *fsm.Tx) (string, error) {
	limited := c.Kind == fsm.APIToken && (len(c.Rights) > 0 || c.Limit != LimitChange{})
	if err := checkTokenRight(tx, c.User, limited); err != nil {
		return "", err
	}
	if err := fsm.CheckNewID(tx.Tokens, "token", c.ID); err != nil {
		return "", err
	}
	if err := checkHash(tx, c.Hash); err != nil {
		return "", err
	}
	if err := fsm.CheckText("name", c.Name, fsm.MaxName); err != nil {
		return "", err
	}

	t := &fsm.Token{
		ID:   c.ID,
		Kind: c.Kind,
		Name: c.Name,
		Hash: c.Hash,
		User: c.User,
	}
	if c.TTL != 0 {
		t.ExpiresAt = tx.At.Add(c.TTL)
	}

	by := tx.AuthorUser()
	if by != nil && !tx.ReplaysBefore(11) {
		t.Creator = by.ID
	}

	switch c.Kind {
	case fsm.JoinToken:
		if err := c.checkJoin(tx); err != nil {
			return "", err
		}

		t.User = ""
		t.Roles = table.SortedSet(c.Roles)
		t.Uses = c.Uses
		t.Enrolment = c.Enrolment
		t.ProofKey = c.ProofKey
	case fsm.APIToken:
		if err := c.bindUser(tx, t); err != nil {
			return "", err
		}
		if err := checkTokenRight(tx, c.User, t.IsLimited()); err != nil { // a limit may have no effect
			return "", err
		}
	default:
		return "", fsm.InvalidField("kind", "%q is not one of join, api", c.Kind)
	}

	fsm.Put(tx, tx.Tokens, t)
	nameTokenInAudit(tx, t)
	dropExpiredTokens(tx)
	return t.ID, nil
}

// nameTokenInAudit gives the audit row a name that a reader knows, such as "API token of ada: deploy".
func nameTokenInAudit(tx *fsm.Tx, t *fsm.Token) {
	if tx.AwaitsFormat(17) {
		return
	}

	name := "Join token"
	if u, ok := tx.Users.Get(t.User); ok {
		name = "API token of " + u.Name
	}
	if t.Name != "" {
		name += ": " + t.Name
	}

	tx.Object.Name = name
}

// checkTokenRight returns an error unless the author may create or revoke a token of a user; "" stands for
// the author. Some changes of one's own tokens are harmless, and need no right.
func checkTokenRight(tx *fsm.Tx, user string, harmless bool) error {
	by := tx.AuthorUser()
	switch {
	case by == nil:
		return nil
	case harmless && (user == "" || user == by.ID) && !tx.ReplaysBefore(11):
		return tx.Access(by).NeedWholeAccount("change tokens")
	}

	return tx.Access(by).Need(fsm.TokensWrite, "")
}

// checkHash returns an error when a secret is missing or belongs to another token.
func checkHash(tx *fsm.Tx, hash []byte) error {
	if len(hash) == 0 {
		return fsm.InvalidField("hash", "must not be empty")
	}

	for t := range tx.Tokens.By("hash", string(hash)) {
		return fsm.Errorf(fsm.Conflict, "token %s has the same secret", t.ID)
	}

	return nil
}

// checkJoin validates a join token. A token for managers gives access to the secrets of the
// cluster, so it needs the right to change the cluster itself.
func (c *CreateToken) checkJoin(tx *fsm.Tx) error {
	roles, lasting := c.Roles, len(c.ProofKey) > 0
	if lasting && len(roles) > 1 { // it may admit both clients and other agents
		roles = slices.DeleteFunc(slices.Clone(roles), func(r string) bool { return r == fsm.RoleClient })
	}
	if err := fsm.CheckRoles(roles, fsm.Roles()); err != nil {
		return err
	}

	by := tx.AuthorUser()
	if by != nil && slices.Contains(c.Roles, fsm.RoleManager) {
		if err := tx.Access(by).Need(fsm.ClusterWrite, "a token that admits managers"); err != nil {
			return err
		}
	}

	if lasting {
		return c.checkLasting(tx)
	}
	if c.TTL < time.Minute || c.TTL > fsm.MaxJoinTTL {
		return fsm.InvalidField("ttl", "must lie between 1m and %v", fsm.MaxJoinTTL)
	}
	if c.Uses < 1 || c.Uses > fsm.MaxJoinUses {
		return fsm.InvalidField("uses", "must lie between 1 and %d", fsm.MaxJoinUses)
	}

	switch enrols := slices.Contains(c.Roles, fsm.RoleClient); {
	case enrols != (c.Enrolment != nil):
		return fsm.InvalidField("roles",
			"a %s joins as the agent of one client; enrol that client instead: bcm client enroll NAME",
			fsm.RoleClient)
	case enrols && c.Uses != 1:
		return fsm.InvalidField("uses", "must be 1, because a client has one agent")
	case enrols:
		return checkEnrolment(tx, c.Enrolment)
	}

	return nil
}

// bindUser makes the token act for its author, or for a user whom the author may change.
func (c *CreateToken) bindUser(tx *fsm.Tx, t *fsm.Token) error {
	if c.TTL < 0 {
		return fsm.InvalidField("ttl", "must not be negative")
	}

	by := tx.AuthorUser()
	if t.User == "" && by != nil {
		t.User = by.ID
	}

	u, ok := tx.Users.Get(t.User)
	if !ok {
		return fsm.MissingObject("user", t.User)
	}

	t.CreatedByOther = changesOtherUser(tx, u)
	t.SecretHolders = possibleAuthors(tx, u.Name)
	return cmp.Or(checkUserRank(tx, u), c.limit(tx, t, u))
}

// limit narrows a new API token of a user.
func (c *CreateToken) limit(tx *fsm.Tx, t *fsm.Token, u *fsm.User) error {
	for _, r := range c.Rights {
		switch {
		case !slices.Contains(fsm.Rights(), r):
			return fsm.NotOneOf("rights", r, fsm.Rights())
		case slices.Contains(fsm.AccountRights(), r):
			return fsm.InvalidField("rights", "a limited token can't have %s, with which it could get more rights", r)
		case !tx.AccessIfEnabled(u).May(r):
			return fsm.InvalidField("rights", "user %s doesn't have the right %s", u.Name, r)
		}
	}

	t.Rights = table.SortedSet(c.Rights)

	return c.Limit.apply(tx, &t.Limit, t.Rights)
}

// RevokeToken ends a token at once.
type RevokeToken struct {
	ID string `cbor:"id"`
}

// Apply refuses the token of a user with more rights than the author.
func (c *RevokeToken) Apply(tx *fsm.Tx) (string, error) {
	t, ok := tx.Tokens.Get(c.ID)
	if !ok {
		return "", cmp.Or[error](checkTokenRight(tx, "", false), fsm.MissingObject("token", c.ID))
	}
	if err := checkTokenRight(tx, t.User, t.Kind == fsm.APIToken); err != nil {
		return "", err
	}

	if u, ok := tx.Users.Get(t.User); ok {
		if err := checkUserRank(tx, u); err != nil {
			return "", err
		}
	}

	withdrawToken(tx, *t)
	nameTokenInAudit(tx, t)
	return t.ID, nil
}

// withdrawToken revokes a token that is no longer wanted.
func withdrawToken(tx *fsm.Tx, t fsm.Token) {
	t.Revoked, t.StillAwaited = true, false
	fsm.Put(tx, tx.Tokens, &t)
}

// isUsable reports whether a token may still let somebody in.
func isUsable(t *fsm.Token) bool {
	return !t.Revoked && (t.Kind != fsm.JoinToken || t.IsLasting() || t.Used < t.Uses)
}

// revokeTokens revokes some of the tokens as the result of another change. Their machines are still awaited.
func revokeTokens(tx *fsm.Tx, tokens iter.Seq[*fsm.Token], chosen func(*fsm.Token) bool) {
	for _, old := range slices.Collect(tokens) {
		if chosen(old) {
			t := *old
			t.Revoked, t.StillAwaited = true, awaitsMachine(tx, old)
			fsm.Put(tx, tx.Tokens, &t)
		}
	}
}

// revokeJoinTokens revokes the join tokens that a user has created.
func revokeJoinTokens(tx *fsm.Tx, user string) {
	revokeTokens(tx, tx.Tokens.By("kind", string(fsm.JoinToken)), func(t *fsm.Token) bool {
		return t.Creator == user && isUsable(t)
	})
}

// revokeAllTokens revokes the tokens of a user who is disabled, so that enabling them revives none.
func revokeAllTokens(tx *fsm.Tx, user string) {
	if !tx.ReplaysBefore(11) {
		revokeTokens(tx, tx.Tokens.By("user", user), isUsable)
		revokeJoinTokens(tx, user)
	}
}

// rememberCreator writes the name of a user who is being removed into the tokens that they have created.
func rememberCreator(tx *fsm.Tx, user string) {
	for _, old := range slices.Collect(tx.Tokens.All()) {
		if old.Creator == user && !tx.ReplaysBefore(16) {
			t := *old
			t.FormerCreator = tx.CreatorOf(old)
			fsm.Put(tx, tx.Tokens, &t)
		}
	}
}

// keepExpired is how long an expired token is kept.
const keepExpired = 24 * time.Hour

// dropExpiredTokens drops tokens that expired long ago, a few at a time.
func dropExpiredTokens(tx *fsm.Tx) {
	var old []string
	for key, t := range tx.Tokens.Walk("expires", false, &table.Position{Key: table.TimeKey(1)}) {
		if len(old) == 16 || key >= table.TimeKey(tx.SureTime().Add(-keepExpired)) {
			break
		}
		if !awaitsMachine(tx, t) {
			old = append(old, t.ID)
		}
	}

	for _, id := range old {
		fsm.Drop(tx, tx.Tokens, id)
	}
}
