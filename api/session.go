package api

import (
	"context"
	"math"
	"net/http"
	"strconv"
	"sync"
	"time"

	"bcm/api/naming"
	"bcm/api/ratelimit"
	"bcm/cluster/pki"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/accesscmd"
	"bcm/fsm/command/tokencmd"
	"bcm/fsm/table"
)

// sessionLife is the lifetime of a session, regardless of activity.
const sessionLife = 12 * time.Hour

// Login has the credentials of a user.
type Login struct {
	Name     string `json:"name"`
	Password string `json:"password"`
}

// LoggedIn is a new session. The response also sets the token as a cookie.
type LoggedIn struct {
	Token     string    `json:"token" doc:"Session token, for the header Authorization: Bearer"`
	ExpiresAt time.Time `json:"expires_at"`
	User      User      `json:"user"`
}

// Me describes the current user and session.
type Me struct {
	User      User       `json:"user"`
	Groups    []string   `json:"groups" doc:"Names of the user's groups"`
	Rights    []string   `json:"rights" doc:"Rights of the user; * means all"`
	Rank      int        `json:"rank"`
	ExpiresAt *time.Time `json:"expires_at" doc:"When the session or API token expires"`
	ServedBy  string     `json:"served_by" doc:"Name of the manager that answered"`
	Version   string     `json:"version" doc:"Program version of the manager"`
}

// PasswordChange changes the user's own password.
type PasswordChange struct {
	Old string `json:"old_password"`
	New string `json:"new_password" doc:"At least 12 characters"`
}

// sessionArea defines the login, and what users do with their own account.
func sessionArea() area {
	return area{
		post("/v1/login", Anyone, "login", "Log in", take(login)),
		post("/v1/logout", access.Self, "logout", "Log out", do(logout)),
		get("/v1/me", access.Self, "getMe", "Get the current user and their rights", read(me)),
		post("/v1/me/password", access.Self, "changePassword", "Change your password and end your other sessions", doWith(changePassword)),
	}
}

// nobody is a password hash for checking logins of unknown users, so that they take as long as
// those of known users.
var nobody = sync.OnceValue(func() string { return pki.HashPassword(pki.NewBearer("")) })

// login starts a session. Its error does not reveal whether the name or the password was wrong.
func login(c *call, in *Login) (LoggedIn, error) {
	address := c.gin.ClientIP()
	user, err := c.try(in)
	switch {
	case fsm.CodeOf(err) == fsm.Exhausted:
		c.metrics.Login("limited")
		return LoggedIn{}, err
	case err != nil:
		return LoggedIn{}, err
	case user == nil:
		c.metrics.Login("refused")
		c.log.Info("login refused", "user", in.Name, "from", address)
		return LoggedIn{}, wrongLogin()
	}
	c.metrics.Login("ok")
	return c.beginSession(user, address)
}

// try returns the user if the name and password are correct, or else nil. It limits the number
// of attempts.
func (c *call) try(in *Login) (*access.User, error) {
	from := ratelimit.Network(c.gin.ClientIP())
	if wait := c.Cluster.TryLogin(c.ctx(), in.Name, from); wait > 0 {
		c.gin.Header("Retry-After", strconv.Itoa(int(math.Ceil(wait.Seconds()))))
		return nil, fsm.Errorf(fsm.Exhausted, "too many login attempts; wait %v", max(wait.Round(time.Second), time.Second))
	}
	if len(in.Password) > maxPassword {
		c.Cluster.RecordLogin(c.ctx(), in.Name, from, false)
		return nil, nil
	}
	view, err := c.settled(callTimeout)
	if err != nil {
		return nil, err
	}
	user, err := c.prove(view, in)
	if err != nil {
		return nil, err
	}
	c.Cluster.RecordLogin(c.ctx(), in.Name, from, user != nil)
	return user, nil
}

func wrongLogin() error {
	return fsm.Errorf(fsm.Unauthorized, "the name or the password is wrong, or the user is disabled")
}

// prove returns the user if the name and password are correct, or else nil.
func (c *call) prove(view *fsm.View, in *Login) (*access.User, error) {
	var user *access.User
	hash := nobody()
	for u := range view.Users.By(table.NameIndex, in.Name) {
		user = u
	}
	if user != nil && user.Password != "" {
		hash = user.Password
	}
	var right bool
	var bad error
	if err := c.limits.Hash(c.ctx(), func() { right, _, bad = pki.CheckPassword(hash, in.Password) }); err != nil {
		return nil, err
	}
	if bad != nil {
		return nil, bad
	}
	if user == nil || user.Password == "" || !right || !user.Enabled {
		return nil, nil
	}
	return user, nil
}

