package sesam

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
)

// A change can be repeated at any point: each object is looked up first, new ones have names or ids that the cluster
// has chosen, and everything is read back.

// maxTries is how often an object is written if answers get lost, or if another job creates it at the same time.
const maxTries = 3

// changer carries out one order to change a client.
type changer struct {
	*watch
	rows     map[fsm.RemoteKind]map[string]rest.Object // by name; events by id
	index    *nameIndex                                // nil until a list is written
	client   rest.Object
	enabled  []string // tasks that could not be disabled
	warnings []string
}

// change writes the objects of an order. It ends once the cluster knows the result.
func (r *Role) change(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (out fsm.Outcome, err error) {
	r.mu.Lock()
	c := &changer{watch: r.watchOf(o.Servers[0]), rows: make(map[fsm.RemoteKind]map[string]rest.Object)}
	r.mu.Unlock()

	for i := 0; i < len(o.Objects) && err == nil; i++ {
		object := &o.Objects[i]
		progress(fsm.Progress{Phase: "change", Files: int64(i), TotalFiles: int64(len(o.Objects))})
		if err = c.applyAgain(ctx, object); err != nil {
			err = fmt.Errorf("%s %s: %w", object.Kind, object.Name, err)
		}
	}

	c.wasChanged.Store(true)
	unreported := c.refresh(ctx)
	if errors.Is(unreported, rest.ErrUnreachable) && !isUnusable(err) { // one lost answer must not fail the change
		unreported = c.refresh(ctx)
	}

	out = fsm.Outcome{
		Warnings: c.warnings,
		AllTried: unreported == nil && !isUnusable(err) && !errors.Is(err, errRedefined),
	}

	return out, cmp.Or(err, unreported)
}

func (c *changer) applyAgain(ctx context.Context, o *fsm.DefinedObject) error {
	for tries := 1; ; tries++ {
		err := c.apply(ctx, o)
		mayPass := errors.Is(err, rest.ErrUnreachable) || rest.IsDuplicate(err) || rest.IsNotFound(err)
		if !mayPass || tries == maxTries || ctx.Err() != nil {
			return err
		}

		clear(c.rows)
		c.index = nil
	}
}

func (c *changer) apply(ctx context.Context, o *fsm.DefinedObject) error {
	row, err := c.find(ctx, o)
	if o.Kind == fsm.ServerClient {
		c.client = row
	}

	switch {
	case err != nil:
		return err
	case o.Do == fsm.RemoveStep:
		return c.remove(ctx, o, row)
	case row == nil && o.Do != fsm.CreateStep:
		return errors.New("the server no longer has it")
	case o.Do == "" && len(row.Lacks(o.Kind, sesamdoc.Parse(o.Doc))) > 0:
		return errors.New("it was changed there a moment ago; compare it with its copy")
	case o.Do == "" && o.Doc != nil:
		return c.checkReportsAreCurrent(ctx)
	case o.Do == "", o.Kind == fsm.ServerEvent && row == nil && slices.Contains(c.enabled, o.Parent):
		return nil
	}

	wanted, err := c.membersOf(ctx, o)
	isOurs := row == nil || row.Text("id") == o.Remote || o.Kind == fsm.ServerClient || o.Kind == fsm.ServerTask

	switch {
	case err != nil:
	case row == nil:
		row, err = c.create(ctx, o, wanted)
	case o.Do == fsm.ChangeStep && len(differences(o.Kind, row, wanted)) > 0:
		row, err = c.update(ctx, o.Kind, row, wanted)
	}

	if err == nil && isOurs {
		err = c.putLists(ctx, o, cmp.Or(row.Text("id"), o.Name))
	}
	if err != nil {
		return err
	}

	err = c.confirm(o, row, wanted)
	if err != nil && isOurs && o.Kind == fsm.ServerEvent && o.Do == fsm.CreateStep {
		// It would start backups that nobody has asked for, and a repeated order would add the right one beside it.
		err = errors.Join(err, deleteObject(ctx, c.Client, resourceByKind[o.Kind], row.Text("id")))
	}

	return err
}

var errRedefined = errors.New("the server's events, schedules or access lists have just changed")

// checkReportsAreCurrent fails if the cluster has decided on outdated definitions. It then decides again.
func (c *changer) checkReportsAreCurrent(ctx context.Context) error {
	before := c.redefinitions.Load()
	c.wasChanged.Store(true)
	err := c.refresh(ctx)
	if c.redefinitions.Load() != before {
		return errRedefined
	}
	if err != nil {
		return fmt.Errorf("%w: %w", rest.ErrUnreachable, err)
	}

	return nil
}

// list returns the objects of a kind.
func (c *changer) list(ctx context.Context, kind fsm.RemoteKind) (map[string]rest.Object, error) {
	if c.rows[kind] != nil {
		return c.rows[kind], nil
	}

	rows, member := make(map[string]rest.Object), "name"
	if kind == fsm.ServerEvent || kind == fsm.ServerLocation {
		member = "id"
	}

	err := forEachOf(ctx, c.Client, resourceByKind[kind], func(o rest.Object) { rows[o.Text(member)] = o })
	if rows[""] != nil || err != nil {
		return nil, cmp.Or(err, errNotUnderstood)
	}

	c.rows[kind] = rows
	if kind == fsm.ServerLocation {
		c.rows[kind] = make(map[string]rest.Object)
		for id, o := range rows {
			c.rows[kind][pathOf(rows, id)] = o
		}
	}

	return c.rows[kind], nil
}

// find returns an object as the server has it, or nil. It fails for a namesake.
func (c *changer) find(ctx context.Context, o *fsm.DefinedObject) (rest.Object, error) {
	rows, err := c.list(ctx, o.Kind)
	row := rows[o.Name]

	switch {
	case o.Kind == fsm.ServerEvent:
		return findEvent(rows, o), err
	case row == nil:
	case o.Kind == fsm.ServerClient && row.Text("id") != o.Remote:
		return nil, errors.New("the server has another client of this name")
	case o.Kind == fsm.ServerTask && !c.owns(row):
		return nil, errors.New("the server has a task of this name for another client")
	}

	return row, err
}

// findEvent also finds an equal event, because creating it again would start each backup twice.
func findEvent(events map[string]rest.Object, o *fsm.DefinedObject) rest.Object {
	wanted := sesamdoc.Parse(o.Doc)
	for id, e := range events {
		isOfTask := e.Name("object") == o.Parent && e.MayNameTask()
		if isOfTask && (id == o.Remote || o.Do == fsm.CreateStep && len(e.Lacks(o.Kind, wanted)) == 0) {
			return e
		}
	}

	return nil
}

// owns reports whether a task belongs to the order's client.
func (c *changer) owns(task rest.Object) bool {
	if id := task.ID("client"); id != "" {
		return id == c.client.Text("id")
	}
	return task.Name("client") == c.client.Text("name")
}

// membersOf returns the members to write, with this server's references.
func (c *changer) membersOf(ctx context.Context, o *fsm.DefinedObject) (rest.Object, error) {
	members, location := sesamdoc.Parse(o.Doc), o.Parent
	if o.Kind == fsm.ServerLocation {
		location = parentPath(o.Name)
	}
	if location == "" || o.Kind != fsm.ServerLocation && o.Kind != fsm.ServerClient {
		return members, nil
	}

	locations, err := c.list(ctx, fsm.ServerLocation)
	switch id := locations[location]["id"]; {
	case id == nil:
		return nil, cmp.Or(err, errors.New("the server no longer has the location "+location))
	case o.Kind == fsm.ServerLocation:
		members["parentId"] = id
	default:
		members["location"] = map[string]any{"id": id}
	}

	return members, nil
}

func differences(kind fsm.RemoteKind, row, wanted rest.Object) []string {
	members := row.Lacks(kind, wanted)
	if wanted["location"] != nil && row.ID("location") != wanted.ID("location") {
		members = append(members, "location")
	}

	return members
}

// create writes an object's access list first, so that it is never without its denials.
func (c *changer) create(ctx context.Context, o *fsm.DefinedObject, wanted rest.Object) (rest.Object, error) {
	body, resource := maps.Clone(wanted), resourceByKind[o.Kind]
	maps.DeleteFunc(body, func(_ string, value any) bool { return value == nil })
	id := o.Remote
	body["id"], body["name"] = json.Number(id), o.Name
	if isKeyedByName(o.Kind) { // the server chooses the id, if there is one
		delete(body, "id")
		id = ""
	}

	switch o.Kind {
	case fsm.ServerLocation:
		body["name"] = path.Base(o.Name)
	case fsm.ServerEvent:
		body["name"], body["object"] = o.Parent, o.Parent
		body["grpFlag"] = false
	case fsm.ServerTask:
		body["client"] = o.Parent
		groups, err := c.list(ctx, taskGroupKind)
		if groups[o.Name] != nil || err != nil {
			return nil, cmp.Or(err, errors.New("the server has a task group of this name"))
		}
	}

	if err := c.putLists(ctx, o, id); err != nil {
		return nil, err
	}

	key, err := sendObject(ctx, c.Client, resource, "create", body)
	if err != nil {
		return nil, err
	}

	return c.readBack(ctx, resource, cmp.Or(key, fmt.Sprint(body[keyMember(resource)])))
}

// update changes the members that differ. It is unknown whether a server keeps those that a request leaves out.
func (c *changer) update(ctx context.Context, kind fsm.RemoteKind, row, wanted rest.Object) (rest.Object, error) {
	resource := resourceByKind[kind]
	changes, others := rest.Object{}, maps.Clone(row)
	for _, member := range differences(kind, row, wanted) {
		changes[member] = wanted[member]
		delete(others, member)
	}

	if err := sendUpdate(ctx, c.Client, resource, row, c.client, changes); err != nil {
		return nil, err
	}

	updated, err := c.readBack(ctx, resource, row.Text(keyMember(resource)))
	lost := updated.Lacks(kind, others)
	if err == nil && len(lost) > 0 {
		return nil, fmt.Errorf("the server has also changed its %s; correct that on the server",
			strings.Join(lost, ", "))
	}

	return updated, err
}

var errNotStored = errors.New("the server has accepted it, but doesn't show it")

func (c *changer) readBack(ctx context.Context, resource, key string) (rest.Object, error) {
	answer, err := c.Get(ctx, rest.PathV2+resource+"/"+url.PathEscape(key))
	if answer.Object() == nil {
		return nil, cmp.Or(err, errNotStored)
	}

	return answer.Object(), err
}

// confirm compares an object with what was sent. It is a guess that clients may disable a task, so that only warns.
func (c *changer) confirm(o *fsm.DefinedObject, row, wanted rest.Object) error {
	wrong, key := differences(o.Kind, row, wanted), o.Name
	switch {
	case o.Kind == fsm.ServerClient:
		c.client = row
	case o.Kind == fsm.ServerEvent:
		key = row.Text("id")
		if !row.MayNameTask() {
			wrong = append(wrong, "grpFlag")
		}
	case o.Kind != fsm.ServerTask:
	case !c.owns(row):
		wrong = append(wrong, "client")
	case slices.Contains(wrong, "exec") && wanted.Bool("exec", true):
		return errors.New("the server doesn't let bcm enable it; enable it on the server")
	case slices.Contains(wrong, "exec"):
		wrong, c.enabled = fsm.Without(wrong, []string{"exec"}), append(c.enabled, o.Name)
		c.warnings = []string{c.stillEnabled().Error()}
	}

	c.rows[o.Kind][key] = row
	if len(wrong) > 0 {
		return fmt.Errorf("the server shows other values for %s than bcm has sent; check it on the server",
			strings.Join(wrong, ", "))
	}

	return nil
}

func (c *changer) stillEnabled() error {
	return fmt.Errorf("%s doesn't let bcm disable tasks; disable %s on the server",
		c.Access.Name, strings.Join(table.SortedSet(c.enabled), ", "))
}
