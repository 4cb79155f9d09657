package configapi

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"bcm/api/rest"
	"bcm/fsm"
)

// kind describes a section of the file.
type kind struct {
	section, noun string
	key           string // the field that identifies an object; "" if there is only one

	// form has the fields in the order of the export, each with the value that it has if the file leaves it out.
	// The values also say which type a field has.
	form *form

	list, show, create, update, remove string // the ids of the routes
	query                              url.Values

	fixed   []string // fields that can't be changed later
	derived []string // fields that the API has in another form; see complete

	// prepare adds the fields that others of an entry imply, and refuses contradictions. The routes can't see
	// those, because a request has only the fields that change.
	prepare func(e *entry) error
	// adapt turns what the API shows into what the file has.
	adapt func(o object)
	// complete returns the fields of a request for the derived ones. before is nil for a new object.
	complete func(c *rest.Call, wanted, before object) (object, error)
}

// kinds has the sections in the order in which they are applied: objects refer only to earlier ones. The
// settings come last, because they may require approvals.
var kinds = []*kind{schedules, clients, tasks, groups, accessLists, receivers, settings}

var ownOnly = url.Values{"origin": {fsm.OriginCluster}}

// newKind returns a kind whose routes are named after its noun.
func newKind(noun, fields string) *kind {
	name := strings.ToUpper(noun[:1]) + noun[1:]

	return &kind{
		section: noun + "s",
		noun:    noun,
		key:     "name",
		form:    mustParseForm(fields),
		list:    "list" + name + "s",
		show:    "get" + name,
		create:  "create" + name,
		update:  "update" + name,
		remove:  "remove" + name,
		query:   ownOnly,
	}
}

var groups = func() *kind {
	k := newKind("group", `{name: "", description: "", rank: 0, rights: [], external: [], claims: [], enabled: true,
		require_factor: false, clients: [], client_labels: {}, all_clients: true, download: true}`)
	k.prepare = implyLimit
	k.adapt = func(g object) {
		if g["predefined"] == true { // the rest of it is fixed
			delete(g, "description")
			delete(g, "rank")
			delete(g, "rights")
		}
	}

	return k
}()

// implyLimit limits a group whose entry has a selection of clients. That holds for an empty one too, so that
// deleting its last line doesn't give the group all clients.
func implyLimit(e *entry) error {
	names, _ := e.fields["clients"].([]any)
	selects := len(names)+len(asObject(e.fields["client_labels"])) > 0

	switch all := e.fields["all_clients"]; {
	case all == true && selects:
		return rest.Invalid("all_clients", "can't be combined with clients or client_labels; remove one of them")
	case all == nil:
		e.fields["all_clients"] = e.lines["clients"]+e.lines["client_labels"] == 0
	}

	return nil
}

var schedules = func() *kind {
	k := newKind("schedule",
		`{name: "", cron: "", calendar: [], zone: UTC, window: "", jitter: "", missed: run_once, enabled: true}`)
	k.prepare = func(e *entry) error {
		rules, _ := e.fields["calendar"].([]any)
		if len(rules) > 0 && e.fields.text("cron") != "" {
			return rest.Invalid("cron", "a schedule has a cron expression or a calendar, not both")
		}

		return nil
	}

	return k
}()

const sharesField = "shares_repository_with"

var clients = func() *kind {
	k := newKind("client", `
name: ""
address: ""
labels: {}
shares_repository_with: ""
copies: 1
stripes: 1
parallel: 0
placement:
  spread: ""
  managers: {sites: [], labels: {}}
  storages: {sites: [], labels: {}}`)
	k.derived, k.complete = []string{sharesField}, sharedRepository

	return k
}()

// sharedRepository finds the repository that a client shares. The file names another client, since the names of
// repositories differ among grids.
func sharedRepository(c *rest.Call, wanted, before object) (object, error) {
	name := wanted.text(sharesField)
	if name == "" {
		return object{}, nil
	}

	var other object
	err := c.Invoke(rest.Step{Operation: "getClient", Path: map[string]string{"client": name}}, &other)

	switch {
	case fsm.CodeOf(err) == fsm.NotFound:
		return nil, rest.Invalid(sharesField, "no client %q exists, or comes earlier in the file", name)
	case err != nil:
		return nil, err
	case before == nil:
		return object{"repository": other["repository"]}, nil
	case before["repository"] != other["repository"]:
		return nil, rest.Invalid(sharesField, "an existing client can't move to another client's repository")
	}

	return object{}, nil
}

// markSharers names the first client of a repository in its other clients.
func markSharers(all []object) {
	first := map[any]string{}
	for _, c := range all {
		if name, ok := first[c["repository"]]; ok {
			c[sharesField] = name
		} else {
			first[c["repository"]] = c.name()
		}
	}
}