func (c *call) beginSession(user *access.User, address string) (LoggedIn, error) {
	token := pki.NewBearer(pki.BearerSession)
	result, err := c.applyAs("login", &tokencmd.CreateSession{
		ID: pki.NewID(), User: user.ID, Hash: pki.HashSecret(token), From: address, TTL: sessionLife,
	})
	if err != nil {
		return LoggedIn{}, err
	}
	session, err := made(c.view.Tokens, "session", result.ID)
	if err != nil {
		return LoggedIn{}, err
	}
	c.setCookie(token, int(sessionLife.Seconds()))
	return LoggedIn{Token: token, ExpiresAt: session.ExpiresAt.Time(), User: showUser(c.API, c.view, user)}, nil
}

func (c *call) setCookie(value string, seconds int) {
	http.SetCookie(c.gin.Writer, &http.Cookie{Name: cookieName, Value: value, Path: "/", MaxAge: seconds,
		Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode})
}

// logout ends the current session.
func logout(c *call) error {
	if c.token.Kind != access.Session {
		return fsm.Errorf(fsm.Conflict, "an API token has no session to log out of; to revoke the token, use DELETE /v1/api-tokens/%s", c.token.ID)
	}
	c.setCookie("", -1)
	_, err := c.apply(&tokencmd.EndSession{ID: c.token.ID})
	return err
}

func me(c *call) (Me, error) {
	return Me{User: showUser(c.API, c.view, c.user), Groups: naming.Groups(c.view, c.access.Groups),
		Rights: words(c.access.Rights), Rank: c.access.Rank, ExpiresAt: moment(c.token.ExpiresAt),
		ServedBy: c.Name, Version: c.Version}, nil
}

// changePassword changes the user's own password and ends all other sessions of the user.
func changePassword(c *call, in *PasswordChange) error {
	user, err := c.try(&Login{Name: c.user.Name, Password: in.Old})
	if err != nil {
		return err
	}
	if user == nil {
		return invalid("old_password", "is wrong")
	}
	hash, err := c.hashed(in.New, c.user.Name)
	if err != nil {
		return err
	}
	_, err = c.apply(&accesscmd.ChangePassword{ID: c.user.ID, Password: hash, Session: c.token.ID,
		Secret: c.secret(c.user.ID, in.New)})
	return err
}

// sessionActivity remembers when sessions were last used at this manager. The state is updated only
// every few minutes, and not without a leader; a session in use must not end because of that.
type sessionActivity struct {
	mu   sync.Mutex
	used map[string]used // by session id
}

type used struct {
	at       fsm.Time // last use
	recorded fsm.Time // last use that the state has
}

func newSessionActivity() *sessionActivity { return &sessionActivity{used: make(map[string]used)} }

// last returns when the session was last used, as far as this manager knows.
func (p *sessionActivity) last(t *access.Token) fsm.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(t.LastUse(), p.used[t.ID].at)
}

// use notes that a session is used now. It returns true if the state should be updated.
func (p *sessionActivity) use(t *access.Token, now fsm.Time) (record bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	u, known := p.used[t.ID]
	record = now.Sub(max(t.LastUse(), u.recorded)) >= access.SeeEvery
	u.at = now
	if record {
		u.recorded = now
	}
	p.used[t.ID] = u
	if !known && len(p.used)%256 == 0 {
		for id, u := range p.used {
			if now.Sub(u.at) >= access.SessionIdle {
				delete(p.used, id)
			}
		}
	}
	return record
}

// bearer returns the token with a hash, and its user. It returns an error for a session that was not
// used for too long.
func (a *API) bearer(v *fsm.View, hash []byte) (*access.Token, *access.User, error) {
	now := fsm.At(a.Now())
	t, u, err := tokencmd.Bearer(v, hash, now)
	if err != nil {
		return nil, nil, err
	}
	if t.Kind == access.Session && now.Sub(a.activity.last(t)) >= access.SessionIdle {
		return nil, nil, fsm.Errorf(fsm.Unauthorized, "the session expired after %.0f minutes without activity; log in again",
			access.SessionIdle.Minutes())
	}
	return t, u, nil
}

// markUsed notes that a session is in use. It updates the state in the background.
func (a *API) markUsed(t *access.Token) {
	if t.Kind != access.Session || !a.activity.use(t, fsm.At(a.Now())) {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		if _, err := a.Cluster.Apply(ctx, "system:session", &tokencmd.SeeSession{ID: t.ID}); err != nil {
			a.log.Debug("session activity not recorded", "error", err)
		}
	}()
}
