package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// OriginCluster is the origin of users and groups that were created in the cluster.
const OriginCluster = "cluster"

// User is a person, or a program that acts like one.
type User struct {
	table.Meta
	Name     string   `cbor:"name"`
	FullName string   `cbor:"full_name,omitempty"`
	Email    string   `cbor:"email,omitempty"`
	Groups   []string `cbor:"groups"` // ids
	Enabled  bool     `cbor:"enabled"`
	Origin   string   `cbor:"origin"`
	Password string   `cbor:"password"` // argon2id hash, in PHC format

	// ChangedByOtherAt is when somebody else last set the password, enabled the user or changed
	// the groups, while approvals were required.
	ChangedByOtherAt table.Time `cbor:"handled_at,omitempty"`

	Controls []Control `cbor:"controls,omitempty" since:"7"` // other users who may be able to use the account
}

// UserSchema describes the table and its indexes.
var UserSchema = table.Define(table.Schema[User]{
	Name:  "users",
	Meta:  func(u *User) *table.Meta { return &u.Meta },
	Label: func(u *User) *string { return &u.Name },
	Indexes: []table.Index[User]{
		table.ByLabel(func(u *User) *string { return &u.Name }),
		table.ByEach("group", func(u *User, emit func(string)) {
			for _, g := range u.Groups {
				emit(g)
			}
		}),
	},
	Texts: func(u *User, emit func(string)) {
		emit(u.FullName)
		emit(u.Email)
	},
})

// NewTable returns an empty table for these rows.
func (*User) NewTable() table.Any { return table.New(UserSchema) }

// SuperusersID is the id of the predefined group [Superusers].
const SuperusersID = "superusers"

// IsSuperuser reports whether the user is enabled and belongs to the [Superusers].
func (u *User) IsSuperuser() bool { return u.Enabled && slices.Contains(u.Groups, SuperusersID) }

// Access returns what u may do in this state. A disabled user has no rights, and a disabled group
// gives none.
func (t *Tables) Access(u *User) AccessRights {
	isDisabled := func(id string) bool {
		g, ok := t.Groups.Find(id)
		return ok && g.Disabled
	}

	groups := u.Groups
	if slices.ContainsFunc(groups, isDisabled) {
		groups = slices.DeleteFunc(slices.Clone(groups), isDisabled)
	}
	if !u.Enabled {
		return AccessRights{User: u.Name, Groups: groups}
	}

	return t.accessThrough(u, groups)
}

// AccessIfEnabled returns what u could do if the user and all their groups were enabled. It decides
// who may manage the user, because whoever takes over the account would get all that later.
func (t *Tables) AccessIfEnabled(u *User) AccessRights { return t.accessThrough(u, u.Groups) }

func (t *Tables) accessThrough(u *User, groups []string) AccessRights {
	a := AccessRights{User: u.Name, Groups: groups, Rights: []Right{SelfRight}}
	for _, name := range groups {
		g, ok := t.Groups.Find(name)
		if !ok {
			continue
		}

		a.Rank = max(a.Rank, g.Rank)
		for _, r := range g.Rights {
			if !slices.Contains(a.Rights, r) {
				a.Rights = append(a.Rights, r)
			}
		}
	}

	return a
}
