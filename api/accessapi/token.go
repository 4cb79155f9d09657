package accessapi

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"slices"
	"strings"
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// JoinToken allows nodes to join the grid. Its secret is shown only once, when the token is
// created.
type JoinToken struct {
	rest.Meta

	// Purpose of the token
	Name string `json:"name"`

	// Roles that nodes may join with
	Roles []string `json:"roles"`

	// Number of nodes that may join with the token
	Uses int `json:"uses"`

	// Number of nodes that have joined with the token
	Used int `json:"used"`

	ExpiresAt time.Time `json:"expires_at"`
	Revoked   bool      `json:"revoked"`

	// Name of the client whose own agent joins with the token; empty for other nodes
	Client string `json:"client"`

	// Whether the token is valid until it is revoked; uses and expires_at then have no meaning
	Lasting bool `json:"lasting,omitempty"`

	TokenUse
}

// TokenUse says who has seen a token's secret, and whether it is still needed.
type TokenUse struct {
	// Name of the user who has created the token, if known
	Creator string `json:"creator,omitempty"`

	// Last use, to within five minutes; absent if none is known. Versions before 0.13.0 didn't record it
	LastUsedAt *time.Time `json:"last_used_at,omitempty"`
}

func showTokenUse(v *fsm.View, t *fsm.Token) TokenUse {
	return TokenUse{Creator: v.CreatorOf(t), LastUsedAt: model.TimeOrNil(t.SeenAt)}
}

// JoinTokenInput creates a join token.
type JoinTokenInput struct {
	// Purpose of the token
	Name string `json:"name,omitempty"`

	// Roles that nodes may join with
	Roles []string `json:"roles"`

	// Lifetime; default 1h, at most 24h
	TTL string `json:"ttl,omitempty" example:"1h"`

	// Number of nodes that may join with the token; default 1
	Uses *int `json:"uses,omitempty"`

	// Makes a secret: a token without ttl and uses that admits only new nodes, until it is revoked
	Lasting bool `json:"lasting,omitempty"`

	// Name of the new node in the commands, for a token with one use; default: its host name
	Node string `json:"node,omitempty"`

	// For a storage: where its disk is mounted on the new machine. The data goes into the folder bcm there
	Disk string `json:"disk,omitempty" example:"/mnt/usb"`

	// For a storage with a disk: whether that is removable
	Removable bool `json:"removable,omitempty"`
}

// MadeJoinToken is a new join token with its secret.
type MadeJoinToken struct {
	JoinToken

	// The token with its secret; shown only once
	Token string `json:"token"`

	// Command that joins and runs the node in the foreground
	Command string `json:"command"`

	// Command that joins and lets the installed service run the node
	Service string `json:"service_command"`

	// Line that installs the program on a bare machine, joins, and starts the service; absent for a lasting token
	Install string `json:"install_command,omitempty"`
}

func tokenMeta(t *fsm.Token) *table.Meta { return &t.Meta }

func showJoinToken(_ *rest.API, v *fsm.View, t *fsm.Token) JoinToken {
	client := ""
	e := t.Enrolment
	if e != nil && e.New != nil {
		client = e.New.Name
	} else if e != nil {
		client = model.ClientName(v, e.Client)
	}

	return JoinToken{
		Meta:      rest.MetaOf(&t.Meta),
		Name:      t.Name,
		Roles:     model.List(t.Roles),
		Uses:      t.Uses,
		Used:      t.Used,
		ExpiresAt: t.ExpiresAt.Time(),
		Revoked:   t.Revoked,
		Client:    client,
		Lasting:   t.IsLasting(),
		TokenUse:  showTokenUse(v, t),
	}
}

func onlyTokensOfKind(kind fsm.TokenKind) func(*rest.Call) ([]listing.Condition[fsm.Token], error) {
	return func(*rest.Call) ([]listing.Condition[fsm.Token], error) {
		byKind := listing.Filter[fsm.Token]{
			Index: "kind",
			Has:   func(t *fsm.Token, key string) bool { return string(t.Kind) == key },
		}

		return listing.FixedCondition(byKind, string(kind)), nil
	}
}

// VisibleTokens selects the tokens of a kind: all with the right tokens:read, otherwise the user's own.
func VisibleTokens(c *rest.Call, kind fsm.TokenKind) ([]listing.Condition[fsm.Token], error) {
	ofKind, err := onlyTokensOfKind(kind)(c)
	if c.Access.May(fsm.TokensRead) {
		return ofKind, err
	}

	if slices.ContainsFunc(c.Query["user"], func(ref string) bool { return ref != c.User.Name && ref != c.User.ID }) {
		return nil, c.Access.Need(fsm.TokensRead, "other users")
	}

	return append(ofKind, listing.FixedCondition(ByTokenUser(), c.User.ID)...), c.Access.NeedWholeAccount("list tokens")
}

// ByTokenUser returns the filter by a token's user.
func ByTokenUser() listing.Filter[fsm.Token] {
	return listing.Filter[fsm.Token]{
		Name:    "user",
		Summary: "Id or name of the token's user",
		Index:   "user",
		Key: func(v *fsm.View, value string) (string, error) {
			u, ok := v.Users.Find(value)
			if !ok {
				return "", rest.Unknown("user", "user", value)
			}
			return u.ID, nil
		},
		Has: func(t *fsm.Token, key string) bool { return t.User == key },
	}
}

// MatchTokenUser lets a search find tokens by the names of their users.
func MatchTokenUser(v *fsm.View, q string) func(t *fsm.Token) bool {
	users := model.IDsMatching(v.Users, q, userID, func(u *fsm.User) string { return u.Name })
	return func(t *fsm.Token) bool { return users[t.User] }
}

