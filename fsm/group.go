package fsm

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"bcm/fsm/table"
)

// Group is a set of users with the same rights.
type Group struct {
	table.Meta
	Name        string  `cbor:"name"`
	Description string  `cbor:"description,omitempty"`
	Rights      []Right `cbor:"rights"`
	Rank        int     `cbor:"rank"` // nobody may change users of a higher rank
	Predefined  bool    `cbor:"predefined,omitempty"`
	Origin      string  `cbor:"origin"`

	// External names the groups of LDAP and AD directories whose members get this group
	// when they log in to the cluster or to a SEP sesam server; sorted.
	External []string `cbor:"external,omitempty"`

	Controls []Control `cbor:"controls,omitempty" since:"7"` // the users who raised its rights or its rank

	// A disabled group gives its members nothing, but they keep its protection from lower ranks.
	Disabled bool `cbor:"disabled,omitempty" since:"9"`
	// EverDisabled lets the built-in counterpart of a predefined group on servers follow Disabled. Until
	// then, the cluster must not enable a group that the administrator of a server has disabled.
	EverDisabled bool `cbor:"ever_disabled,omitempty" since:"9"`

	// Claims names the groups of OpenID Connect providers whose members get this group, as PROVIDER=GROUP.
	Claims        []string `cbor:"claims,omitempty" since:"11"`
	Limit         Limit    `cbor:"limit,omitzero" since:"11"`
	RequireFactor bool     `cbor:"require_factor,omitempty" since:"11"` // for its members' sessions
}

// Gives reports whether the group has a right, for all clients or for some.
func (g *Group) Gives(r Right) bool {
	return AccessRights{Rights: g.Rights, NoDownload: g.Limit.NoDownload}.May(r)
}

// GroupSchema describes the table and its indexes.
var GroupSchema = table.Define(table.Schema[Group]{
	Name:    "groups",
	Meta:    func(g *Group) *table.Meta { return &g.Meta },
	Label:   func(g *Group) *string { return &g.Name },
	Indexes: []table.Index[Group]{table.ByLabel(func(g *Group) *string { return &g.Name })},
	Texts: func(g *Group, emit func(string)) {
		emit(g.Description)
		for _, name := range g.External {
			emit(name)
		}
	},
})

// NewTable returns an empty table for these rows.
func (*Group) NewTable() table.Any { return table.New(GroupSchema) }

// Names of the groups that every cluster has. Their names, rights and ranks are fixed.
const (
	Superusers     = "Superusers"
	Administrators = "Administrators"
	Operators      = "Operators"
	BackupUsers    = "Backup users"
	RestoreUsers   = "Restore users"
	Auditors       = "Auditors"
)

// External groups are the groups of LDAP and AD directories. A SEP sesam server stores each
// external group with the server groups that its members get. The cluster stores it the
// other way round: a group names the external groups whose members get it.

// Bounds on the external groups of one group.
const (
	MaxExternalGroups = 64
	maxExternalName   = MaxRemoteName
)

// CheckExternal returns an error for names that no group of a directory can have.
func (g *Group) CheckExternal(t *Tables) error {
	if len(g.External) > MaxExternalGroups {
		return InvalidField("external", "at most %d", MaxExternalGroups)
	}

	if len(g.External) > 0 && g.ServerName() == "" && t.ReplaysBefore(11) {
		return InvalidField("external",
			"group %s has no counterpart on SEP sesam servers, so nobody can get it there",
			g.Name)
	}

	for _, name := range g.External {
		if !IsExternalName(name) {
			return InvalidField("external",
				"%q: the name of a group in a directory has 1 to %d bytes of printable text, "+
					"without a space at either end",
				name, maxExternalName)
		}
	}

	return nil
}

// IsExternalName reports whether a group of a directory may have the name.
func IsExternalName(name string) bool {
	unprintable := func(r rune) bool { return !unicode.IsPrint(r) }
	return name != "" && len(name) <= maxExternalName && utf8.ValidString(name) &&
		strings.TrimSpace(name) == name && !strings.ContainsFunc(name, unprintable)
}

// ServerName returns the name of the group on servers. It is "" when the group has no
// counterpart there, or when it is called like one of the groups that every server has.
// A group for some clients has none, because it could read all clients there.
func (g *Group) ServerName() string {
	switch {
	case g.Predefined:
		return PredefinedServerGroups[g.ID]
	case IsBuiltInServerGroup(g.Name), g.Limit.Clients != nil:
		return ""
	}

	return g.Name
}

// IsBuiltInServerGroup reports whether every server has a group of that name.
func IsBuiltInServerGroup(group string) bool {
	for _, serverName := range PredefinedServerGroups {
		if strings.EqualFold(serverName, group) {
			return true
		}
	}

	return false
}

// Limits on the objects that the cluster stores for a SEP sesam server.
const (
	MaxRemoteDoc     = 4 << 10 // bytes of a document; an object with a larger one is stored without it
	MaxRemoteObjects = 50_000  // per server
	MaxRemoteName    = 512
	MaxComment       = 255 // of an imported user or group
)

// PredefinedServerGroups has the names that the predefined groups have on servers, by id. Auditors
// have no counterpart there.
var PredefinedServerGroups = map[string]string{
	SuperusersID:     "SUPERUSER",
	"administrators": "ADMIN",
	"operators":      "OPERATOR",
	"restore-users":  "RESTORE",
	"backup-users":   "BACKUP",
}
