package backup

import (
	"strings"

	"bcm/cmd/sesamsim/access"
	"bcm/cmd/sesamsim/api"
	"bcm/cmd/sesamsim/apierror"
	"bcm/cmd/sesamsim/table"
)

// locations form a tree of places for clients; 0 is LOCAL.
func locations() *table.Schema {
	return &table.Schema{
		Name:   "locations",
		Key:    "id",
		Label:  "name",
		Origin: "Locations",
		Unique: []string{"name", "parentId"},
		Fields: []table.Field{
			{Name: "name", Required: true, Max: 255},
			{
				Name:    "parentId",
				Aliases: []string{"parent"},
				Kind:    table.Integer,
				To:      "locations",
			},
			{Name: "contact"},
			{Name: "describe"},
			{Name: "usercomment"},
		},
		Fixed: func(before, after table.Row) error {
			keepsPath := after != nil && after["name"] == before["name"] && after["parentId"] == nil
			if before.Num("id") == 0 && !keepsPath {
				return apierror.NotEditable("locations", before.Text("name"))
			}
			return nil
		},
		Check: func(t *table.Tx, _, r table.Row) error {
			if strings.Contains(r.Text("name"), "/") {
				return apierror.BadRequest("locations: a name must not contain a slash")
			}

			for up := r["parentId"]; up != nil; up = t.ByID("locations", up.(int64))["parentId"] {
				if up == r["id"] {
					return apierror.BadRequest("locations: %q would be inside itself", r.Text("name"))
				}
			}

			return nil
		},
	}
}

func locationRoutes(d *table.Schema) []api.Route {
	return append(api.Uniform(d, access.Visit, access.Edit),
		api.Post(api.V2+"locations/resolveLocationToId", access.Visit, func(c *api.Call) (any, error) {
			return resolve(c, d)
		}))
}

// resolve returns the id of the location with the given path of names from the root. LOCAL may
// be omitted at the start. Assumption: an unknown path is an error.
func resolve(c *api.Call, d *table.Schema) (any, error) {
	path, err := c.Bare("name", false)
	if err != nil {
		return nil, err
	}

	return c.View(func(t *table.Tx) (any, error) {
		names := api.Segments(path)
		for _, root := range []any{nil, int64(0)} {
			r := walk(t, root, names)
			if r != nil && c.Who.Sees(t, d, r) {
				return r["id"], nil
			}
		}

		return nil, apierror.NotFound("locations", path)
	})
}

// walk returns the location at a path of names below parent, nil if there is none.
func walk(t *table.Tx, parent any, names []string) (at table.Row) {
	for _, name := range names {
		at = nil
		for _, r := range t.All("locations") {
			if r["parentId"] == parent && r.Text("name") == name {
				at = r
			}
		}

		if at == nil {
			return nil
		}

		parent = at["id"]
	}

	return at
}
