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

	// Only of the users of providers, who have no password:
	Provider  string      `cbor:"provider,omitempty" since:"11"` // id
	Subject   string      `cbor:"subject,omitempty" since:"11"`  // the user's lasting id there
	Suspended *Suspension `cbor:"suspended,omitempty" since:"11"`

	// On SEP sesam servers:
	SomeServers bool      `cbor:"some_servers,omitempty" since:"15"` // the user belongs only to those in Accounts
	Accounts    []Account `cbor:"accounts,omitempty" since:"15"`     // sorted by server

	request request // see [User.Acting]
}

// Suspension says that a user has left their provider. It ends when the provider knows them again, while
// only a person enables a disabled user.
type Suspension struct {
	At     table.Time `cbor:"at"`
	Reason string     `cbor:"reason"`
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
		table.ByText("provider", func(u *User) *string { return &u.Provider }, func(u *User) bool {
			return u.Provider != ""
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

// IsLocalSuperuser reports whether the user is a superuser who can log in while all providers are down.
func (u *User) IsLocalSuperuser() bool { return u.IsSuperuser() && u.Provider == "" }

// IsActive reports whether the user is enabled, and not suspended.
func (u *User) IsActive() bool { return u.Enabled && u.Suspended == nil }
