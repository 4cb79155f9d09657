package sesamsim

import (
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// scheduleField is the reference of an event to its schedule.
func scheduleField() table.Field {
	return table.Field{
		Name:     "scheduleName",
		Aliases:  []string{"schedule"},
		RefersTo: "schedules",
		OnRemove: table.Unset,
	}
}

// backupEvents returns the schema of the events that assign a schedule to a task or a group of tasks.
func backupEvents() *table.Schema {
	return &table.Schema{
		Name: "backupevents",
		Key:  "id",
		Fields: []table.Field{
			{Name: "name", MaxLength: 255},
			{
				Name:      "object",
				Aliases:   []string{"task", "taskName", "taskGroup", "taskGroupName"},
				Shorthand: "name",
				Required:  true,
				MaxLength: 128,
			},
			// Assumption: true means that the object is a task group.
			{Name: "grpFlag", Kind: table.Boolean},
			scheduleField(),
			{
				Name:      "fdiType",
				Kind:      table.Object,
				Shorthand: "value",
				Default:   map[string]any{"value": "F", "cfdi": "FULL"},
			},
			{
				Name:     "mediaPool",
				Aliases:  []string{"mediaPoolName", "poolName"},
				RefersTo: "mediapools",
				OnRemove: table.Unset,
			},
			{
				Name:    "priority",
				Kind:    table.Integer,
				Default: int64(1),
			},
			{
				Name:    "exec",
				Kind:    table.Boolean,
				Default: true,
			},
			{Name: "usercomment"},
			// Assumption: this member marks a blocking event.
			{
				Name:     "suppress",
				Kind:     table.Boolean,
				Optional: true,
			},
		},
		IgnoredFilters: []string{"name"}, // the real server ignores it, too
		Check: func(t *table.Tx, _, r table.Row) error {
			p := r.Int("priority")
			if p < 0 || p > 99 {
				return apierror.BadRequest("backupevents: priority must be between 0 (always runs) and 99")
			}

			if r["grpFlag"] == nil { // the GUI knows what a person has chosen
				r["grpFlag"] = !t.Remote && t.Get("tasks", r.Text("object")) == nil
			}
			if t.Get(tableOfObject(r), r.Text("object")) == nil {
				return apierror.NotFound("backupevents", r.Text("object"))
			}

			return checkLevel(r)
		},
	}
}

// tableOfObject returns the table in which the object of an event is.
func tableOfObject(event table.Row) string {
	if event.Bool("grpFlag") {
		return "backupgroups"
	}
	return "tasks"
}

// checkLevel completes the level of an event from either of its members.
func checkLevel(r table.Row) error {
	level, _ := r["fdiType"].(map[string]any)
	for _, name := range []string{"value", "cfdi"} {
		s, _ := level[name].(string)
		if s == "" {
			continue
		}

		letter, word, ok := parseLevel(s)
		if !ok {
			return apierror.BadRequest("backupevents: %q is not a level", s)
		}

		r["fdiType"] = map[string]any{"value": letter, "cfdi": word}
		return nil
	}

	return apierror.BadRequest("backupevents: fdiType has no value")
}

// commandEvents returns the schema of the events that assign a schedule to a command. Answers have
// the command both as commandName and as object.
func commandEvents() *table.Schema {
	return &table.Schema{
		Name: "commandevents",
		Key:  "id",
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 255,
			},
			scheduleField(),
			{
				Name:     "object",
				Aliases:  []string{"command", "commandName"},
				Required: true,
				RefersTo: "commands",
				OnRemove: table.Cascade,
			},
			{
				Name:     "clientId",
				Aliases:  []string{"client", "clientName"},
				Kind:     table.Integer,
				RefersTo: "clients",
				OnRemove: table.Cascade,
				Default:  int64(0),
			},
			{
				Name:    "priority",
				Kind:    table.Integer,
				Default: int64(1),
			},
			{
				Name:    "exec",
				Kind:    table.Boolean,
				Default: true,
			},
			{Name: "usercomment"},
		},
		Show: func(_ *table.Tx, r table.Row, out map[string]any) { out["commandName"] = r["object"] },
		Match: func(_ *table.Tx, r table.Row, name string, want any) (known, ok bool, err error) {
			if name != "commandName" {
				return false, false, nil
			}

			object := table.Field{Name: name}
			ok, err = object.Matches(nil, r["object"], want)
			return true, ok && r.Text("scheduleName") != "", err
		},
	}
}

func commandEventRoutes(d *table.Schema) []api.Route {
	routes := api.StandardRoutes(d, access.Monitor, access.Edit)
	for i := range routes {
		if routes[i].Path == api.V2+"commandevents/update" {
			routes[i].Handle = func(c *api.Call) (any, error) { return updateCommandEvent(c, d) }
		}
	}

	return routes
}

// updateCommandEvent requires the id, the name and the client, even if they don't change.
func updateCommandEvent(c *api.Call, d *table.Schema) (any, error) {
	body, err := c.BodyObject()
	if err != nil {
		return nil, err
	}

	for _, name := range []string{"id", "name", "clientId"} {
		if d.Member(d.Unwrap(body), name) == nil {
			return nil, apierror.BadRequest("commandevents: %s is required", name)
		}
	}

	return c.UpdateFrom(d, body)
}
