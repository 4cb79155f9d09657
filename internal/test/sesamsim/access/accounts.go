package access

import (
	"net"
	"net/http"
	"strings"
	"time"

	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

const sessionHeader = "X-SEP-Session"

// Config says who may log in and how.
type Config struct {
	Admin       string        // name of the superuser, who can't lose that rank
	LockAfter   int           // consecutive failed logins that lock an account; 0: never
	SessionTTL  time.Duration // time until an idle session expires
	LocalAccess bool          // requests from this host need no credentials
	Directories []Directory
	Rules       Rules
	Now         func() time.Time
}

// Accounts authenticates users. Sessions don't survive a restart; everything else is in tables.
type Accounts struct {
	Config
	db       *table.DB
	sessions *sessionStore
}

// NewAccounts returns the accounts in db.
func NewAccounts(c Config, db *table.DB) *Accounts {
	return &Accounts{
		Config:   c,
		db:       db,
		sessions: newSessionStore(c.SessionTTL),
	}
}

// Login returns a new session for a user.
func (a *Accounts) Login(name, secret string) (string, error) {
	found, err := a.verify(name, secret)
	if err != nil {
		return "", err
	}
	return a.sessions.open(found, a.Now()), nil
}

// Logout ends the session of a request, if it has one.
func (a *Accounts) Logout(r *http.Request) { a.sessions.close(sessionOf(r)) }

// ExpireSessions ends the sessions of one user, or all if name is empty, and returns their number.
func (a *Accounts) ExpireSessions(name string) int { return a.sessions.expire(name) }

// SessionCount returns the number of sessions.
func (a *Accounts) SessionCount() int { return a.sessions.countLive(a.Now()) }

// HasPassword reports whether a user has a password. It doesn't count as a login.
func (a *Accounts) HasPassword(name, password string) (bool, error) {
	var hash string
	err := a.db.View(a.Now(), func(t *table.Tx) error {
		hash = t.Named("users", name).Text("hash")
		return nil
	})

	return verifyPassword(hash, password), err
}

// sessionOf returns the session header without quotes, as some clients send the quoted string
// from the login response.
func sessionOf(r *http.Request) string {
	return strings.Trim(strings.TrimSpace(r.Header.Get(sessionHeader)), `"`)
}

// verify checks a name and password against the server's own users, then against the
// directories. All failures have the same message, except that a locked account is reported as
// such, like in the console of 5.2.
func (a *Accounts) verify(name, secret string) (session, error) {
	var u table.Row
	if err := a.db.View(a.Now(), func(t *table.Tx) error {
		u = t.Named("users", name)
		return nil
	}); err != nil {
		return session{}, err
	}

	if u == nil {
		if found, ok := a.verifyInDirectories(name, secret); ok {
			return found, nil
		}
		a.sessions.countFailure(name)
		return session{}, apierror.Unauthorized("the user or password is wrong")
	}

	if u.Bool("locked") {
		return session{}, apierror.Unauthorized("the account is locked")
	}
	if !u.Bool("enabled") || !a.sessions.checkPassword(name, secret, u.Text("hash")) {
		return session{}, a.loginFailed(name)
	}

	a.sessions.resetFailures(name)
	return session{
		user:        u.Int("id"),
		userCreated: u.Int("made"),
		name:        name,
	}, nil
}

// loginFailed counts a failed login and locks the account at the limit.
func (a *Accounts) loginFailed(name string) error {
	n := a.sessions.countFailure(name)
	if a.LockAfter == 0 || n < a.LockAfter {
		return apierror.Unauthorized("the user or password is wrong")
	}
	if err := a.Lock(name, true); err != nil {
		return err
	}

	return apierror.Unauthorized("the account is locked")
}

// ResetFailures resets the number of a user's failed logins.
func (a *Accounts) ResetFailures(name string) { a.sessions.resetFailures(name) }

// Lock locks or unlocks an account. Locking ends its sessions.
func (a *Accounts) Lock(name string, locked bool) error {
	if !locked {
		a.sessions.resetFailures(name)
	} else {
		a.sessions.expire(name)
	}

	return a.db.Change(a.Now(), func(t *table.Tx) error {
		r := t.Named("users", name)
		if r == nil {
			return apierror.NotFound("users", name)
		}

		r = r.Clone()
		r["locked"] = locked
		t.Put(t.Schema("users"), r)

		return nil
	})
}

// Identify authenticates a request by session, by Basic credentials or, if local access is
// allowed, by its local address.
func (a *Accounts) Identify(r *http.Request) (Identity, error) {
	var found session
	known := false
	if id := sessionOf(r); id != "" {
		found, known = a.sessions.use(id, a.Now())
	}

	name, secret, ok := r.BasicAuth()
	if ok && !known {
		var err error
		if found, err = a.verify(name, secret); err != nil {
			return Identity{}, err
		}
		known = true
	}

	if !known && a.isLocalAccess(r) {
		return Identity{
			id:   -1,
			Name: "local",
			rank: superuser,
		}, nil
	}

	if !known {
		return Identity{}, apierror.Unauthorized("a session or credentials are required")
	}

	return a.identity(found)
}

// isLocalAccess reports whether the request comes from this host and local access needs no
// credentials.
func (a *Accounts) isLocalAccess(r *http.Request) bool {
	if !a.LocalAccess {
		return false
	}

	host, _, err := net.SplitHostPort(r.RemoteAddr)
	ip := net.ParseIP(host)
	return err == nil && ip != nil && ip.IsLoopback()
}

// identity returns the current state of a session's user. It fails if the user was removed,
// disabled or locked.
func (a *Accounts) identity(found session) (who Identity, err error) {
	err = a.db.View(a.Now(), func(t *table.Tx) error {
		who = Identity{
			id:     found.user,
			Name:   found.name,
			groups: found.groups,
			rules:  a.Rules,
		}

		if found.user >= 0 {
			u := t.ByID("users", found.user)
			sameUser := u != nil && u.Int("made") == found.userCreated
			if !sameUser || !u.Bool("enabled") || u.Bool("locked") {
				return apierror.Unauthorized("the user of this session can no longer log in")
			}

			who.Name, who.groups = u.Text("name"), u.IDs("groups")
		}

		who.rank = a.Rules.rankOf(t, who.groups)
		if found.user >= 0 && who.Name == a.Admin {
			who.rank = superuser // always, whatever its groups are
		}

		return nil
	})

	return who, err
}
