package sesam

import (
	"context"
	"encoding/json"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamdoc"
)

const trialComment = "changed by bcm server check"

// set changes one member of an object.
func (t *trial) set(ctx context.Context, o *trialObject, member string, value any) error {
	return sendUpdate(ctx, t.Client, o.resource, o.row, t.object("client").row, rest.Object{member: value})
}

// definition completes an object that the cluster doesn't synchronise. The change sets a member to a value.
func (t *trial) definition(o *trialObject, body rest.Object, member string, value any) *trialObject {
	body["name"] = t.name
	o.consequence = o.noun + "s can be defined only on the server itself"
	o.create = func(ctx context.Context) (string, error) {
		if keyMember(o.resource) == "id" { // as in a move
			body["id"] = json.Number(o.chooseID())
		}
		return sendObject(ctx, t.Client, o.resource, "create", body)
	}
	o.change = func(ctx context.Context) error { return t.set(ctx, o, member, value) }
	o.holds = func(row rest.Object, changed bool) bool {
		wronglyEnabled := !body.Bool("exec", true) && row.Bool("exec", true)
		return !wronglyEnabled && (!changed || row.Text(member) == sesamdoc.TextOf(value))
	}

	return o
}

func (t *trial) location() *trialObject {
	o := &trialObject{noun: "location", resource: "locations"}
	return t.definition(o, rest.Object{}, "contact", trialComment)
}

func (t *trial) client() *trialObject {
	o := &trialObject{noun: "client", resource: "clients", capability: fsm.CanClients}
	body := rest.Object{}
	if _, lacking := t.lacks("location"); !lacking {
		o.needs, body["location"] = []string{"location"}, rest.Object{"id": json.Number(t.object("location").id)}
	}

	return t.definition(o, body, "usercomment", trialComment)
}

func (t *trial) schedule() *trialObject {
	o := &trialObject{noun: "schedule", resource: "schedules", capability: fsm.CanSchedules}
	body := rest.Object{"exec": false, "pBase": "WEEKLY", "pCount": 1, "absFlag": true, "su": true}
	return t.definition(o, body, "sa", true)
}

func (t *trial) task() *trialObject {
	o := &trialObject{
		noun:       "task",
		resource:   taskResource,
		capability: fsm.CanTasks,
		needs:      []string{"client"},
	}
	return t.definition(o, rest.Object{"client": t.name, "source": "/" + t.name}, "source", "/"+t.name+"/changed")
}

// event can't start a backup: it needs the schedule, which was read back as disabled.
func (t *trial) event() *trialObject {
	o := &trialObject{
		noun:       "event",
		resource:   "backupevents",
		capability: fsm.CanEvents,
		needs:      []string{"task", "schedule"},
		matches:    func(row rest.Object) bool { return row.Name("object") == t.name },
	}

	body := rest.Object{
		"object":       t.name,
		"grpFlag":      false,
		"scheduleName": t.name,
		"fdiType":      rest.Object{"value": "F", "cfdi": "FULL"},
	}
	if pools := t.state.objects[fsm.ServerPool]; len(pools) > 0 {
		body["mediaPool"] = pools[0].Name
	}

	return t.definition(o, body, "priority", 2.0)
}

func (t *trial) disableTask(ctx context.Context) finding {
	if f, lacking := t.lacks("task"); lacking {
		return f
	}

	task, isDisabled := t.object("task"), func(row rest.Object) bool { return !row.Bool("exec", true) }
	if err := t.readBack(ctx, task, t.set(ctx, task, "exec", false), isDisabled); err != nil {
		return failure(err)
	}

	return works("the task shows as disabled")
}

// synced describes an object that is written by the steps of a synchronisation.
func (t *trial) synced(first, second fsm.Step, factsOf func(rest.Object) fsm.Facts, needs ...string) *trialObject {
	t.index.ids = map[fsm.RemoteKind]map[string]string{fsm.ServerGroup: {t.name: t.object("group").id}}
	t.index.aclKeys = map[fsm.RemoteKind]map[string]string{fsm.ServerClient: {t.name: t.object("client").id}}

	capability := listOf(first.Kind).capability
	o := &trialObject{
		noun:        string(first.Kind),
		consequence: listChecks[capability].consequence,
		resource:    resourceByKind[first.Kind],
		capability:  capability,
		needs:       needs,
	}

	o.create = func(ctx context.Context) (string, error) { return t.createWithID(ctx, o, first) }
	o.change = func(ctx context.Context) error { return updateObject(ctx, t.Client, t.index, &second, o.id) }
	o.holds = func(row rest.Object, changed bool) bool {
		shown, wanted := factsOf(row), first.Facts
		if changed {
			wanted = second.Facts
		}

		return len(shown.Diff(&wanted)) == 0
	}

	return o
}

func (t *trial) group() *trialObject {
	first := fsm.Step{Kind: fsm.ServerGroup, Name: t.name}
	second := first
	second.Facts = fsm.Facts{Enabled: true, Comment: trialComment}

	return t.synced(first, second, func(row rest.Object) fsm.Facts { return observedGroup(row).Facts })
}

func (t *trial) userStep(enabled bool) fsm.Step {
	return fsm.Step{Kind: fsm.ServerUser, Name: t.name, Facts: fsm.Facts{Enabled: enabled, Groups: []string{t.name}}}
}

func (t *trial) user() *trialObject {
	t.password = randomPassword()
	first, second := t.userStep(true), t.userStep(true)
	second.Facts.Comment, second.Secret = trialComment, t.password

	return t.synced(first, second, func(row rest.Object) fsm.Facts { return observedUser(row).Facts }, "group")
}

// clientList grants the group access to the client, and withdraws that again.
func (t *trial) clientList() *trialObject {
	second := fsm.Step{Kind: fsm.ServerACL, Name: "clients/" + t.name}
	first := second
	first.Facts.Rights = []string{"GROUP/" + t.name}

	subjects := map[string]namesByID{"GROUP": {t.object("group").id: t.name}}
	factsOf := func(row rest.Object) fsm.Facts { return fsm.Facts{Rights: rightsOf(row.Text("value"), subjects)} }

	o := t.synced(first, second, factsOf, "client", "group")
	o.matches = t.isListOf("client")
	return o
}

// locationList denies the group access to the location.
func (t *trial) locationList() *trialObject {
	body := rest.Object{"object": t.object("location").id, "origin": "Locations", "value": "[" + t.denial() + "]"}
	if t.usesDao {
		body["origin"] = "Locations" + daoSuffix
	}

	o := &trialObject{
		noun:     "location-acl",
		resource: "acls",
		needs:    []string{"location", "group"},
		matches:  t.isListOf("location"),
		holds:    func(row rest.Object, _ bool) bool { return hasDenial(row) },
	}

	o.create = func(ctx context.Context) (string, error) {
		return sendObject(ctx, t.Client, o.resource, "create", body)
	}
	return o
}

func (t *trial) isListOf(noun string) func(rest.Object) bool {
	return func(row rest.Object) bool {
		return nounOf(row.Text("origin")) == noun+"s" && row.Text("object") == t.object(noun).id
	}
}
