package accessapi

import (
	"cmp"
	"slices"
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/preview"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
	"bcm/pki"
)

// User is a person or a program that can log in.
type User struct {
	rest.Meta
	Name     string `json:"name"`
	FullName string `json:"full_name"`
	Email    string `json:"email"`

	// Names of the groups
	Groups []string `json:"groups"`

	Enabled bool `json:"enabled"`

	// Origins of users with this name: cluster, and names of SEP sesam servers
	Origins []string `json:"origins"`

	// in-step, waiting (a managed server lacks the newest password), drift (the user differs on
	// one), unreachable (one can't be read), reserved (the name is that of a server's own account),
	// partial (one doesn't list its users) or standalone (on none)
	Sync string `json:"sync"`

	// The SEP sesam servers on which the user should have an account
	Servers []UserServer `json:"servers"`

	// The user's accounts on SEP sesam servers, and those of namesakes
	Accounts []Account `json:"accounts"`

	// Whether one of the accounts differs
	Differs bool `json:"differs"`

	// Names of managed servers on which the user's present state has not taken effect, or may not have
	Pending []string `json:"pending,omitempty"`

	// Names of managed servers that do not have the newest password yet
	Waiting []string `json:"waiting,omitempty"`

	// Time until which the password is kept for these servers; absent if it must be set again
	Until *time.Time `json:"waiting_until,omitempty"`

	// Name of the provider that has the password and the groups; absent for a local user
	Provider string `json:"provider,omitempty"`

	// The user's lasting id at the provider
	Subject string `json:"subject,omitempty"`

	// Why the user has lost their access at the provider; absent if they haven't
	Suspended string `json:"suspended,omitempty"`

	// When the provider last knew the user, to within a day
	ConfirmedAt *time.Time `json:"confirmed_at,omitempty"`

	// Number of second factors
	Factors int `json:"factors,omitempty"`

	// Names of the other users for whom this one has created API tokens that still work
	LentTo []string `json:"tokens_for,omitempty"`

	// Those tokens; only in the answer for one user
	LentTokens []LentToken `json:"created_tokens,omitempty"`

	// After a change that may give access: its effects on SEP sesam servers, gains first
	People []preview.AccessChange `json:"people,omitempty"`

	rest.Origin
}

// LentToken is a working API token that one user has created for another.
type LentToken struct {
	ID   string `json:"id"`
	Name string `json:"name"`

	// Name of the user that the token authenticates
	User string `json:"user"`
}

// UserInput creates a user.
type UserInput struct {
	Name     string `json:"name"`
	FullName string `json:"full_name,omitempty"`
	Email    string `json:"email,omitempty"`

	// At least 12 characters
	Password string `json:"password"`

	// Ids or names of groups
	Groups []string `json:"groups,omitempty"`

	// Default true
	Enabled *bool `json:"enabled,omitempty"`

	// The SEP sesam servers on which the user gets an account; default: all
	Servers *[]UserServer `json:"servers,omitempty"`
}

// UserChange changes a user. Absent fields stay as they are.
type UserChange struct {
	// New name, also for all accounts on SEP sesam servers
	Name *string `json:"name,omitempty"`

	FullName *string `json:"full_name,omitempty"`
	Email    *string `json:"email,omitempty"`

	// New password; ends all sessions of the user
	Password *string `json:"password,omitempty"`

	// Ids or names of groups. All accounts on SEP sesam servers get them too, unless servers have none of the old or
	// new ones
	Groups *[]string `json:"groups,omitempty"`

	// Disabling a user also revokes their tokens
	Enabled *bool `json:"enabled,omitempty"`

	// Id or name of a provider that takes the account over; empty makes it local again, with a new password
	Provider *string `json:"provider,omitempty"`

	// The user's id at that provider; a directory is asked for it by the user's name
	Subject *string `json:"subject,omitempty"`

	// Replaces the user's SEP sesam servers. The accounts on other servers are disabled
	Servers *[]UserServer `json:"servers,omitempty"`

	// Changes the accounts on some of the user's servers
	Accounts *[]UserServer `json:"accounts,omitempty"`
}

func userTable(v *fsm.View) table.Table[fsm.User] { return v.Users }
func userMeta(u *fsm.User) *table.Meta            { return &u.Meta }
func userID(u *fsm.User) string                   { return u.ID }

