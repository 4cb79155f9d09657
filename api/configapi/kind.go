package configapi

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/fsm/spec"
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
	// later has the fields that a second request sets. They stay as they are if an entry leaves them out, since
	// people and machines change them outside of the file.
	later []string

	// prepare adds the fields that others of an entry imply, and refuses contradictions. The routes can't see
	// those, because a request has only the fields that change.
	prepare func(e *entry) error
	// adapt turns what the API shows into what the file has.
	adapt func(v *fsm.View, o object)
	// complete returns the fields of a request for the derived ones. before is nil for a new object.
	complete func(c *rest.Call, wanted, before object) (object, error)
	// finish sets the later fields.
	finish func(c *rest.Call, name string, fields object) error
	// postpone takes out of an entry what has to wait for a server.
	postpone func(p *planner, e *entry)

	// read and plan replace the routes in the sections about servers. The export has these only if they have entries,
	// and they are never pruned.
	read func(v *fsm.View) []object
	plan func(p *planner, k *kind, entries []*entry)
}

// kinds has the sections in the order in which they are applied: objects refer only to earlier ones. The
// settings come last, because they may require approvals.
var kinds = []*kind{schedules, clients, tasks, groups, pairings, accounts, accessLists, receivers, settings}

var ownOnly = url.Values{"origin": {fsm.OriginCluster}}

// noState is the state in which the defaults are described.
var noState = machine.New(hclog.NewNullLogger()).Now().Tables

// newKind returns a kind whose routes are named after its noun.
func newKind(noun string, defaults spec.Fields) *kind {
	name := strings.ToUpper(noun[:1]) + noun[1:]

	return &kind{
		section: noun + "s",
		noun:    noun,
		key:     "name",
		form:    formOf("", defaults),
		list:    "list" + name + "s",
		show:    "get" + name,
		create:  "create" + name,
		update:  "update" + name,
		remove:  "remove" + name,
		query:   ownOnly,
	}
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
		k.adapt(c.View, o)
	}

	return o, err
}

// all returns the objects that the user may see, sorted by their names.
func (k *kind) all(c *rest.Call) (all []object, err error) {
	if k.read != nil {
		if err := k.checkReader(c); err != nil {
			return nil, err
		}
		all = k.read(c.View)
	}

	query := url.Values{"limit": {"1000"}}
	maps.Copy(query, k.query)

	for more := k.read == nil; more; {
		var page rest.List[object]
		if err := c.Invoke(rest.Step{Operation: k.list, Query: query}, &page); err != nil {
			return nil, err
		}

		all, more = append(all, page.Items...), page.Next != ""
		query.Set("next", page.Next)
	}

	for _, o := range all {
		if k.adapt != nil {
			k.adapt(c.View, o)
		}
	}

	slices.SortFunc(all, func(a, b object) int { return strings.Compare(a.text(k.key), b.text(k.key)) })
	if k.section == "clients" {
		markSharers(all)
	}

	return all, nil
}

// checkReader returns an error unless the user may read a section about servers. Without servers, it shows nothing.
func (k *kind) checkReader(c *rest.Call) error {
	if c.View.Servers.Len() == 0 {
		return nil
	}

	what := "the section " + k.section
	return cmp.Or(c.Access.Need(fsm.UsersRead, what), c.Access.Need(fsm.GroupsRead, what))
}
