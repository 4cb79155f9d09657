package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"bcm/internal/test/sesamsim/api"
)

func TestTasks(t *testing.T) {
	env := newTestEnv(t).inGUI()
	env.post("clients/create", `{"name":"a"}`)
	env.post("backups/createTask", `{"name":"t","client":"sesam","source":"/etc"}`).
		wantMembers(`{"name":"t","client":{"id":0,"name":"sesam"},"type":{"name":"Path"},` +
			`"exec":true,"resultsSts":"NONE"}`)

	for i, client := range []string{`1`, `"1"`, `"a"`, `{"id":1}`, `{"name":"a"}`} {
		env.post("backups/createTask",
			fmt.Sprintf(`{"name":"t%d","client":%s,"type":"MySQL","groupName":"G"}`, i, client)).
			wantMembers(`{"client":{"id":1,"name":"a"},"type":{"name":"MySQL"}}`)
	}

	env.post("backups/createTask", `{"name":"u","client":"nobody"}`).wantError(http.StatusNotFound,
		"object.not.found.id")
	env.post("backups/createTask", `{"name":"u"}`).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("backups/createTask", `{"name":"t","client":0}`).wantError(http.StatusConflict, "duplicate.entry")
	env.post("backups/updateTask", `{"name":"t","exec":"false","comment":"c"}`).
		wantMembers(`{"exec":false,"comment":"c","source":"/etc"}`)
	env.get("backups/findTasks").wantColumn("name", `["t","t0","t1","t2","t3","t4"]`)
	env.post("backups/findTasks/", `{}`).wantColumn("name", `["t","t0","t1","t2","t3","t4"]`)
	env.get("backups/tasks/t").wantMembers(`{"name":"t","client":{"id":0,"name":"sesam"}}`)
	env.get("backupgroups/G/tasks").wantColumn("name", `["t0","t1","t2","t3","t4"]`)
	env.post("clients/delete", "1").wantError(http.StatusConflict, "object.in.use")
	env.post("clients/update", `{"id":1,"name":"renamed"}`)
	env.get("backups/tasks/t0").wantMembers(`{"client":{"id":1,"name":"renamed"}}`)

	for i := range 5 {
		env.post(fmt.Sprintf("backups/t%d/deleteTask", i), `{}`).wantJSON(fmt.Sprintf(`"t%d"`, i))
	}

	env.get("backupgroups").wantJSON("[]")
	env.post("clients/delete", "1").wantJSON("1")
	env.post("backups/t/deleteTask", ``).wantJSON(`"t"`)
	env.get("backups/tasks/t").wantError(http.StatusNotFound, "object.not.found.id")
	env.get(v1 + "tasks").wantJSON("[]")
	env.post(v1+"tasks", `{"name":"old","client":0}`)
	env.get(v1 + "tasks/old/forceRemove").wantJSON(`"old"`)
}

// TestOddNames checks that literal paths win over parameters and that names may have any
// characters.
func TestOddNames(t *testing.T) {
	env := newTestEnv(t)
	for _, name := range []string{"tasks", "find", "findTasks", "a/b", "a b", "ä%41", "..", "x?y#z", "'\"<>&"} {
		b, err := api.JSON(map[string]any{"name": name, "client": 0})
		if err != nil {
			t.Fatal(err)
		}
		want, err := api.JSON(name)
		if err != nil {
			t.Fatal(err)
		}

		env.post("backups/createTask", string(b))
		env.get("backups/tasks/" + escape(name)).wantMembers(`{"name":` + string(want) + `}`)
		env.post("backups/"+escape(name)+"/deleteTask", "{}").wantJSON(string(want))
	}

	env.get("backups/findTasks").wantJSON("[]")
}

// escape escapes every byte, so that the client doesn't normalise the path.
func escape(s string) string {
	var b strings.Builder
	for _, c := range []byte(s) {
		fmt.Fprintf(&b, "%%%02X", c)
	}
	return b.String()
}

