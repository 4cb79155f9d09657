package fsm

import (
	"errors"
	"fmt"
	"slices"

	"bcm/fsm/check"
	"bcm/fsm/table"
)

// OriginCluster is the origin of users and groups that were created in the cluster.
const OriginCluster = "cluster"

// User is a person, or a program that acts like one.
type User struct {
	Meta
	Name     string   `cbor:"name"`
	FullName string   `cbor:"full_name,omitempty"`
	Email    string   `cbor:"email,omitempty"`
	Groups   []string `cbor:"groups"` // ids
	Enabled  bool     `cbor:"enabled"`
	Origin   string   `cbor:"origin"`
	Password string   `cbor:"password"` // argon2id hash, in PHC format

	// HandledAt is when somebody else last set the password, enabled the user or changed
	// the groups, while approvals were required.
	HandledAt Time `cbor:"handled_at,omitempty"`

	Controls []Control `cbor:"controls,omitempty" since:"7"` // who else may be able to use the account
}

var users = table.Define(table.Schema[User]{
	Name:  "users",
	Meta:  func(u *User) *Meta { return &u.Meta },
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

func (*User) define() (schema table.AnySchema, commands []kind) {
	return users, []kind{
		command[CreateUser]("user.create", 1, UsersWrite, "system"),
		command[UpdateUser]("user.update", 1, UsersWrite, "system"),
		command[RemoveUser]("user.remove", 1, UsersWrite, ""),
		command[ChangePassword]("user.password", 1, Self, ""),
	}
}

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
}

func (c *CreateUser) newName() string { return c.Name }

func (c *CreateUser) apply(tx *Tx) (string, error) {
	if err := check.Name(c.Name); err != nil {
		return "", err
	}
	if err := checkNewID(tx.Users, "user", c.ID); err != nil {
		return "", err
	}
	if err := checkNameFree(tx.Users, "user", c.ID, c.Name); err != nil {
		return "", err
	}
	ids, err := tx.groupIDs(c.Groups)
	if err != nil {
		return "", err
	}
	if err := errors.Join(check.Text("full_name", c.FullName, 255), check.Text("email", c.Email, 255)); err != nil {
		return "", err
	}
	u := &User{Meta: Meta{ID: c.ID}, Name: c.Name, FullName: c.FullName, Email: c.Email,
		Groups: ids, Enabled: !c.Disabled, Origin: OriginCluster, Password: c.Password}
	if err := tx.checkRank(u); err != nil {
		return "", err
	}
	u.Controls = tx.addControls(nil, u.Name)
	put(tx, tx.Users, u)
	tx.queuePassword(u.ID, c.Secret)
	return u.ID, nil
}

// groupIDs resolves groups given by id or name.
func (tx *Tx) groupIDs(refs []string) ([]string, error) {
	ids := make([]string, 0, len(refs))
	for _, ref := range refs {
		g, ok := tx.Groups.Find(ref)
		if !ok {
			return nil, invalidField("groups", "no group %q", ref)
		}
		ids = append(ids, g.ID)
	}
	return sorted(ids), nil
}

// checkRank returns an error when the author is a user with a lower rank or fewer rights
// than u. Nodes, plans and the system may change every user.
func (tx *Tx) checkRank(u *User) error {
	by := tx.user()
	if by == nil {
		return nil
	}
	enabled := *u
	enabled.Enabled = true // a disabled user keeps the rank
	mine, theirs := tx.Access(by), tx.Access(&enabled)
	if theirs.Rank > mine.Rank {
		return Errorf(Denied, "user %s has rank %d and may not change a user with rank %d, or give anyone that rank",
			by.Name, mine.Rank, theirs.Rank)
	}
	for _, r := range theirs.Rights {
		if !mine.May(r) {
			return Errorf(Denied, "user %s lacks the right %s and may not give it to anyone", by.Name, r)
		}
	}
	return nil
}

// checkSuperusers returns an error when no other enabled superuser would be left.
func (tx *Tx) checkSuperusers(without string) error {
	for u := range tx.Users.By("group", superusersID) {
		if u.Enabled && u.ID != without {
			return nil
		}
	}
	return Errorf(Conflict, "this is the last enabled superuser; create or enable another one first")
}

const superusersID = "superusers"

func (u *User) superuser() bool { return u.Enabled && slices.Contains(u.Groups, superusersID) }

// UpdateUser changes a user. Absent fields stay as they are.
type UpdateUser struct {
	ID       string        `cbor:"id"`
	IfIndex  uint64        `cbor:"if_index,omitempty"`
	FullName Opt[string]   `cbor:"full_name,omitempty"`
	Email    Opt[string]   `cbor:"email,omitempty"`
	Groups   Opt[[]string] `cbor:"groups,omitempty"`
	Enabled  Opt[bool]     `cbor:"enabled,omitempty"`
	Password Opt[string]   `cbor:"password,omitempty"` // hashed
	Secret   []byte        `cbor:"secret,omitempty"`   // as in [CreateUser]
}

func (c *UpdateUser) apply(tx *Tx) (string, error) {
	old, err := editable(tx, tx.Users, "user", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if err := tx.checkRank(old); err != nil {
		return "", err
	}
	u := *old
	set(&u.FullName, c.FullName)
	set(&u.Email, c.Email)
	set(&u.Enabled, c.Enabled)
	set(&u.Password, c.Password)
	if err := errors.Join(check.Text("full_name", u.FullName, 255), check.Text("email", u.Email, 255)); err != nil {
		return "", err
	}
	if c.Groups != nil {
		ids, err := tx.groupIDs(*c.Groups)
		if err != nil {
			return "", err
		}
		u.Groups = ids
	}
	if err := tx.checkRank(&u); err != nil {
		return "", err
	}
	if old.superuser() && !u.superuser() {
		if err := tx.checkSuperusers(old.ID); err != nil {
			return "", err
		}
	}
	tx.markHandled(old, &u)
	put(tx, tx.Users, &u)
	if c.Password != nil {
		tx.queuePassword(u.ID, c.Secret)
	}
	if c.Password != nil || !slices.Equal(old.Groups, u.Groups) || !u.Enabled {
		tx.endSessions(u.ID, "")
	}
	tx.detail = c.describe(old, &u)
	return u.ID, nil
}

func (c *UpdateUser) describe(old, u *User) string {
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

func (c *ChangePassword) apply(tx *Tx) (string, error) {
	by := tx.user()
	if by == nil || by.ID != c.ID {
		return "", Errorf(Denied, "users can only change their own password this way")
	}
	u := *by
	u.Password = c.Password
	put(tx, tx.Users, &u)
	tx.queuePassword(u.ID, c.Secret)
	tx.endSessions(u.ID, c.Session)
	tx.detail = "password"
	return u.ID, nil
}

// RemoveUser removes a user with all sessions and tokens.
type RemoveUser struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *RemoveUser) apply(tx *Tx) (string, error) {
	u, err := editable(tx, tx.Users, "user", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if err := tx.checkRank(u); err != nil {
		return "", err
	}
	if u.superuser() {
		if err := tx.checkSuperusers(u.ID); err != nil {
			return "", err
		}
	}
	drop(tx, tx.Users, u.ID)
	tx.removeFromACLs(u.ID)
	drop(tx, tx.Passwords, u.ID)
	var held []string
	for t := range tx.Tokens.By("user", u.ID) {
		held = append(held, t.ID)
	}
	for _, id := range held {
		drop(tx, tx.Tokens, id)
	}
	return u.ID, nil
}
