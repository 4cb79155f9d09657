package command

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// CreateUser creates a user. Groups are given by id or name.
type CreateUser struct {
	ID       string   `cbor:"id"`
	Name     string   `cbor:"name"`
	FullName string   `cbor:"full_name,omitempty"`
	Email    string   `cbor:"email,omitempty"`
	Groups   []string `cbor:"groups"`
	Disabled bool     `cbor:"disabled,omitempty"`
	Password string   `cbor:"password"`         // hashed
	Secret   []byte   `cbor:"secret,omitempty"` // the password for managed servers, sealed under "secret/ID"

	Servers fsm.Opt[[]AccountChange] `cbor:"servers,omitempty" since:"15"` // absent means all
}

// NewName returns the name of the new user.
func (c *CreateUser) NewName() string { return c.Name }

// Apply refuses more rights than the author has, and queues the password for SEP sesam servers.
func (c *CreateUser) Apply(tx *fsm.Tx) (string, error) {
	if err := fsm.CheckName(c.Name); err != nil {
		return "", err
	}
	if err := fsm.CheckNewID(tx.Users, "user", c.ID); err != nil {
		return "", err
	}
	if err := fsm.CheckNameFree(tx.Users, "user", c.ID, c.Name); err != nil {
		return "", err
	}

	ids, err := groupIDs(tx, c.Groups)
	if err != nil {
		return "", err
	}
	if err := errors.Join(
		fsm.CheckText("full_name", c.FullName, 255),
		fsm.CheckText("email", c.Email, 255),
	); err != nil {
		return "", err
	}

	u := &fsm.User{
		ID:       c.ID,
		Name:     c.Name,
		FullName: c.FullName,
		Email:    c.Email,
		Groups:   ids,
		Enabled:  !c.Disabled,
		Origin:   fsm.OriginCluster,
		Password: c.Password,
	}
	if err := cmp.Or(setServers(tx, u, c.Servers), checkUserRank(tx, u)); err != nil {
		return "", err
	}

	u.Controls = addControls(tx, nil, u.Name)
	fsm.Put(tx, tx.Users, u)
	queuePassword(tx, u.ID, c.Secret)

	return u.ID, nil
}

// groupIDs resolves groups given by id or name.
func groupIDs(tx *fsm.Tx, refs []string) ([]string, error) {
	ids := make([]string, 0, len(refs))
	for _, ref := range refs {
		g, ok := tx.Groups.Find(ref)
		if !ok {
			return nil, fsm.UnknownField("groups", "group", ref)
		}
		ids = append(ids, g.ID)
	}

	return table.SortedSet(ids), nil
}

// UpdateUser changes a user. Absent fields stay as they are.
type UpdateUser struct {
	ID       string            `cbor:"id"`
	IfIndex  uint64            `cbor:"if_index,omitempty"`
	FullName fsm.Opt[string]   `cbor:"full_name,omitempty"`
	Email    fsm.Opt[string]   `cbor:"email,omitempty"`
	Groups   fsm.Opt[[]string] `cbor:"groups,omitempty"`
	Enabled  fsm.Opt[bool]     `cbor:"enabled,omitempty"`
	Password fsm.Opt[string]   `cbor:"password,omitempty"` // hashed
	Secret   []byte            `cbor:"secret,omitempty"`   // as in [CreateUser]

	Pairing *ProviderPairing `cbor:"link,omitempty" since:"11"`

	Servers fsm.Opt[[]AccountChange] `cbor:"servers,omitempty" since:"15"` // applied after Groups

	Name fsm.Opt[string] `cbor:"name,omitempty" since:"16"`
}

// NewName returns the new name, "" when the name stays.
func (c *UpdateUser) NewName() string { return fsm.ValueOf(c.Name) }

