package loginapi

import (
	"cmp"
	"time"

	"bcm/api/accessapi"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Session is a login that has not ended.
type Session struct {
	rest.Meta

	// Name of the user
	User string `json:"user"`

	// Network address of the login; empty for a session from an older version
	From string `json:"from"`

	// password, oidc, or browser for a command line that the console has confirmed
	Method string `json:"method"`

	// Last use, to within five minutes
	SeenAt time.Time `json:"seen_at"`

	ExpiresAt time.Time `json:"expires_at"`

	// Whether this request was made with it
	Current bool `json:"current,omitempty"`
}

// SessionNoun defines sessions.
func SessionNoun() rest.Noun[fsm.Token, Session] {
	meta := func(t *fsm.Token) *table.Meta { return &t.Meta }

	return rest.Noun[fsm.Token, Session]{
		Name:        "sessions",
		Right:       fsm.SelfRight,
		OperationID: "listSessions",
		Summary:     "List your sessions, or with the right tokens:read, those of all users",
		Table:       func(v *fsm.View) table.Table[fsm.Token] { return v.Tokens },
		Meta:        meta,
		Show:        showSession,
		ForCaller:   func(c *rest.Call, t *fsm.Token, s *Session) { s.Current = c.Token != nil && c.Token.ID == t.ID },
		DefaultSort: "-created_at",
		Filters:     []listing.Filter[fsm.Token]{accessapi.ByTokenUser()},
		Orders: []listing.Order[fsm.Token]{
			listing.ByComputedText("user", func(v *fsm.View, t *fsm.Token) string { return model.UserName(v, t.User) }),
			listing.ByTime("seen_at", "", (*fsm.Token).LastUse),
			listing.ByCreation("", meta),
		},
		MatchRelated: accessapi.MatchTokenUser,
		Scope: func(c *rest.Call) ([]listing.Condition[fsm.Token], error) {
			now := table.At(c.Now())
			isOpen := listing.Filter[fsm.Token]{Has: func(t *fsm.Token, _ string) bool {
				return t.ExpiresAt > now && now.Sub(t.LastUse()) < fsm.SessionIdle+fsm.SessionTouchInterval
			}}
			visible, err := accessapi.VisibleTokens(c, fsm.Session)

			return append(visible, listing.FixedCondition(isOpen, "")...), err
		},
		Routes: []rest.Route{
			rest.Delete("/v1/sessions/{session}", fsm.SelfRight, "revokeSession",
				"End one of your sessions, or with the right users:write, that of another user",
				rest.NoContent(func(c *rest.Call) error {
					_, err := c.Apply(&command.EndSession{ID: c.PathParam("session")})
					return err
				})),
		},
	}
}

func showSession(_ *rest.API, v *fsm.View, t *fsm.Token) Session {
	return Session{
		Meta:      rest.MetaOf(&t.Meta),
		User:      model.UserName(v, t.User),
		From:      t.From,
		Method:    string(cmp.Or(t.Method, fsm.ByPassword)),
		SeenAt:    t.LastUse().Time(),
		ExpiresAt: t.ExpiresAt.Time(),
	}
}
