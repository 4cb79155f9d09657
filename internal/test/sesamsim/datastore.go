package sesamsim

import (
	"slices"
	"strings"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// storageTables returns the tables of this package. Each comes before the tables that refer to it.
func storageTables() []*table.Schema {
	return []*table.Schema{driveGroups(), drives(), dataStores(), mediaPools(), media()}
}

// storageRoutes returns the endpoints of this package.
func storageRoutes(db *table.DB) []api.Route {
	return slices.Concat(
		api.StandardRoutes(db.Schema("mediapools"), access.View, access.Edit),
		driveGroupRoutes(db.Schema("drivegroups")),
		driveRoutes(db.Schema("drives")),
		dataStoreRoutes(db.Schema("datastores")),
		mediumRoutes(db.Schema("media")),
	)
}

// dataStores returns the schema of data stores, which are disks for backups. Each one has a drive
// group ds-NAME with one drive.
func dataStores() *table.Schema {
	return &table.Schema{
		Name:      "datastores",
		Key:       "name",
		ACLOrigin: "Datastores",
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 32,
			},
			{
				Name:      "typeId",
				Aliases:   []string{"type"},
				Shorthand: "name",
				Default:   "Path",
			},
			{Name: "path"},
			{
				Name:    "total",
				Kind:    table.Integer,
				Default: int64(1) << 40,
			},
			{
				Name:    "used",
				Kind:    table.Integer,
				Default: int64(0),
			},
			{
				Name:     "free",
				Kind:     table.Integer,
				ReadOnly: true,
			},
			{Name: "capacity", Kind: table.Integer},
			{Name: "highWaterMark", Kind: table.Integer},
			{Name: "lowWaterMark", Kind: table.Integer},
			{
				Name:     "status",
				ReadOnly: true,
				Default:  "OK",
			},
			{Name: "usercomment"},
		},
		Check: func(_ *table.Tx, _, r table.Row) error {
			if r.Int("used") < 0 || r.Int("total") < r.Int("used") {
				return apierror.BadRequest("datastores: used must be between 0 and total")
			}
			r["free"] = r.Int("total") - r.Int("used")
			return nil
		},
		AfterCreate: func(t *table.Tx, r table.Row) error {
			name := "ds-" + r.Text("name")
			g, err := t.Create(t.Schema("drivegroups"), map[string]any{"name": name})
			if err != nil {
				return err
			}

			_, err = t.Create(t.Schema("drives"), map[string]any{"name": name, "driveGroupId": g["id"]})
			return err
		},
		AfterRemove: func(t *table.Tx, r table.Row) error {
			d := t.Schema("drivegroups")
			if g := storeDriveGroup(t, r); g != nil {
				t.Drop(d, g)
				return t.DropReferences(d, g)
			}

			return nil
		},
		Match: storeMatch,
	}
}

// storeMatch handles the three filters that aren't fields.
func storeMatch(t *table.Tx, r table.Row, name string, want any) (known, ok bool, err error) {
	var have []string
	switch {
	case strings.EqualFold(name, "types"):
		have = []string{r.Text("typeId")}
	case strings.EqualFold(name, "driveGroupNames"):
		have = []string{"ds-" + r.Text("name")}
	case strings.EqualFold(name, "mediaPoolNames"):
		for _, p := range storePools(t, r) {
			have = append(have, p.Text("name"))
		}
	default:
		return false, false, nil
	}

	field := table.Field{Name: name}
	for _, h := range append(have, "") {
		ok, err := field.Matches(t, h, want)
		matched := ok && h != ""
		if matched || err != nil {
			return true, ok, err
		}
	}

	l, isList := want.([]any)
	return true, isList && len(l) == 0, nil
}

// storeDriveGroup returns the drive group of a data store.
func storeDriveGroup(t *table.Tx, store table.Row) table.Row {
	return t.Named("drivegroups", "ds-"+store.Text("name"))
}

func storePools(t *table.Tx, store table.Row) []table.Row {
	return rowsInDriveGroup(t, "mediapools", store)
}

// rowsInDriveGroup returns the rows of a table in the drive group of a store.
func rowsInDriveGroup(t *table.Tx, name string, store table.Row) []table.Row {
	g := storeDriveGroup(t, store)
	return slices.DeleteFunc(t.All(name), func(r table.Row) bool {
		return g == nil || r["driveGroupId"] != g["id"]
	})
}

func dataStoreRoutes(d *table.Schema) []api.Route {
	routes := api.StandardRoutes(d, access.View, access.Edit)
	parts := []struct {
		path, table string
		rows        func(*table.Tx, table.Row) []table.Row
	}{
		{"drives", "drives", func(t *table.Tx, r table.Row) []table.Row { return rowsInDriveGroup(t, "drives", r) }},
		{"mediaPools", "mediapools", storePools},
		{"driveGroups", "drivegroups", func(t *table.Tx, r table.Row) []table.Row {
			if g := storeDriveGroup(t, r); g != nil {
				return []table.Row{g}
			}
			return nil
		}},
	}

	for _, part := range parts {
		path := api.V2 + "datastores/{name}/" + part.path
		handle := func(c *api.Call) (any, error) { return partsOfStore(c, d, part.table, part.rows) }
		routes = append(routes, api.Get(path, access.View, handle), api.Post(path, access.View, handle))
	}

	return routes
}

// partsOfStore returns the rows of the table name that belong to the data store in the path.
func partsOfStore(c *api.Call, d *table.Schema, name string, rows func(*table.Tx, table.Row) []table.Row) (any, error) {
	return c.View(func(t *table.Tx) (any, error) {
		r := t.Get(d.Name, c.Params[0])
		if r == nil || !c.User.CanSee(t, d, r) {
			return nil, apierror.NotFound(d.Name, c.Params[0])
		}
		return c.ShowVisible(t, t.Schema(name), rows(t, r)), nil
	})
}
