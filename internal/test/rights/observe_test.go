package rights_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/internal/test/rights"
	"bcm/internal/test/sesamgrid"
	"bcm/internal/test/sesamsim/table"
)

const user, group, external = fsm.ServerUser, fsm.ServerGroup, fsm.ServerExternal

var tableOf = map[fsm.RemoteKind]string{user: "users", group: "groups", external: "externalgroups"}

// subject is an account, group or external group of a server. A later one with its id or name is another subject.
type subject struct {
	kind fsm.RemoteKind
	id   int64
	name string
	gone bool

	hash, password string
	owner          string   // the cluster's object, by the test's own record of creations, imports and decisions
	foreign        string   // the password from before a pairing, which may be another person's
	lockedOut      bool     // by bcm
	lacksGroup     bool     // bcm has disabled it for that reason
	names          []string // all that it has had
}

// owned stands for all subjects of one object of the cluster.
func owned(owner string) *subject { return &subject{owner: owner} }

func (s *subject) is(other *subject) bool {
	return s == other || s != nil && other != nil && s.owner != "" && s.owner == other.owner
}

// fact is something on which access depends.
type fact struct {
	who   *subject
	verb  string
	group *subject
	text  string
}

const (
	exists      = "exists"
	isEnabled   = "is enabled"
	hasPassword = "has the password"
	isIn        = "is in"
	hasRole     = "has the role"
	hasRight    = "has the right"
	isGranted   = "is granted"
	isDenied    = "is denied"
	escapes     = "escapes the denials of"
)

func (f fact) String() string {
	object := fsm.ValueOf(f.group).name + f.text
	return strings.TrimSpace(fmt.Sprintln(f.who.kind, f.who.name, f.verb, object))
}

// observation is what the test has read in a simulator's own tables, and tried with each password.
type observation struct {
	subjects []*subject // including those that are gone
	facts    []fact
	access   map[string][]string // by password

	oldFacts []fact // as of the last rest, so that bcm must know them
	ungiven  []fact // written by bcm without a person's word
}

func (s *server) has(f fact) bool { return slices.Contains(s.facts, f) }

func (s *server) all(kinds ...fsm.RemoteKind) []*subject {
	return filter(s.subjects, func(one *subject) bool { return !one.gone && slices.Contains(kinds, one.kind) })
}

func (s *server) byID(kind fsm.RemoteKind, id int64) *subject {
	return last(s.subjects, func(one *subject) bool { return one.id == id && one.kind == kind && !one.gone })
}

// named returns the subject that has a name, or else the last one that had it.
func (s *server) named(kind fsm.RemoteKind, name string) *subject {
	return last(slices.Concat(s.subjects, s.all(kind)), func(one *subject) bool {
		return one.kind == kind && one.name == name
	})
}

// shownAs also finds a subject that was renamed after bcm had read it.
func (s *server) shownAs(kind fsm.RemoteKind, name string) *subject {
	if one := s.named(kind, name); one != nil {
		return one
	}
	return last(s.subjects, func(one *subject) bool { return one.kind == kind && slices.Contains(one.names, name) })
}

// observe reads the facts after a request with that content.
func (s *server) observe(content []byte) (added, removed []fact) {
	var sent struct{ Password string }
	_ = json.Unmarshal(content, &sent) // other requests have no password

	before := s.facts
	s.facts = nil
	for _, kind := range []fsm.RemoteKind{group, user, external} {
		var present []*subject
		for _, row := range s.Rows(tableOf[kind]) {
			if row.Text("name") != sesamgrid.Admin {
				present = append(present, s.observeSubject(kind, row, sent.Password))
			}
		}

		for _, one := range without(s.all(kind), present) {
			one.gone = true
		}
	}

	s.observeRelations()
	s.observeLists()

	return without(s.facts, before), without(before, s.facts)
}

func (s *server) observeSubject(kind fsm.RemoteKind, row table.Row, password string) *subject {
	one := s.byID(kind, row.Int("id"))
	if one == nil {
		one = &subject{kind: kind, id: row.Int("id")}
		s.subjects = append(s.subjects, one)
	}

	one.name = row.Text("name") + row.Text("externalId")
	if !slices.Contains(one.names, one.name) {
		one.names = append(one.names, one.name)
	}
	if one.hash != row.Text("hash") {
		one.hash, one.password = row.Text("hash"), password
	}

	s.facts = append(s.facts, fact{who: one, verb: exists})
	if row.Bool("enabled") {
		s.facts = append(s.facts, fact{who: one, verb: isEnabled})
	}
	if strings.HasPrefix(one.password, passwordPrefix) { // bcm's random ones are unknown to all people
		s.facts = append(s.facts, fact{who: one, verb: hasPassword, text: one.password})
	}

	for _, id := range row.IDs("groups") {
		s.facts = append(s.facts, fact{who: one, verb: isIn, group: s.byID(group, id)})
	}

	return one
}

func (s *server) observeRelations() {
	for _, row := range s.Rows("externalGroupRelations") {
		who := s.byID(external, row.Int("externalGroupId"))
		s.facts = append(s.facts, fact{who: who, verb: isIn, group: s.byID(group, row.Int("groupId"))})
	}

	for _, row := range s.Rows("roleRelations") {
		role := s.Profile.Roles[row.Int("roleId")-1].Name
		s.facts = append(s.facts, fact{who: s.byID(group, row.Int("groupId")), verb: hasRole, text: role})
	}
}

func (s *server) observeLists() {
	for _, list := range s.Rows("acls") {
		for _, e := range entriesOf(list) {
			who, verb := s.byID(fsm.RemoteKind(strings.ToLower(e.Type)), must(e.ID.Int64())), isGranted
			if e.Permissions["deny"] != "" {
				verb = isDenied
			}
			if who != nil && len(e.Permissions) > 0 {
				s.facts = append(s.facts, fact{who: who, verb: verb, text: listName(list)})
			}
		}
	}
}

func listName(list table.Row) string { return list.Text("origin") + "/" + list.Text("object") }

func listOf(client string) string { return fmt.Sprint("Clients/", slices.Index(clientNames, client)+1) }

// probe returns what each password can do. The result is kept until the server changes.
func (s *server) probe() map[string][]string {
	if s.access != nil {
		return s.access
	}

	s.access = make(map[string][]string)
	for _, u := range directoryUsers {
		s.access[u.Password] = must(rights.Probe(s.as(u.Name, u.Password)))
	}

	for _, f := range s.facts {
		if f.verb == hasPassword {
			s.access[f.text] = append(s.access[f.text], must(rights.Probe(s.as(f.who.name, f.text)))...)
		}
	}

	return s.access
}

// concerns reports whether a password opens a subject, or a member of it.
func (s *server) concerns(one *subject, password string) bool {
	for _, u := range directoryUsers {
		if u.Password == password && slices.Contains(u.Groups, one.name) {
			return true
		}
	}

	return one.password == password ||
		slices.ContainsFunc(s.facts, func(f fact) bool { return f.group == one && s.concerns(f.who, password) })
}

func filter[T any](all []T, keep func(T) bool) (kept []T) {
	for _, one := range all {
		if keep(one) {
			kept = append(kept, one)
		}
	}

	return kept
}

func without[T comparable](all, others []T) []T {
	return filter(all, func(one T) bool { return !slices.Contains(others, one) })
}

func last[T any](all []T, matches func(T) bool) (none T) {
	for _, one := range slices.Backward(all) {
		if matches(one) {
			return one
		}
	}

	return none
}
