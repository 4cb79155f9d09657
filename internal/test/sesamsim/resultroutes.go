package sesamsim

import (
	"net/http"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

func (s *Results) routes(d *table.Schema) []api.Route {
	base := api.V2 + "backups"
	withSchema := func(handle func(*api.Call, *table.Schema) (any, error)) func(*api.Call) (any, error) {
		return func(c *api.Call) (any, error) { return handle(c, d) }
	}

	return []api.Route{
		api.Get(base, access.View, withSchema(s.findResults)),
		api.Get(base+"/{savesetId}", access.View, withSchema(getResult)),
		api.Post(base+"/find", access.View, withSchema(s.findResults)),
		api.Post(base+"/create", access.Edit, withSchema(s.createResult)),
		api.Post(base+"/update", access.Edit, withSchema(s.updateResult)),
		api.Post(base+"/delete", access.Edit, withSchema((*api.Call).Remove)),
		api.Post(base+"/start", access.StartBackup, withSchema(s.startBackups)),
		api.Post(api.V1+"results/filter", access.View, withSchema(s.findResultsV1)),
	}
}

// canSeeResult reports whether a user may see a result, which depends on its task.
func canSeeResult(c *api.Call, t *table.Tx, r table.Row) bool {
	task := t.Get("tasks", r.Text("task"))
	if task == nil {
		return c.User.May(access.Monitor)
	}
	return c.User.CanSee(t, t.Schema("tasks"), task)
}

// toAssumedNames renames the members of a request's body according to the profile.
func (s *Results) toAssumedNames(body map[string]any) map[string]any {
	for assumed, actual := range s.config.Profile.ResultFields {
		if v, ok := body[actual]; ok {
			delete(body, actual)
			body[assumed] = v
		}
	}

	return body
}

func getResult(c *api.Call, d *table.Schema) (any, error) {
	return c.View(func(t *table.Tx) (any, error) {
		r := t.Get(d.Name, c.Params[0])
		if r != nil && canSeeResult(c, t, r) {
			return t.Show(d, r), nil
		}
		return nil, nil
	})
}

func (s *Results) matchingResults(c *api.Call, t *table.Tx, d *table.Schema) ([]any, error) {
	filter, err := c.BodyObject()
	if c.Request.Method != http.MethodPost {
		filter = nil
	} else if err != nil {
		return nil, err
	}

	filter = s.toAssumedNames(table.UnwrapFilter(filter))
	rows, err := t.Find(d, filter)
	if err != nil {
		return nil, err
	}

	out, task := []any{}, d.Member(filter, "task")
	for _, r := range rows {
		if canSeeResult(c, t, r) {
			out = append(out, expandBulk(r, t.Show(d, r), task))
		}
	}

	return out, nil
}

func (s *Results) findResults(c *api.Call, d *table.Schema) (any, error) {
	return c.View(func(t *table.Tx) (any, error) { return s.matchingResults(c, t, d) })
}

// findResultsV1 returns results like API version 1, with the task as an object. Assumption: the
// call works like migrationResults/filter.
func (s *Results) findResultsV1(c *api.Call, d *table.Schema) (any, error) {
	return c.View(func(t *table.Tx) (any, error) {
		out, err := s.matchingResults(c, t, d)
		for _, o := range out {
			if series, ok := o.(api.Series); ok {
				o = series.Object
			}

			m := o.(map[string]any)
			m["task"] = map[string]any{"name": m["task"]}
		}

		return out, err
	})
}

func (s *Results) createResult(c *api.Call, d *table.Schema) (any, error) {
	body, err := c.BodyObject()
	if err != nil {
		return nil, err
	}

	body = s.toAssumedNames(d.Unwrap(body))
	if body["backupLevel"] == nil && !s.config.Guesses.ResultNames {
		body["backupLevel"] = body["fdiType"]
	}

	return c.CreateFrom(d, body)
}

func (s *Results) updateResult(c *api.Call, d *table.Schema) (any, error) {
	body, err := c.BodyObject()
	if err != nil {
		return nil, err
	}
	return c.UpdateFrom(d, s.toAssumedNames(d.Unwrap(body)))
}

// migrationResults returns the schema of the results of migrations, which exist only in API version 1.
func migrationResults() *table.Schema {
	return &table.Schema{
		Name: "migrationResults",
		Key:  "id",
		Fields: []table.Field{
			{
				Name:      "task",
				Kind:      table.Object,
				Shorthand: "name",
			},
			{Name: "state"},
			{Name: "sesamDate", Kind: table.Day},
			{Name: "sepcomment"},
		},
	}
}

func migrationRoutes(d *table.Schema) []api.Route {
	find := func(c *api.Call) (any, error) { return c.Find(d) }
	return []api.Route{api.Post(api.V1+"migrationResults/filter", access.Monitor, find)}
}
