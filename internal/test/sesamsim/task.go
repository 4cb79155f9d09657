package sesamsim

import (
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// tasks returns the schema of backup tasks, which define what is backed up on a client. The client
// can be given as a name, an id or an object, and is returned as an object.
func tasks() *table.Schema {
	return &table.Schema{
		Name:      "tasks",
		Key:       "name",
		ACLOrigin: "Tasks",
		Wrappers:  []string{"backupTask"},
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 128,
			},
			{
				Name:     "client",
				Aliases:  []string{"clientId", "clientName"},
				Kind:     table.Ref,
				Required: true,
				RefersTo: "clients",
			},
			{Name: "source"},
			{Name: "exclude"},
			{Name: "backupOptions"},
			{Name: "restoreOptions"},
			{
				Name:      "groupName",
				Aliases:   []string{"taskGroup", "taskGroupName"},
				Shorthand: "name",
				MaxLength: 128,
			},
			{
				Name:      "type",
				Kind:      table.Object,
				Shorthand: "name",
				Default:   map[string]any{"name": "Path"},
			},
			{
				Name:    "exec",
				Kind:    table.Boolean,
				Default: true,
			},
			{Name: "comment"},
			{Name: "usercomment"},
			// The size of the next FULL, in bytes.
			{
				Name:   "sourceSize",
				Kind:   table.Integer,
				Hidden: true,
			},
			{
				Name:     "resultsSts",
				ReadOnly: true,
				Default:  "NONE",
			},
		},
		Check: checkTask,
		AfterRemove: func(t *table.Tx, r table.Row) error {
			if err := removeEmptyImpliedGroup(t, r); err != nil {
				return err
			}
			return dropEventsOf(t, "tasks", r.Text("name"))
		},
	}
}

// checkTask keeps the implied task groups up to date.
func checkTask(t *table.Tx, before, r table.Row) error {
	if before != nil && before["groupName"] != r["groupName"] {
		if err := removeEmptyImpliedGroup(t, before); err != nil {
			return err
		}
	}

	return createImpliedGroup(t, r.Text("groupName"))
}

// dropEventsOf removes the events of a removed task or task group.
func dropEventsOf(t *table.Tx, kind, name string) error {
	d := t.Schema("backupevents")
	for _, e := range t.All(d.Name) {
		if e.Text("object") != name || tableOfObject(e) != kind {
			continue
		}
		if err := t.Remove(d, e); err != nil {
			return err
		}
	}

	return nil
}

func taskRoutes(d *table.Schema) []api.Route {
	all := func(c *api.Call) (any, error) { return c.List(d) }
	remove := func(c *api.Call) (any, error) { return c.RemoveKey(d, c.Params[0]) }
	base, old := api.V2+"backups/", api.V1+"tasks"

	return []api.Route{
		api.Get(base+"findTasks", access.View, all),
		api.Post(base+"findTasks", access.View, func(c *api.Call) (any, error) { return c.Find(d) }),
		api.Get(base+"tasks/{name}", access.View, func(c *api.Call) (any, error) { return getTask(c, d) }),
		api.Post(base+"createTask", access.Edit, func(c *api.Call) (any, error) { return c.Create(d) }),
		api.Post(base+"updateTask", access.Edit, func(c *api.Call) (any, error) { return c.Update(d) }),
		api.Post(base+"{name}/deleteTask", access.Edit, remove),
		api.Get(old, access.View, all),
		api.Post(old, access.Edit, func(c *api.Call) (any, error) { return c.Create(d) }),
		api.Get(old+"/{name}", access.View, func(c *api.Call) (any, error) { return getTask(c, d) }),
		api.Get(old+"/{name}/delete", access.Edit, remove),
		api.Get(old+"/{name}/forceRemove", access.Edit, remove),
		api.Post(old+"/{name}/delete", access.Edit, remove),
		api.Post(old+"/{name}/forceRemove", access.Edit, remove),
	}
}

// getTask returns one task. It is the only read that reports a missing object as an error instead
// of returning null.
func getTask(c *api.Call, d *table.Schema) (any, error) {
	return c.View(func(t *table.Tx) (any, error) {
		r := t.Get(d.Name, c.Params[0])
		if r == nil || !c.User.CanSee(t, d, r) {
			return nil, apierror.NotFound(d.Name, c.Params[0])
		}
		return t.Show(d, r), nil
	})
}
