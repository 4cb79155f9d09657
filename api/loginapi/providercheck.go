package loginapi

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/identity"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// ProviderTestInput says what else to check.
type ProviderTestInput struct {
	// Name of a user to check; no password is tried
	User string `json:"user,omitempty"`
}

// ProviderTest is the result of checking a provider from one manager.
type ProviderTest struct {
	Manager string          `json:"manager"`
	OK      bool            `json:"ok"`
	Checks  []ProviderCheck `json:"checks"`
}

// ProviderCheck is one finding about a provider.
type ProviderCheck struct {
	OK   bool   `json:"ok"`
	Text string `json:"text"`
}

// add records that something works, or why it doesn't. It reports which.
func (t *ProviderTest) add(err error, format string, args ...any) bool {
	check := ProviderCheck{true, fmt.Sprintf(format, args...)}
	if err != nil {
		check, t.OK = ProviderCheck{false, err.Error()}, false
	}

	t.Checks = append(t.Checks, check)

	return check.OK
}

func testProvider(c *rest.Call, in *ProviderTestInput) (ProviderTest, error) {
	p, err := findProvider(c)
	if err != nil {
		return ProviderTest{}, err
	}

	t, shown := ProviderTest{Manager: c.Name, OK: true}, showProvider(c.API, c.View, p)
	if p.Type() == fsm.DirectoryProvider {
		t.checkDirectory(c, p, shown.Mappings, in.User)
	} else {
		t.checkOIDC(c, p, shown.RedirectURIs)
		t.checkLogins(c, p, in.User)
	}

	switch flag := map[bool]string{true: "--claim " + p.Name + "=NAME", false: "--external NAME"}[p.Issuer != ""]; {
	case len(shown.Mappings) == 0:
		t.add(errors.New("none of its groups gives rights, so nobody can log in: bcm group update GROUP "+flag), "")
	case !p.Enabled:
		t.add(errors.New("the provider is disabled, so nobody can log in"), "")
	}

	return t, nil
}

func (t *ProviderTest) checkDirectory(c *rest.Call, p *fsm.Provider, mappings []Mapping, user string) {
	d, err := identity.OpenDirectory(c.Context(), c.View, c.Key, p)
	if err != nil {
		t.add(err, "")
		return
	}
	defer d.Close()

	for _, server := range identity.ServersOf(c.View, p) {
		other, err := identity.OpenServer(c.Context(), c.View, c.Key, p, server)
		if t.add(err, "%s answers over TLS, and accepts the account", server) {
			t.add(other.CheckUsers(), "it finds users by name and by id")
			other.Close()
		}
	}

	for _, m := range mappings {
		t.add(d.CheckGroup(m.From), "the group %q gives %s", m.From, m.Group)
	}

	if user != "" {
		t.checkUser(c, p, d, user)
	}
}

func (t *ProviderTest) checkUser(c *rest.Call, p *fsm.Provider, d *identity.Directory, name string) {
	person, err := d.CheckUser(name)
	if err != nil {
		t.add(err, "")
		return
	}

	t.add(nil, "%s has the id %s, and is in %s", person.Name, person.Subject, fsm.JoinOrNone(person.GroupNames()))

	follow := person.Follow(c.View, p)
	own, exists := c.View.UserBySubject(p.ID, person.Subject)
	other, taken := fsm.FindLookalike(c.View.Users, "", person.Name)

	switch {
	case follow.Suspend != "":
		err = fmt.Errorf("%s can't log in: %s", person.Name, follow.Suspend)
	case exists && !own.Enabled:
		err = fmt.Errorf("%s can't log in: user %s is disabled", person.Name, own.Name)
	case !exists && taken:
		err = fmt.Errorf("%s can't log in: the name belongs to another account; if it is the same person, "+
			"link it: bcm user update %s --provider %s", person.Name, advice.Quote(other), advice.Quote(p.Name))
	}

	t.add(err, "%s gets %s", person.Name, strings.Join(model.GroupNames(c.View, follow.Groups), ", "))
}

func (t *ProviderTest) checkOIDC(c *rest.Call, p *fsm.Provider, redirects []string) {
	var err error
	if len(redirects) == 0 {
		err = errors.New("the provider must know where to return to: bcm settings set --console-url URL")
	}

	t.add(err, "it must allow returning to %s, which only a login shows", strings.Join(redirects, ", "))

	o, err := identity.Discover(c.Context(), c.Key, p)
	if !t.add(err, "%s answers", p.Issuer) {
		return
	}

	t.add(o.CheckClient(c.Context()), "it doesn't refuse the client %q", p.ClientID)

	t.add(o.CheckSignatures(), "it can sign tokens with a public key")
	t.add(o.CheckOfflineAccess(), "logins ask for %s", strings.Join(o.Scopes(), ", "))

	if groups := strings.Join(c.View.GroupsWithFactor(p), ", "); groups != "" {
		text := "logins into %s are refused unless it reports a second factor"
		if slices.Contains(p.Factors, fsm.AnyFactor) {
			text = "bcm doesn't check the second factor that %s requires; the provider must ask for it"
		}

		t.add(nil, text, groups)
	}
}

// checkLogins reports what earlier logins have shown, since a provider of OpenID Connect says nothing without one.
func (t *ProviderTest) checkLogins(c *rest.Call, p *fsm.Provider, name string) {
	users := slices.Collect(c.View.Users.By("provider", p.ID))
	switch {
	case p.Refusal != "":
		t.add(fmt.Errorf("the last login has failed, and counts until one succeeds: %s", p.Refusal), "")
	case len(users) == 0:
		t.add(nil, "nobody has logged in yet; test again afterwards, to check the groups and the refresh token")
	}

	var unchecked []string
	for _, u := range users {
		if len(c.View.LoginOf(u.ID).Refresh) == 0 && identity.HasTokens(c.View, u, c.Now()) {
			unchecked = append(unchecked, u.Name)
		}
	}

	if len(unchecked) > 0 {
		t.add(fmt.Errorf("bcm would not notice if %s left: %w", fsm.JoinOrNone(unchecked), identity.ErrNoRefresh), "")
	} else if p.Error != "" && len(users) > 0 {
		t.add(fmt.Errorf("the last check for leavers has failed; repeat it with bcm provider sync: %s", p.Error), "")
	}

	switch u, ok := c.View.Users.Named(name); {
	case name == "":
	case !ok || u.Provider != p.ID:
		t.add(fmt.Errorf("%s has not logged in yet, and the provider describes a user only then", name), "")
	case !u.IsActive():
		t.add(fmt.Errorf("%s is disabled or suspended; see bcm user show", name), "")
	default:
		t.add(nil, "%s has %s", name, fsm.JoinOrNone(model.GroupNames(c.View, u.Groups)))
	}
}
