package loginapi

import (
	"cmp"
	"errors"
	"fmt"
	"html"
	"net/http"
	"slices"
	"strings"
	"time"

	"bcm/api/identity"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// checkInDirectories returns the user if a directory accepts the name and the password, or else nil. The first
// directory that has the name decides. known is the user with exactly that name, if there is one.
func checkInDirectories(c *rest.Call, known *fsm.User, name, password string) (*fsm.User, error) {
	directories := slices.DeleteFunc(slices.Collect(c.View.Providers.All()), func(p *fsm.Provider) bool {
		return !p.Enabled || p.Type() != fsm.DirectoryProvider || known != nil && known.Provider != p.ID
	})

	rank := func(p *fsm.Provider) int {
		credential, _ := c.View.Credentials.Get(p.Credential)
		return credential.Directory.Rank
	}
	slices.SortStableFunc(directories, func(a, b *fsm.Provider) int { return cmp.Compare(rank(a), rank(b)) })

	for _, p := range directories {
		person, err := checkInDirectory(c, p, name, password)
		switch {
		case errors.Is(err, identity.ErrWrongPassword):
			return nil, nil
		case fsm.CodeOf(err) == fsm.Exhausted:
			return nil, err
		case err != nil: // a later directory must not get a password that is meant for this one
			c.Logger.Warn("a directory can't be asked", "provider", p.Name, "error", err)
			return nil, fsm.Errorf(problem.BadGateway, "the directory %s can't be asked at the moment; "+
				"an administrator sees why with bcm provider test %[1]s", p.Name)
		case !person.Absent:
			return admit(c, p, identity.Grant{Person: person})
		}
	}

	return nil, nil
}

func checkInDirectory(c *rest.Call, p *fsm.Provider, name, password string) (*identity.Person, error) {
	d, err := identity.OpenDirectory(c.Context(), c.View, c.Key, p)
	if err != nil {
		return nil, err
	}
	defer d.Close()

	person, err := d.ByName(name)
	if err != nil || person.Absent {
		return person, err
	}

	// A directory finds one account under many spellings, which must share the limit.
	account := person.Name
	if u, ok := c.View.UserBySubject(p.ID, person.Subject); ok {
		account = u.Name
	}
	if account != name {
		if err := mayAttempt(c, account); err != nil {
			return nil, err
		}
	}

	err = d.CheckPassword(person, password)
	if err == nil && person.Left != "" {
		err = identity.ErrWrongPassword
	}
	if errors.Is(err, identity.ErrWrongPassword) && account != name {
		recordAttempt(c, account, false)
	}

	return person, err
}

// admit creates or updates the user whom a provider has just identified. It returns nil for a disabled one.
func admit(c *rest.Call, p *fsm.Provider, g identity.Grant) (*fsm.User, error) {
	follow := g.Person.Follow(c.View, p)
	if follow.Suspend != "" {
		return nil, fsm.Errorf(fsm.Denied, "provider %s knows %s, but in no group that gives rights here; "+
			"ask an administrator", p.Name, g.Person.Name)
	}

	user, exists := c.View.UserBySubject(p.ID, follow.Subject)
	if !exists || follow.Changes(user) {
		follow.ID = pki.NewID()
		result, err := c.ApplyBy(c.Context(), identity.Author, follow)
		if err != nil {
			return nil, err
		}
		if user, err = rest.ChangedObject(c.View.Users, "user", result.ID); err != nil {
			return nil, err
		}
	}

	if !user.Enabled {
		return nil, nil
	}

	_, err := c.ApplyBy(c.Context(), identity.Author, &command.ConfirmUser{
		ProviderAnswer: follow.ProviderAnswer,
		ID:             user.ID,
		AtLogin:        true,
		Refresh:        g.SealRefresh(c.Key, user.ID),
	})

	return user, err
}

const (
	callbackPath = "/v1/login/callback"

	// attemptCookie has the ticket while the browser is at a provider. It can't be strict, because the browser
	// comes back from another site.
	attemptCookie = "__Host-bcm-login"
)

// asPage shows the error of a handler as a page, because a browser has navigated to it.
func asPage(h func(c *rest.Call) error) func(c *rest.Call) error {
	return func(c *rest.Call) error {
		err := h(c)
		if err == nil {
			return nil
		}

		p := problem.Of(c.Logger, c.Writer.Header().Get(problem.RequestHeader), err)
		c.SetHeader("Content-Type", "text/html; charset=utf-8")
		c.Writer.WriteHeader(p.Status)
		fmt.Fprintf(c.Writer, `<!doctype html><html lang="en"><meta name="color-scheme" content="light dark">`+
			`<title>bcm</title><main><h1>The login has failed</h1><p>%s</p><a href="/login">Log in again</a></main>`,
			html.EscapeString(p.Detail))

		return nil
	}
}

// discover returns an enabled provider of OpenID Connect.
func discover(c *rest.Call, ref string) (*fsm.Provider, *identity.OIDC, error) {
	p, ok := c.View.Providers.Find(ref)
	if !ok || !p.Enabled || p.Type() != fsm.OIDCProvider {
		return nil, nil, fsm.MissingObject("provider", ref)
	}

	o, err := identity.Discover(c.Context(), c.Key, p)

	return p, o, providerError(c, p, err)
}

func providerError(c *rest.Call, p *fsm.Provider, err error) error {
	if err == nil {
		return nil
	}

	c.Logger.Warn("a login at a provider has failed", "provider", p.Name, "error", err)

	return fsm.Errorf(problem.BadGateway, "provider %s: %v", p.Name, err)
}

func beginProviderLogin(c *rest.Call) error {
	if err := catchUp(c); err != nil {
		return err
	}

	origin, urls := "https://"+strings.TrimSuffix(strings.ToLower(c.Request.Host), ":443"), c.View.Console().URLs
	if !slices.Contains(urls, origin) {
		return fsm.Errorf(fsm.Conflict, "providers can't return to %s, because the addresses of the console are %s; "+
			"open one of them, or let an administrator add this one: bcm settings set --console-url",
			origin, fsm.JoinOrNone(urls))
	}

	p, o, err := discover(c, c.PathParam("provider"))
	if err != nil {
		return err
	}

	next := c.Query.Get("next")
	if !isLocalPath(next) {
		next = "/"
	}

	attempt, address := o.Begin(origin + callbackPath)
	t := ticket{
		Purpose:  forProvider,
		Provider: p.ID,
		Attempt:  attempt,
		Next:     next,
	}
	setCookie(c, attemptCookie, t.seal(c), ticketLife, http.SameSiteLaxMode)
	http.Redirect(c.Writer, c.Request, address, http.StatusSeeOther)

	return nil
}

// isLocalPath reports whether browsers stay on this site when they follow an address.
func isLocalPath(address string) bool {
	const maxLength = 1000 // it must fit into a cookie

	return strings.HasPrefix(address, "/") && !strings.HasPrefix(address, "//") && len(address) <= maxLength &&
		!strings.ContainsFunc(address, func(r rune) bool { return r <= ' ' || r == '\\' })
}

func finishProviderLogin(c *rest.Call) error {
	cookie, err := c.Request.Cookie(attemptCookie)
	if err != nil {
		return fsm.Errorf(fsm.Unauthorized, "the login took too long, or the browser has dropped its cookie")
	}

	t, err := openTicket(c, cookie.Value)
	switch {
	case err != nil:
		return err
	case t.Purpose != forProvider || c.Query.Get("state") != t.Attempt.State:
		return fsm.Errorf(fsm.Unauthorized, "this answer belongs to another login, perhaps in another tab")
	case c.Query.Has("error"):
		return fsm.Errorf(fsm.Denied, "the provider has refused: %s %s",
			c.Query.Get("error"), c.Query.Get("error_description"))
	}

	setCookie(c, attemptCookie, "", -time.Second, http.SameSiteLaxMode)
	p, o, err := discover(c, t.Provider)
	if err != nil {
		return err
	}

	grant, err := o.Finish(c.Context(), t.Attempt, c.Query.Get("code"))
	if err != nil {
		return providerError(c, p, err)
	}

	user, err := admit(c, p, grant)
	if err != nil || user == nil {
		return cmp.Or[error](err, fsm.Errorf(fsm.Unauthorized, "the user is disabled"))
	}

	_, err = beginSession(c, user, &command.CreateSession{Method: fsm.ByOIDC, Ticket: t.Index, Checked: c.View.Index})
	if err == nil {
		c.Metrics.CountLogin("ok")
		http.Redirect(c.Writer, c.Request, t.Next, http.StatusSeeOther)
	}

	return err
}
