package accessapi

import (
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// APIToken authenticates automation as a user. Its secret is shown only once, when the token
// is created.
type APIToken struct {
	rest.Meta

	// Purpose of the token
	Name string `json:"name"`

	// Name of the user that the token authenticates
	User string `json:"user"`

	// Null if the token does not expire
	ExpiresAt *time.Time `json:"expires_at"`

	Revoked bool `json:"revoked"`

	// The only rights of the user that the token has; empty for all
	Rights []string `json:"rights"`

	Limit
	TokenUse
}

// APITokenInput creates an API token.
type APITokenInput struct {
	// Purpose of the token
	Name string `json:"name,omitempty"`

	// Lifetime, such as 720h; default unlimited. A token can't create one that outlasts it
	TTL string `json:"ttl,omitempty"`

	// Id or name of the user that the token authenticates; default yourself
	User string `json:"user,omitempty"`

	// The only rights of the user that the token gets; default all
	Rights []string `json:"rights,omitempty"`

	LimitChange
}

// MadeAPIToken is a new API token with its secret.
type MadeAPIToken struct {
	APIToken

	// The token with its secret; shown only once
	Token string `json:"token"`
}

func showAPIToken(_ *rest.API, v *fsm.View, t *fsm.Token) APIToken {
	return APIToken{
		Meta:      rest.MetaOf(&t.Meta),
		Name:      t.Name,
		User:      model.UserName(v, t.User),
		ExpiresAt: model.TimeOrNil(t.ExpiresAt),
		Revoked:   t.Revoked,
		Rights:    rest.Strings(t.Rights),
		Limit:     showLimit(v, t.Limit),
		TokenUse:  showTokenUse(v, t),
	}
}

// APITokenNoun defines API tokens.
func APITokenNoun() rest.Noun[fsm.Token, APIToken] {
	return rest.Noun[fsm.Token, APIToken]{
		Name:        "api-tokens",
		Right:       fsm.SelfRight,
		OperationID: "listAPITokens",
		Summary:     "List your API tokens, or with the right tokens:read, those of all users",
		Table:       tokenTable,
		Meta:        tokenMeta,
		Show:        showAPIToken,
		Redact:      func(c *rest.Call, _ *fsm.Token, shown *APIToken) { shown.redact(c) },
		DefaultSort: "-created_at",
		Filters:     []listing.Filter[fsm.Token]{ByTokenUser(), revokedFilter()},
		Orders: append(tokenOrders(), listing.ByComputedText("user", func(v *fsm.View, t *fsm.Token) string {
			return model.UserName(v, t.User)
		})),
		Scope: func(c *rest.Call) ([]listing.Condition[fsm.Token], error) {
			return VisibleTokens(c, fsm.APIToken)
		},
		MatchRelated: MatchTokenUser,
		Routes: []rest.Route{
			rest.Post("/v1/api-tokens", fsm.SelfRight, "createAPIToken",
				"Create a limited API token for yourself, or with the right tokens:write, any",
				rest.Create("/v1/api-tokens/", createAPIToken)),
			rest.Delete("/v1/api-tokens/{token}", fsm.SelfRight, "revokeAPIToken",
				"Revoke one of your API tokens, or with the right tokens:write, any",
				rest.NoContent(revokeToken(fsm.APIToken))),
		},
	}
}

// lifetimeOf returns the lifetime of a new API token. A new token can't outlast the token that creates it.
func lifetimeOf(c *rest.Call, text string) (time.Duration, error) {
	ttl, err := rest.ParseDuration("ttl", text, 0)
	if err != nil || c.Token.Kind != fsm.APIToken || c.Token.ExpiresAt == 0 {
		return ttl, err
	}

	switch left := max(c.Token.ExpiresAt.Time().Sub(c.Now()), time.Millisecond); {
	case ttl == 0:
		return left, nil
	case ttl > left:
		return 0, rest.Invalid("ttl", "the token that you use expires in %v, and can't create one that lasts longer; "+
			"log in for that", left.Round(time.Second))
	}

	return ttl, nil
}

func createAPIToken(c *rest.Call, in *APITokenInput) (MadeAPIToken, error) {
	ttl, err := lifetimeOf(c, in.TTL)
	if err != nil {
		return MadeAPIToken{}, err
	}

	user := ""
	if in.User != "" && in.User != c.User.Name && in.User != c.User.ID {
		if err := c.Access.Need(fsm.TokensWrite, ""); err != nil {
			return MadeAPIToken{}, err
		}

		u, ok := c.View.Users.Find(in.User)
		if !ok {
			return MadeAPIToken{}, rest.Unknown("user", "user", in.User)
		}
		user = u.ID
	}

	id := pki.NewID()
	cmd := &command.CreateToken{
		ID:    id,
		Kind:  fsm.APIToken,
		Name:  in.Name,
		User:  user,
		TTL:   ttl,
		Hash:  pki.HashSecret(pki.BearerAPI + deriveSecret(c.API, fsm.APIToken, id)),
		Limit: in.from(c, fsm.Limit{}),
	}
	if len(in.Rights) > 0 {
		cmd.Rights = toRights(in.Rights)
	}

	row, err := rest.ApplyAndGet(c, cmd, "token", tokenTable)
	if err != nil {
		return MadeAPIToken{}, err
	}

	return MadeAPIToken{
		APIToken: showAPIToken(c.API, c.View, row),
		Token:    pki.BearerAPI + deriveSecret(c.API, fsm.APIToken, row.ID),
	}, nil
}
