package sesamsim

import (
	"slices"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// externalGroups returns the schema of directory groups that map to groups of the server.
func externalGroups() *table.Schema {
	return &table.Schema{
		Name:   "externalgroups",
		Key:    "id",
		Label:  "externalId",
		Unique: []string{"externalId"},
		Fields: []table.Field{
			{
				Name:      "externalId",
				Required:  true,
				MaxLength: 1024,
			},
			{
				Name:    "enabled",
				Kind:    table.Boolean,
				Default: true,
			},
			{
				Name:      "type",
				Shorthand: "name",
				Default:   "NONE",
			},
			{Name: "usercomment"},
		},
		Check: func(_ *table.Tx, _, r table.Row) error {
			k := r["type"]
			if k != "NONE" && k != "AD" && k != "LDAP" {
				return apierror.BadRequest("externalgroups: type must be NONE, AD or LDAP")
			}
			return nil
		},
		Show: func(t *table.Tx, r table.Row, out map[string]any) {
			out["relation"] = relationsOfExternalGroup(t, r.Int("id"))
		},
	}
}

// externalGroupRelations returns the schema of the mappings from external to own groups, which API
// version 1 shows as objects.
func externalGroupRelations() *table.Schema {
	return &table.Schema{
		Name:   "externalGroupRelations",
		Key:    "id",
		Unique: []string{"groupId", "externalGroupId"},
		Fields: []table.Field{
			{
				Name:     "groupId",
				Kind:     table.Integer,
				Required: true,
				RefersTo: "groups",
				OnRemove: table.Cascade,
			},
			{
				Name:     "externalGroupId",
				Kind:     table.Integer,
				Required: true,
				RefersTo: "externalgroups",
				OnRemove: table.Cascade,
			},
		},
	}
}

func relationsOfExternalGroup(t *table.Tx, external int64) []any {
	out := []any{}
	for _, r := range t.All("externalGroupRelations") {
		if r.Int("externalGroupId") == external {
			out = append(out, map[string]any{"id": r["id"], "groupId": r["groupId"], "externalGroupId": external})
		}
	}

	return out
}

func externalGroupRoutes(d, rel *table.Schema) []api.Route {
	base := api.V2 + "externalgroups"
	old := api.V1 + "externalGroups"
	routes := append(api.StandardRoutes(d, access.Monitor, access.ManageAccess),
		api.Get(base+"/{id}/groups", access.Monitor, func(c *api.Call) (any, error) {
			return listMappedGroups(c, d)
		}),
		api.Post(base+"/{id}/groups", access.ManageAccess, func(c *api.Call) (any, error) {
			return setMappedGroups(c, d, rel)
		}),
		api.Get(old, access.Monitor, func(c *api.Call) (any, error) { return c.List(d) }),
		api.Get(old+"/{id}", access.Monitor, func(c *api.Call) (any, error) { return c.Get(d, c.Params[0]) }),
		api.Post(old, access.ManageAccess, func(c *api.Call) (any, error) { return c.Create(d) }),
		api.Get(old+"/{id}/delete", access.ManageAccess, func(c *api.Call) (any, error) {
			return c.RemoveKey(d, c.Params[0])
		}))

	return append(routes, relationRoutes(rel)...)
}

func listMappedGroups(c *api.Call, d *table.Schema) (any, error) {
	return c.View(func(t *table.Tx) (any, error) {
		r, err := c.RowFromPath(t, d)
		if err != nil {
			return nil, err
		}
		return mappedGroups(t, r.Int("id")), nil
	})
}

// mappedGroups returns the groups sorted by id. It isn't known whether the real server
// keeps the order of the request.
func mappedGroups(t *table.Tx, external int64) []any {
	var have []table.Row
	for _, rel := range t.All("externalGroupRelations") {
		if rel.Int("externalGroupId") == external {
			have = append(have, t.ByID("groups", rel.Int("groupId")))
		}
	}

	slices.SortFunc(have, func(a, b table.Row) int { return int(a.Int("id") - b.Int("id")) })
	out := []any{}
	for _, g := range have {
		out = append(out, t.Show(t.Schema("groups"), g))
	}

	return out
}

// setMappedGroups replaces the groups, given by name or id.
func setMappedGroups(c *api.Call, d, rel *table.Schema) (any, error) {
	wanted, err := c.BodyList()
	if err != nil {
		return nil, err
	}

	field := table.Field{
		Name:     "groups",
		Kind:     table.IDs,
		RefersTo: "groups",
	}

	return c.Change(func(t *table.Tx) (any, error) {
		r, err := c.RowFromPath(t, d)
		if err != nil {
			return nil, err
		}

		set, err := field.References(t, wanted)
		if err != nil {
			return nil, err
		}

		for _, old := range t.All(rel.Name) {
			if old.Int("externalGroupId") == r.Int("id") {
				t.Drop(rel, old)
			}
		}

		for _, id := range set {
			if _, err := t.Create(rel, map[string]any{"groupId": id, "externalGroupId": r["id"]}); err != nil {
				return nil, err
			}
		}

		return mappedGroups(t, r.Int("id")), nil
	})
}
