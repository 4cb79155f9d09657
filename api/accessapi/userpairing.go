package accessapi

import (
	"bcm/api/identity"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/advice"
)

// pairingOf returns how a change pairs the named user with a provider, nil if it doesn't.
func pairingOf(c *rest.Call, name string, in *UserChange) (*command.ProviderPairing, error) {
	subject := fsm.ValueOf(in.Subject)
	switch {
	case in.Provider == nil && subject != "":
		return nil, rest.Invalid("provider", "is needed with a subject")
	case in.Provider == nil:
		return nil, nil
	case *in.Provider == "":
		return &command.ProviderPairing{Subject: subject}, nil
	}

	p, ok := c.View.Providers.Find(*in.Provider)
	switch {
	case !ok:
		return nil, rest.Unknown("provider", "provider", *in.Provider)
	case subject != "":
		return &command.ProviderPairing{Provider: p.ID, Subject: subject}, nil
	case p.Type() == fsm.OIDCProvider:
		return nil, rest.Invalid("subject", "is needed; the refusal of the user's login at %s shows it", p.Name)
	}

	var person *identity.Person
	d, err := identity.OpenDirectory(c.Context(), c.View, c.Key, p)
	if err == nil {
		defer d.Close()
		person, err = d.ByName(name)
	}

	switch {
	case err != nil:
		return nil, fsm.Errorf(problem.BadGateway, "provider %s: %v", p.Name, err)
	case person.Absent:
		return nil, rest.Invalid("subject", "is needed, because %s has no user %q; "+
			"bcm provider test %s --user NAME shows the id of another name", p.Name, name, advice.Quote(p.Name))
	}

	return &command.ProviderPairing{Provider: p.ID, Subject: person.Subject}, nil
}