func tokenOrders() []listing.Order[fsm.Token] {
	return []listing.Order[fsm.Token]{
		listing.ByName("name", func(t *fsm.Token) string { return t.Name }),
		listing.ByTime("expires_at", "", func(t *fsm.Token) table.Time { return t.ExpiresAt }),
		listing.ByCreation("", tokenMeta),
		listing.ByChange(tokenMeta),
	}
}

func tokenTable(v *fsm.View) table.Table[fsm.Token] { return v.Tokens }

func revokedFilter() listing.Filter[fsm.Token] {
	return listing.Bool("revoked", "Only revoked tokens, or only the others", func(t *fsm.Token) bool {
		return t.Revoked
	})
}

// JoinTokenNoun defines join tokens.
func JoinTokenNoun() rest.Noun[fsm.Token, JoinToken] {
	return rest.Noun[fsm.Token, JoinToken]{
		Name:        "join-tokens",
		Right:       fsm.TokensRead,
		OperationID: "listJoinTokens",
		Summary:     "List join tokens",
		Table:       tokenTable,
		Meta:        tokenMeta,
		Show:        showJoinToken,
		DefaultSort: "-created_at",
		Filters: []listing.Filter[fsm.Token]{
			{
				Name:          "role",
				Summary:       "Only tokens that admit nodes with this role",
				AllowedValues: fsm.Roles(),
				Has:           func(t *fsm.Token, key string) bool { return slices.Contains(t.Roles, key) },
			},
			revokedFilter(),
		},
		Orders: tokenOrders(),
		Scope:  onlyTokensOfKind(fsm.JoinToken),
		Routes: []rest.Route{
			rest.Post("/v1/join-tokens", fsm.TokensWrite, "createJoinToken",
				"Create a join token", rest.Create("/v1/join-tokens/", createJoinToken)),
			rest.Delete("/v1/join-tokens/{token}", fsm.TokensWrite, "revokeJoinToken",
				"Revoke a join token", rest.NoContent(revokeToken(fsm.JoinToken))),
		},
	}
}

// deriveSecret derives the secret of a token from its id and the cluster key. A retried request
// therefore returns the same secret, although the state has only its hash.
func deriveSecret(a *rest.API, kind fsm.TokenKind, id string) string {
	mac := hmac.New(sha256.New, a.Key[:])
	mac.Write([]byte("token/" + string(kind) + "/" + id))
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(mac.Sum(nil)))
}

func createJoinToken(c *rest.Call, in *JoinTokenInput) (MadeJoinToken, error) {
	ttl, uses := time.Hour, 1
	if in.Lasting {
		ttl, uses = 0, 0
	}

	ttl, err := rest.ParseDuration("ttl", in.TTL, ttl)
	if err != nil {
		return MadeJoinToken{}, err
	}

	if in.Uses != nil {
		uses = *in.Uses
	}

	node := NewNode{Name: in.Node, Disk: in.Disk, Removable: in.Removable}
	if err := node.check(c.View, in.Roles, uses); err != nil {
		return MadeJoinToken{}, err
	}

	cmd := &command.CreateToken{
		ID:    pki.NewID(),
		Name:  in.Name,
		Roles: in.Roles,
		Uses:  uses,
		TTL:   ttl,
	}
	if in.Lasting {
		cmd.ProofKey = pki.SealProofKey(c.Key, cmd.ID, proofKey(c.API, cmd.ID, in.Roles))
	}

	return IssueJoinToken(c, cmd, node)
}

// proofKey returns the proof key of a lasting token. Managers can derive it from their token; agents must not.
func proofKey(a *rest.API, id string, roles []string) pki.Key {
	source := id
	if !slices.Contains(roles, fsm.RoleManager) {
		source += "/proof"
	}

	return pki.Token{ID: id, Secret: deriveSecret(a, fsm.JoinToken, source)}.ProofKey()
}

// IssueJoinToken creates a join token, and returns it with the commands for the new node.
func IssueJoinToken(c *rest.Call, cmd *command.CreateToken, node NewNode) (MadeJoinToken, error) {
	cmd.ID, cmd.Kind = cmp.Or(cmd.ID, pki.NewID()), fsm.JoinToken
	cmd.Hash = pki.HashSecret(deriveSecret(c.API, fsm.JoinToken, cmd.ID))
	row, err := rest.ApplyAndGet(c, cmd, "token", tokenTable)
	if err != nil {
		return MadeJoinToken{}, err
	}

	pin, err := pki.Pin(c.View.Setting(fsm.CACertificate))
	if err != nil {
		return MadeJoinToken{}, err
	}

	token := pki.Token{
		Manager: slices.Contains(row.Roles, fsm.RoleManager),
		ID:      row.ID,
		Secret:  deriveSecret(c.API, fsm.JoinToken, row.ID),
		Pin:     pin,
	}

	if row.IsLasting() {
		token = token.WithProofKey(proofKey(c.API, row.ID, row.Roles))
	}

	out := MadeJoinToken{JoinToken: showJoinToken(c.API, c.View, row), Token: token.String()}
	out.addCommands(c, token, node)

	return out, nil
}

// revokeToken returns a handler that revokes a token of one of the kinds.
func revokeToken(kinds ...fsm.TokenKind) func(*rest.Call) error {
	return func(c *rest.Call) error {
		id := c.PathParam("token")
		t, ok := c.View.Tokens.Get(id)
		if !ok || !slices.Contains(kinds, t.Kind) {
			return fsm.MissingObject("token", id)
		}

		_, err := c.Apply(&command.RevokeToken{ID: id})
		return err
	}
}
