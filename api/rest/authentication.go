package rest

import (
	"cmp"
	"net/http"
	"strings"

	"bcm/api/openapi"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// authenticate identifies the user by the token, and checks the user's right to the route.
func (c *Call) authenticate() error {
	if c.Route.Right == openapi.Anyone {
		return nil
	}

	secret, err := requestToken(c.Request)
	if err != nil {
		return err
	}

	view, err := c.API.Cluster.View(c.Context(), fsm.Local())
	if err != nil {
		return err
	}

	hash := pki.HashSecret(secret)
	token, user, err := c.findToken(view, hash)
	if err != nil && c.Limits.AllowLookup(c.ClientIP()) {
		// Another manager may have just made the token, or this one has not caught up since its
		// start. Only the newest state may refuse it.
		fresh, leaderErr := c.LatestView(LookupTimeout)
		if leaderErr != nil {
			return fsm.Errorf(fsm.Unavailable,
				"the token can't be checked, because this manager can't reach the leader; try again")
		}

		view, c.minIndex = fresh, fresh.Index
		token, user, err = c.findToken(view, hash)
	}

	if err != nil {
		return err
	}

	if c.isOld && c.Cluster.IsRevoked(hash) {
		return fsm.Errorf(fsm.Unauthorized, "the session or token has ended; log in again")
	}

	c.markUsed(token)
	c.Token = token
	if c.User, c.Access, err = c.Route.admit(view, token, user); err != nil {
		return err
	}

	c.startWatch()

	return nil
}

// Recheck authenticates the client again in a newer state, and checks the right to the route. A
// request can outlast the session or the right.
func (c *Call) Recheck(v *fsm.View) (*fsm.User, fsm.AccessRights, error) {
	token, user, err := c.findToken(v, c.Token.Hash)
	if err != nil {
		return nil, fsm.AccessRights{}, err
	}

	return c.Route.admit(v, token, user)
}

// admit returns the user as they act on the route, and an error if they may not use it.
func (r Route) admit(v *fsm.View, token *fsm.Token, user *fsm.User) (*fsm.User, fsm.AccessRights, error) {
	acting := user.Acting(token, cmp.Or(r.purpose, r.Right))
	access := v.Access(acting)
	if !r.enrolment && v.MustEnrol(user, token) {
		return acting, access, fsm.Errorf(fsm.Denied, "a group of user %s requires a second factor; "+
			"add one in the console, or with bcm factor add totp", user.Name)
	}

	return acting, access, cmp.Or(access.Need(r.Right, ""), access.Need(cmp.Or(r.purpose, r.Right), ""))
}

// requestToken returns the token from the Authorization header or the cookie.
func requestToken(r *http.Request) (string, error) {
	if h := r.Header.Get("Authorization"); h != "" {
		scheme, secret, _ := strings.Cut(h, " ")
		if !strings.EqualFold(scheme, "Bearer") || secret == "" {
			return "", fsm.Errorf(fsm.Unauthorized, "the Authorization header must read: Bearer TOKEN")
		}
		return strings.TrimSpace(secret), nil
	}

	cookie, err := r.Cookie(CookieName)
	if err == nil && cookie.Value != "" {
		return cookie.Value, nil
	}

	return "", fsm.Errorf(fsm.Unauthorized, "log in first: POST /v1/login, or send Authorization: Bearer TOKEN")
}

// findToken returns the token with a hash, and its user. It returns an error for a session that was
// not used for too long.
func (a *API) findToken(v *fsm.View, hash []byte) (*fsm.Token, *fsm.User, error) {
	now := table.At(a.Now())
	t, u, err := command.Authenticate(v, hash, now)
	if err != nil {
		return nil, nil, err
	}

	if t.Kind == fsm.Session && now.Sub(a.activity.lastUse(t)) >= fsm.SessionIdle {
		return nil, nil, fsm.Errorf(fsm.Unauthorized,
			"the session expired after %.0f minutes without activity; log in again",
			fsm.SessionIdle.Minutes())
	}

	return t, u, nil
}
