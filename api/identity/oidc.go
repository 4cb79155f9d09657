package identity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"bcm/fsm"
	"bcm/pki"
)

const (
	httpTimeout = 10 * time.Second
	maxSkew     = 5 * time.Minute // between the clocks of the provider and a manager
)

// OIDC is a provider of OpenID Connect whose endpoints are known.
type OIDC struct {
	provider   *fsm.Provider
	discovered *oidc.Provider
	config     oauth2.Config
	client     *http.Client
}

// Grant is the result of a login or a refresh.
type Grant struct {
	Person  *Person // nil after a refresh that says nothing about the groups
	Refresh string  // "" if the provider gives no token, or the old one stays
}

// Discover asks a provider for its endpoints. Nothing is kept, so a provider that was down works again at once.
func Discover(ctx context.Context, key pki.Key, p *fsm.Provider) (*OIDC, error) {
	transport := &http.Transport{
		Proxy:             http.ProxyFromEnvironment,
		TLSClientConfig:   tlsConfig(p),
		DisableKeepAlives: true,
	}
	o := &OIDC{provider: p, client: &http.Client{Transport: transport, Timeout: httpTimeout}}

	var err error
	if o.discovered, err = oidc.NewProvider(o.with(ctx), p.Issuer); err != nil {
		return nil, explainTLS(fmt.Errorf("reading the configuration of %s: %s", p.Issuer,
			fsm.Truncate(err.Error(), 300))) // it may quote a whole web page
	}

	var offered struct {
		Scopes      []string `json:"scopes_supported"`
		AuthMethods []string `json:"token_endpoint_auth_methods_supported"`
	}
	if err := o.discovered.Claims(&offered); err != nil {
		return nil, err
	}

	o.config = oauth2.Config{ClientID: p.ClientID, Endpoint: o.discovered.Endpoint(), Scopes: p.Scopes}
	if len(p.Scopes) == 0 {
		o.config.Scopes = slices.DeleteFunc([]string{"profile", "email", "groups", oidc.ScopeOfflineAccess},
			func(scope string) bool { return len(offered.Scopes) > 0 && !slices.Contains(offered.Scopes, scope) })
	}
	if !slices.Contains(o.config.Scopes, oidc.ScopeOpenID) {
		o.config.Scopes = append([]string{oidc.ScopeOpenID}, o.config.Scopes...)
	}

	// The library would try both ways to send the secret, and hide the first error.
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
	isEntra := strings.Contains(o.provider.Issuer, ".microsoftonline.")
	if slices.Contains(config.Scopes, oidc.ScopeOfflineAccess) && !isEntra {
		options = append(options, oauth2.SetAuthURLParam("prompt", "consent"))
	}

	return a, config.AuthCodeURL(a.State, options...)
}

// Finish redeems the code of a login.
func (o *OIDC) Finish(ctx context.Context, a Attempt, code string) (Grant, error) {
	config := o.config
	config.RedirectURL = a.Redirect

	token, err := config.Exchange(o.with(ctx), code, oauth2.VerifierOption(a.Verifier))
	if err != nil {
		return Grant{}, o.explain(err)
	}

	id, err := o.verify(ctx, token)
	switch {
	case err != nil:
		return Grant{}, err
	case id == nil || id.Nonce != a.Nonce:
		return Grant{}, errors.New("it has sent no ID token for this login")
	}

	person, _, err := o.describe(ctx, token, id, id.Subject)

	return Grant{person, token.RefreshToken}, err
}

// Refresh asks whether a user still exists. The result has the next refresh token even with an error, because
// the old one may be used up.
func (o *OIDC) Refresh(ctx context.Context, subject, refresh string) (g Grant, err error) {
	token, err := o.config.TokenSource(o.with(ctx), &oauth2.Token{RefreshToken: refresh}).Token()
	if errorCode(err) == "invalid_grant" {
		return Grant{Person: &Person{Subject: subject, Left: "the provider has ended their login"}}, nil
	}
	if err != nil {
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
	if informed {
		g.Person = person
	}

	return g, err
}

// CheckClient returns an error if the provider refuses the id or the secret of bcm.
func (o *OIDC) CheckClient(ctx context.Context) error {
	_, err := o.config.TokenSource(o.with(ctx), &oauth2.Token{RefreshToken: "test-of-the-client"}).Token()
	if err == nil || slices.Contains([]string{"invalid_grant", "invalid_request"}, errorCode(err)) {
		return nil // only the token is wrong
	}

	return o.explain(err)
}

func errorCode(err error) string {
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		return refusal.ErrorCode
	}
	return ""
}

