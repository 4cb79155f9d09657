package account

import (
	"slices"

	"bcm/cmd/sesamsim/access"
	"bcm/cmd/sesamsim/api"
	"bcm/cmd/sesamsim/table"
)

// Users configures the accounts in the server's own database.
type Users struct {
	Admin            string // name of the superuser, who can't be removed
	ComplexPasswords bool   // refuse simple passwords
	HasEndpoint      bool   // provide the calls for users
}

// Tables returns the tables of this package. Each comes before the tables that refer to it.
func Tables(u Users) []*table.Schema {
	return []*table.Schema{
		roles(), groups(), roleRelations(), u.schema(),
		externalGroups(), externalGroupRelations(), acls(), credentials(),
	}
}

// Routes returns the endpoints of this package.
func Routes(db *table.DB, u Users, accounts *access.Accounts) []api.Route {
	return slices.Concat(
		api.StandardRoutes(db.Schema("acls"), access.Monitor, access.ManageAccess),
		u.routes(db.Schema("users"), accounts),
		groupRoutes(db.Schema("groups")),
		roleRoutes(db.Schema("roles"), db.Schema("roleRelations")),
		externalGroupRoutes(db.Schema("externalgroups"), db.Schema("externalGroupRelations")),
		api.StandardRoutes(db.Schema("credentials"), access.Monitor, access.ManageAccess),
	)
}
