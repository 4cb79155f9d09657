package identity

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"bcm/fsm"
	"bcm/internal/dial"
	"bcm/pki"
)

const (
	httpTimeout      = 30 * time.Second // a late answer may have the only valid refresh token
	discoveryTimeout = 10 * time.Second
	maxSkew          = 5 * time.Minute // between the clocks of the provider and a manager
)

// OIDC is a provider of OpenID Connect whose endpoints are known.
type OIDC struct {
	provider   *fsm.Provider
	discovered *oidc.Provider
	config     oauth2.Config
	client     *http.Client
	algorithms []string // with which it can sign
}

// Grant is the result of a login or a refresh.
type Grant struct {
	Person  *Person
	Refresh string // "" if the provider gives no token, or the old one stays
	Failure fsm.RefreshFailure
}

// Discover asks a provider for its endpoints. Nothing is kept, so a provider that was down works again at once.
func Discover(ctx context.Context, key pki.Key, p *fsm.Provider) (*OIDC, error) {
	transport := &http.Transport{
		DialContext:       dial.Context,
		Proxy:             http.ProxyFromEnvironment,
		TLSClientConfig:   tlsConfig(p),
		DisableKeepAlives: true,
	}
	o := &OIDC{provider: p, client: &http.Client{Transport: transport, Timeout: httpTimeout}}

	ctx, cancel := context.WithTimeout(ctx, discoveryTimeout)
	defer cancel()

	var err error
	if o.discovered, err = oidc.NewProvider(o.with(ctx), p.Issuer); err != nil {
		return nil, explainTLS(fmt.Errorf("reading the configuration of %s: %s", p.Issuer,
			fsm.Truncate(err.Error(), 300))) // it may quote a whole web page
	}

	var offered struct {
		Scopes      []string `json:"scopes_supported"`
		AuthMethods []string `json:"token_endpoint_auth_methods_supported"`
		Algorithms  []string `json:"id_token_signing_alg_values_supported"`
	}
	if err := o.discovered.Claims(&offered); err != nil {
		return nil, err
	}

	o.algorithms = offered.Algorithms
	o.config = oauth2.Config{ClientID: p.ClientID, Endpoint: o.discovered.Endpoint(), Scopes: p.Scopes}
	if len(p.Scopes) == 0 {
		o.config.Scopes = slices.DeleteFunc([]string{"profile", "email", "groups", oidc.ScopeOfflineAccess},
			func(scope string) bool { return len(offered.Scopes) > 0 && !slices.Contains(offered.Scopes, scope) })
	}
	if !slices.Contains(o.config.Scopes, oidc.ScopeOpenID) {
		o.config.Scopes = append([]string{oidc.ScopeOpenID}, o.config.Scopes...)
	}

	// The library would repeat each refused request with the secret in another place, and hide the first error.
	o.config.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	if len(p.Sealed) == 0 {
		return o, nil
	}
	if len(offered.AuthMethods) == 0 || slices.Contains(offered.AuthMethods, "client_secret_basic") {
		o.config.Endpoint.AuthStyle = oauth2.AuthStyleInHeader
	}

	secret, err := pki.Open(key, "provider/"+p.ID, p.Sealed)
	o.config.ClientSecret = string(secret)

	return o, err
}

func (o *OIDC) with(ctx context.Context) context.Context { return oidc.ClientContext(ctx, o.client) }

// Scopes returns the scopes for which logins ask.
func (o *OIDC) Scopes() []string { return o.config.Scopes }

// Attempt has the secrets of one login.
type Attempt struct {
	Redirect string `cbor:"redirect"`
	State    string `cbor:"state"`
	Nonce    string `cbor:"nonce"`
	Verifier string `cbor:"verifier"`
}

// Begin returns a new login, and the address to which the browser must go.
func (o *OIDC) Begin(redirect string) (Attempt, string) {
	a := Attempt{redirect, pki.NewID(), pki.NewID(), oauth2.GenerateVerifier()}
	config := o.config
	config.RedirectURL = redirect

	options := []oauth2.AuthCodeOption{oidc.Nonce(a.Nonce), oauth2.S256ChallengeOption(a.Verifier)}
	// The standard gives a refresh token only with consent. Entra ID doesn't need it, and would ask for an
	// administrator each time.
	if !strings.Contains(o.provider.Issuer, ".microsoftonline.") {
		options = append(options, oauth2.SetAuthURLParam("prompt", "consent"))
	}
	if !slices.Contains(config.Scopes, oidc.ScopeOfflineAccess) {
		options = append(options, oauth2.AccessTypeOffline) // Google has this in place of the scope
	}

	return a, config.AuthCodeURL(a.State, options...)
}

// ErrIDToken says that a provider has accepted a login, but that bcm can't use its answer.
var ErrIDToken = errors.New("its ID token is not accepted")

