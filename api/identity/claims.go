package identity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"bcm/fsm"
)

// describe reads the claims of the ID token, which may be nil, and fills gaps from the user's information.
// informed says whether the answer has the groups, or an ID token that would have them.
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

	inToken := claimAt(claims, groupsClaim) != nil
	essential := !inToken || claimAt(claims, nameClaim) == nil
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
		Methods:  append(valuesOf(claims["amr"]), valuesOf(claims["acr"])...),

		GroupsInInfo: !inToken,
	}
	groups := claimAt(claims, groupsClaim)
	for _, name := range valuesOf(groups) {
		p.Groups = append(p.Groups, Group{Name: name})
	}

	return p, groups != nil || id != nil, nil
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

// valuesOf returns the values of a claim that is a text, a list, or an object with the values as its keys.
func valuesOf(claim any) (all []string) {
	switch claim := claim.(type) {
	case []any:
		for _, value := range claim {
			all = append(all, fmt.Sprint(value))
		}
	case map[string]any:
		all = slices.Sorted(maps.Keys(claim))
	case string:
		all = append(all, claim)
	}

	return all
}

// Values of the claims amr (RFC 8176) and acr.
var (
	severalFactors = []string{
		"mfa", "hwk", "phr", "phrh", "https://refeds.org/profile/mfa",
		"http://schemas.openid.net/pape/policies/2007/06/multi-factor",
	}
	thingsKnown = []string{"pwd", "pin", "user"}
	thingsOwned = []string{"otp", "sms", "tel", "swk", "sc", "pop"}
)

// HasFactor reports whether a provider of OpenID Connect has seen a second factor at the person's login.
func (p *Person) HasFactor(provider *fsm.Provider) bool {
	used := func(values []string) bool {
		return slices.ContainsFunc(p.Methods, func(m string) bool { return slices.Contains(values, m) })
	}
	if len(provider.Factors) > 0 {
		return slices.Contains(provider.Factors, fsm.AnyFactor) || used(provider.Factors)
	}

	return used(severalFactors) || used(thingsKnown) && used(thingsOwned)
}
