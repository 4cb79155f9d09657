package sesamsim

import (
	"strings"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// driveGroups returns the schema of drive groups. The group of a data store can't be renamed, and
// is removed only with the store.
func driveGroups() *table.Schema {
	return &table.Schema{
		Name:   "drivegroups",
		Key:    "id",
		Label:  "name",
		Unique: []string{"name"},
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 255,
			},
			{Name: "usercomment"},
		},
		Check: func(t *table.Tx, before, r table.Row) error {
			if before == nil || before["name"] == r["name"] {
				return nil
			}
			return checkNotOwnedByStore(t, before)
		},
		AfterRemove: checkNotOwnedByStore,
	}
}

// checkNotOwnedByStore returns an error if a drive group belongs to a data store.
func checkNotOwnedByStore(t *table.Tx, group table.Row) error {
	store, ok := strings.CutPrefix(group.Text("name"), "ds-")
	if ok && t.Get("datastores", store) != nil {
		return apierror.InUse("drivegroups", group["id"], "datastores "+store)
	}
	return nil
}

func driveGroupRoutes(d *table.Schema) []api.Route {
	resolve := func(c *api.Call) (any, error) {
		name, err := c.BareKey("name", false)
		if err != nil {
			return nil, err
		}

		return c.View(func(t *table.Tx) (any, error) {
			if r := t.Named(d.Name, name); r != nil {
				return r["id"], nil
			}
			return nil, apierror.NotFound(d.Name, name)
		})
	}

	return append(
		api.StandardRoutes(d, access.Monitor, access.Edit),
		api.Post(api.V2+"drivegroups/resolveDriveGroupToId", access.Monitor, resolve),
	)
}

// driveGroupField is the reference of a drive or a media pool to its drive group.
func driveGroupField(onRemove table.OnRemove) table.Field {
	return table.Field{
		Name:     "driveGroupId",
		Aliases:  []string{"driveGroup", "driveGroupName"},
		Kind:     table.Integer,
		RefersTo: "drivegroups",
		OnRemove: onRemove,
	}
}

// drives returns the schema of drives. Assumption: they are changed with the standard routes.
func drives() *table.Schema {
	return &table.Schema{
		Name:   "drives",
		Key:    "id",
		Label:  "name",
		Unique: []string{"name"},
		Fields: []table.Field{
			{Name: "name", Required: true},
			driveGroupField(table.Cascade),
			{Name: "status", Default: "READY"},
			{Name: "usercomment"},
		},
	}
}

func driveRoutes(d *table.Schema) []api.Route {
	execute := func(c *api.Call) (any, error) { return executeDrive(c, d) }

	return append(
		api.StandardRoutes(d, access.Monitor, access.Edit),
		api.Post(api.V2+"drives/{id}/execute", access.Edit, execute),
	)
}

// executeDrive accepts any action, since none is documented, and only checks that the drive
// exists.
func executeDrive(c *api.Call, d *table.Schema) (any, error) {
	body, err := c.BodyObject()
	if err != nil {
		return nil, err
	}

	action, ok := table.AsText(body["action"])
	if !ok || action == "" {
		return nil, apierror.BadRequest("drives: action is required")
	}

	return c.View(func(t *table.Tx) (any, error) {
		r, err := c.RowFromPath(t, d)
		if err != nil {
			return nil, err
		}
		return t.Show(d, r), nil
	})
}
