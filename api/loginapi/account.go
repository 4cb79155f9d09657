package loginapi

import (
	"net/http"
	"time"

	"bcm/api/accessapi"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Me describes the current user and session.
type Me struct {
	User accessapi.User `json:"user"`

	// Names of the user's groups
	Groups []string `json:"groups"`

	// Rights of the user; * means all
	Rights []string `json:"rights"`

	Rank int `json:"rank"`

	// Some of the rights hold only for some clients
	Limited bool `json:"limited,omitempty"`

	// The right backups:restore doesn't include downloads
	NoDownload bool `json:"no_download,omitempty"`

	// The session can do nothing until the user has added a second factor
	MustEnrol bool `json:"must_enrol,omitempty"`

	// Expiry time of the session or API token
	ExpiresAt *time.Time `json:"expires_at"`

	// Name of the manager that answered
	ServedBy string `json:"served_by"`

	// Program version of the manager
	Version string `json:"version"`
}

// PasswordChange changes the user's own password.
type PasswordChange struct {
	Old string `json:"old_password"`

	// At least 12 characters
	New string `json:"new_password"`
}

// AccountArea defines the routes for logout and the user's own account.
func AccountArea() rest.Area {
	return rest.Area{
		rest.Post("/v1/logout", fsm.SelfRight, "logout", "Log out", rest.NoContent(logout)).ForEnrolment(),
		rest.Get("/v1/me", fsm.SelfRight, "getMe", "Get the current user and their rights",
			rest.Handle(getMe)).ForEnrolment(),
		rest.Post("/v1/me/password", fsm.SelfRight, "changePassword",
			"Change your password and end your other sessions", rest.NoContentJSON(changePassword)),
	}
}

// logout ends the current session.
func logout(c *rest.Call) error {
	if c.Token.Kind != fsm.Session {
		return fsm.Errorf(fsm.Conflict,
			"an API token has no session to log out of; to revoke the token, use DELETE /v1/api-tokens/%s",
			c.Token.ID)
	}

	setCookie(c, rest.CookieName, "", -time.Second, http.SameSiteStrictMode)
	_, err := c.Apply(&command.EndSession{ID: c.Token.ID})
	return err
}

func getMe(c *rest.Call) (Me, error) {
	return Me{
		User:      accessapi.ShowSelf(c.View, c.User),
		Groups:    model.GroupNames(c.View, c.Access.Groups),
		Rights:    rest.Strings(c.Access.Rights),
		Rank:      c.Access.Rank,
		ExpiresAt: model.TimeOrNil(c.Token.ExpiresAt),
		ServedBy:  c.Name,
		Version:   c.Version,

		Limited:    c.Access.Scope() != nil,
		NoDownload: c.Access.May(fsm.BackupsRestore) && c.Access.NoDownload,
		MustEnrol:  c.View.MustEnrol(c.User, c.Token),
	}, nil
}

// changePassword changes the user's own password and ends all other sessions of the user.
func changePassword(c *rest.Call, in *PasswordChange) error {
	if c.User.Provider != "" {
		return fsm.Errorf(fsm.Conflict, "user %s comes from a provider; change the password there", c.User.Name)
	}

	user, err := checkPresentPassword(c, in)
	if err != nil {
		return err
	}
	if user == nil {
		return rest.Invalid("old_password", "is wrong")
	}

	recordAttempt(c, user.Name, true)

	hash, err := accessapi.HashPassword(c, in.New, c.User.Name)
	if err != nil {
		return err
	}

	_, err = c.Apply(&command.ChangePassword{
		ID:       c.User.ID,
		Password: hash,
		Session:  c.Token.ID,
		Secret:   c.SealUserPassword(c.User.ID, in.New),
	})

	return err
}

// checkPresentPassword is [checkPassword] for a change, whose first attempt may have set the new password already.
func checkPresentPassword(c *rest.Call, in *PasswordChange) (*fsm.User, error) {
	if c.IsRepeated() {
		user, err := checkPassword(c, c.User.Name, in.New)
		if user != nil || err != nil {
			return user, err
		}
	}

	return checkPassword(c, c.User.Name, in.Old)
}
