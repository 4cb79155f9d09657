package sesamsim

import (
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

// roles returns the schema of roles, which are sets of permissions. The full list isn't documented;
// a profile can define it.
func roles() *table.Schema {
	return &table.Schema{
		Name:   "roles",
		Key:    "id",
		Label:  "name",
		Unique: []string{"name"},
		Fields: []table.Field{{Name: "name", Required: true}},
	}
}

// roleRelations returns the schema of the assignments of roles to groups. They exist only in API
// version 1, where GET removes a relation.
func roleRelations() *table.Schema {
	return &table.Schema{
		Name:   "roleRelations",
		Key:    "id",
		Unique: []string{"groupId", "roleId"},
		Fields: []table.Field{
			{
				Name:     "groupId",
				Kind:     table.Integer,
				Required: true,
				RefersTo: "groups",
				OnRemove: table.Cascade,
			},
			{
				Name:     "roleId",
				Kind:     table.Integer,
				Required: true,
				RefersTo: "roles",
				OnRemove: table.Cascade,
			},
		},
	}
}

func roleRoutes(d, rel *table.Schema) []api.Route {
	return append([]api.Route{
		api.Get(api.V1+"roles", access.Monitor, func(c *api.Call) (any, error) { return c.List(d) }),
		api.Get(api.V1+"roles/{id}", access.Monitor, func(c *api.Call) (any, error) { return c.Get(d, c.Params[0]) }),
	}, relationRoutes(rel)...)
}

// relationRoutes returns the calls for a relation in API version 1.
func relationRoutes(d *table.Schema) []api.Route {
	base := api.V1 + d.Name
	return []api.Route{
		api.Get(base, access.Monitor, func(c *api.Call) (any, error) { return c.List(d) }),
		api.Get(base+"/{id}", access.Monitor, func(c *api.Call) (any, error) { return c.Get(d, c.Params[0]) }),
		api.Post(base, access.ManageAccess, func(c *api.Call) (any, error) { return c.Create(d) }),
		api.Get(base+"/{id}/delete", access.ManageAccess, func(c *api.Call) (any, error) {
			return c.RemoveKey(d, c.Params[0])
		}),
	}
}
