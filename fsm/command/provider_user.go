package command

import (
	"cmp"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/table"
)

// ProviderAnswer says which state a question to a provider was based on.
type ProviderAnswer struct {
	Provider string `cbor:"provider"` // id
	ReadAt   uint64 `cbor:"read_at"`  // the index of that state
}

// check returns an error if the provider or the groups have changed since.
func (a ProviderAnswer) check(tx *fsm.Tx) error {
	p, ok := tx.Providers.Get(a.Provider)
	if !ok || !p.Enabled || max(p.ChangedIndex, tx.Groups.LastIndex()) > a.ReadAt {
		return fsm.Errorf(fsm.Conflict, "the provider or a group has just changed; try again")
	}

	return nil
}

// FollowProvider creates or changes a user as their provider describes them.
type FollowProvider struct {
	ProviderAnswer `cbor:"answer"`

	ID       string   `cbor:"id"` // for a new user
	Subject  string   `cbor:"subject"`
	Name     string   `cbor:"name,omitempty"` // for a new user
	FullName string   `cbor:"full_name,omitempty"`
	Email    string   `cbor:"email,omitempty"`
	Groups   []string `cbor:"groups,omitempty"`  // ids, sorted
	Suspend  string   `cbor:"suspend,omitempty"` // why the user has left; then the rest stays as it is
}

// maxUserText bounds the texts of a user.
const maxUserText = 255

// Changes reports whether the command would change a user.
func (c *FollowProvider) Changes(u *fsm.User) bool {
	if c.Suspend != "" {
		return u.Suspended == nil
	}

	return u.Suspended != nil || !slices.Equal(u.Groups, c.Groups) ||
		u.FullName != fsm.Truncate(c.FullName, maxUserText) || u.Email != fsm.Truncate(c.Email, maxUserText)
}

// Apply never takes over another account of the same name, and never enables a user.
func (c *FollowProvider) Apply(tx *fsm.Tx) (string, error) {
	if err := c.check(tx); err != nil {
		return "", err
	}

	old, exists := tx.UserBySubject(c.Provider, c.Subject)
	switch {
	case !exists:
		return c.create(tx)
	case tx.LoginOf(old.ID).LoginIndex > c.ReadAt:
		return old.ID, nil // the answer at that login is newer
	}

	u := *old
	if c.Suspend != "" {
		u.Suspended = cmp.Or(old.Suspended, &fsm.Suspension{At: tx.At, Reason: c.Suspend})
		tx.Detail = "suspended: " + c.Suspend
	} else {
		c.describe(tx, &u)
	}

	recordAccountChange(tx, old, &u)
	fsm.Put(tx, tx.Users, &u)

	switch {
	case u.Suspended != nil:
		endSessions(tx, u.ID, "")
		revokeJoinTokens(tx, u.ID)
	case hasLeftForGood(tx, old):
		revokeTokens(tx, tx.Tokens.By("user", u.ID), isUsable)
	case !slices.Equal(old.Groups, u.Groups):
		endSessions(tx, u.ID, "")
	}

	return u.ID, nil
}

// hasLeftForGood reports whether a user has been suspended for so long that a return revives no token.
func hasLeftForGood(tx *fsm.Tx, u *fsm.User) bool {
	return u.Suspended != nil && tx.At.Sub(u.Suspended.At) > fsm.MaxSuspended
}

// describe gives a user what the provider says.
func (c *FollowProvider) describe(tx *fsm.Tx, u *fsm.User) {
	var names []string
	u.Groups = []string{}
	for _, id := range c.Groups {
		if g, ok := tx.Groups.Get(id); ok {
			u.Groups, names = append(u.Groups, id), append(names, g.Name)
		}
	}

	u.FullName, u.Email = fsm.Truncate(c.FullName, maxUserText), fsm.Truncate(c.Email, maxUserText)
	u.Suspended = nil
	tx.Detail = "groups: " + fsm.JoinOrNone(names)
}

func (c *FollowProvider) create(tx *fsm.Tx) (string, error) {
	if c.Suspend != "" || c.Subject == "" || len(c.Groups) == 0 {
		return "", fsm.MissingObject("user", c.Name)
	}

	provider := fsm.NameOf(tx.Tombstones, tx.Providers, c.Provider)
	if cmp.Or(fsm.CheckName(c.Name), fsm.CheckUnambiguous(c.Name)) != nil {
		return "", fsm.Errorf(fsm.Denied, "%q can't be the name of a user; an administrator can create a user with "+
			"another name, and link it: bcm user update USER --provider %s --subject %s", c.Name,
			advice.Quote(provider), advice.Quote(c.Subject))
	}

	if other, taken := fsm.FindLookalike(tx.Users, c.ID, c.Name); taken {
		return "", fsm.Errorf(fsm.Denied, "the name %s belongs to another account; if it is the same person, "+
			"an administrator can link it: bcm user update %s --provider %s --subject %s",
			other, advice.Quote(other), advice.Quote(provider), advice.Quote(c.Subject))
	}
	if err := fsm.CheckNewID(tx.Users, "user", c.ID); err != nil {
		return "", err
	}

	u := &fsm.User{
		ID:       c.ID,
		Name:     c.Name,
		Enabled:  true,
		Origin:   fsm.OriginCluster,
		Provider: c.Provider,
		Subject:  c.Subject,
	}
	c.describe(tx, u)
	fsm.Put(tx, tx.Users, u)

	return u.ID, nil
}