// ShowUser converts a user to the JSON type.
func ShowUser(_ *rest.API, v *fsm.View, u *fsm.User) User {
	h := userHolder(v, u)
	accounts := h.accounts()
	out := User{
		Meta:     rest.MetaOf(&u.Meta),
		Name:     u.Name,
		FullName: u.FullName,
		Email:    u.Email,
		Groups:   model.GroupNames(v, u.Groups),
		Enabled:  u.Enabled,
		Origins:  h.origins(accounts),
		Servers:  ServersOf(v, u),
		Accounts: accounts,
		Differs:  anyDiffers(accounts),
		Origin:   userOrigin(v, u),
	}

	login := v.LoginOf(u.ID)
	out.Factors = len(login.Factors)
	if u.Provider != "" {
		out.Provider, out.Subject = fsm.NameOf(v.Tombstones, v.Providers, u.Provider), u.Subject
		out.ConfirmedAt, out.Suspended = model.TimeOrNil(login.ConfirmedAt), fsm.ValueOf(u.Suspended).Reason
		out.Sync = rest.SyncStandalone // servers get no copy

		return out
	}

	var pending []string
	if out.Sync, pending = userSync(v, u, accounts); len(pending) > 0 {
		out.Pending = model.NodeNames(v, pending)
	}

	if servers, until := sesamsync.ServersLackingPassword(v.Tables, u.ID); len(servers) > 0 {
		out.Waiting = model.NodeNames(v, servers)
		out.Until = model.TimeOrNil(until)
	}

	return out
}

// ShowSelf is [ShowUser] for the user's own eyes. It leaves out the accounts of namesakes.
func ShowSelf(v *fsm.View, u *fsm.User) User {
	out := ShowUser(nil, v, u)
	isNamesake := func(a Account) bool { return a.RemoteID != "" && a.State != paired }
	out.Accounts = slices.DeleteFunc(out.Accounts, isNamesake)

	return out
}

// UserNoun defines users.
func UserNoun() rest.Noun[fsm.User, User] {
	return rest.Noun[fsm.User, User]{
		Name:        "users",
		Right:       fsm.UsersRead,
		OperationID: "listUsers",
		Summary:     "List users",
		HasTopic:    true,
		Table:       userTable,
		Meta:        userMeta,
		Show:        ShowUser,
		RemoteRows:  foreignUsers,
		DefaultSort: "name",
		Filters: []listing.Filter[fsm.User]{
			perAccount(listing.Bool[fsm.User]("enabled", "Only enabled or only disabled users or accounts", nil)),
			perAccount(listing.Filter[fsm.User]{
				Name:    "group",
				Summary: "Id or name of a group that the user or an account belongs to",
				Key:     checkGroupExists,
			}),
			{
				Name:    "provider",
				Summary: "Id or name of the user's provider",
				Index:   "provider",
				Key: func(v *fsm.View, value string) (string, error) {
					if p, ok := v.Providers.Find(value); ok {
						return p.ID, nil
					}
					return "", rest.Unknown("provider", "provider", value)
				},
				Has: func(u *fsm.User, key string) bool { return u.Provider == key },
			},
			listing.Bool("suspended", "Only users who have left their provider, or only the others",
				func(u *fsm.User) bool { return u.Suspended != nil }),
			differsFilter(userHolder),
			perAccount(rest.ByOrigin(userMeta)),
			{
				Name:    "sync",
				Summary: "Sync status of the user on managed SEP sesam servers",
				AllowedValues: []string{
					rest.SyncInStep, syncWaiting, rest.SyncDrift, rest.SyncStandalone,
					rest.SyncUnreachable, syncReserved, rest.SyncPartial,
				},
				HasInView: func(v *fsm.View, u *fsm.User, key string) bool {
					status, _ := userSync(v, u, userHolder(v, u).accounts())
					return status == key
				},
			},
		},
		Orders: []listing.Order[fsm.User]{
			listing.ByIndexedName("name", func(u *fsm.User) string { return u.Name }),
			listing.ByName("full_name", func(u *fsm.User) string { return u.FullName }),
			listing.ByName("email", func(u *fsm.User) string { return u.Email }),
			listing.ByNumber("enabled", func(u *fsm.User) int64 { return rest.BoolOrder(u.Enabled) }),
			listing.ByName("origin", func(u *fsm.User) string { return u.Origin }),
			listing.ByCreation("", userMeta),
			listing.ByChange(userMeta),
		},
		MatchRelated: searchPerAccount[fsm.User],
		Scope:        searchUsers,
		Routes: []rest.Route{
			rest.Post("/v1/users", fsm.UsersWrite, "createUser", "Create a user",
				rest.Create("/v1/users/", createUser)),
			rest.Get("/v1/users/{user}", fsm.UsersRead, "getUser", "Get a user", rest.Handle(getUser)),
			rest.Patch("/v1/users/{user}", fsm.UsersWrite, "updateUser", "Update a user",
				rest.HandleJSON(updateUser)),
			rest.Delete("/v1/users/{user}", fsm.UsersWrite, "removeUser",
				"Delete a user with all sessions and tokens", rest.NoContent(removeUser)),
		},
	}
}