var tasks = func() *kind {
	k := newKind("task", `
name: ""
client: ""
labels: {}
source:
  paths: []
  as: []
  exclude: []
  one_file_system: false
  exclude_snapshots: false
  command: []
  shell: false
  name: ""
schedule: ""
enabled: true
retention: {last: 0, hourly: 0, daily: 0, weekly: 0, monthly: 0, yearly: 0}
level: incremental
nodes: []
priority: 0
max_runtime: ""
max_age: ""
retry: {attempts: 0, pause: ""}
bandwidth: []
readers: 1
max_reads: 0
pre: []
post: []
command_timeout: ""
command_user: ""`)
	k.fixed = []string{"client"}
	k.adapt = func(t object) { sortTexts(t, "nodes") }

	return k
}()

var accessLists = &kind{
	section: "access_lists",
	noun:    "access list",
	key:     "object",
	form:    mustParseForm(`{object: "", users: [], groups: []}`),
	list:    "listACLs",
	show:    "getACL",
	create:  "putACL",
	update:  "putACL",
	remove:  "removeACL",
	adapt: func(list object) {
		list["object"] = list.text("kind") + "/" + list.text("object")
		sortTexts(list, "users", "groups")
	},
}

var receivers = func() *kind {
	k := newKind("receiver", `{name: "", type: "", to: [], url: "", severity: warning, alerts: [], weekdays: [],
		hours: "", report_at: "", monthly_report: false, zone: UTC, enabled: true}`)
	k.query, k.fixed = nil, []string{"type"}
	k.derived, k.complete = []string{"url"}, changedURL
	k.adapt = func(r object) { delete(r, "url") }

	return k
}()

// changedURL returns the URL of a receiver if the file has a new one. It is a secret, so the export has none.
func changedURL(c *rest.Call, wanted, _ object) (object, error) {
	address := wanted.text("url")
	if address == "" {
		return object{}, nil
	}
	if err := c.Access.Need(fsm.ClusterWrite, "the URL of a receiver"); err != nil {
		return nil, err
	}

	if r, ok := c.View.Receivers.Named(wanted.name()); ok {
		if stored, _ := c.Open(r.Sealed, "receiver/"+r.ID); stored == address { // an unreadable one is replaced
			return object{}, nil
		}
	}

	return object{"url": address}, nil
}

// settings has no defaults: a setting that the file leaves out stays as it is.
var settings = &kind{
	section: "settings",
	noun:    "settings",
	form: mustParseForm(`
maintenance:
  prune_every: ""
  verify_every: ""
  verify_percent: 0
  drill_every: ""
  drill_files: 0
  scrub_every: ""
  auto_extend: false
  auto_balance: false
approval: {required: false}
renewal: {percent: 0}
audit: {keep: ""}
bin: {keep: ""}
console: {urls: []}`),
	show:   "getSettings",
	update: "changeSettings",
}

// sortTexts sorts lists of names, which the API has in the order of their ids.
func sortTexts(o object, fields ...string) {
	for _, field := range fields {
		list, _ := o[field].([]any)
		slices.SortFunc(list, func(a, b any) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	}
}

// step returns a request about the object with a name.
func (k *kind) step(operation, name string, body any) rest.Step {
	s := rest.Step{Operation: operation, Path: map[string]string{k.noun: name}, Body: body}
	switch k.section {
	case "access_lists":
		noun, object, _ := strings.Cut(name, "/")
		s.Path = map[string]string{"kind": noun, "object": object}
	case "receivers":
		s.Query = url.Values{"untested": {"true"}} // a rehearsal must send nothing
	}

	return s
}

// get returns an object as the file would have it, with the other fields of the API.
func (k *kind) get(c *rest.Call, name string) (o object, err error) {
	err = c.Invoke(k.step(k.show, name, nil), &o)
	if err == nil && k.adapt != nil {
		k.adapt(o)
	}

	return o, err
}

// all returns the objects that the user may see, sorted by their names.
func (k *kind) all(c *rest.Call) (all []object, err error) {
	query := url.Values{"limit": {"1000"}}
	maps.Copy(query, k.query)

	for more := true; more; {
		var page rest.List[object]
		if err := c.Invoke(rest.Step{Operation: k.list, Query: query}, &page); err != nil {
			return nil, err
		}

		all, more = append(all, page.Items...), page.Next != ""
		query.Set("next", page.Next)
	}

	for _, o := range all {
		if k.adapt != nil {
			k.adapt(o)
		}
	}

	slices.SortFunc(all, func(a, b object) int { return strings.Compare(a.text(k.key), b.text(k.key)) })
	if k.section == "clients" {
		markSharers(all)
	}

	return all, nil
}
