package sesamsim

import (
	"cmp"
	"fmt"
	"time"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/table"
)

// fill creates the data of a new server.
func (s *Server) fill(t *table.Tx) error {
	markFired(t)

	err := s.seed(t)
	if err == nil && s.Demo {
		err = s.addDemoData(t)
	}
	if err == nil && s.Branch != nil {
		err = s.addBranch(t)
	}
	if err == nil && s.Bulk.Tasks > 0 {
		err = s.Bulk.add(t)
	}

	return err
}

// seed creates the objects that every new server has.
func (s *Server) seed(t *table.Tx) error {
	s.fillRoles(t)
	t.Put(t.Schema("settings"), table.Row{
		"id":    int64(1),
		"name":  "cluster-mode",
		"value": "standalone",
		"mtime": t.Now.UnixMilli(),
	})

	groups := []string{"SUPERUSER", "ADMIN", "OPERATOR", "RESTORE", "BACKUP"}
	if !s.Guesses.UsualIDs { // only the id of RESTORE is documented
		groups = []string{"BACKUP", "OPERATOR", "ADMIN", "RESTORE", "SUPERUSER"}
	}

	for id, name := range groups {
		if _, err := t.Create(t.Schema("groups"), map[string]any{"id": int64(id), "name": name}); err != nil {
			return err
		}
	}

	steps := []struct {
		table string
		body  map[string]any
	}{
		{"users", map[string]any{"name": s.Access.Admin, "groups": []any{"SUPERUSER"}}},
		{"locations", map[string]any{"id": int64(0), "name": "LOCAL"}},
		{"clients", map[string]any{"id": int64(0), "name": s.Name, "operSystem": "LINUX"}},
		{"drivegroups", map[string]any{"id": int64(1), "name": "Test-Drives"}},
		{"drives", map[string]any{"id": int64(1), "name": "Test-Drive-1", "driveGroupId": int64(1)}},
	}

	for _, step := range steps {
		if _, err := t.Create(t.Schema(step.table), step.body); err != nil {
			return err
		}
	}

	return s.seedPassword(t)
}

// seedPassword sets the superuser's password. The password policy doesn't apply to it.
func (s *Server) seedPassword(t *table.Tx) error {
	hash, err := access.HashPassword(s.Password)
	if err != nil {
		return err
	}

	r := t.Named("users", s.Access.Admin).Clone()
	r["hash"] = hash
	t.Put(t.Schema("users"), r)

	return nil
}

// addDemoData fills a new server with demo data.
func (s *Server) addDemoData(t *table.Tx) error {
	create := func(table string, bodies ...map[string]any) error {
		for _, b := range bodies {
			if _, err := t.Create(t.Schema(table), b); err != nil {
				return err
			}
		}

		return nil
	}

	errs := []error{
		create("locations", map[string]any{"name": "GERMANY"}, map[string]any{"name": "FRANCE"},
			map[string]any{"name": "MUC", "parentId": int64(1)}),
		create("clients",
			map[string]any{"name": "web-1", "location": int64(3), "operSystem": "LINUX"},
			map[string]any{"name": "db-1", "location": int64(3), "operSystem": "LINUX"},
			map[string]any{"name": "mail-1", "location": int64(2), "operSystem": "WINDOWS", "usercomment": "Exchange"}),
		create("users", map[string]any{"name": "ada", "groups": []any{"ADMIN"}, "password": "Ada-Lovelace-1"},
			map[string]any{"name": "otto", "groups": []any{"OPERATOR"}, "password": "Otto-Lilienthal-1"},
			map[string]any{"name": "rosa", "groups": []any{"RESTORE"}, "password": "Rosa-Luxemburg-1"}),
		create("acls", map[string]any{"object": "3", "origin": "Locations",
			"value": `[{"id":3,"type":"GROUP","permissions":{"allow":"f---"}}]`}),
		create("datastores", map[string]any{"name": "STORE-1", "path": "/sesam/store-1", "used": int64(300) << 30}),
		create("mediapools", map[string]any{"name": "DISK", "eol": int64(30), "driveGroupId": int64(2)},
			map[string]any{"name": "TAPE", "eol": int64(365), "driveGroupId": int64(1)}),
		create("media", map[string]any{"name": "DISK00001", "poolName": "DISK", "mediaType": "DISK_HARD"}),
		create("schedules",
			map[string]any{
				"name":      "DAILY-INCR",
				"mo":        true,
				"tu":        true,
				"we":        true,
				"th":        true,
				"fr":        true,
				"startTime": int64(79_200_000),
			},
			map[string]any{"name": "WEEKLY-FULL", "pBase": "WEEKLY", "sa": true, "startTime": int64(61_200_000)}),
		create("tasks",
			map[string]any{"name": "web-files", "client": "web-1", "source": "/srv/www", "groupName": "DAILY"},
			map[string]any{
				"name":      "db-dump",
				"client":    "db-1",
				"source":    "all",
				"groupName": "DAILY",
				"type":      "PostgreSQL",
			},
			map[string]any{"name": "mail", "client": "mail-1", "source": "all", "type": "Exchange"}),
		create(
			"backupevents",
			map[string]any{
				"name":         "daily",
				"object":       "DAILY",
				"scheduleName": "DAILY-INCR",
				"fdiType":      "I",
				"mediaPool":    "DISK",
			},
			map[string]any{
				"name":         "weekly-mail",
				"object":       "mail",
				"scheduleName": "WEEKLY-FULL",
				"fdiType":      "F",
				"mediaPool":    "TAPE",
			},
		),
		s.addDemoResults(t),
	}

	return cmp.Or(errs...)
}

// addDemoResults creates results for two weeks, one of them failed.
func (s *Server) addDemoResults(t *table.Tx) error {
	d, m := t.Schema("backups"), t.Schema("migrationResults")
	for day := 14; day > 0; day-- {
		at := t.Now.AddDate(0, 0, -day)
		for i, task := range []string{"db-dump", "mail", "web-files"} {
			state := "SUCCESSFUL"
			switch {
			case day == 3 && i == 1:
				state = "ERROR"
			case (day+i)%5 == 0:
				state = "INFO"
			}

			size := int64(day*7+i*3+5) << 30
			length := time.Duration(10+i) * time.Minute

			_, err := t.Create(d, map[string]any{
				"name":        task,
				"task":        task,
				"state":       state,
				"backupLevel": "FULL",
				"startTime":   at.UnixMilli(),
				"stopTime":    at.Add(length).UnixMilli(),
				"dataSize":    size,
				"blocks":      size / 1024,
				"throughput":  size / 1024 / int64(length.Seconds()),
				"mediaPool":   "DISK",
				"msg":         finalMessage(state),
			})
			if err != nil {
				return err
			}
		}

		if _, err := t.Create(m, map[string]any{
			"task":       map[string]any{"name": "copy-to-tape"},
			"state":      "SUCCESSFUL",
			"sesamDate":  at.In(s.Zone).Format(time.DateOnly),
			"sepcomment": fmt.Sprintf("%d savesets", day%4+1),
		}); err != nil {
			return err
		}
	}

	return nil
}

// fillRoles fills the table with the profile's roles, at each start.
func (s *Server) fillRoles(t *table.Tx) {
	d := t.Schema("roles")
	for _, r := range t.All("roles") {
		t.Drop(d, r)
	}

	for _, r := range s.Profile.Roles {
		t.Put(d, table.Row{"id": r.ID, "name": r.Name, "mtime": t.Now.UnixMilli()})
	}
}
