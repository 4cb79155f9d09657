package loginapi

import (
	"cmp"
	"encoding/hex"
	"math"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"bcm/api/accessapi"
	"bcm/api/model"
	"bcm/api/openapi"
	"bcm/api/problem"
	"bcm/api/ratelimit"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// SessionLife is the lifetime of a session, regardless of activity.
const SessionLife = 12 * time.Hour

// Login has the credentials of a user.
type Login struct {
	Name     string `json:"name"`
	Password string `json:"password"`

	// Code of an authenticator app, or a recovery code, if the user has a second factor
	Code string `json:"code,omitempty"`

	// The password comes from a file, so spaces at its ends may be no part of it. A directory gets it without
	// them, and only once, because it counts wrong attempts
	MayTrim bool `json:"may_trim,omitempty"`
}

// LoginEnd finishes a login that has a ticket.
type LoginEnd struct {
	// From the error second_factor_required, or from the console
	Ticket string `json:"ticket"`

	// Code of an authenticator app, or a recovery code
	Code string `json:"code,omitempty"`

	// The browser's answer to the passkey options of the error
	Passkey map[string]any `json:"passkey,omitempty"`

	// For a ticket from the console: the secret whose SHA-256 was the challenge
	Verifier string `json:"verifier,omitempty"`
}

// LoggedIn is a new session. The response also sets the token as a cookie.
type LoggedIn struct {
	// Session token, for the header Authorization: Bearer
	Token string `json:"token"`

	ExpiresAt time.Time      `json:"expires_at"`
	User      accessapi.User `json:"user"`

	// The session can do nothing until the user has added a second factor
	MustEnrol bool `json:"must_enrol,omitempty"`
}

// LoginMethods says how people can log in, besides with a password.
type LoginMethods struct {
	// Names of the providers of OpenID Connect
	Providers []string `json:"providers"`

	// Addresses of the console
	ConsoleURLs []string `json:"console_urls"`
}

// TicketRequest confirms a login of the command line.
type TicketRequest struct {
	// SHA-256 of the verifier that only the command line has, in hexadecimal
	Challenge string `json:"challenge"`
}

// LoginTicket lets the holder of a verifier log in once.
type LoginTicket struct {
	Ticket string `json:"ticket"`
}

// LoginArea defines the routes with which sessions begin.
func LoginArea() rest.Area {
	next := rest.Param{Name: "next", Kind: "string", Summary: "Page of the console to show after the login"}

	return rest.Area{
		rest.Post("/v1/login", openapi.Anyone, "login", "Log in", rest.HandleJSON(counted(login))),
		rest.Post("/v1/login/finish", openapi.Anyone, "finishLogin",
			"Finish a login with a second factor, or with a ticket from the console",
			rest.HandleJSON(counted(finishLogin))),
		rest.Get("/v1/login/methods", openapi.Anyone, "getLoginMethods", "Get the ways to log in",
			rest.Handle(getLoginMethods)),
		rest.Get("/v1/login/oidc/{provider}", openapi.Anyone, "beginProviderLogin",
			"Send a browser to a provider", rest.Raw("text/html", asPage(beginProviderLogin)), next).Streaming(),
		rest.Get(callbackPath, openapi.Anyone, "finishProviderLogin", "Receive a browser from a provider",
			rest.Raw("text/html", asPage(finishProviderLogin))).Streaming().WithAnyQuery(),
		rest.Post("/v1/login/tickets", fsm.SelfRight, "createLoginTicket",
			"Let a command line log in as you", rest.HandleJSON(createLoginTicket)),
	}
}

// counted counts the results of a way to log in for the metrics.
func counted[I any](h func(*rest.Call, *I) (LoggedIn, error)) func(*rest.Call, *I) (LoggedIn, error) {
	return func(c *rest.Call, in *I) (LoggedIn, error) {
		out, err := h(c, in)
		results := map[fsm.Code]string{"": "ok", fsm.Exhausted: "limited", fsm.Unauthorized: "refused"}
		results[fsm.Denied] = "refused"
		if result, ok := results[fsm.CodeOf(err)]; ok {
			c.Metrics.CountLogin(result)
		}

		return out, err
	}
}

func getLoginMethods(c *rest.Call) (LoginMethods, error) {
	out := LoginMethods{Providers: []string{}, ConsoleURLs: model.List(c.View.Console().URLs)}
	for p := range c.View.Providers.All() {
		if p.Enabled && p.Type() == fsm.OIDCProvider {
			out.Providers = append(out.Providers, p.Name)
		}
	}

	return out, nil
}

// login starts a session. Its error does not reveal whether the name or the password was wrong.
func login(c *rest.Call, in *Login) (LoggedIn, error) {
	passwords := []string{in.Password}
	if in.MayTrim {
		passwords = append(passwords, strings.TrimSpace(in.Password))
	}

	user, err := checkPassword(c, in.Name, passwords...)
	switch {
	case err != nil:
		return LoggedIn{}, err
	case user == nil:
		c.Logger.Info("login refused", "user", in.Name, "from", c.ClientIP())
		return LoggedIn{}, fsm.Errorf(fsm.Unauthorized, "the name or the password is wrong, or the user is disabled")
	}

	switch offer := passwordOffer(c, user, in); {
	case len(c.View.LoginOf(user.ID).Factors) == 0:
		recordAttempt(c, user.Name, true)
		return beginPasswordSession(c, user, &command.CreateSession{Checked: c.View.Index}, offer)
	case in.Code != "":
		return finishWithFactor(c, user, ticket{Index: c.View.Index, Offer: offer}, &LoginEnd{Code: in.Code})
	default: // a success would end the delay, so it is recorded after the factor
		return LoggedIn{}, askForFactor(c, user, offer)
	}
}

// mayAttempt returns an error if a client has to wait before it tries an account again.
func mayAttempt(c *rest.Call, account string) error {
	wait := c.Cluster.TryLogin(c.Context(), account, ratelimit.Network(c.ClientIP()))
	if wait <= 0 {
		return nil
	}

	c.SetHeader("Retry-After", strconv.Itoa(int(math.Ceil(wait.Seconds()))))

	return fsm.Errorf(fsm.Exhausted, "too many login attempts; wait %v", max(wait.Round(time.Second), time.Second))
}

func recordAttempt(c *rest.Call, account string, ok bool) {
	c.Cluster.RecordLogin(c.Context(), account, ratelimit.Network(c.ClientIP()), ok)
}

// checkPassword returns the user if the name and a password are correct, or else nil. It limits the number of
// attempts, and records those that fail. Local users never wait for a directory.
func checkPassword(c *rest.Call, name string, passwords ...string) (user *fsm.User, err error) {
	if err := mayAttempt(c, name); err != nil {
		return nil, err
	}

	if len(passwords[0]) <= rest.MaxPassword && len(name) <= rest.MaxPassword {
		if err := catchUp(c); err != nil {
			return nil, err
		}

		known, _ := c.View.Users.Named(name)
		for _, password := range passwords {
			if user == nil && err == nil {
				user, err = checkLocalPassword(c, known, password)
			}
		}

		if err == nil && (known == nil || known.Provider != "") {
			user, err = checkInDirectories(c, known, name, passwords[len(passwords)-1])
		}
	}

	if err == nil && user == nil || fsm.CodeOf(err) == fsm.Denied {
		recordAttempt(c, name, false)
	}

	return user, err
}

// dummyPasswordHash is a password hash for checking logins of unknown users, so that they take as
// long as those of known users.
var dummyPasswordHash = sync.OnceValue(func() string { return pki.HashPassword(pki.NewBearer("")) })

// checkLocalPassword returns the user, who may be nil, if the password is theirs.
func checkLocalPassword(c *rest.Call, user *fsm.User, password string) (*fsm.User, error) {
	hash, hasPassword := dummyPasswordHash(), user != nil && user.Password != ""
	if hasPassword {
		hash = user.Password
	}

	var matches bool
	var checkErr error
	err := c.Limits.RunHash(c.Context(), func() { matches, checkErr = pki.CheckPassword(hash, password) })
	err = cmp.Or(err, checkErr)
	if err != nil || !matches || !hasPassword || !user.Enabled {
		return nil, err
	}

	return user, nil
}

// askForFactor returns the error that has the ticket for the second step.
func askForFactor(c *rest.Call, user *fsm.User, offer *command.OfferPassword) error {
	options, ceremony, err := beginPasskeyLogin(c, user)
	if err != nil {
		return err
	}

	ask := &problem.SecondFactor{
		Ticket: ticket{
			Purpose: forFactor,
			User:    user.ID,
			Secret:  ceremony,
			Offer:   offer,
		}.seal(c),
		Passkey: options,
	}

	return ask.Ask("the password is right; now give the code of an authenticator app, a passkey or a recovery code")
}

func finishLogin(c *rest.Call, in *LoginEnd) (LoggedIn, error) {
	t, err := openTicket(c, in.Ticket)
	if err != nil {
		return LoggedIn{}, err
	}

	user, isUser := c.View.Users.Get(t.User)
	confirming, confirmed := c.View.Tokens.Get(t.Session)

	switch {
	case isUser && t.Purpose == forFactor:
		if err := mayAttempt(c, user.Name); err != nil {
			return LoggedIn{}, err
		}
		return finishWithFactor(c, user, t, in)
	case !isUser || t.Purpose != forBrowser || !confirmed:
		return LoggedIn{}, fsm.Errorf(fsm.Unauthorized, "the ticket is not good for a login any more; begin again")
	case !pki.EqualHash(t.Secret, pki.HashSecret(in.Verifier)):
		return LoggedIn{}, fsm.Errorf(fsm.Unauthorized, "the ticket belongs to another login; open the newest address")
	}

	return beginSession(c, user, &command.CreateSession{
		Method:   fsm.ByBrowser,
		NoFactor: confirming.NoFactor,
		Ticket:   t.Index,
		TTL:      max(confirming.ExpiresAt.Time().Sub(c.Now()), time.Millisecond), // or sessions could go on for ever
	})
}

func finishWithFactor(c *rest.Call, user *fsm.User, t ticket, in *LoginEnd) (LoggedIn, error) {
	if _, err := c.ApplyAsSystem("login", &command.TryFactor{ID: user.ID}); err != nil {
		return LoggedIn{}, err
	}

	proof, err := checkFactor(c, user, t, in)
	if err != nil {
		recordAttempt(c, user.Name, false)
		return LoggedIn{}, err
	}

	cmd := &command.CreateSession{Checked: t.Index, Ticket: t.Index, Proof: proof}
	out, err := beginPasswordSession(c, user, cmd, t.Offer)
	recordAttempt(c, user.Name, err == nil)

	return out, err
}

func createLoginTicket(c *rest.Call, in *TicketRequest) (LoginTicket, error) {
	challenge, err := hex.DecodeString(in.Challenge)
	switch {
	case c.Token.Kind != fsm.Session:
		return LoginTicket{}, fsm.Errorf(fsm.Denied, "an API token can't begin a session; log in for that")
	case err != nil || len(challenge) != len(pki.HashSecret("")):
		return LoginTicket{}, rest.Invalid("challenge", "is damaged; copy the whole address from the command line")
	}

	err = catchUp(c)

	return LoginTicket{ticket{
		Purpose: forBrowser,
		User:    c.User.ID,
		Session: c.Token.ID,
		Secret:  challenge,
	}.seal(c)}, err
}

// beginSession completes and applies the command for a new session.
func beginSession(c *rest.Call, user *fsm.User, cmd *command.CreateSession) (LoggedIn, error) {
	token := pki.NewBearer(pki.BearerSession)
	cmd.ID, cmd.Hash = pki.NewID(), pki.HashSecret(token)
	cmd.User, cmd.From = user.ID, c.ClientIP()
	cmd.TTL = min(cmp.Or(cmd.TTL, SessionLife), SessionLife)

	result, err := c.ApplyAsSystem("login", cmd)
	if err != nil {
		return LoggedIn{}, err
	}

	session, err := rest.ChangedObject(c.View.Tokens, "session", result.ID)
	if err != nil {
		return LoggedIn{}, err
	}

	setCookie(c, rest.CookieName, token, cmd.TTL, http.SameSiteStrictMode)
	c.NameManagers()

	return LoggedIn{
		Token:     token,
		ExpiresAt: session.ExpiresAt.Time(),
		User:      accessapi.ShowSelf(c.View, user),
		MustEnrol: c.View.MustEnrol(user, session),
	}, nil
}

// setCookie sets a cookie, or with a negative life, deletes it.
func setCookie(c *rest.Call, name, value string, life time.Duration, site http.SameSite) {
	http.SetCookie(c.Writer, &http.Cookie{
		Name:     name,
		Value:    value,
		Path:     "/",
		MaxAge:   int(life.Seconds()),
		Secure:   true,
		HttpOnly: true,
		SameSite: site,
	})
}
