package api

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"slices"
	"strings"
	"time"

	"bcm/api/listing"
	"bcm/api/naming"
	"bcm/cluster/pki"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/tokencmd"
	"bcm/fsm/grid"
)

// JoinToken allows nodes to join the grid. Its secret is shown only once, when the token is
// created.
type JoinToken struct {
	Meta
	Name      string    `json:"name" doc:"Purpose of the token"`
	Roles     []string  `json:"roles" doc:"Roles that nodes may join with"`
	Uses      int       `json:"uses" doc:"Number of nodes that may join with the token"`
	Used      int       `json:"used" doc:"Number of nodes that have joined with the token"`
	ExpiresAt time.Time `json:"expires_at"`
	Revoked   bool      `json:"revoked"`
	Client    string    `json:"client" doc:"Name of the client whose own agent joins with the token; empty for other nodes"`
}

// JoinTokenInput creates a join token.
type JoinTokenInput struct {
	Name  string   `json:"name,omitempty" doc:"Purpose of the token"`
	Roles []string `json:"roles" doc:"Roles that nodes may join with"`
	TTL   string   `json:"ttl,omitempty" doc:"Lifetime; default 1h, at most 24h" example:"1h"`
	Uses  *int     `json:"uses,omitempty" doc:"Number of nodes that may join with the token; default 1"`
}

// MadeJoinToken is a new join token with its secret.
type MadeJoinToken struct {
	JoinToken
	Token   string `json:"token" doc:"The token with its secret; shown only once"`
	Command string `json:"command" doc:"Command that joins and runs the node in the foreground"`
	Service string `json:"service_command" doc:"Command that joins and lets the installed service run the node"`
}

// APIToken authenticates automation as a user. Its secret is shown only once, when the token
// is created.
type APIToken struct {
	Meta
	Name      string     `json:"name" doc:"Purpose of the token"`
	User      string     `json:"user" doc:"Name of the user that the token authenticates"`
	ExpiresAt *time.Time `json:"expires_at" doc:"Null if the token does not expire"`
	Revoked   bool       `json:"revoked"`
}

// APITokenInput creates an API token.
type APITokenInput struct {
	Name string `json:"name,omitempty" doc:"Purpose of the token"`
	TTL  string `json:"ttl,omitempty" doc:"Lifetime, such as 720h; default unlimited"`
	User string `json:"user,omitempty" doc:"Id or name of the user that the token authenticates; default yourself"`
}

// MadeAPIToken is a new API token with its secret.
type MadeAPIToken struct {
	APIToken
	Token string `json:"token" doc:"The token with its secret; shown only once"`
}

func tokenMeta(t *access.Token) *fsm.Meta { return &t.Meta }

func showJoinToken(_ *API, v *fsm.View, t *access.Token) JoinToken {
	client := ""
	if e := t.Enrols; e != nil && e.New != nil {
		client = e.New.Name
	} else if e != nil {
		client = naming.Client(v, e.Client)
	}
	return JoinToken{Meta: metaOf(&t.Meta), Name: t.Name, Roles: some(t.Roles), Uses: t.Uses, Used: t.Used,
		ExpiresAt: t.ExpiresAt.Time(), Revoked: t.Revoked, Client: client}
}

func showAPIToken(_ *API, v *fsm.View, t *access.Token) APIToken {
	return APIToken{Meta: metaOf(&t.Meta), Name: t.Name, User: naming.User(v, t.User), ExpiresAt: moment(t.ExpiresAt), Revoked: t.Revoked}
}

func tokensOf(kind access.TokenKind) func(*call) ([]listing.Condition[access.Token], error) {
	return func(*call) ([]listing.Condition[access.Token], error) {
		return listing.Only(listing.Filter[access.Token]{Index: "kind", Has: func(t *access.Token, key string) bool { return string(t.Kind) == key }},
			string(kind)), nil
	}
}

