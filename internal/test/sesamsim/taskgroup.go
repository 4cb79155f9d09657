package sesamsim

import (
	"slices"
	"strings"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// taskGroups returns the schema of task groups, whose tasks run together. A task may name a group
// that nobody has created; such an implied group lasts as long as it has tasks. Assumption: groups
// are changed with the standard routes.
func taskGroups() *table.Schema {
	return &table.Schema{
		Name:      "backupgroups",
		Key:       "name",
		ACLOrigin: "TaskGroups",
		Wrappers:  []string{"taskGroup"},
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 128,
			},
			{
				Name:    "exec",
				Kind:    table.Boolean,
				Default: true,
			},
			{Name: "usercomment"},
			// Further members, besides the tasks that name the group.
			{
				Name:     "tasks",
				Kind:     table.IDs,
				RefersTo: "tasks",
				Hidden:   true,
			},
			{
				Name:     "implied",
				Kind:     table.Boolean,
				Hidden:   true,
				ReadOnly: true,
			},
		},
		AfterRemove: dissolveGroup,
		Show: func(t *table.Tx, group table.Row, out map[string]any) {
			out["resultsSts"] = groupState(t, group)
		},
		Match: func(t *table.Tx, group table.Row, name string, want any) (known, ok bool, err error) {
			if !strings.EqualFold(name, "resultsSts") {
				return false, false, nil
			}

			state := table.Field{Name: name}
			ok, err = state.Matches(t, groupState(t, group), want)
			return true, ok, err
		},
	}
}

// groupTasks returns the tasks of a group.
func groupTasks(t *table.Tx, group string) []table.Row {
	out := []table.Row{}
	further := t.Get("backupgroups", group).IDs("tasks")
	for r := range t.Rows("tasks") {
		if r.Text("groupName") == group || slices.Contains(further, r.Int("id")) {
			out = append(out, r)
		}
	}

	slices.SortFunc(out, func(a, b table.Row) int { return strings.Compare(a.Text("name"), b.Text("name")) })
	return out
}

// groupState returns the worst state of the tasks in a group.
func groupState(t *table.Tx, group table.Row) string {
	worst := "NONE"
	for _, task := range groupTasks(t, group.Text("name")) {
		if state := task.Text("resultsSts"); severity(state) > severity(worst) {
			worst = state
		}
	}

	return worst
}

// createImpliedGroup creates the group that a task names, unless it exists.
func createImpliedGroup(t *table.Tx, name string) error {
	d := t.Schema("backupgroups")
	if name == "" || t.Get(d.Name, name) != nil {
		return nil
	}

	group, err := t.Create(d, map[string]any{"name": name})
	if err != nil {
		return err
	}

	group = group.Clone()
	group["implied"] = true
	t.Put(d, group)

	return nil
}

// removeEmptyImpliedGroup removes the implied group of a task if it has no other tasks.
func removeEmptyImpliedGroup(t *table.Tx, task table.Row) error {
	d := t.Schema("backupgroups")
	group := t.Get(d.Name, task.Text("groupName"))
	if !group.Bool("implied") {
		return nil
	}

	for _, member := range groupTasks(t, group.Text("name")) {
		if member["name"] != task["name"] {
			return nil
		}
	}

	return t.Remove(d, group)
}

// dissolveGroup takes the tasks out of a removed group, and removes its events.
func dissolveGroup(t *table.Tx, group table.Row) error {
	for _, task := range groupTasks(t, group.Text("name")) {
		task = task.Clone()
		task["groupName"] = nil
		t.Put(t.Schema("tasks"), task)
	}

	return dropEventsOf(t, "backupgroups", group.Text("name"))
}

func taskGroupRoutes(d *table.Schema) []api.Route {
	tasksOf := func(c *api.Call) (any, error) {
		return c.View(func(t *table.Tx) (any, error) {
			name := c.Params[0]
			group := t.Get(d.Name, name)
			if group == nil || !c.User.CanSee(t, d, group) {
				return nil, apierror.NotFound(d.Name, name)
			}

			return c.ShowVisible(t, t.Schema("tasks"), groupTasks(t, name)), nil
		})
	}

	return append(
		api.StandardRoutes(d, access.View, access.Edit),
		api.Get(api.V2+"backupgroups/{name}/tasks", access.View, tasksOf),
	)
}
