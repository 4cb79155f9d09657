package loginapi

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/identity"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// directoriesFor returns the directories that may have a name, in the order of their ranks. A known user has only
// one, and so has a name that begins with that of a provider or its domain, as in corp\ada.
func directoriesFor(v *fsm.View, known *fsm.User, name string) []*fsm.Provider {
	all := slices.DeleteFunc(slices.Collect(v.Providers.All()), func(p *fsm.Provider) bool {
		return !p.Enabled || p.Type() != fsm.DirectoryProvider || known != nil && known.Provider != p.ID
	})
	of := func(p *fsm.Provider) fsm.Directory {
		credential, _ := v.Credentials.Get(p.Credential)
		return credential.Directory
	}
	slices.SortStableFunc(all, func(a, b *fsm.Provider) int { return cmp.Compare(of(a).Rank, of(b).Rank) })

	domain, _, hasDomain := strings.Cut(name, `\`)
	named := slices.DeleteFunc(slices.Clone(all), func(p *fsm.Provider) bool {
		return !identity.IsCalled(p, of(p), domain)
	})
	if hasDomain && len(named) > 0 {
		return named
	}

	return all
}

// checkInDirectories returns the user if a directory accepts the name and the password, or else nil. The first
// directory that has the name decides. known is the user with exactly that name, if there is one.
func checkInDirectories(c *rest.Call, known *fsm.User, name, password string) (*fsm.User, error) {
	spelling, _ := fsm.FindLookalike(c.View.Users, "", strings.TrimSpace(name))
	similar, ok := c.View.Users.Named(spelling)
	if ok && known == nil && similar.Provider != "" {
		known = similar
	}

	for _, p := range directoriesFor(c.View, known, name) {
		person, err := checkInDirectory(c, p, name, password)
		switch {
		case errors.Is(err, identity.ErrWrongPassword):
			return nil, nil
		case fsm.CodeOf(err) == fsm.Exhausted:
			return nil, err
		case err != nil: // a later directory must not get a password that is meant for this one
			c.Logger.Warn("a directory can't be asked", "provider", p.Name, "error", err)
			return nil, fsm.Errorf(problem.BadGateway, "the directory %s can't be asked at the moment; "+
				"an administrator sees why with bcm provider test %s", p.Name, advice.Quote(p.Name))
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

	user, exists := c.View.UserBySubject(p.ID, follow.Subject)
	if !exists && follow.Suspend == "" || exists && follow.Changes(user) {
		follow.ID = pki.NewID()
		result, err := c.ApplyBy(c.Context(), identity.Author, follow)
		if err != nil {
			return nil, err
		}
		if user, err = rest.ChangedObject(c.View.Users, "user", result.ID); err != nil {
			return nil, err
		}
	}

	if follow.Suspend != "" {
		return nil, fsm.Errorf(fsm.Denied, "provider %s knows %s, but in no group that gives rights here "+
			"(it has sent: %s); ask an administrator",
			p.Name, g.Person.Name, fsm.Truncate(fsm.JoinOrNone(g.Person.GroupNames()), 500))
	}
	if !user.Enabled {
		return nil, nil
	}

	_, err := c.ApplyBy(c.Context(), identity.Author, &command.ConfirmUser{
		ProviderAnswer: follow.ProviderAnswer,
		ID:             user.ID,
		AtLogin:        true,
		Refresh:        g.SealRefresh(c.Key, user.ID),
		GroupsInInfo:   g.Person.GroupsInInfo,
	})

	return user, err
}
