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
)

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
		if c.Metrics.CountLogin("refused"); errors.Is(err, identity.ErrIDToken) {
			recordRefusal(c, p, err.Error())
		}

		return providerError(c, p, err)
	}

	if err = beginProviderSession(c, p, grant, t); err != nil {
		c.Metrics.CountLogin("refused")
		recordAttempt(c, grant.Person.Name+" at "+p.Name, false) // a local namesake must not have to wait
		recordRefusal(c, p, err.Error())

		return err
	}

	c.Metrics.CountLogin("ok")
	recordRefusal(c, p, "")
	http.Redirect(c.Writer, c.Request, t.Next, http.StatusSeeOther)

	return nil
}

func beginProviderSession(c *rest.Call, p *fsm.Provider, grant identity.Grant, t ticket) error {
	user, err := admit(c, p, grant)
	if err != nil || user == nil {
		return cmp.Or[error](err, fsm.Errorf(fsm.Unauthorized, "the user is disabled"))
	}

	cmd := &command.CreateSession{Method: fsm.ByOIDC, Ticket: t.Index, Checked: c.View.Index}
	cmd.NoFactor = !grant.Person.HasFactor(p)
	if cmd.NoFactor && c.View.NeedsFactor(user) {
		return fsm.Errorf(fsm.Denied, "a group of %s requires a second factor, but provider %s reports none "+
			"(amr and acr: %s); use one there, or let an administrator see --factor of bcm provider update",
			user.Name, p.Name, fsm.JoinOrNone(grant.Person.Methods))
	}

	_, err = beginSession(c, user, cmd)
	return err
}

// recordRefusal keeps the result of a login for the test of its provider.
func recordRefusal(c *rest.Call, p *fsm.Provider, why string) {
	if why == p.Refusal {
		return
	}
	if _, err := c.ApplyBy(c.Context(), identity.Author, &command.ReportProvider{ID: p.ID, Refusal: &why}); err != nil {
		c.Logger.Warn("the result of a login was not recorded", "provider", p.Name, "error", err)
	}
}
