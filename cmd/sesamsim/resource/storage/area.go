package storage

import (
	"slices"

	"bcm/cmd/sesamsim/access"
	"bcm/cmd/sesamsim/api"
	"bcm/cmd/sesamsim/table"
)

// Tables returns the tables of this package. Each comes before the tables that refer to it.
func Tables() []*table.Schema {
	return []*table.Schema{driveGroups(), drives(), dataStores(), mediaPools(), media()}
}

// Routes returns the endpoints of this package.
func Routes(db *table.DB) []api.Route {
	return slices.Concat(
		api.StandardRoutes(db.Schema("mediapools"), access.View, access.Edit),
		driveGroupRoutes(db.Schema("drivegroups")),
		driveRoutes(db.Schema("drives")),
		dataStoreRoutes(db.Schema("datastores")),
		mediumRoutes(db.Schema("media")),
	)
}
