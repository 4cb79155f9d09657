package sesam

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// aclKinds lists the kinds of objects whose access lists the cluster manages, with the cluster's
// noun and the server's origin.
var aclKinds = []struct {
	noun, origin string
	kind         fsm.RemoteKind
}{
	{"clients", "Clients", fsm.ServerClient},
	{"tasks", "Tasks", fsm.ServerTask},
	{"schedules", "Schedules", fsm.ServerSchedule},
}

// daoSuffix ends the origin, or kind of object, of an access list on some servers: TaskGroupsDao.
const daoSuffix = "Dao"

// fullPermission is the permission for everything. The meaning of the other letters isn't known.
const fullPermission = "f---"

// Limits for unknown kinds in the list of missing capabilities.
const (
	maxNounLength          = 40
	maxMissingCapabilities = 32
)

// allObjects is the object id of a list that applies to all objects of its origin.
const allObjects = "-1"

// namesByID maps the ids used in access lists to names.
type namesByID map[string]string

// readAccessLists reads the access lists of managed kinds and replaces ids by names. Lists of other
// kinds are recorded as missing capabilities.
func readAccessLists(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error) {
	var list []rest.Object
	if err := c.ForEach(ctx, rest.PathV2+"acls", nil, func(o rest.Object) { list = append(list, o) }); err != nil {
		return nil, err
	}

	maps.DeleteFunc(s.missingCapabilities, func(c, _ string) bool { return strings.HasPrefix(c, fsm.CanACLs) })
	s.noteUnsupportedACLs()
	names := make(map[string]namesByID)
	subjects := map[string]namesByID{"GROUP": indexByID(s, fsm.ServerGroup), "USER": indexByID(s, fsm.ServerUser)}

	for _, g := range aclKinds {
		if slices.ContainsFunc(list, func(o rest.Object) bool { return nounOf(o.Text("origin")) == g.noun }) {
			names[g.noun] = indexByACLKey(s, g.kind)
		}
		if s.missingCapabilities[g.noun] != "" {
			s.missingCapabilities[fsm.ACLCapability(g.noun)] = "its " + g.noun + " can't be read"
		}
	}

	var all []fsm.Observed
	for _, o := range list {
		noun := nounOf(o.Text("origin"))
		name := names[noun][o.Text("object")]
		switch {
		case noun == "" || o.Text("object") == "":
			rest.MeterOf(ctx).Skipped++
		case len(noun) > maxNounLength:
		case names[noun] == nil && len(s.missingCapabilities) < maxMissingCapabilities:
			s.missingCapabilities[fsm.ACLCapability(noun)] = fmt.Sprintf(
				"the cluster does not manage access lists of %s: those on the server stay unchanged",
				strings.ReplaceAll(noun, "-", " "))
		case o.Text("object") == allObjects:
			s.missingCapabilities[fsm.ACLCapability("defaults")] = "the cluster does not " +
				"manage default access " +
				"lists: those on the server stay unchanged"
		case name != "":
			all = append(all, withDocument(o, fsm.Observed{
				Name:   noun + "/" + name,
				Remote: o.Text("id"),
				Facts:  fsm.Facts{Enabled: true, Rights: rightsOf(o.Text("value"), subjects)},
			}))
		}
	}

	return all, nil
}

// nounOf converts the origin of an access list to the cluster's noun: TaskGroupsDao becomes task-groups.
func nounOf(origin string) string {
	origin = strings.TrimSuffix(origin, daoSuffix)
	var b strings.Builder
	for i, r := range origin {
		if i > 0 && 'A' <= r && r <= 'Z' {
			b.WriteByte('-')
		}
		b.WriteRune(r)
	}

	return strings.ToLower(b.String())
}

// noteUnsupportedACLs records which access lists releases before 5.0 lack.
func (s *serverState) noteUnsupportedACLs() {
	major, _, _ := strings.Cut(s.release, ".")
	n, err := strconv.Atoi(major)
	if err != nil || n >= 5 {
		return
	}

	for _, noun := range []string{"tasks", "schedules"} {
		s.missingCapabilities[fsm.ACLCapability(noun)] = "release " + s.release +
			" has access lists of clients and locations only"
	}
}

// indexByID maps the ids of objects to their names.
func indexByID(s *serverState, k fsm.RemoteKind) namesByID {
	names := make(namesByID)
	for _, o := range s.objectsOf(k) {
		names[o.Remote] = o.Name
	}
	return names
}

// indexByACLKey returns the names of objects by each key that an access list may use for them.
// Tasks and schedules have an id besides their name, and it isn't known which of them the lists
// use. If an id equals another object's name, the id wins.
func indexByACLKey(s *serverState, k fsm.RemoteKind) namesByID {
	names := indexByID(s, k)
	for i := range s.objectsOf(k) {
		o := &s.objects[k][i]
		names[aclKeyOf(o)] = o.Name
	}

	return names
}

// aclKeyOf returns the id by which access lists refer to an object: its member "id" if present,
// otherwise its key.
func aclKeyOf(o *fsm.Observed) string {
	var shown struct {
		ID any `json:"id"`
	}
	err := json.Unmarshal(o.Doc, &shown)
	if err == nil && rest.TextOf(shown.ID) != "" {
		return rest.TextOf(shown.ID)
	}

	return o.Remote
}

// aclEntry has the known members of an entry in an access list.
type aclEntry struct {
	ID          json.Number       `json:"id"`
	Type        string            `json:"type"`
	Permissions map[string]string `json:"permissions"`
}

// rightsOf returns the subjects on an access list, by name. An entry that isn't plain full
// permission is returned with its permissions, so that it differs from every wanted entry.
func rightsOf(text string, subjects map[string]namesByID) []string {
	var entries []aclEntry
	if json.Unmarshal([]byte(text), &entries) != nil {
		return []string{"unreadable"}
	}

	var rights []string
	for _, e := range entries {
		name := subjects[e.Type][e.ID.String()]
		if name == "" {
			name = "#" + e.ID.String()
		}

		right := e.Type + "/" + name
		if len(e.Permissions) != 1 || e.Permissions["allow"] != fullPermission {
			right += fmt.Sprintf(" allow=%s deny=%s", e.Permissions["allow"], e.Permissions["deny"])
		}

		rights = append(rights, right)
	}

	slices.Sort(rights)
	return slices.Compact(rights)
}