// Apply ends the user's sessions when it changes the password or the groups, or disables the user.
func (c *UpdateUser) Apply(tx *fsm.Tx) (string, error) {
	old, err := fsm.FindEditable(tx, tx.Users, "user", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if err := checkUserRank(tx, old); err != nil {
		return "", err
	}

	u := *old
	fsm.SetIfGiven(&u.FullName, c.FullName)
	fsm.SetIfGiven(&u.Email, c.Email)
	fsm.SetIfGiven(&u.Enabled, c.Enabled)
	fsm.SetIfGiven(&u.Password, c.Password)

	if err := errors.Join(
		fsm.CheckText("full_name", u.FullName, 255),
		fsm.CheckText("email", u.Email, 255),
	); err != nil {
		return "", err
	}

	if c.Name != nil && *c.Name != old.Name {
		if err := renameUser(tx, &u, *c.Name); err != nil {
			return "", err
		}
	}

	if err := cmp.Or(c.applyGroups(tx, &u), checkUserRank(tx, &u), c.applyPairing(tx, old, &u)); err != nil {
		return "", err
	}

	if old.IsLocalSuperuser() && !u.IsLocalSuperuser() {
		if err := checkOtherSuperuserExists(tx, old.ID); err != nil {
			return "", err
		}
	}

	recordAccountChange(tx, old, &u)
	fsm.Put(tx, tx.Users, &u)
	if c.Password != nil {
		queuePassword(tx, u.ID, c.Secret)
	}
	if c.Enabled != nil {
		orderEverywhere(tx, fsm.ServerUser, u.ID, fsm.FactEnabled)
		noteUnended(tx, &u, !u.Enabled)
		awaitReads(tx, &u)
	}
	if c.Enabled != nil || c.Groups != nil {
		overruleDrift(tx, fsm.ServerUser, u.Name)
	}
	if c.Password != nil || !slices.Equal(old.Groups, u.Groups) || !u.Enabled || old.Subject != u.Subject {
		endSessions(tx, u.ID, "")
	}
	if old.Enabled && !u.Enabled {
		revokeAllTokens(tx, u.ID)
	}

	tx.Detail = c.describe(old, &u)
	return u.ID, nil
}

// applyGroups sets the groups and the servers of a copy of a user.
func (c *UpdateUser) applyGroups(tx *fsm.Tx, u *fsm.User) (err error) {
	if c.Groups != nil {
		hadServerGroups := len(groupsOnServers(tx, u)) > 0
		if u.Groups, err = groupIDs(tx, *c.Groups); err != nil {
			return err
		}

		// An imported user who gets a group such as Auditors must not lose all that she has on her servers.
		concernsOnlyGrid := !hadServerGroups && len(u.Groups) > 0 && len(groupsOnServers(tx, u)) == 0
		if concernsOnlyGrid && hasIdentities(tx) {
			return setServers(tx, u, c.Servers)
		}

		followUser(tx, u)
	}

	return setServers(tx, u, c.Servers)
}

// applyPairing pairs a copy of a user, and refuses changes that belong to their provider.
func (c *UpdateUser) applyPairing(tx *fsm.Tx, old, u *fsm.User) error {
	if c.Pairing != nil {
		tx.SetObject(tx.Users.Name(), u.ID, u.Name)
		if err := c.Pairing.apply(tx, u); err != nil {
			return err
		}
	}

	switch provider := fsm.NameOf(tx.Tombstones, tx.Providers, u.Provider); {
	case u.Provider != "" && (c.Password != nil || !slices.Equal(old.Groups, u.Groups)):
		return fsm.Errorf(fsm.Conflict, "provider %s has the password and the groups of user %s; change them there",
			provider, u.Name)
	case u.Provider == "" && old.Provider != "" && c.Password == nil:
		return fsm.InvalidField("password", "is needed for a user without a provider")
	}

	return nil
}

// overruleDrift makes the differences of servers in a user or group count as changes of the cluster.
// A person has just said what it may do, even if the cluster wanted the same before.
func overruleDrift(tx *fsm.Tx, kind fsm.RemoteKind, name string) {
	isAboutIt := func(step fsm.Step) bool { return step.Kind == kind && step.Name == name }
	for _, old := range slices.Collect(tx.Servers.All()) {
		if !tx.ReplaysBefore(9) && slices.ContainsFunc(old.Sync.Drift, isAboutIt) {
			s := *old
			s.Sync.Drift = slices.DeleteFunc(slices.Clone(s.Sync.Drift), isAboutIt)
			fsm.Put(tx, tx.Servers, &s)
		}
	}
}

func (c *UpdateUser) describe(old, u *fsm.User) string {
	switch {
	case old.Enabled && !u.Enabled:
		return "disabled"
	case !old.Enabled && u.Enabled:
		return "enabled"
	case c.Password != nil:
		return "password"
	case c.Groups != nil:
		return fmt.Sprintf("groups %v → %v", old.Groups, u.Groups)
	}

	return ""
}

// ChangePassword changes the password of its author. The API has checked the old one.
type ChangePassword struct {
	ID       string `cbor:"id"`
	Password string `cbor:"password"`         // hashed
	Session  string `cbor:"session"`          // session that is not ended
	Secret   []byte `cbor:"secret,omitempty"` // as in [CreateUser]
}

// Apply ends the user's other sessions, and queues the password for SEP sesam servers.
func (c *ChangePassword) Apply(tx *fsm.Tx) (string, error) {
	by := tx.AuthorUser()
	if by == nil || by.ID != c.ID {
		return "", fsm.Errorf(fsm.Denied, "users can only change their own password this way")
	}

	if err := tx.Access(by).NeedWholeAccount("change a password"); err != nil {
		return "", err
	}
	if by.Provider != "" {
		return "", fsm.Errorf(fsm.Conflict, "the password of user %s is that of their provider", by.Name)
	}

	stored, _ := tx.Users.Get(by.ID)
	u := *stored
	u.Password = c.Password
	fsm.Put(tx, tx.Users, &u)
	queuePassword(tx, u.ID, c.Secret)
	endSessions(tx, u.ID, c.Session)
	tx.Detail = "password"

	return u.ID, nil
}

// RemoveUser removes a user with all sessions and tokens.
type RemoveUser struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply refuses the last enabled superuser, and users with more rights than the author.
func (c *RemoveUser) Apply(tx *fsm.Tx) (string, error) {
	u, err := fsm.FindEditable(tx, tx.Users, "user", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if err := checkUserRank(tx, u); err != nil {
		return "", err
	}

	if u.IsLocalSuperuser() {
		if err := checkOtherSuperuserExists(tx, u.ID); err != nil {
			return "", err
		}
	}

	noteUnended(tx, u, true)
	dropUser(tx, u.ID)
	return u.ID, nil
}

func dropUser(tx *fsm.Tx, id string) {
	rememberCreator(tx, id)
	fsm.Drop(tx, tx.Users, id)
	removeFromACLs(tx, id)
	markRemoved(tx, fsm.ServerUser, id)
	fsm.Drop(tx, tx.Passwords, id)
	fsm.Drop(tx, tx.Logins, id)
	revokeJoinTokens(tx, id)

	for _, t := range slices.Collect(tx.Tokens.By("user", id)) {
		fsm.Drop(tx, tx.Tokens, t.ID)
	}
}
