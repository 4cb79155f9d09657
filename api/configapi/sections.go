package configapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/spec"
)

var groups = func() *kind {
	k := newKind("group", spec.Group(noState, &fsm.Group{}))
	k.prepare = implyLimit
	k.adapt = func(_ *fsm.View, g object) {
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
	k := newKind("schedule", spec.Schedule(noState, &fsm.Schedule{Zone: "UTC", Missed: "run_once", Enabled: true}))
	k.later, k.finish = []string{"paused", "paused_until"}, setPause
	k.prepare = func(e *entry) error {
		rules, _ := e.fields["calendar"].([]any)
		if len(rules) > 0 && e.fields.text("cron") != "" {
			return rest.Invalid("cron", "a schedule has a cron expression or a calendar, not both")
		}

		return nil
	}

	return k
}()

// setPause pauses or resumes a schedule. A file may be older than the end of its pause.
func setPause(c *rest.Call, name string, fields object) error {
	until, err := time.Parse(time.RFC3339, fields.text("paused_until"))
	if err == nil && !until.After(c.Now()) {
		return nil
	}

	if fields["paused_until"] != nil && fields["paused"] == nil {
		fields["paused"] = true
	}

	path := map[string]string{"schedule": name}
	return c.Invoke(rest.Step{Operation: "updateSchedule", Path: path, Body: fields}, nil)
}

const sharesField = "shares_repository_with"

var clients = func() *kind {
	k := newKind("client", slices.Concat(spec.Client(noState, &fsm.Client{}), spec.Assignment(noState, ""),
		spec.Fields{{Name: sharesField, Value: ""}}, spec.Repository(noState, &fsm.Repository{})[1:]))
	k.form.without("repository")
	k.later, k.finish = []string{"folders", "own_agent", "retired", "quota", "auto_extend", "server"}, finishClient
	k.adapt, k.postpone = adaptClient, postponeAssignment
	k.derived, k.complete = []string{sharesField}, sharedRepository

	return k
}()

func adaptClient(v *fsm.View, client object) {
	client["own_agent"] = client.text("node") != ""
	client["server"] = spec.Assignment(v.Tables, client.text("id"))[0].Value
	if r, ok := v.Repositories.Named(client.text("repository")); ok {
		client["quota"], client["auto_extend"] = float64(r.Quota), !r.NoAutoExtend
	}
}

// finishClient changes a client, its repository and its server.
func finishClient(c *rest.Call, name string, fields object) error {
	client, _ := c.View.Clients.Named(name)
	path := map[string]string{"client": name, "repository": fsm.ValueOf(client).Repository}

	for _, field := range slices.Sorted(maps.Keys(fields)) {
		step := rest.Step{Operation: "updateClient", Path: path, Body: object{field: fields[field]}}
		switch field {
		case "quota", "auto_extend":
			step.Operation = "updateRepository"
		case "server":
			step.Operation = "assignServer"
		}

		if err := c.Invoke(step, nil); err != nil {
			return err
		}
	}

	return nil
}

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
		return nil, fsm.InvalidField(sharesField, "no client %q exists, or comes earlier in the file", name).
			Lacking("client", name)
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
	k := newKind("task", spec.Task(noState, &fsm.Task{Enabled: true, Level: "incremental"}))
	k.form.without("secrets")
	k.fixed = []string{"client"}
	k.adapt = func(_ *fsm.View, t object) { sortTexts(t, "nodes") }

	return k
}()

var accessLists = &kind{
	section:  "access_lists",
	noun:     "access list",
	key:      "object",
	form:     formOf("", append(spec.Fields{{Name: "object", Value: ""}}, spec.AccessList(noState, &fsm.ACL{})...)),
	complete: checkUsers,
	postpone: postponeUsers,
	list:     "listACLs",
	show:     "getACL",
	create:   "putACL",
	update:   "putACL",
	remove:   "removeACL",
	adapt: func(_ *fsm.View, list object) {
		list["object"] = list.text("kind") + "/" + list.text("object")
		sortTexts(list, "users", "groups")
	},
}

// checkUsers names all users of an access list who don't exist, since a file can't create them.
func checkUsers(c *rest.Call, wanted, _ object) (object, error) {
	var missing []string
	users, _ := wanted["users"].([]any)
	for _, name := range users {
		if _, ok := c.View.Users.Find(fmt.Sprint(name)); !ok {
			missing = append(missing, fmt.Sprintf("%q", name))
		}
	}

	if len(missing) > 0 && c.Access.May(fsm.GroupsWrite) {
		return nil, rest.Invalid("users", "no user %s; create users first, and give them the file's groups afterwards",
			strings.Join(missing, ", "))
	}

	return object{}, nil
}

var receivers = func() *kind {
	k := newKind("receiver", spec.Receiver(noState, &fsm.Receiver{
		Enabled: true,
		Rule:    fsm.ReceiverRule{Severity: fsm.SeverityWarning, Report: -1, Zone: "UTC"},
	}))
	k.query, k.fixed = nil, []string{"type"}
	k.derived, k.complete = []string{"url"}, changedURL
	k.adapt = func(_ *fsm.View, r object) { delete(r, "url") }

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
	form:    formOf("", spec.Settings(noState)),
	show:    "getSettings",
	update:  "changeSettings",
}
