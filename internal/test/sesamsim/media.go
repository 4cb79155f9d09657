package sesamsim

import (
	"cmp"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// mediaPools returns the schema of media pools. Their field eol is the retention in days.
func mediaPools() *table.Schema {
	return &table.Schema{
		Name:      "mediapools",
		Key:       "name",
		ACLOrigin: "MediaPools",
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 255,
			},
			{
				Name:    "eol",
				Kind:    table.Integer,
				Default: int64(0),
			},
			driveGroupField(table.Refuse),
			{Name: "descript"},
			{Name: "usercomment"},
		},
		Show: func(t *table.Tx, r table.Row, out map[string]any) {
			id, ok := r["driveGroupId"].(int64)
			out["driveGroupName"] = nil
			if ok {
				out["driveGroupName"] = t.ByID("drivegroups", id)["name"]
			}
		},
	}
}

// media returns the schema of media: tapes, or their equivalent in a data store.
func media() *table.Schema {
	return &table.Schema{
		Name:     "media",
		Key:      "name",
		Label:    "label",
		Wrappers: []string{"medium"},
		Fields: []table.Field{
			{Name: "name", MaxLength: 255},
			{Name: "label", MaxLength: 255},
			{
				Name:     "poolName",
				Aliases:  []string{"pool", "mediaPool", "mediaPoolName"},
				RefersTo: "mediapools",
			},
			{Name: "mediaType", Shorthand: "name"},
			{Name: "sesamDate", Kind: table.Day},
			{Name: "eol", Kind: table.Day},
			{Name: "locked", Default: "UNLOCKED"},
			{Name: "barcode"},
			{Name: "location"},
			{Name: "idNum", Kind: table.Integer},
			{Name: "loaderNum", Kind: table.Integer},
			{Name: "slot", Kind: table.Integer},
			{Name: "usercomment"},
		},
		Check: checkMedium,
	}
}

// checkMedium completes the name from the label, or the label from the name. Clients identify a
// medium by either.
func checkMedium(t *table.Tx, before, r table.Row) error {
	name := cmp.Or(r.Text("name"), r.Text("label"))
	if name == "" {
		return apierror.BadRequest("media: name or label is required")
	}
	if before == nil && t.Get("media", name) != nil {
		return apierror.Duplicate("media", name)
	}

	r["name"], r["label"] = name, cmp.Or(r.Text("label"), name)
	return nil
}

func mediumRoutes(d *table.Schema) []api.Route {
	return append(api.StandardRoutes(d, access.Monitor, access.Edit),
		api.Post(api.V2+"media/{name}/deleteForced", access.Edit, func(c *api.Call) (any, error) {
			body, err := c.BodyObject()
			if err != nil {
				return nil, err
			}

			for _, name := range []string{"forceRemoveData", "initialize"} {
				_, ok := table.AsBool(body[name])
				if body[name] != nil && !ok {
					return nil, apierror.BadRequest("media: %s must be true or false", name)
				}
			}

			return c.RemoveKey(d, c.Params[0])
		}))
}
