package sesam

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// The lists of locations and task groups get the keys of everything inside them. The cluster keeps no task groups.
const taskGroupKind fsm.RemoteKind = "task-group"

// maxListKeys keeps a list within the size of a report.
const maxListKeys = 4000

// listReach remembers what the lists of locations and task groups cover.
type listReach struct {
	rows      map[string][]rest.Object // by resource
	errs      map[string]error         // likewise
	readsLeft int                      // of the lists, until the rows are read again
}

// extendLists gives the lists that were just read the keys of the objects that inherit them. If these can't be read,
// a list covers all clients or tasks.
func (s *serverState) extendLists(ctx context.Context, c *rest.Client) {
	r := &s.reach
	if r.readsLeft--; r.readsLeft <= 0 {
		*r = listReach{make(map[string][]rest.Object), make(map[string]error), quietIntervals}
	}

	var meter rest.Meter
	for i := range s.objects[fsm.ServerACL] {
		list := &s.objects[fsm.ServerACL][i]
		noun, object, _ := strings.Cut(list.Parent, "/")
		inside, find := fsm.ServerClient, r.locationsIn
		if noun == taskGroupKind.Noun() {
			inside, find = fsm.ServerTask, r.tasksIn
		} else if noun != fsm.ServerLocation.Noun() {
			continue
		}

		keys, err := find(meter.Watch(ctx), c, object)
		if err != nil || len(keys) > maxListKeys {
			keys = []string{fsm.ListKey(inside, fsm.AllObjects)}
			s.missingCapabilities[fsm.ACLCapability(noun)] = "the contents of its " + noun +
				" can't be read or are too many, so a denial for one of them hides all " + inside.Noun()
		}

		list.ListKeys = table.SortedSet(keys)
	}

	r.readsLeft += int(costOf(&meter))
}

// read returns the rows of a resource, with only the members that are needed here.
func (r *listReach) read(ctx context.Context, c *rest.Client, resource, key string) ([]rest.Object, error) {
	if _, known := r.errs[resource]; !known {
		var rows []rest.Object
		err := c.ForEach(ctx, rest.PathV2+resource, nil, func(o rest.Object) {
			rows = append(rows, rest.Object{"id": o.Text("id"), "name": o.Text("name"), "parent": parentID(o)})
		})
		if slices.ContainsFunc(rows, func(o rest.Object) bool { return o.Text(key) == "" }) {
			err = errNotUnderstood
		}

		r.rows[resource], r.errs[resource] = rows, err
	}

	return r.rows[resource], r.errs[resource]
}

// locationsIn returns the keys of a location and of those below it.
func (r *listReach) locationsIn(ctx context.Context, c *rest.Client, id string) (keys []string, _ error) {
	if id == fsm.AllObjects {
		return []string{fsm.ListKey(fsm.ServerClient, fsm.AllObjects)}, nil
	}

	rows, err := r.read(ctx, c, "locations", "id")
	if len(rows) == 0 { // every server has LOCAL
		return nil, errNotUnderstood
	}

	children := make(map[string][]string)
	for _, o := range rows {
		children[o.Text("parent")] = append(children[o.Text("parent")], o.Text("id"))
	}

	for todo := []string{id}; len(todo) > 0; todo = todo[1:] {
		keys, todo = append(keys, idKey(fsm.ServerLocation, todo[0])), append(todo, children[todo[0]]...)
		delete(children, todo[0])
	}

	return append(keys, idKey(fsm.ServerLocation, "")), err // a client without a known location may be anywhere
}

// tasksIn returns the keys of the members of the task groups with an id or a name.
func (r *listReach) tasksIn(ctx context.Context, c *rest.Client, group string) (keys []string, _ error) {
	groups, err := r.read(ctx, c, "backupgroups", "name")
	for _, g := range groups {
		if group != fsm.AllObjects && group != g.Text("id") && group != g.Text("name") {
			continue
		}

		tasks, err := r.read(ctx, c, "backupgroups/"+url.PathEscape(g.Text("name"))+"/tasks", "name")
		if err != nil {
			return nil, err
		}

		for _, task := range tasks {
			keys = append(keys, fsm.ListKey(fsm.ServerTask, task.Text("name")))
		}
	}

	return keys, err
}

func idKey(kind fsm.RemoteKind, id string) string { return fsm.ListKey(kind, "#"+id) }

// idKeys returns the key of an object's id, if it has one.
func idKeys(kind fsm.RemoteKind, o rest.Object) []string {
	if o.Text("id") == "" {
		return nil
	}
	return []string{idKey(kind, o.Text("id"))}
}

// isSameToLists reports whether access lists name and cover two states of an object alike.
func isSameToLists(a, b fsm.Observed) bool {
	return a.Identity() == b.Identity() && slices.Equal(a.ListKeys, b.ListKeys)
}