func tokenOrders() []listing.Order[access.Token] {
	return []listing.Order[access.Token]{
		listing.ByName("name", func(t *access.Token) string { return t.Name }),
		listing.ByTime("expires_at", "", func(t *access.Token) fsm.Time { return t.ExpiresAt }),
		listing.ByCreation("", tokenMeta),
		listing.ByChange(tokenMeta),
	}
}

func tokenTable(v *fsm.View) fsm.Table[access.Token] { return v.Tokens }

func revokedFilter() listing.Filter[access.Token] {
	return listing.YesNo("revoked", "Only revoked tokens, or only the others", func(t *access.Token) bool { return t.Revoked })
}

// joinTokenNoun defines join tokens.
func joinTokenNoun() noun[access.Token, JoinToken] {
	return noun[access.Token, JoinToken]{
		name: "join-tokens", right: access.TokensRead, id: "listJoinTokens", says: "List join tokens",
		table: tokenTable, meta: tokenMeta, show: showJoinToken, sort: "-created_at",
		filters: []listing.Filter[access.Token]{
			{Name: "role", Says: "Only tokens that admit nodes with this role", Known: grid.Roles(),
				Has: func(t *access.Token, key string) bool { return slices.Contains(t.Roles, key) }},
			revokedFilter(),
		},
		orders: tokenOrders(), within: tokensOf(access.JoinToken),
		routes: []route{
			post("/v1/join-tokens", access.TokensWrite, "createJoinToken", "Create a join token", create("/v1/join-tokens/", createJoinToken)),
			del("/v1/join-tokens/{token}", access.TokensWrite, "revokeJoinToken", "Revoke a join token", do(revokeToken(access.JoinToken))),
		},
	}
}

// apiTokenNoun defines API tokens.
func apiTokenNoun() noun[access.Token, APIToken] {
	return noun[access.Token, APIToken]{
		name: "api-tokens", right: access.TokensRead, id: "listAPITokens", says: "List API tokens",
		table: tokenTable, meta: tokenMeta, show: showAPIToken, sort: "-created_at",
		filters: []listing.Filter[access.Token]{
			{Name: "user", Says: "Id or name of the token's user", Index: "user",
				Key: func(v *fsm.View, value string) (string, error) {
					u, ok := v.Users.Find(value)
					if !ok {
						return "", invalid("user", "no user %q", value)
					}
					return u.ID, nil
				},
				Has: func(t *access.Token, key string) bool { return t.User == key }},
			revokedFilter(),
		},
		orders: append(tokenOrders(), listing.ByText("user", func(v *fsm.View, t *access.Token) string { return naming.User(v, t.User) })),
		within: tokensOf(access.APIToken),
		texts: func(v *fsm.View, q string) func(t *access.Token) bool {
			users := naming.Matching(v.Users, q, userID, func(u *access.User) string { return u.Name })
			return func(t *access.Token) bool { return users[t.User] }
		},
		routes: []route{
			post("/v1/api-tokens", access.TokensWrite, "createAPIToken", "Create an API token for a user", create("/v1/api-tokens/", createAPIToken)),
			del("/v1/api-tokens/{token}", access.TokensWrite, "revokeAPIToken", "Revoke an API token", do(revokeToken(access.APIToken))),
		},
	}
}

// secretOf derives the secret of a token from its id and the cluster key. A retried request
// therefore returns the same secret, although the state has only its hash.
func (a *API) secretOf(kind access.TokenKind, id string) string {
	mac := hmac.New(sha256.New, a.Key[:])
	mac.Write([]byte("token/" + string(kind) + "/" + id))
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(mac.Sum(nil)))
}

func createJoinToken(c *call, in *JoinTokenInput) (MadeJoinToken, error) {
	ttl, err := duration("ttl", in.TTL, time.Hour)
	if err != nil {
		return MadeJoinToken{}, err
	}
	uses := 1
	if in.Uses != nil {
		uses = *in.Uses
	}
	return c.joinTokenMade(&tokencmd.CreateToken{Name: in.Name, Roles: in.Roles, Uses: uses, TTL: ttl}, "")
}