// Finish redeems the code of a login.
func (o *OIDC) Finish(ctx context.Context, a Attempt, code string) (Grant, error) {
	token, err := o.asClient(func(config oauth2.Config) (*oauth2.Token, error) {
		config.RedirectURL = a.Redirect
		return config.Exchange(o.with(ctx), code, oauth2.VerifierOption(a.Verifier))
	})
	if err != nil {
		return Grant{}, o.explain(err)
	}

	id, err := o.verify(ctx, token)
	switch {
	case err != nil:
		return Grant{}, fmt.Errorf("%w: %w", ErrIDToken, err)
	case id == nil || id.Nonce != a.Nonce:
		return Grant{}, errors.New("it has sent no ID token for this login")
	}

	person, _, err := o.describe(ctx, token, id, id.Subject)

	return Grant{Person: person, Refresh: token.RefreshToken}, err
}

// asClient asks for tokens. A client may be registered for another way to send its secret than the usual one.
func (o *OIDC) asClient(ask func(oauth2.Config) (*oauth2.Token, error)) (*oauth2.Token, error) {
	config := o.config
	token, err := ask(config)
	if errorCode(err) != "invalid_client" || config.Endpoint.AuthStyle == oauth2.AuthStyleInParams {
		return token, err
	}

	config.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	token, second := ask(config)
	if second == nil || errorCode(second) == "invalid_grant" {
		return token, second
	}

	return nil, err
}

func (o *OIDC) redeem(ctx context.Context, refresh string) (*oauth2.Token, error) {
	return o.asClient(func(config oauth2.Config) (*oauth2.Token, error) {
		return config.TokenSource(o.with(ctx), &oauth2.Token{RefreshToken: refresh}).Token()
	})
}

const loginEnded = "the provider has ended their login"

var errNoGroups = errors.New("it names their groups only at a login; " +
	"let it send them in the userinfo, or in an ID token at each refresh")

// Refresh asks whether a user still exists. The result has the next refresh token even with an error, because
// the old one may be used up. groupsInInfo is that of the login.
func (o *OIDC) Refresh(ctx context.Context, subject, refresh string, groupsInInfo bool) (g Grant, err error) {
	token, err := o.redeem(ctx, refresh)
	switch code := errorCode(err); {
	case code == "invalid_grant":
		return Grant{Person: &Person{Subject: subject, Left: loginEnded}, Failure: fsm.RefreshRefused}, nil
	case isAboutToken(code):
		return Grant{Person: &Person{Subject: subject, Left: loginEnded, Absent: true}}, nil
	case err != nil && mayHaveBeenServed(err):
		return Grant{Failure: fsm.RefreshUnanswered}, o.explain(err)
	case err != nil:
		return g, o.explain(err)
	}

	if token.RefreshToken != refresh {
		g.Refresh = token.RefreshToken
	}

	id, err := o.verify(ctx, token)
	if err != nil {
		return g, err
	}

	person, informed, err := o.describe(ctx, token, id, subject)
	if informed || groupsInInfo {
		g.Person = person
	} else if err == nil {
		err = errNoGroups
	}

	return g, err
}

// isAboutToken reports whether an error code blames neither the client nor the provider itself.
func isAboutToken(code string) bool {
	return !slices.Contains([]string{
		"", "invalid_client", "unauthorized_client", "unsupported_grant_type", "invalid_scope",
		"server_error", "temporarily_unavailable", "slow_down",
	}, code)
}

// mayHaveBeenServed reports whether the answer to a request may have been lost.
func mayHaveBeenServed(err error) bool {
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		status := refusal.Response.StatusCode
		return status >= http.StatusInternalServerError && status != http.StatusServiceUnavailable
	}

	failed, ok := errors.AsType[*net.OpError](err)
	return !ok || failed.Op != "dial"
}

// errorCode returns the code with which a provider has refused a request, or "".
func errorCode(err error) string {
	refusal, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok || refusal.Response.StatusCode > http.StatusNotFound {
		return ""
	}

	return refusal.ErrorCode
}

func (o *OIDC) explain(err error) error {
	if errorCode(err) == "invalid_client" {
		return fmt.Errorf("it refuses the client %q or its secret, which may have expired (%s); set a new one: "+
			"bcm provider update %s --secret", o.provider.ClientID, fsm.Truncate(err.Error(), 200),
			advice.Quote(o.provider.Name))
	}

	return explainTLS(errors.New(fsm.Truncate(err.Error(), 300)))
}

// verify returns the ID token of an answer, nil if it has none.
func (o *OIDC) verify(ctx context.Context, token *oauth2.Token) (*oidc.IDToken, error) {
	raw, _ := token.Extra("id_token").(string)
	if raw == "" {
		return nil, nil
	}

	if isSignedWithSecret(raw) {
		return nil, errSharedKey
	}

	config := &oidc.Config{ClientID: o.provider.ClientID, SkipExpiryCheck: true}
	id, err := o.discovered.VerifierContext(o.with(ctx), config).Verify(o.with(ctx), raw)
	if err != nil {
		return nil, err
	}

	now := time.Now()
	if now.Before(id.IssuedAt.Add(-maxSkew)) || now.After(id.Expiry.Add(maxSkew)) {
		stamp := func(t time.Time) string { return t.UTC().Format(time.RFC3339) }
		return nil, fmt.Errorf("its token is valid from %s to %s, but this manager's clock shows %s; set both clocks",
			stamp(id.IssuedAt), stamp(id.Expiry), stamp(now))
	}

	return id, nil
}