// ConfirmUser records that a provider still knows a user.
type ConfirmUser struct {
	ProviderAnswer `cbor:"answer"`

	ID      string `cbor:"id"`
	AtLogin bool   `cbor:"at_login,omitempty"`
	Refresh []byte `cbor:"refresh,omitempty"` // a new refresh token, sealed

	GroupsInInfo bool               `cbor:"groups_in_info,omitempty" since:"14"`
	Failure      fsm.RefreshFailure `cbor:"failure,omitempty" since:"14"` // is recorded instead of a confirmation
}

// Apply accepts a new refresh token even if the provider has changed, because the old one is used up.
func (c *ConfirmUser) Apply(tx *fsm.Tx) (string, error) {
	u, ok := tx.Users.Get(c.ID)
	if !ok || u.Provider != c.Provider {
		return "", fsm.MissingObject("user", c.ID)
	}

	l := tx.LoginOf(u.ID)
	switch {
	case c.AtLogin:
		if err := c.check(tx); err != nil {
			return "", err
		}
		l.LoginIndex, l.Refresh = tx.Index, c.Refresh
		l.GroupsInInfo, l.RefreshFailure = c.GroupsInInfo, ""
	case l.LoginIndex <= c.ReadAt:
		if l.RefreshFailure = c.Failure; len(c.Refresh) > 0 {
			l.Refresh = c.Refresh
		}
	}

	if c.Failure == "" {
		l.ConfirmedAt = tx.At
	}
	fsm.Put(tx, tx.Logins, &l)

	return u.ID, nil
}

// checkProviderUser returns an error if the provider doesn't vouch for the use of a token.
func checkProviderUser(v *fsm.View, u *fsm.User, t *fsm.Token, now table.Time) error {
	p, ok := v.Providers.Get(u.Provider)
	account, isDirectory := v.Credentials.Get(fsm.ValueOf(p).Credential)
	switch confirmed := v.LoginOf(u.ID).ConfirmedAt; {
	case !ok || !p.Enabled || isDirectory && !account.Enabled:
		return fsm.Errorf(fsm.Unauthorized, "the provider of user %s is disabled", u.Name)
	case now.Sub(confirmed) > fsm.MaxUnconfirmed:
		return fsm.Errorf(fsm.Unauthorized, "the provider of user %s has not confirmed them since %s; "+
			"their tokens work again after their next login", u.Name, confirmed)
	case t.NoFactor && v.NeedsFactor(u):
		return fsm.Errorf(fsm.Unauthorized, "a group of user %s now requires a second factor; log in with one", u.Name)
	}

	return nil
}

// dropUnmappedMembers takes a group from the users whose provider no longer gives it to anybody.
func dropUnmappedMembers(tx *fsm.Tx, g *fsm.Group) {
	for _, old := range slices.Collect(tx.Users.By("group", g.ID)) {
		p, ok := tx.Providers.Get(old.Provider)
		if !ok || len(g.MappedBy(p)) > 0 {
			continue
		}

		u := *old
		u.Groups = slices.DeleteFunc(slices.Clone(u.Groups), func(id string) bool { return id == g.ID })
		fsm.Put(tx, tx.Users, &u)
		endSessions(tx, u.ID, "")
	}
}

// ProviderPairing hands an account to a provider, or takes it back.
type ProviderPairing struct {
	Provider string `cbor:"provider,omitempty"` // id; "" makes the account local
	Subject  string `cbor:"subject,omitempty"`
}

// apply changes a copy of a user. The API tokens of a paired user keep working until the provider answers.
func (c *ProviderPairing) apply(tx *fsm.Tx, u *fsm.User) error {
	other, taken := tx.UserBySubject(c.Provider, c.Subject)
	switch {
	case c.Provider == u.Provider && c.Subject == u.Subject:
		return nil
	case c.Provider != "" && !tx.Providers.Has(c.Provider):
		return fsm.UnknownField("provider", "provider", c.Provider)
	case (c.Provider == "") != (c.Subject == "") || len(c.Subject) > maxUserText:
		return fsm.InvalidField("subject", "give a provider, and the id that the user has there")
	case taken:
		return fsm.TakenField("subject", "user %s is linked to that account already", other.Name)
	}

	if hasLeftForGood(tx, u) && !tx.ReplaysBefore(16) {
		revokeTokens(tx, tx.Tokens.By("user", u.ID), isUsable)
	}

	u.Provider = c.Provider
	u.Subject = c.Subject
	u.Suspended = nil
	if c.Provider != "" {
		u.Password = ""
		fsm.Drop(tx, tx.Passwords, u.ID)
	}

	l := tx.LoginOf(u.ID)
	l.ConfirmedAt = tx.At
	l.LoginIndex = tx.Index
	l.Refresh, l.RefreshFailure = nil, ""
	fsm.Put(tx, tx.Logins, &l)

	return nil
}
