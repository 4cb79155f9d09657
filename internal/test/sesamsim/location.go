package sesamsim

import (
	"strings"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// locations returns the schema of the tree in which clients are arranged; location 0 is LOCAL.
func locations() *table.Schema {
	return &table.Schema{
		Name:      "locations",
		Key:       "id",
		Label:     "name",
		ACLOrigin: "Locations",
		Unique:    []string{"name", "parentId"},
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 255,
			},
			{
				Name:     "parentId",
				Aliases:  []string{"parent"},
				Kind:     table.Integer,
				RefersTo: "locations",
			},
			{Name: "contact"},
			{Name: "describe"},
			{Name: "usercomment"},
		},
		CheckPredefined: func(before, after table.Row) error {
			keepsPath := after != nil && after["name"] == before["name"] && after["parentId"] == nil
			if before.Int("id") == 0 && !keepsPath {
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
	return append(api.StandardRoutes(d, access.View, access.Edit),
		api.Post(api.V2+"locations/resolveLocationToId", access.View, func(c *api.Call) (any, error) {
			return resolveLocation(c, d)
		}))
}

// resolveLocation returns the id of the location with the given path of names from the root. LOCAL
// may be omitted at the start. Assumption: an unknown path is an error.
func resolveLocation(c *api.Call, d *table.Schema) (any, error) {
	path, err := c.BareKey("name", false)
	if err != nil {
		return nil, err
	}

	return c.View(func(t *table.Tx) (any, error) {
		names := api.Segments(path)
		for _, root := range []any{nil, int64(0)} {
			r := locationAtPath(t, root, names)
			if r != nil && c.User.CanSee(t, d, r) {
				return r["id"], nil
			}
		}

		return nil, apierror.NotFound("locations", path)
	})
}

// locationAtPath returns the location at a path of names below parent, nil if there is none.
func locationAtPath(t *table.Tx, parent any, names []string) (at table.Row) {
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
