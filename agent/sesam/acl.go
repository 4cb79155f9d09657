package sesam

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamdoc"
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

// Limits for unknown kinds in the list of missing capabilities.
const (
	maxNounLength          = 40
	maxMissingCapabilities = 32
)

// allObjects is the object id of a list that applies to all objects of its origin.
const allObjects = "-1"

// namesByID maps the ids used in access lists to names.
type namesByID map[string]string

// readAccessLists reads all access lists, and replaces ids by names. The kinds that the cluster doesn't write are
// also recorded as missing capabilities.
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
	taken := make(map[string]bool)
	for _, o := range list {
		noun, object := nounOf(o.Text("origin")), o.Text("object")
		if noun == "" || object == "" {
			rest.MeterOf(ctx).Skipped++
			continue
		}

		noun = strings.ToValidUTF8(noun[:min(len(noun), maxNounLength)], "")
		s.noteUnmanagedACL(noun, object, names[noun] != nil)

		one := observedList(noun, object, names[noun][object])
		one.Remote, one.Facts = o.Text("id"), fsm.Facts{Enabled: true, Rights: rightsOf(o.Text("value"), subjects)}
		if taken[one.Name] { // under another spelling of its origin or its object
			one.Parent = cmp.Or(one.Parent, one.Name)
			one.Name += " (list " + one.Remote + ")"
		}

		taken[one.Name] = true
		all = append(all, withDocument(o, one))
	}

	return all, nil
}

// observedList returns the name and the keys of a list. name is that of its object, if the cluster could write the
// list. The keys don't depend on it, so the list also covers an object that is read later.
func observedList(noun, object, name string) fsm.Observed {
	byID, byName := noun+"/#"+object, noun+"/"+object
	keys := []string{byID, byName}
	if noun == fsm.ClientSchema.Name {
		keys = keys[:1]
	}

	switch all := noun + "/" + fsm.AllObjects; {
	case object == allObjects:
		return fsm.Observed{Name: all, Parent: all, ListKeys: []string{all}}
	case name == "":
		return fsm.Observed{Name: byID, Parent: byName, ListKeys: keys}
	}

	return fsm.Observed{Name: noun + "/" + name, ListKeys: keys}
}

func (s *serverState) noteUnmanagedACL(noun, object string, isManagedKind bool) {
	const format = "the cluster does not manage %s: those on the server stay unchanged"

	switch {
	case !isManagedKind && len(s.missingCapabilities) < maxMissingCapabilities:
		s.missingCapabilities[fsm.ACLCapability(noun)] = fmt.Sprintf(format,
			"access lists of "+strings.ReplaceAll(noun, "-", " "))
	case object == allObjects:
		s.missingCapabilities[fsm.ACLCapability("defaults")] = fmt.Sprintf(format, "default access lists")
	}
}

// hasUnnamedLists reports whether a list lacks its name because the objects of its kind can't be read. The cluster may
// know it by that name, and must not take it for deleted.
func (s *serverState) hasUnnamedLists() bool {
	for _, g := range aclKinds {
		isUnnamed := func(o fsm.Observed) bool { return strings.HasPrefix(o.Name, idKey(g.kind, "")) }
		if s.missingCapabilities[g.noun] != "" && slices.ContainsFunc(s.objects[fsm.ServerACL], isUnnamed) {
			return true
		}
	}

	return false
}

// nounOf converts the origin of an access list to the cluster's noun: TaskGroupsDao becomes task-groups.
func nounOf(origin string) string {
	folded := strings.TrimSuffix(strings.ToLower(origin), strings.ToLower(daoSuffix))
	for _, noun := range []string{"clients", "tasks", "schedules", "datastores", "locations", "task-groups"} {
		if folded == strings.ReplaceAll(noun, "-", "") { // in any letter case, or a denial would be missed
			return noun
		}
	}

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
	if err == nil && sesamdoc.TextOf(shown.ID) != "" {
		return sesamdoc.TextOf(shown.ID)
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
		return []string{fsm.UnreadableList}
	}

	var rights []string
	for _, e := range entries {
		e.Type = strings.ToUpper(e.Type)
		name := subjects[e.Type][e.ID.String()]
		if name == "" {
			name = "#" + e.ID.String()
		}

		right := e.Type + "/" + name
		if len(e.Permissions) != 1 || e.Permissions["allow"] != fsm.FullPermission {
			right += fmt.Sprintf(" allow=%s deny=%s", e.Permissions["allow"], e.Permissions["deny"])
		}

		rights = append(rights, right)
	}

	slices.Sort(rights)
	return slices.Compact(rights)
}
