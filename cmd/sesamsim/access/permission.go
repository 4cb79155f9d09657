package access

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"bcm/cmd/sesamsim/table"
)

// rank is the highest permission level of a user's groups.
type rank int

const (
	nobody rank = iota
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
	Open  Right = iota // no credentials required
	Visit              // any user with a group; access lists limit what is visible
	Watch              // operators and above
	Start              // administrators, and backup users as far as access lists allow
	Edit               // administrators and above
	Rule               // superusers: managing permissions
)

// Identity is the user of a request.
type Identity struct {
	Name   string
	id     int64 // -1 for users of a directory and for local access
	rank   rank
	groups []int64
}

// May reports whether the user has a right.
func (who Identity) May(want Right) bool {
	switch want {
	case Open:
		return true
	case Visit:
		return who.rank >= restoreUser
	case Watch:
		return who.rank >= operator
	case Start:
		return who.rank == backupUser || who.rank >= admin
	case Edit:
		return who.rank >= admin
	}

	return who.rank == superuser
}

// IsPredefined reports whether every server has the group.
func IsPredefined(group string) bool {
	_, ok := predefined()[group]
	return ok
}

// predefined returns the ranks of the groups that every server has.
func predefined() map[string]rank {
	return map[string]rank{
		"SUPERUSER": superuser,
		"ADMIN":     admin,
		"OPERATOR":  operator,
		"RESTORE":   restoreUser,
		"BACKUP":    backupUser,
	}
}

// rankOf returns the highest rank of the enabled groups. Assumption: the rank of a custom group
// depends on its roles, All or ReadOnly.
func rankOf(t *table.Tx, groups []int64) rank {
	best := nobody
	known := predefined()
	for _, id := range groups {
		g := t.ByID("groups", id)
		if g == nil || !g.Yes("enabled") {
			continue
		}

		best = max(best, known[g.Text("name")])
		for _, role := range RolesOf(t, id) {
			switch role.Text("name") {
			case "All":
				best = max(best, admin)
			case "ReadOnly":
				best = max(best, operator)
			}
		}
	}

	return best
}

// RolesOf returns the roles of a group, sorted by id.
func RolesOf(t *table.Tx, group int64) []table.Row {
	out := []table.Row{}
	for rel := range t.Rows("roleRelations") {
		if rel.Num("groupId") != group {
			continue
		}
		if r := t.ByID("roles", rel.Num("roleId")); r != nil {
			out = append(out, r)
		}
	}

	slices.SortFunc(out, func(a, b table.Row) int { return int(a.Num("id") - b.Num("id")) })
	return out
}

// Sees reports whether access lists allow a user to see an object. Superusers see everything,
// operators and administrators everything that isn't denied, backup and restore users only what
// is granted.
func (who Identity) Sees(t *table.Tx, d *table.Schema, r table.Row) bool {
	if d.Origin == "" || who.rank == superuser {
		return true
	}

	for _, o := range line(t, d, r) {
		if allowed, said := who.judged(t, d.Origin, o); said {
			return allowed
		}
	}

	allowed, said := who.judged(t, d.Origin, "-1")
	if !said {
		return who.rank >= operator
	}

	return allowed
}

// line returns the object and those from which it inherits access lists, as "Origin/id",
// nearest first. A client inherits from its location, and a location from its parent.
func line(t *table.Tx, d *table.Schema, r table.Row) []string {
	out := []string{strconv.FormatInt(r.Num("id"), 10)}
	if d.Key == "name" {
		out = append(out, r.Text("name"))
	}

	var place any
	switch d.Name {
	case "clients":
		place = r["location"]
	case "locations":
		place = r["parentId"]
	}

	for range 100 { // cycles can't be created; this protects against a damaged data file
		id, ok := place.(int64)
		if !ok {
			break
		}

		out = append(out, "Locations/"+strconv.FormatInt(id, 10))
		place = t.ByID("locations", id)["parentId"]
	}

	return out
}

// judged returns what an object's list says about a user. A denial wins over a grant. As the
// meaning of the letters isn't documented, any letter counts.
func (who Identity) judged(t *table.Tx, origin, object string) (allowed, said bool) {
	place, id, ok := strings.Cut(object, "/")
	if ok && place == "Locations" {
		origin, object = place, id
	}

	for r := range t.Rows("acls") {
		if r.Text("object") != object || !sameOrigin(r.Text("origin"), origin) {
			continue
		}

		for _, e := range entries(r.Text("value")) {
			if !who.meant(e) {
				continue
			}
			if letter(e.Permissions.Deny) {
				return false, true
			}
			if letter(e.Permissions.Allow) {
				allowed, said = true, true
			}
		}
	}

	return allowed, said
}

// sameOrigin treats Locations and LocationsDao as equal, since both forms exist.
func sameOrigin(a, b string) bool {
	short := func(s string) string { return strings.TrimSuffix(strings.ToLower(s), "dao") }
	return short(a) == short(b)
}

// hasLetter reports whether a permission such as "f---" has anything but dashes.
func letter(permission string) bool { return strings.Trim(permission, "-") != "" }

// entry has the known members of an entry in an access list.
type entry struct {
	ID          json.Number `json:"id"`
	Type        string      `json:"type"`
	Permissions struct {
		Allow string `json:"allow"`
		Deny  string `json:"deny"`
	} `json:"permissions"`
}

func entries(value string) []entry {
	var out []entry
	if err := json.Unmarshal([]byte(value), &out); err != nil {
		return nil // the value was validated when it was stored
	}
	return out
}

// meant reports whether an entry names the user or one of the user's groups.
func (who Identity) meant(e entry) bool {
	id, err := e.ID.Int64()
	if err != nil {
		return false
	}
	if !strings.EqualFold(e.Type, "GROUP") {
		return id == who.id
	}

	return slices.Contains(who.groups, id)
}
