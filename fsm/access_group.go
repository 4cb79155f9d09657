package fsm

import (
	"slices"
	"strings"

	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/table"
)

// Group is a set of users with the same rights.
type Group struct {
	Meta
	Name        string  `cbor:"name"`
	Description string  `cbor:"description,omitempty"`
	Rights      []Right `cbor:"rights"`
	Rank        int     `cbor:"rank"` // nobody may change users of a higher rank
	Predefined  bool    `cbor:"predefined,omitempty"`
	Origin      string  `cbor:"origin"`

	// External names the groups of LDAP and AD directories whose members get this group
	// when they log in to a SEP sesam server; sorted.
	External []string `cbor:"external,omitempty"`

	Controls []Control `cbor:"controls,omitempty" since:"7"` // who has given its members more rights
}

var groups = table.Define(table.Schema[Group]{
	Name:    "groups",
	Meta:    func(g *Group) *Meta { return &g.Meta },
	Label:   func(g *Group) *string { return &g.Name },
	Indexes: []table.Index[Group]{table.ByLabel(func(g *Group) *string { return &g.Name })},
	Texts: func(g *Group, emit func(string)) {
		emit(g.Description)
		for _, name := range g.External {
			emit(name)
		}
	},
})

func (*Group) define() (schema table.AnySchema, commands []kind) {
	return groups, []kind{
		command[CreateGroup]("group.create", 1, GroupsWrite, ""),
		command[UpdateGroup]("group.update", 1, GroupsWrite, ""),
		command[RemoveGroup]("group.remove", 1, GroupsWrite, ""),
	}
}

// CreateGroup creates a group.
type CreateGroup struct {
	ID          string  `cbor:"id"`
	Name        string  `cbor:"name"`
	Description string  `cbor:"description,omitempty"`
	Rights      []Right `cbor:"rights"`
	Rank        int     `cbor:"rank"`

	External []string `cbor:"external,omitempty"`
}

func (c *CreateGroup) newName() string { return c.Name }

func (c *CreateGroup) apply(tx *Tx) (string, error) {
	g := &Group{Meta: Meta{ID: c.ID}, Name: c.Name, Description: c.Description, Rights: c.Rights, Rank: c.Rank, Origin: OriginCluster,
		External: sorted(c.External)}
	if err := checkNewID(tx.Groups, "group", c.ID); err != nil {
		return "", err
	}
	if err := tx.checkGroup(g); err != nil {
		return "", err
	}
	put(tx, tx.Groups, g)
	return g.ID, nil
}

// checkGroup validates a group, and returns an error when its author would give away more
// rights than they have.
func (tx *Tx) checkGroup(g *Group) error {
	if err := check.Name(g.Name); err != nil {
		return err
	}
	if err := checkNameFree(tx.Groups, "group", g.ID, g.Name); err != nil {
		return err
	}
	for _, r := range g.Rights {
		if r != All && !slices.Contains(Rights(), r) {
			return errcode.NotOneOf("rights", r, Rights())
		}
	}
	if g.Rank < 0 || g.Rank > 100 {
		return invalidField("rank", "must lie between 0 and 100")
	}
	if err := g.checkExternal(); err != nil {
		return err
	}
	return tx.checkGroupRank(g)
}

// checkGroupRank returns an error when the author is a user and the group has more rights
// than they have.
func (tx *Tx) checkGroupRank(g *Group) error {
	by := tx.user()
	if by == nil {
		return nil
	}
	mine := tx.Access(by)
	if g.Rank > mine.Rank {
		return Errorf(Denied, "user %s has rank %d and may not create or change a group with rank %d", by.Name, mine.Rank, g.Rank)
	}
	for _, r := range g.Rights {
		if !mine.May(r) {
			return Errorf(Denied, "user %s lacks the right %s and may not give it to a group", by.Name, r)
		}
	}
	return nil
}

// UpdateGroup changes a group. A predefined group keeps its name and rights; only its external
// groups can be changed.
type UpdateGroup struct {
	ID          string       `cbor:"id"`
	IfIndex     uint64       `cbor:"if_index,omitempty"`
	Name        Opt[string]  `cbor:"name,omitempty"`
	Description Opt[string]  `cbor:"description,omitempty"`
	Rights      Opt[[]Right] `cbor:"rights,omitempty"`
	Rank        Opt[int]     `cbor:"rank,omitempty"`

	External Opt[[]string] `cbor:"external,omitempty"`
}

func (c *UpdateGroup) newName() string { return valueOf(c.Name) }