func TestEvents(t *testing.T) {
	env := newTestEnv(t, "--demo").inGUI()
	env.post("backupevents/create",
		`{"object":"mail","name":"e","scheduleName":"DAILY-INCR","fdiType":{"value":"F",`+
			`"cfdi":"FULL"},"mediaPool":"DISK"}`).
		wantMembers(`{"id":3,"fdiType":{"value":"F","cfdi":"FULL"},"priority":1}`)

	env.post("backupevents/update", `{"id":3,"fdiType":"COPY","priority":"0"}`).
		wantMembers(`{"fdiType":{"value":"C","cfdi":"COPY"},"priority":0}`)

	for _, bad := range []string{
		`{"object":"nothing"}`,
		`{"object":"mail","scheduleName":"x"}`,
		`{"object":"mail","mediaPool":"x"}`,
	} {
		env.post("backupevents/create", bad).wantError(http.StatusNotFound, "object.not.found.id")
	}

	for _, bad := range []string{
		`{"object":"mail","priority":100}`,
		`{"object":"mail","fdiType":"X"}`,
		`{"object":"mail","fdiType":{}}`,
		`{"object":"mail","name":"` + strings.Repeat("x", 256) + `"}`,
	} {
		env.post("backupevents/create", bad).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	}

	env.post("schedules/delete", `"DAILY-INCR"`).wantJSON(`"DAILY-INCR"`)
	env.get("backupevents/3").wantMembers(`{"scheduleName":null,"object":"mail"}`)
	env.post("backups/mail/deleteTask", "{}")
	env.get("backupevents").wantColumn("object", `["DAILY"]`)
	env.post("backups/web-files/deleteTask", "{}")
	env.get("backupevents").wantColumn("object", `["DAILY"]`)
	env.post("backups/db-dump/deleteTask", "{}") // the last task of its group
	env.get("backupevents").wantJSON("[]")
}

func TestCommandEvents(t *testing.T) {
	env := newTestEnv(t)
	env.post("commands/create", `{"name":"c","owner":"root","type":"EXECUTE","command":"ls"}`).
		wantMembers(`{"name":"c","owner":"root","type":"EXECUTE","command":"ls"}`)
	env.post("schedules/create", `{"name":"s"}`)
	env.post("commandevents/create", `{"name":"e","commandName":"c","clientId":0}`).
		wantMembers(`{"id":1,"object":"c","clientId":0}`)
	env.post("commandevents/find", `{"commandName":"c"}`).wantColumn("id", `[]`) // the event has no schedule
	env.post("commandevents/update", `{"id":1,"name":"e","scheduleName":"s"}`).
		wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("commandevents/update", `{"id":"1","name":"f","clientId":"0","scheduleName":"s"}`).
		wantMembers(`{"name":"f","scheduleName":"s"}`)
	env.post("commandevents/find", `{"commandName":"c"}`).wantColumn("id", `[1]`)
	env.post("commandevents/find", `{"commandName":"d"}`).wantColumn("id", `[]`)
	env.post("commandevents/create", `{"id":0,"name":"zero","commandName":"c"}`).wantMembers(`{"id":0}`)
	env.post("commandevents/create", `{"name":"g","commandName":"nothing"}`).
		wantError(http.StatusNotFound, "object.not.found.id")
	env.post("commandevents/delete", "0").wantJSON("0")
	env.post("commands/delete", `c`).wantJSON(`"c"`)
	env.get("commandevents").wantJSON("[]")
}

// TestRun follows a backup from the queue to its end.
func TestRun(t *testing.T) {
	env := newTestEnv(t, "--demo", "--queue-time=10s", "--run-time=100s")
	started := env.post("backups/start",
		`[{"taskName":"mail","mediaPoolName":"DISK","backupLevel":"I"}]`).json().([]any)[0].(map[string]any)
	id, _ := started["savesetId"].(string)
	switch {
	case id == "":
		t.Fatal("id is empty, want a value")
	case started["taskName"] != "mail":
		t.Fatalf("started.taskName = %v, want mail", started["taskName"])
	case started["state"] != "IN_QUEUE":
		t.Fatalf("started.state = %v, want IN_QUEUE", started["state"])
	}

	for _, step := range []struct {
		wait              time.Duration
		state, sts, group string
		size              float64
	}{
		{0, "IN_QUEUE", "q", "IN_QUEUE", -1}, {9 * time.Second, "IN_QUEUE", "q", "IN_QUEUE", -1},
		{time.Second, "ACTIVE", "a", "ACTIVE", 0}, {50 * time.Second, "ACTIVE", "a", "ACTIVE", 0.5},
		{50 * time.Second, "SUCCESSFUL", "0", "SUCCESSFUL", 1}, {time.Hour, "SUCCESSFUL", "0", "SUCCESSFUL", 1},
	} {
		env.clock.advance(step.wait)
		r := env.get("backups/" + id).object()
		if r["state"] != step.state || r["resultsSts"] != step.sts {
			t.Fatalf("after %v: %v", step.wait, r)
		}

		env.get("backups/tasks/mail").wantMembers(`{"resultsSts":"` + step.group + `"}`)
		env.post("backups/find", `{"task":"mail","state":["`+step.state+`"],"savesetId":"`+id+`"}`).
			wantColumn("savesetId", `["`+id+`"]`)

		if step.size == 1 && (r["stopTime"] == nil || r["dataSize"].(float64) <= 0 || r["blocks"].(float64) <= 0) {
			t.Errorf("a finished backup: %v", r)
		}
		if step.size == 0.5 && r["dataSize"].(float64) <= 0 {
			t.Errorf("a running backup: %v", r)
		}
	}

	env.get("backups/" + id).wantMembers(`{"task":"mail","mediaPool":"DISK","backupLevel":"INCR",` +
		`"fdiType":{"value":"I","cfdi":"INCR"},"client":{"id":3,"name":"mail-1"}}`)
	env.post("clients/find", `{"matchWithSavesetID":"`+id+`"}`).wantColumn("name", `["mail-1"]`)
}