// userOrigin returns the origin of a user. A user that was taken over from a server belongs to
// the cluster.
func userOrigin(v *fsm.View, u *fsm.User) rest.Origin {
	if v.Users.Has(u.ID) {
		return rest.Origin{Origin: u.Origin}
	}
	return rest.OriginOf(v, u.ID)
}

func applyUserCommand(c *rest.Call, cmd fsm.Command) (User, error) {
	u, err := rest.ApplyAndGet(c, cmd, "user", userTable)
	if err != nil {
		return User{}, err
	}
	return ShowUser(c.API, c.View, u), nil
}

func getUser(c *rest.Call) (User, error) {
	if _, own := c.View.Users.Get(c.PathParam("user")); !own {
		if u := rest.FindRemote(c, "user", fsm.ServerUser, model.ForeignUser); u != nil {
			return ShowUser(c.API, c.View, u), nil
		}
	}

	u, err := rest.Find(c.View.Users, "user", c.PathParam("user"))
	if err != nil {
		return User{}, err
	}

	out := ShowUser(c.API, c.View, u)
	for _, t := range c.View.LentTokens(table.At(c.Now())) {
		if t.Creator == u.ID {
			out.LentTokens = append(out.LentTokens, LentToken{t.ID, t.Name, model.UserName(c.View, t.User)})
			out.LentTo = table.SortedSet(append(out.LentTo, model.UserName(c.View, t.User)))
		}
	}

	return out, nil
}

func createUser(c *rest.Call, in *UserInput) (User, error) {
	hash, err := HashPassword(c, in.Password, in.Name)
	if err != nil {
		return User{}, err
	}

	id := pki.NewID()
	return applyUserCommand(c, &command.CreateUser{
		ID:       id,
		Name:     in.Name,
		FullName: in.FullName,
		Email:    in.Email,
		Groups:   in.Groups,
		Disabled: in.Enabled != nil && !*in.Enabled,
		Password: hash,
		Secret:   c.SealUserPassword(id, in.Password),
		Servers:  accountChanges(in.Servers),
	})
}

func userTarget(c *rest.Call) (id string, index uint64, err error) {
	id, index, err = rest.ChangeTarget(c, c.View.Users, "user", userID)
	return id, index, cmp.Or(rest.ExplainRemote(c, fsm.ServerUser, c.PathParam("user")), err)
}

func updateUser(c *rest.Call, in *UserChange) (User, error) {
	id, index, err := userTarget(c)
	if err != nil {
		return User{}, err
	}

	cmd := &command.UpdateUser{
		ID:       id,
		IfIndex:  index,
		Name:     in.Name,
		FullName: in.FullName,
		Email:    in.Email,
		Groups:   in.Groups,
		Enabled:  in.Enabled,
		Servers:  accountChanges(in.Servers),
	}

	if err := changeAccounts(c, cmd, fsm.ValueOf(in.Accounts)); err != nil {
		return User{}, err
	}
	if cmd.Pairing, err = pairingOf(c, model.UserName(c.View, id), in); err != nil {
		return User{}, err
	}

	if in.Password != nil {
		hash, err := HashPassword(c, *in.Password, model.UserName(c.View, id))
		if err != nil {
			return User{}, err
		}

		cmd.Password = &hash
		cmd.Secret = c.SealUserPassword(id, *in.Password)
	}

	before := c.View
	out, err := applyUserCommand(c, cmd)
	if err == nil && (cmd.Groups != nil || cmd.Servers != nil || fsm.ValueOf(cmd.Enabled)) {
		out.People = changesOnServers(c, before)
		noteKeptAccess(c, cmd)
	}

	return out, err
}

func removeUser(c *rest.Call) error {
	id, index, err := userTarget(c)
	if err != nil {
		return err
	}

	_, err = c.Apply(&command.RemoveUser{ID: id, IfIndex: index})
	return err
}

// HashPassword checks a new password and returns its hash.
func HashPassword(c *rest.Call, password, user string) (string, error) {
	if len(password) > rest.MaxPassword {
		return "", rest.Invalid("password", "must have at most %d bytes", rest.MaxPassword)
	}
	if err := pki.CheckPasswordPolicy(password, user); err != nil {
		return "", rest.Invalid("password", "%v", err)
	}

	var hash string
	err := c.Limits.RunHash(c.Context(), func() { hash = pki.HashPassword(password) })
	return hash, err
}
