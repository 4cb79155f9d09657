package loginapi

import (
	"cmp"
	"strings"

	"bcm/api/identity"
	"bcm/api/model"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
)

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

	// Names of these users
	Unconfirmed []string `json:"unconfirmed,omitempty"`
}

// ProviderUserChange is a user who differs from what their provider says.
type ProviderUserChange struct {
	User string `json:"user"`

	// suspend, resume, update, or hold if a fault may explain the answer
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
		return ProviderSync{}, fsm.Errorf(problem.BadGateway, "provider %s: %s; no user was changed",
			p.Name, round.Problem())
	}

	out := ProviderSync{Asked: round.Asked, Changes: []ProviderUserChange{}}
	out.Error, out.Unconfirmed = round.Problem(), round.Unconfirmed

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