func (c *UpdateGroup) apply(tx *Tx) (string, error) {
	old, err := editable(tx, tx.Groups, "group", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if fixed := c.Name != nil || c.Description != nil || c.Rights != nil || c.Rank != nil; old.Predefined && (fixed || c.External == nil) {
		return "", Errorf(Conflict, "group %s is predefined: only its external groups can be changed", old.Name)
	}
	if err := tx.checkGroup(old); err != nil {
		return "", err // the group already has more rights than the author
	}
	g := *old
	set(&g.Name, c.Name)
	set(&g.Description, c.Description)
	set(&g.Rights, c.Rights)
	set(&g.Rank, c.Rank)
	if c.External != nil {
		g.External = sorted(*c.External)
	}
	if err := tx.checkGroup(&g); err != nil {
		return "", err
	}
	tx.markRaised(old, &g)
	put(tx, tx.Groups, &g)
	return g.ID, nil
}

// RemoveGroup removes a group that is not predefined and has no members.
type RemoveGroup struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *RemoveGroup) apply(tx *Tx) (string, error) {
	g, err := editable(tx, tx.Groups, "group", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if g.Predefined {
		return "", Errorf(Conflict, "group %s is predefined and cannot be removed", g.Name)
	}
	if n := tx.Users.Count("group", g.ID); n > 0 {
		return "", Errorf(Conflict, "group %s has %d members; remove them from it first", g.Name, n)
	}
	drop(tx, tx.Groups, g.ID)
	tx.removeFromACLs(g.ID)
	return g.ID, nil
}

// Right is something that a group may do, written as an area, a colon and a verb.
type Right string

// The rights. Everyone who is logged in has Self. All stands for every right, including
// those of later versions.
const (
	All               Right = "*"
	Self              Right = "self"
	NodesRead         Right = "nodes:read"
	NodesWrite        Right = "nodes:write"
	UsersRead         Right = "users:read"
	UsersWrite        Right = "users:write"
	GroupsRead        Right = "groups:read"
	GroupsWrite       Right = "groups:write"
	TokensRead        Right = "tokens:read"
	TokensWrite       Right = "tokens:write"
	CertificatesRead  Right = "certificates:read"
	CertificatesWrite Right = "certificates:write"
	DataRead          Right = "data:read" // clients, tasks, schedules, repositories, assignments
	DataWrite         Right = "data:write"
	BackupsRead       Right = "backups:read"
	BackupsRun        Right = "backups:run"
	BackupsRestore    Right = "backups:restore"
	BackupsDelete     Right = "backups:delete"
	ClusterRead       Right = "cluster:read"
	ClusterWrite      Right = "cluster:write"
	EventsRead        Right = "events:read"
)

// Rights returns every right that a group can be given, without [All] and [Self].
func Rights() []Right {
	return []Right{
		NodesRead, NodesWrite, UsersRead, UsersWrite, GroupsRead, GroupsWrite, TokensRead, TokensWrite,
		CertificatesRead, CertificatesWrite, DataRead, DataWrite,
		BackupsRead, BackupsRun, BackupsRestore, BackupsDelete, ClusterRead, ClusterWrite, EventsRead,
	}
}

// Access is what a user may do now: the rights of all groups of the user, and the highest
// of their ranks.
type Access struct {
	User   string
	Groups []string
	Rights []Right
	Rank   int
}

// Access returns what u may do in this state. A disabled user has no rights.
func (t *tables) Access(u *User) Access {
	a := Access{User: u.Name, Groups: u.Groups}
	if !u.Enabled {
		return a
	}
	a.Rights = []Right{Self}
	for _, name := range u.Groups {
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

// May reports whether the user has the right.
func (a Access) May(r Right) bool {
	return slices.Contains(a.Rights, All) || slices.Contains(a.Rights, r)
}

// Need returns an error when the user lacks the right. The error names the right and the
// object.
func (a Access) Need(r Right, object string) error {
	if a.May(r) {
		return nil
	}
	if object != "" {
		object = " on " + object
	}
	return Errorf(Denied, "user %s needs the right %s%s, which none of the groups %s gives",
		a.User, r, object, orNone(a.Groups))
}

func orNone(names []string) string {
	if len(names) == 0 {
		return "(none)"
	}
	return strings.Join(names, ", ")
}

// Names of the groups that every cluster has. Only their external groups can be changed.
const (
	Superusers     = "Superusers"
	Administrators = "Administrators"
	Operators      = "Operators"
	BackupUsers    = "Backup users"
	RestoreUsers   = "Restore users"
	Auditors       = "Auditors"
)

// predefined returns the groups of a new cluster. Their ids follow from their names, and
// are the same in every cluster.
func predefined() []Group {
	look := []Right{NodesRead, DataRead, BackupsRead, ClusterRead}
	group := func(name, what string, rank int, rights ...Right) Group {
		return Group{Meta: Meta{ID: strings.ReplaceAll(strings.ToLower(name), " ", "-")}, Name: name,
			Description: what, Rank: rank, Rights: rights, Predefined: true, Origin: OriginCluster}
	}
	var administer []Right
	for _, r := range Rights() {
		if r != ClusterWrite {
			administer = append(administer, r)
		}
	}
	return []Group{
		group(Superusers, "May do everything, the cluster itself included", 100, All),
		group(Administrators, "Manage nodes, people, data and backups", 80, administer...),
		group(Operators, "Keep backups going: data, runs, restores and the mode of nodes", 60,
			append(look, NodesWrite, DataWrite, BackupsRun, BackupsRestore, EventsRead, CertificatesRead, UsersRead, GroupsRead)...),
		group(BackupUsers, "Start and watch backups", 40, append(look, BackupsRun)...),
		group(RestoreUsers, "Browse backups and restore from them", 30, append(look, BackupsRestore)...),
		group(Auditors, "See everything, change nothing", 20, append(look, UsersRead, GroupsRead, TokensRead,
			CertificatesRead, EventsRead)...),
	}
}
