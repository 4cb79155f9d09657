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
	{"nodes", []string{"node", "list"}, "/v1/nodes", []string{clitest.NodeRow, clitest.OfflineNodeRow}},
	{"users", []string{"user", "list"}, "/v1/users", []string{clitest.UserRow}},
	{"groups", []string{"group", "list"}, "/v1/groups", []string{clitest.GroupRow}},
	{"clients", []string{"client", "list"}, "/v1/clients", []string{clitest.ClientRow, clitest.SesamClientRow}},
	{"tasks", []string{"task", "list"}, "/v1/tasks", []string{clitest.TaskRow, clitest.CommandTaskRow}},
	{"schedules", []string{"schedule", "list"}, "/v1/schedules", []string{clitest.ScheduleRow}},
	{
		name: "backups",
		args: []string{"backup", "list"},
		path: "/v1/backups",
		rows: []string{
			clitest.SucceededBackupRow, clitest.RunningBackupRow, clitest.FailedBackupRow, clitest.LostBackupRow,
		},
	},
	{"join-tokens", []string{"token", "list"}, "/v1/join-tokens", []string{clitest.JoinTokenRow}},
	{"api-tokens", []string{"token", "list", "--api"}, "/v1/api-tokens", []string{clitest.APITokenRow}},
	{"certificates", []string{"cert", "list"}, "/v1/certificates", []string{clitest.CertRow}},
	{"events", []string{"audit", "list"}, "/v1/events", []string{clitest.EventRow}},
	{"node-events", []string{"node", "events", "backup 1"}, "/v1/nodes/backup%201/events", []string{clitest.EventRow}},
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
