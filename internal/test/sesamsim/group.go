package sesamsim

import (
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// groups returns the schema of user groups. The five groups 0 to 4 are predefined. Their roles are
// set at creation and can't change.
func groups() *table.Schema {
	return &table.Schema{
		Name:   "groups",
		Key:    "id",
		Label:  "name",
		Unique: []string{"name"},
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 255,
			},
			{
				Name:    "enabled",
				Kind:    table.Boolean,
				Default: true,
			},
			{
				Name:       "rolesList",
				Kind:       table.List,
				CreateOnly: true,
				Default:    []any{},
			},
			{Name: "usercomment"},
		},
		CheckPredefined: func(before, after table.Row) error {
			keepsName := after != nil && after["name"] == before["name"]
			if access.IsPredefined(before.Text("name")) && !keepsName {
				return apierror.NotEditable("groups", before.Text("name"))
			}
			return nil
		},
		AfterCreate: func(t *table.Tx, r table.Row) error {
			l, _ := r["rolesList"].([]any)
			for _, v := range l {
				if err := assignRole(t, r.Int("id"), v); err != nil {
					return err
				}
			}

			return nil
		},
		Show: func(t *table.Tx, r table.Row, out map[string]any) {
			names := []any{}
			for _, role := range access.RolesOf(t, r.Int("id")) {
				names = append(names, role["name"])
			}
			out["rolesList"] = names
		},
	}
}

// assignRole assigns a role to a group unless the group has it.
func assignRole(t *table.Tx, group int64, v any) error {
	list := table.Field{Name: "rolesList", RefersTo: "roles"}
	role, err := list.Resolve(t, v)
	if err != nil {
		return err
	}

	for _, has := range access.RolesOf(t, group) {
		if has["id"] == role["id"] {
			return nil
		}
	}

	d := t.Schema("roleRelations")
	_, err = t.Create(d, map[string]any{"groupId": group, "roleId": role["id"]})
	return err
}

func groupRoutes(d *table.Schema) []api.Route {
	old := api.V1 + "groups"
	return append(api.StandardRoutes(d, access.Monitor, access.ManageAccess),
		api.Get(api.V2+"groups/{id}/roles", access.Monitor, func(c *api.Call) (any, error) {
			return rolesOfGroup(c, d)
		}),
		api.Get(old, access.Monitor, func(c *api.Call) (any, error) { return c.List(d) }),
		api.Post(old, access.ManageAccess, func(c *api.Call) (any, error) { return c.Create(d) }),
		api.Get(old+"/{id}", access.Monitor, func(c *api.Call) (any, error) { return c.Get(d, c.Params[0]) }),
		api.Post(old+"/remove", access.ManageAccess, func(c *api.Call) (any, error) { return c.Remove(d) }))
}

func rolesOfGroup(c *api.Call, d *table.Schema) (any, error) {
	return c.View(func(t *table.Tx) (any, error) {
		g, err := c.RowFromPath(t, d)
		if err != nil {
			return nil, err
		}

		out := []any{}
		for _, r := range access.RolesOf(t, g.Int("id")) {
			out = append(out, t.Show(t.Schema("roles"), r))
		}

		return out, nil
	})
}
