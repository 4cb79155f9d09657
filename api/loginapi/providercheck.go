package loginapi

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bcm/api/identity"
	"bcm/api/model"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
)

// ProviderTestInput says what else to check.
type ProviderTestInput struct {
	// Name of a user to look up in a directory; no password is tried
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

	t.add(nil, "%s answers over TLS, and accepts the account", d.Server)
	t.add(d.CheckUserBase(), "the account can read users")

	for _, m := range mappings {
		found, err := d.HasGroup(m.From)
		if err == nil && !found {
			err = fmt.Errorf("the directory shows no group %q, which would give %s; check the name, "+
				"the base of the credential, and what its account may read", m.From, m.Group)
		}

		t.add(err, "the group %q gives %s", m.From, m.Group)
	}

	if user != "" {
		t.checkUser(c, p, d, user)
	}
}

func (t *ProviderTest) checkUser(c *rest.Call, p *fsm.Provider, d *identity.Directory, name string) {
	person, err := d.ByName(name)
	if err == nil && person.Absent {
		err = fmt.Errorf("the directory shows no user %q", name)
	}
	if err != nil {
		t.add(err, "")
		return
	}

	var theirs []string
	for _, g := range person.Groups {
		theirs = append(theirs, g.Name)
	}

	t.add(nil, "%s has the id %s, and is in %s", person.Name, person.Subject, fsm.JoinOrNone(theirs))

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
			"link it: bcm user update %q --provider %s", person.Name, other, p.Name)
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

	note := ""
	if !slices.Contains(o.Scopes(), "offline_access") {
		note = "; without offline_access there may be no refresh tokens, and leavers would keep their sessions"
	}

	t.add(nil, "logins ask for %s%s", strings.Join(o.Scopes(), ", "), note)
}

// ProviderSyncInput changes how the users of a provider are confirmed.
type ProviderSyncInput struct {
	// Only show what would change
	DryRun bool `json:"dry_run,omitempty"`

	// Suspend the users who seem to have left, however many they are
	Force bool `json:"force,omitempty"`
}

// ProviderSync is the result of confirming the users of a provider.
type ProviderSync struct {
	// Number of users about whom the provider has answered
	Asked int `json:"asked"`

	Changes []ProviderUserChange `json:"changes"`

	// Why some users could not be confirmed; they stay as they are
	Error string `json:"error"`
}

// ProviderUserChange is a user who differs from what their provider says.
type ProviderUserChange struct {
	User string `json:"user"`

	// suspend, resume, update, or hold if too many users seem to have left
	Action string `json:"action"`

	// The reason for a suspension, or else the new groups
	Detail string `json:"detail"`
}

func syncProvider(c *rest.Call, in *ProviderSyncInput) (ProviderSync, error) {
	p, err := findProvider(c)
	switch {
	case err != nil:
		return ProviderSync{}, err
	case !p.Enabled:
		return ProviderSync{}, fsm.Errorf(fsm.Conflict, "provider %s is disabled; enable it first", p.Name)
	case in.Force: // it overrules a safeguard for all of the provider's users
		for u := range c.View.Users.By("provider", p.ID) {
			if theirs := c.View.AccessIfEnabled(u); theirs.Rank > c.Access.Rank {
				return ProviderSync{}, fsm.Errorf(fsm.Denied, "user %s has a higher rank than you", u.Name)
			}
		}
	}

	round := c.Confirmer.Confirm(c.Context(), p.ID, identity.Options(*in))
	if round.Err != nil && round.Asked == 0 {
		return ProviderSync{}, fsm.Errorf(problem.BadGateway, "provider %s: %v; no user was changed", p.Name, round.Err)
	}

	out := ProviderSync{Asked: round.Asked, Changes: []ProviderUserChange{}}
	if round.Err != nil {
		out.Error = round.Err.Error()
	}

	for _, change := range round.Changes {
		action := "update"
		switch {
		case change.Held:
			action = "hold"
		case change.To.Suspend != "":
			action = "suspend"
		case change.User.Suspended != nil:
			action = "resume"
		}

		groups := strings.Join(model.GroupNames(c.View, change.To.Groups), ", ")
		out.Changes = append(out.Changes,
			ProviderUserChange{change.User.Name, action, cmp.Or(change.To.Suspend, groups)})
	}

	return out, nil
}
