package access

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"bcm/internal/test/sesamsim/table"
)

// rank is the highest permission level of a user's groups.
type rank int

const (
	noRank rank = iota
	restoreUser
	backupUser
	operator
	admin
	superuser
)

// Right is the permission that an endpoint requires.
type Right int

// These are the rights of the API.
const (
	Public       Right = iota // no credentials required
	View                      // any user with a group; access lists limit what is visible
	Monitor                   // operators and above
	StartBackup               // administrators, and backup users as far as access lists allow
	Edit                      // administrators and above
	ManageAccess              // superusers: managing permissions
)

// Rules are the undocumented rules of access lists and roles.
type Rules struct {
	UserWins     bool // a user's own entry wins over the denial of a group
	TasksInherit bool // the lists of a client and its locations cover its tasks
	OtherRoles   bool // see [Rules.roleRanks]
}

// Identity is the user of a request.
type Identity struct {
	Name   string
	id     int64 // -1 for users of a directory and for local access
	rank   rank
	groups []int64
	rules  Rules
}

// May reports whether the user has a right.
func (who Identity) May(want Right) bool {
	switch want {
	case Public:
		return true
	case View:
		return who.rank >= restoreUser
	case Monitor:
		return who.rank >= operator
	case StartBackup:
		return who.rank == backupUser || who.rank >= admin
	case Edit:
		return who.rank >= admin
	}

	return who.rank == superuser
}

// IsPredefined reports whether every server has the group.
func IsPredefined(group string) bool {
	_, ok := predefinedRanks()[group]
	return ok
}

// predefinedRanks returns the ranks of the groups that every server has.
func predefinedRanks() map[string]rank {
	return map[string]rank{
		"SUPERUSER": superuser,
		"ADMIN":     admin,
		"OPERATOR":  operator,
		"RESTORE":   restoreUser,
		"BACKUP":    backupUser,
	}
}

// roleRanks returns the ranks that roles give. Both sets are assumptions.
func (r Rules) roleRanks() map[string]rank {
	if r.OtherRoles {
		return map[string]rank{
			"SuperUser": superuser, "All": superuser, "Restore": restoreUser, "ReadOnly": restoreUser,
		}
	}
	return map[string]rank{"All": admin, "ReadOnly": operator}
}

// rankOf returns the highest rank of the enabled groups. The rank of a custom group depends on its roles.
func (r Rules) rankOf(t *table.Tx, groups []int64) rank {
	best := noRank
	known, byRole := predefinedRanks(), r.roleRanks()
	for _, id := range groups {
		g := t.ByID("groups", id)
		if g == nil || !g.Bool("enabled") {
			continue
		}

		best = max(best, known[g.Text("name")])
		for _, role := range RolesOf(t, id) {
			best = max(best, byRole[role.Text("name")])
		}
	}

	return best
}

// RolesOf returns the roles of a group, sorted by id.
func RolesOf(t *table.Tx, group int64) []table.Row {
	out := []table.Row{}
	for rel := range t.Rows("roleRelations") {
		if rel.Int("groupId") != group {
			continue
		}
		if r := t.ByID("roles", rel.Int("roleId")); r != nil {
			out = append(out, r)
		}
	}

	slices.SortFunc(out, func(a, b table.Row) int { return int(a.Int("id") - b.Int("id")) })
	return out
}

// CanSee reports whether access lists allow a user to see an object. Superusers see everything,
// operators and administrators everything that isn't denied, backup and restore users only what
// is granted.
func (who Identity) CanSee(t *table.Tx, d *table.Schema, r table.Row) bool {
	if d.ACLOrigin == "" || who.rank == superuser {
		return true
	}

	for _, o := range inheritanceChain(t, d, r) {
		if allowed, decided := who.evaluateACL(t, d.ACLOrigin, o); decided {
			return allowed
		}
	}

	allowed, decided := who.evaluateACL(t, d.ACLOrigin, "-1")
	if !decided && d.Name == "tasks" && who.rules.TasksInherit {
		return who.CanSee(t, t.Schema("clients"), t.ByID("clients", r.Int("client")))
	}
	if !decided {
		return who.rank >= operator
	}

	return allowed
}

// inheritanceChain returns the object and those from which it inherits access lists, as
// "Origin/id", nearest first. A client inherits from its location, and a location from its parent.
func inheritanceChain(t *table.Tx, d *table.Schema, r table.Row) []string {
	out := []string{strconv.FormatInt(r.Int("id"), 10)}
	if d.Key == "name" {
		out = append(out, r.Text("name"))
	}

	var location any
	switch d.Name {
	case "clients":
		location = r["location"]
	case "locations":
		location = r["parentId"]
	}

	for range 100 { // cycles can't be created; this protects against a damaged data file
		id, ok := location.(int64)
		if !ok {
			break
		}

		out = append(out, "Locations/"+strconv.FormatInt(id, 10))
		location = t.ByID("locations", id)["parentId"]
	}

	return out
}

// evaluateACL returns what an object's list says about a user. A denial wins over a grant. As the
// meaning of the letters isn't documented, any letter counts.
func (who Identity) evaluateACL(t *table.Tx, origin, object string) (allowed, decided bool) {
	prefix, id, ok := strings.Cut(object, "/")
	if ok && prefix == "Locations" {
		origin, object = prefix, id
	}

	for r := range t.Rows("acls") {
		if r.Text("object") != object || !sameOrigin(r.Text("origin"), origin) {
			continue
		}

		for _, e := range who.entriesIn(r) {
			if hasLetter(e.Permissions.Deny) {
				return false, true
			}
			if hasLetter(e.Permissions.Allow) {
				allowed, decided = true, true
			}
		}
	}

	return allowed, decided
}

// entriesIn returns the entries of a list that count for the user.
func (who Identity) entriesIn(list table.Row) []aclEntry {
	all := slices.DeleteFunc(parseACL(list.Text("value")), func(e aclEntry) bool { return !who.matches(e) })
	own := slices.DeleteFunc(slices.Clone(all), func(e aclEntry) bool { return strings.EqualFold(e.Type, "GROUP") })
	if who.rules.UserWins && len(own) > 0 {
		return own
	}

	return all
}

// sameOrigin treats Locations and LocationsDao as equal, since both forms exist.
func sameOrigin(a, b string) bool {
	short := func(s string) string { return strings.TrimSuffix(strings.ToLower(s), "dao") }
	return short(a) == short(b)
}

// hasLetter reports whether a permission such as "f---" has anything but dashes.
func hasLetter(permission string) bool { return strings.Trim(permission, "-") != "" }

// aclEntry has the known members of an entry in an access list.
type aclEntry struct {
	ID          json.Number `json:"id"`
	Type        string      `json:"type"`
	Permissions struct {
		Allow string `json:"allow"`
		Deny  string `json:"deny"`
	} `json:"permissions"`
}

func parseACL(value string) []aclEntry {
	var out []aclEntry
	if err := json.Unmarshal([]byte(value), &out); err != nil {
		return nil // the value was validated when it was stored
	}
	return out
}

// matches reports whether an entry names the user or one of the user's groups.
func (who Identity) matches(e aclEntry) bool {
	id, err := e.ID.Int64()
	if err != nil {
		return false
	}
	if !strings.EqualFold(e.Type, "GROUP") {
		return id == who.id
	}

	return slices.Contains(who.groups, id)
}