// joinTokenMade creates a join token. The commands for the new node contain its name, if there is
// one.
func (c *call) joinTokenMade(cmd *tokencmd.CreateToken, node string) (MadeJoinToken, error) {
	cmd.ID, cmd.Kind = pki.NewID(), access.JoinToken
	cmd.Hash = pki.HashSecret(c.secretOf(access.JoinToken, cmd.ID))
	row, err := applied(c, cmd, "token", tokenTable)
	if err != nil {
		return MadeJoinToken{}, err
	}
	pin, err := pki.Pin(c.view.Setting(fsm.CACertificate))
	if err != nil {
		return MadeJoinToken{}, err
	}
	token := pki.Token{Manager: slices.Contains(row.Roles, grid.RoleManager), ID: row.ID, Secret: c.secretOf(access.JoinToken, row.ID), Pin: pin}
	out := MadeJoinToken{JoinToken: showJoinToken(c.API, c.view, row), Token: token.String()}
	out.Command, out.Service = c.joinCommands(row.Roles, token, node)
	return out, nil
}

// joinCommands returns the commands to run on a new node: one that runs it in the foreground, and
// one for the installed service.
func (c *call) joinCommands(roles []string, token pki.Token, node string) (command, service string) {
	words := []string{token.String()}
	for n := range c.view.Nodes.By("role", grid.RoleManager) {
		if n.Addresses.API != "" && len(words) <= 3 {
			words = append(words, n.Addresses.API)
		}
	}
	if len(words) == 1 {
		words = append(words, c.gin.Request.Host)
	}
	if token.Manager {
		return "bcm manager --join " + strings.Join(words, ","),
			"echo 'join: [" + strings.Join(words, ", ") + "]' >> /etc/bcm/bcm.yaml && systemctl enable --now bcm-manager"
	}
	does := "--roles " + strings.Join(roles, ",") + " --join " + strings.Join(words, ",")
	if node != "" {
		does = "--name " + node + " " + does
	}
	return "bcm agent " + does, "bcm agent --service " + does
}

func createAPIToken(c *call, in *APITokenInput) (MadeAPIToken, error) {
	ttl, err := duration("ttl", in.TTL, 0)
	if err != nil {
		return MadeAPIToken{}, err
	}
	user := ""
	if in.User != "" {
		u, ok := c.view.Users.Find(in.User)
		if !ok {
			return MadeAPIToken{}, invalid("user", "no user %q", in.User)
		}
		user = u.ID
	}
	id := pki.NewID()
	row, err := applied(c, &tokencmd.CreateToken{ID: id, Kind: access.APIToken, Name: in.Name, User: user, TTL: ttl,
		Hash: pki.HashSecret(pki.BearerAPI + c.secretOf(access.APIToken, id))}, "token", tokenTable)
	if err != nil {
		return MadeAPIToken{}, err
	}
	return MadeAPIToken{APIToken: showAPIToken(c.API, c.view, row), Token: pki.BearerAPI + c.secretOf(access.APIToken, row.ID)}, nil
}

// revokeToken returns a handler that revokes a token of one of the kinds.
func revokeToken(kinds ...access.TokenKind) func(*call) error {
	return func(c *call) error {
		id := c.param("token")
		if t, ok := c.view.Tokens.Get(id); !ok || !slices.Contains(kinds, t.Kind) {
			return fsm.Errorf(fsm.NotFound, "no token %q", id)
		}
		_, err := c.apply(&tokencmd.RevokeToken{ID: id})
		return err
	}
}

// duration parses a duration. It returns otherwise for an empty string.
func duration(field, s string, otherwise time.Duration) (time.Duration, error) {
	if s == "" {
		return otherwise, nil
	}
	d, err := time.ParseDuration(s)
	if err != nil || d < 0 {
		return 0, invalid(field, "%q is not a duration such as 90m or 24h", s)
	}
	return d, nil
}