func (o *OIDC) explain(err error) error {
	if errorCode(err) == "invalid_client" {
		return fmt.Errorf("it refuses the client %q or its secret, which may have expired; set a new one: "+
			"bcm provider update %s --secret", o.provider.ClientID, o.provider.Name)
	}

	return explainTLS(errors.New(fsm.Truncate(err.Error(), 300)))
}

// verify returns the ID token of an answer, nil if it has none.
func (o *OIDC) verify(ctx context.Context, token *oauth2.Token) (*oidc.IDToken, error) {
	raw, _ := token.Extra("id_token").(string)
	if raw == "" {
		return nil, nil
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

// describe reads the claims of the ID token, which may be nil, and fills gaps from the user's information.
// informed says whether the provider has described the user at all.
func (o *OIDC) describe(
	ctx context.Context,
	token *oauth2.Token,
	id *oidc.IDToken,
	subject string,
) (p *Person, informed bool, err error) {
	claims, groupsClaim := map[string]any{}, cmp.Or(o.provider.GroupsClaim, "groups")
	nameClaim := cmp.Or(o.provider.NameField, "preferred_username")

	if id != nil {
		err := id.Claims(&claims)
		if err != nil || id.Subject != subject {
			return nil, false, cmp.Or(err, errors.New("it has sent the ID token of another user"))
		}
	}

	if claimAt(claims, "_claim_names."+groupsClaim) != nil || claims["hasgroups"] == true {
		return nil, false, errors.New("the user is in too many groups, so the provider has left them out; " +
			"let it send only the groups that are assigned to bcm, or use application roles")
	}

	essential := claimAt(claims, groupsClaim) == nil || claimAt(claims, nameClaim) == nil
	if o.discovered.UserInfoEndpoint() != "" && (essential || claims["name"] == nil || claims["email"] == nil) {
		more, err := o.userInfo(ctx, token, subject)
		if err != nil && essential {
			return nil, false, err
		}

		maps.Copy(more, claims)
		claims = more
	}

	text := func(name string) string {
		value, _ := claimAt(claims, name).(string)
		return value
	}

	p = &Person{
		Subject:  subject,
		Name:     cmp.Or(text(nameClaim), text("email")),
		FullName: text("name"),
		Email:    text("email"),
	}
	groups, isList := claimAt(claims, groupsClaim).([]any)
	if !isList && text(groupsClaim) != "" {
		groups = []any{text(groupsClaim)}
	}

	for _, g := range groups {
		p.Groups = append(p.Groups, Group{Name: fmt.Sprint(g)})
	}

	return p, len(claims) > 0, nil
}

// userInfo returns the claims of a user; never nil.
func (o *OIDC) userInfo(ctx context.Context, token *oauth2.Token, subject string) (map[string]any, error) {
	claims := map[string]any{}
	info, err := o.discovered.UserInfo(o.with(ctx), oauth2.StaticTokenSource(token))

	switch {
	case err != nil:
		return claims, fmt.Errorf("reading the user's information: %w", o.explain(err))
	case info.Subject != subject:
		return claims, errors.New("it has sent the information of another user")
	}

	err = info.Claims(&claims)

	return claims, err
}

// claimAt returns a claim by its name, or by a path such as realm_access.roles.
func claimAt(claims map[string]any, name string) any {
	first, rest, isPath := strings.Cut(name, ".")
	below, _ := claims[first].(map[string]any)
	if claims[name] == nil && isPath {
		return claimAt(below, rest)
	}

	return claims[name]
}
