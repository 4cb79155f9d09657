package sesamsim

import (
	"slices"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

// users configures the accounts in the server's own database.
type users struct {
	Admin            string // name of the superuser, who can't be removed
	ComplexPasswords bool   // refuse simple passwords
}

// accountTables returns the tables of this package. Each comes before the tables that refer to it.
func accountTables(u users) []*table.Schema {
	return []*table.Schema{
		roles(), groups(), roleRelations(), u.schema(),
		externalGroups(), externalGroupRelations(), acls(), credentials(),
	}
}

// accountRoutes returns the endpoints of this package.
func accountRoutes(db *table.DB, u users, accounts *access.Accounts) []api.Route {
	return slices.Concat(
		api.StandardRoutes(db.Schema("acls"), access.Monitor, access.ManageAccess),
		u.routes(db.Schema("users"), accounts),
		groupRoutes(db.Schema("groups")),
		roleRoutes(db.Schema("roles"), db.Schema("roleRelations")),
		externalGroupRoutes(db.Schema("externalgroups"), db.Schema("externalGroupRelations")),
		api.StandardRoutes(db.Schema("credentials"), access.Monitor, access.ManageAccess),
	)
}