func TestFinalStates(t *testing.T) {
	env := newTestEnv(t, "--demo", "--queue-time=0s", "--run-time=1s", "--backup-ends=ERROR=1").inGUI()
	env.do("PUT", controlPath+"runs",
		`{"queue_time":"0s","run_time":"2s","ends":{"ERROR":3},"next":["INFO","CANCELLED"]}`).json()
	env.post("backups/start", `[[{"taskName":"mail"},{"taskName":"web-files"}]]`).
		wantColumn("taskName", `["mail","web-files"]`)
	env.post("backups/start", `{"taskName":"db-dump"}`)
	env.clock.advance(3 * time.Second)

	for task, state := range map[string]string{"mail": "INFO", "web-files": "CANCELLED", "db-dump": "ERROR"} {
		env.get("backups/tasks/" + task).wantMembers(`{"resultsSts":"` + state + `"}`)
	}

	env.get("backupgroups/DAILY").wantMembers(`{"resultsSts":"ERROR"}`) // the worst state in the group
	env.post("backups/start", `[{"taskName":"mail"},{"taskName":"nothing"}]`).
		wantError(http.StatusNotFound, "object.not.found.id")
	env.post("backups/start", `[{"taskName":"mail","mediaPoolName":"nothing"}]`).
		wantError(http.StatusNotFound, "object.not.found.id")
	env.post("backups/start", `[{"taskName":"mail","backupLevel":"X"}]`).
		wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")

	if n := len(env.post("backups/find", `{"state":["IN_QUEUE","ACTIVE"]}`).column("id")); n != 0 {
		t.Errorf("%d backups were started by refused requests", n)
	}

	env.get("backups/tasks/mail").wantMembers(`{"resultsSts":"INFO"}`)
}

func TestResults(t *testing.T) {
	env := newTestEnv(t, "--demo")
	env.post("backups/create", `{"savesetId":"EXT-1","task":"foreign","state":"d","startTime":"1585004400000"}`).
		wantMembers(`{"savesetId":"EXT-1","state":"d","resultsSts":"d","startTime":1585004400000,` +
			`"sesamDate":1585004400000}`)
	env.post("backups/update", `{"savesetId":"EXT-1","sepcomment":"seen"}`).
		wantMembers(`{"sepcomment":"seen","task":"foreign"}`)
	env.post("backups/create", `{"savesetId":"EXT-1"}`).wantError(http.StatusConflict, "duplicate.entry")
	env.post("backups/create", `{"state":"nonsense"}`).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("backups/find", `{"sesamDate":["2020-03-24","2020-03-25"]}`).wantColumn("savesetId", `["EXT-1"]`)
	env.post("backups/find", `{"task":{"name":"foreign"}}`).wantColumn("savesetId", `["EXT-1"]`)
	env.post("backups/find", `{"client":{"name":"web-1"},"state":"INFO"}`).
		wantColumn("task", `["web-files","web-files","web-files"]`)

	with := header("X-Sesam-Dateformat", "yyyy-MM-dd HH:mm:ss")
	if at := env.do("GET", "backups/EXT-1", "", with).object()["startTime"]; at != "2020-03-24 00:00:00" {
		t.Errorf("startTime %v", at)
	}
	old := env.do("POST", v1+"migrationResults/filter", `{"sesamDate":["2026-02-28"]}`, with).json().([]any)
	if len(old) != 1 {
		t.Fatalf("migration results: got %v, want 1 of them", old)
	}

	m := old[0].(map[string]any)
	switch {
	case m["state"] != "SUCCESSFUL":
		t.Errorf("migration result: m.state = %v, want SUCCESSFUL", m["state"])
	case m["task"].(map[string]any)["name"] != "copy-to-tape":
		t.Errorf("migration result: m.task.name = %v, want copy-to-tape", m["task"].(map[string]any)["name"])
	case m["mtime"] != "2026-03-01 13:00:00":
		t.Errorf("migration result: m.mtime = %v, want %q", m["mtime"], "2026-03-01 13:00:00")
	}

	r := env.post(v1+"results/filter", `{"savesetId":"EXT-1"}`).json().([]any)[0].(map[string]any)
	if r["task"].(map[string]any)["name"] != "foreign" {
		t.Errorf("old result: got %v, want r.task.(map[string]any).name foreign", r)
	}
}
