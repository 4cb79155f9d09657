package cli_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

// listings has the list commands, the path each one requests, and sample rows.
var listings = []struct {
	name string
	args []string
	path string
	rows []string
}{
	{
		name: "nodes",
		args: []string{"node", "list"},
		path: "/v1/nodes",
		rows: []string{clitest.NodeRow, clitest.OfflineNodeRow},
	},
	{
		name: "users",
		args: []string{"user", "list"},
		path: "/v1/users",
		rows: []string{clitest.UserRow},
	},
	{
		name: "groups",
		args: []string{"group", "list"},
		path: "/v1/groups",
		rows: []string{clitest.GroupRow},
	},
	{
		name: "clients",
		args: []string{"client", "list"},
		path: "/v1/clients",
		rows: []string{clitest.ClientRow, clitest.SesamClientRow},
	},
	{
		name: "tasks",
		args: []string{"task", "list"},
		path: "/v1/tasks",
		rows: []string{clitest.TaskRow, clitest.CommandTaskRow},
	},
	{
		name: "schedules",
		args: []string{"schedule", "list"},
		path: "/v1/schedules",
		rows: []string{clitest.ScheduleRow},
	},
	{
		name: "backups",
		args: []string{"backup", "list"},
		path: "/v1/backups",
		rows: []string{
			clitest.SucceededBackupRow, clitest.RunningBackupRow, clitest.FailedBackupRow, clitest.LostBackupRow,
		},
	},
	{
		name: "join-tokens",
		args: []string{"token", "list"},
		path: "/v1/join-tokens",
		rows: []string{clitest.JoinTokenRow},
	},
	{
		name: "api-tokens",
		args: []string{"token", "list", "--api"},
		path: "/v1/api-tokens",
		rows: []string{clitest.APITokenRow},
	},
	{
		name: "certificates",
		args: []string{"cert", "list"},
		path: "/v1/certificates",
		rows: []string{clitest.CertRow},
	},
	{
		name: "events",
		args: []string{"audit", "list"},
		path: "/v1/events",
		rows: []string{clitest.EventRow},
	},
	{
		name: "node-events",
		args: []string{"node", "events", "backup 1"},
		path: "/v1/nodes/backup%201/events",
		rows: []string{clitest.EventRow},
	},
}

func TestTables(t *testing.T) {
	for _, l := range listings {
		t.Run(l.name, func(t *testing.T) {
			w := clitest.New(t).On("GET "+l.path, 200, clitest.ListOf(l.rows...))
			got := w.Run(l.args...)
			if got.Code != 0 || got.Err != "" {
				t.Fatalf("code %d: %s", got.Code, got.Err)
			}

			clitest.Golden(t, "list-"+l.name+".txt", got.Out)
			if want := "GET " + l.path + "?limit=100"; !slices.Contains(w.Requests, want) {
				t.Errorf("asked %s, wanted %s", w.LastRequest(), want)
			}
		})
	}
}

func TestListJSON(t *testing.T) {
	for _, l := range listings {
		t.Run(l.name, func(t *testing.T) {
			w := clitest.New(t).On("GET "+l.path, 200, clitest.ListOf(l.rows...))
			got := w.Run(append(l.args, "--json")...)
			var out, want any
			if err := json.Unmarshal([]byte(got.Out), &out); err != nil {
				t.Fatalf("%v: %s", err, got.Out)
			}
			if err := json.Unmarshal([]byte("["+strings.Join(l.rows, ",")+"]"), &want); err != nil {
				t.Fatal(err)
			}
			if !reflect.DeepEqual(out, want) {
				t.Errorf("wrote %s", got.Out)
			}
		})
	}
}
