package accessapi

import (
	"math"
	"net/http"
	"strconv"
	"sync"
	"time"

	"bcm/api/model"
	"bcm/api/openapi"
	"bcm/api/ratelimit"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// SessionLife is the lifetime of a session, regardless of activity.
const SessionLife = 12 * time.Hour

// Login has the credentials of a user.
type Login struct {
	Name     string `json:"name"`
	Password string `json:"password"`
}

// LoggedIn is a new session. The response also sets the token as a cookie.
type LoggedIn struct {
	// Session token, for the header Authorization: Bearer
	Token string `json:"token"`

	ExpiresAt time.Time `json:"expires_at"`
	User      User      `json:"user"`
}

// Me describes the current user and session.
type Me struct {
	User User `json:"user"`

	// Names of the user's groups
	Groups []string `json:"groups"`

	// Rights of the user; * means all
	Rights []string `json:"rights"`

	Rank int `json:"rank"`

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

// SessionArea defines the routes for login, logout and the user's own account.
func SessionArea() rest.Area {
	return rest.Area{
		rest.Post("/v1/login", openapi.Anyone, "login", "Log in", rest.HandleJSON(login)),
		rest.Post("/v1/logout", fsm.SelfRight, "logout", "Log out", rest.NoContent(logout)),
		rest.Get("/v1/me", fsm.SelfRight, "getMe", "Get the current user and their rights", rest.Handle(getMe)),
		rest.Post("/v1/me/password", fsm.SelfRight, "changePassword",
			"Change your password and end your other sessions", rest.NoContentJSON(changePassword)),
	}
}

// dummyPasswordHash is a password hash for checking logins of unknown users, so that they take as
// long as those of known users.
var dummyPasswordHash = sync.OnceValue(func() string { return pki.HashPassword(pki.NewBearer("")) })

// login starts a session. Its error does not reveal whether the name or the password was wrong.
func login(c *rest.Call, in *Login) (LoggedIn, error) {
	address := c.ClientIP()
	user, err := attemptLogin(c, in)
	switch {
	case fsm.CodeOf(err) == fsm.Exhausted:
		c.Metrics.CountLogin("limited")
		return LoggedIn{}, err
	case err != nil:
		return LoggedIn{}, err
	case user == nil:
		c.Metrics.CountLogin("refused")
		c.Logger.Info("login refused", "user", in.Name, "from", address)
		return LoggedIn{}, wrongLoginError()
	}

	c.Metrics.CountLogin("ok")
	return beginSession(c, user, address)
}

// attemptLogin returns the user if the name and password are correct, or else nil. It limits the
// number of attempts.
func attemptLogin(c *rest.Call, in *Login) (*fsm.User, error) {
	from := ratelimit.Network(c.ClientIP())
	if wait := c.Cluster.TryLogin(c.Context(), in.Name, from); wait > 0 {
		c.SetHeader("Retry-After", strconv.Itoa(int(math.Ceil(wait.Seconds()))))
		return nil, fsm.Errorf(fsm.Exhausted, "too many login attempts; wait %v",
			max(wait.Round(time.Second), time.Second))
	}

	if len(in.Password) > rest.MaxPassword {
		c.Cluster.RecordLogin(c.Context(), in.Name, from, false)
		return nil, nil
	}

	view, err := c.LatestView(rest.CallTimeout)
	if err != nil {
		return nil, err
	}

	user, err := checkCredentials(c, view, in)
	if err != nil {
		return nil, err
	}

	c.Cluster.RecordLogin(c.Context(), in.Name, from, user != nil)
	return user, nil
}

func wrongLoginError() error {
	return fsm.Errorf(fsm.Unauthorized, "the name or the password is wrong, or the user is disabled")
}

// checkCredentials returns the user if the name and password are correct, or else nil.
func checkCredentials(c *rest.Call, view *fsm.View, in *Login) (*fsm.User, error) {
	var user *fsm.User
	hash := dummyPasswordHash()

	for u := range view.Users.By(table.NameIndex, in.Name) {
		user = u
	}

	if user != nil && user.Password != "" {
		hash = user.Password
	}

	var matches bool
	var checkErr error
	check := func() { matches, _, checkErr = pki.CheckPassword(hash, in.Password) }
	if err := c.Limits.RunHash(c.Context(), check); err != nil {
		return nil, err
	}
	if checkErr != nil {
		return nil, checkErr
	}

	mayLogIn := user != nil && user.Password != "" && user.Enabled
	if !mayLogIn || !matches {
		return nil, nil
	}

	return user, nil
}

func beginSession(c *rest.Call, user *fsm.User, address string) (LoggedIn, error) {
	token := pki.NewBearer(pki.BearerSession)
	result, err := c.ApplyAsSystem("login", &command.CreateSession{
		ID:   pki.NewID(),
		User: user.ID,
		Hash: pki.HashSecret(token),
		From: address,
		TTL:  SessionLife,
	})
	if err != nil {
		return LoggedIn{}, err
	}

	session, err := rest.ChangedObject(c.View.Tokens, "session", result.ID)
	if err != nil {
		return LoggedIn{}, err
	}

	setCookie(c, token, int(SessionLife.Seconds()))
	return LoggedIn{
		Token:     token,
		ExpiresAt: session.ExpiresAt.Time(),
		User:      showUser(c.API, c.View, user),
	}, nil
}

func setCookie(c *rest.Call, value string, seconds int) {
	http.SetCookie(c.Writer, &http.Cookie{
		Name:     rest.CookieName,
		Value:    value,
		Path:     "/",
		MaxAge:   seconds,
		Secure:   true,
		HttpOnly: true,
		SameSite: http.SameSiteStrictMode,
	})
}

// logout ends the current session.
func logout(c *rest.Call) error {
	if c.Token.Kind != fsm.Session {
		return fsm.Errorf(fsm.Conflict,
			"an API token has no session to log out of; to revoke the token, use DELETE /v1/api-tokens/%s",
			c.Token.ID)
	}

	setCookie(c, "", -1)
	_, err := c.Apply(&command.EndSession{ID: c.Token.ID})
	return err
}

func getMe(c *rest.Call) (Me, error) {
	return Me{
		User:      showUser(c.API, c.View, c.User),
		Groups:    model.GroupNames(c.View, c.Access.Groups),
		Rights:    rest.Strings(c.Access.Rights),
		Rank:      c.Access.Rank,
		ExpiresAt: model.TimeOrNil(c.Token.ExpiresAt),
		ServedBy:  c.Name,
		Version:   c.Version,
	}, nil
}

// changePassword changes the user's own password and ends all other sessions of the user.
func changePassword(c *rest.Call, in *PasswordChange) error {
	user, err := attemptLogin(c, &Login{Name: c.User.Name, Password: in.Old})
	if err != nil {
		return err
	}
	if user == nil {
		return rest.Invalid("old_password", "is wrong")
	}

	hash, err := hashPassword(c, in.New, c.User.Name)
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
