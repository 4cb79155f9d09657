package task_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

const addedTask = `{"id":"t1","origin":"cluster"}`

// Numbers of backups to keep that are not set stay as they are.
func TestUpdateOneRetentionNumber(t *testing.T) {
	w := clitest.New(t)
	w.On("GET /v1/tasks/web", 200, `{"name":"web","retention":{"last":5,"daily":7,"yearly":2}}`)
	w.On("PATCH /v1/tasks/web", 200, `{"id":"t1"}`)
	got := w.Run(strings.Fields("task update web --keep-daily 14 --keep-last 0")...)

	last := w.Requests[len(w.Requests)-1]
	if got.Code != usage.ExitOK || !strings.Contains(last, `{"retention":{"daily":14,"yearly":2}}`) {
		t.Errorf("%+v, asked %s", got, last)
	}
}

// The task is added even if its paths can't be read now, or can't be checked.
func TestAddWarnsOfPaths(t *testing.T) {
	const add = "task add web --client web-1 --path /srv --keep-last 3"
	folder := func(readable, problem string) string {
		return `{"node":"backup-1","name":"srv","path":"/srv","type":"directory","readable":` +
			readable + `,"problem":"` + problem + `","total":0,"items":[]}`
	}
	for _, c := range []struct {
		name, args string
		from       string
		status     int
		body, want string
	}{
		{
			name:   "a readable path",
			args:   add,
			from:   "clients/web-1/folder",
			status: 200,
			body:   folder("true", ""),
		},
		{
			name:   "an unreadable path",
			args:   add,
			from:   "clients/web-1/folder",
			status: 200,
			body:   folder("false", "permission denied"),
			want:   "warning: /srv can't be read on backup-1: permission denied\n",
		},
		{
			name:   "a missing path",
			args:   add,
			from:   "clients/web-1/folder",
			status: 404,
			body:   `{"status":404,"code":"not_found","detail":"/srv does not exist on backup-1"}`,
			want:   "warning: /srv does not exist on backup-1\n",
		},
		{
			name:   "a silent node",
			args:   add,
			from:   "clients/web-1/folder",
			status: 504,
			body:   `{"status":504,"code":"gateway_timeout","detail":"node backup-1 did not answer"}`,
			want:   "warning: the paths were not checked: node backup-1 did not answer\n",
		},
		{
			name:   "a certain node",
			args:   add + " --node backup-2",
			from:   "nodes/backup-2/files",
			status: 200,
			body:   folder("false", "gone"),
			want:   "warning: /srv can't be read on backup-1: gone\n",
		},
	} {
		w := clitest.New(t).On("POST /v1/tasks", 201, addedTask).On("GET /v1/"+c.from, c.status, c.body)
		got := w.Run(strings.Fields(c.args)...)
		if got.Code != usage.ExitOK || got.Out != "task web is added\n" {
			t.Errorf("%s: got %+v, want exit code %d and the output %q",
				c.name, got, usage.ExitOK, "task web is added\n")
		}
		if got.Err != c.want {
			t.Errorf("%s: got %+v, want the message %q", c.name, got, c.want)
		}
	}

	w := clitest.New(t).On("GET /v1/clients/web-1/folder", 200,
		`{"items":[{"path":"/srv/data","type":"directory"},{"path":"/srv/x"}]}`)
	got := w.Run(strings.Fields("__complete task add web --client web-1 --path /srv/d")...)
	if !strings.HasPrefix(got.Out, "/srv/data/\n:") {
		t.Errorf("completion: got %+v, want %q at the start of the output", got, "/srv/data/\n:")
	}
}

func TestAddNotesAMissingAgent(t *testing.T) {
	tests := []struct {
		agent, flags string
		noted        bool
	}{
		{"", "", true},
		{"web-1", "", false},
		{"", "--node backup-1", false},
		{"", "--quiet", false},
	}
	for _, tt := range tests {
		got := clitest.New(t).
			On("POST /v1/tasks", 201, addedTask).
			On("GET /v1/clients/web-1", 200, `{"name":"web-1","node":"`+tt.agent+`"}`).
			Run(strings.Fields("task add db --client web-1 --command dump --file db.sql " + tt.flags)...)
		if got.Code != usage.ExitOK || strings.Contains(got.Err, "web-1 is not enrolled") != tt.noted {
			t.Errorf("got %+v, want %+v", got, tt)
		}
	}
}
