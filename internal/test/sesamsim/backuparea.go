package sesamsim

import (
	"slices"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

// backupTables returns the tables of this package. Each comes before the tables that refer to it.
func backupTables(results *Results) []*table.Schema {
	return []*table.Schema{
		locations(), clients(), schedules(), commands(), taskGroups(), tasks(),
		backupEvents(), commandEvents(), results.schema(), migrationResults(),
	}
}

// backupRoutes returns the endpoints of this package.
func backupRoutes(db *table.DB, results *Results) []api.Route {
	return slices.Concat(
		api.StandardRoutes(db.Schema("clients"), access.View, access.Edit),
		locationRoutes(db.Schema("locations")),
		taskRoutes(db.Schema("tasks")),
		taskGroupRoutes(db.Schema("backupgroups")),
		api.StandardRoutes(db.Schema("backupevents"), access.Monitor, access.Edit),
		api.StandardRoutes(db.Schema("schedules"), access.View, access.Edit),
		api.StandardRoutes(db.Schema("commands"), access.Monitor, access.Edit),
		commandEventRoutes(db.Schema("commandevents")),
		results.routes(db.Schema("backups")),
		migrationRoutes(db.Schema("migrationResults")),
	)
}

// markGroupEvents sets the flag that the data files of earlier versions lack.
func markGroupEvents(t *table.Tx) {
	for _, event := range t.All("backupevents") {
		if event["grpFlag"] == nil {
			event = event.Clone()
			event["grpFlag"] = t.Get("tasks", event.Text("object")) == nil
			t.Put(t.Schema("backupevents"), event)
		}
	}
}

// addImpliedGroups adds the task groups that the data files of earlier versions don't list.
func addImpliedGroups(t *table.Tx) error {
	for _, task := range t.All("tasks") {
		if err := createImpliedGroup(t, task.Text("groupName")); err != nil {
			return err
		}
	}

	return nil
}
