package main

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"bcm/internal/test/sesamsim/contract"
)

// TestRequestForms sends requests in the forms that the GUI takes.
func TestRequestForms(t *testing.T) {
	env := newTestEnv(t, "--demo").inGUI()
	env.post("commands/create", `{"name":"c","command":"ls"}`)
	env.post("commands/create", `{"command":{"name":"other","command":"df"}}`).
		wantMembers(`{"name":"other","command":"df"}`)

	for _, c := range []struct{ path, body, want string }{
		// wrapped bodies
		{
			path: "backups/createTask",
			body: `{"backupTask":{"name":"t1","client":"web-1"},"option":true}`,
			want: `{"name":"t1"}`,
		},
		{
			path: "backups/updateTask",
			body: `{"backupTask":{"name":"t1","client":{"id":0,"name":"sesam"},"source":"/"}}`,
			want: `{"client":{"id":0,"name":"sesam"},"source":"/"}`,
		},
		{
			path: "clients/update",
			body: `{"client":{"id":1,"usercomment":"x"}}`,
			want: `{"name":"web-1","usercomment":"x"}`,
		},
		{path: "backups/create", body: `{"result":{"savesetId":"x","task":{"name":"t1"}}}`, want: `{"task":"t1"}`},

		// fields that are kept
		{path: "mediapools/create", body: `{"name":"P","descript":"d"}`, want: `{"descript":"d"}`},
		{path: "locations/create", body: `{"name":"L1","contact":"c"}`, want: `{"contact":"c"}`},
		{
			path: "media/create",
			body: `{"name":"M","label":"L","sesamDate":1503698400000,"locked":"LOCKED","idNum":"4","slot":2}`,
			want: `{"name":"M","label":"L","sesamDate":1503698400000,"locked":"LOCKED","idNum":4,"slot":2}`,
		},
		{
			path: "media/create",
			body: `{"label":"N","sesamDate":"2017-08-26"}`,
			want: `{"name":"N","sesamDate":1503698400000}`,
		},
		{path: "media/update", body: `{"label":"L","loaderNum":1}`, want: `{"name":"M","loaderNum":1}`},

		// names and objects as references
		{path: "mediapools/update", body: `{"name":"P","driveGroupId":"Test-Drives"}`, want: `{"driveGroupId":1}`},
		{
			path: "mediapools/update",
			body: `{"id":3,"driveGroup":{"name":"ds-STORE-1"}}`,
			want: `{"name":"P","driveGroupId":2}`,
		},
		{path: "locations/update", body: `{"name":"L1","parent":{"name":"FRANCE"}}`, want: `{"parentId":2}`},
		{
			path: "media/update",
			body: `{"name":"M","poolName":{"id":1},"mediaType":{"name":"LTO"}}`,
			want: `{"poolName":"DISK"}`,
		},
		{path: "groups/create", body: `{"name":"g","rolesList":[2]}`, want: `{"rolesList":["All"]}`},
		{
			path: "backupevents/create",
			body: `{"task":{"name":"t1"},"schedule":{"name":"DAILY-INCR"},"mediaPool":{"name":"P"}}`,
			want: `{"object":"t1","scheduleName":"DAILY-INCR","mediaPool":"P"}`,
		},
		{
			path: "commandevents/create",
			body: `{"name":"e","commandName":"c","clientId":"db-1"}`,
			want: `{"object":"c","commandName":"c","clientId":2}`,
		},

		// an answer is sent back with a change in one of two spellings
		{
			path: "commandevents/update",
			body: `{"id":1,"name":"e","clientId":2,"object":"c","commandName":"other"}`,
			want: `{"object":"other"}`,
		},
		{
			path: "commandevents/update",
			body: `{"id":1,"name":"e","clientId":2,"object":"c","commandName":"other"}`,
			want: `{"object":"c"}`,
		},
		{
			path: "mediapools/update",
			body: `{"name":"P","driveGroupId":1,"driveGroupName":"ds-STORE-1"}`,
			want: `{"driveGroupId":1}`,
		},
	} {
		env.post(c.path, c.body).wantMembers(c.want)
	}

	env.get("commandevents").wantColumn("commandName", `["c"]`)
	env.post("media/create", `{"label":"N"}`).wantError(http.StatusConflict, "duplicate.entry")
	env.post("media/create", `{"slot":1}`).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("media/create", `{"name":"O","sesamDate":"soon"}`).
		wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("backups/start", `[{"task":{"name":"t1"},"mediaPool":{"name":"P"}}]`).wantColumn("taskName", `["t1"]`)
}

func TestFilterForms(t *testing.T) {
	env := newTestEnv(t, "--demo").inGUI()

	for _, c := range []struct{ path, filter, want string }{
		{"clients/find", `{"filter":{"name":"db-1"}}`, `["db-1"]`},
		{"clients/find", `{"locationId":2}`, `["mail-1"]`},
		{"locations/find", `{"parent":"GERMANY"}`, `["MUC"]`},
		{"locations/find", `{"parent":"nowhere"}`, `[]`},
		{"mediapools/find", `{"driveGroupName":"Test-*"}`, `["TAPE"]`},
		{"media/find", `{"poolName":{"name":"TAPE"}}`, `[]`},
		{"media/find", `{"pool":{"name":"DISK"},"label":"DISK00001"}`, `["DISK00001"]`},
		{"backups/findTasks", `{"clientId":2}`, `["db-dump"]`},
		{"backups/find", `{"taskName":"mail","sesamDate":["2026-02-28"]}`, `["mail"]`},
		{"backups/find", `{"clientId":2,"sesamDate":1772280000000}`, `["db-dump"]`},
		{"backupevents/find", `{"taskName":"mail"}`, `["weekly-mail"]`},
		{"backupgroups/find", `{"resultsSts":"ERROR"}`, `[]`},
	} {
		env.post(c.path, c.filter).wantColumn("name", c.want)
	}
}

func TestNamesInsteadOfIDs(t *testing.T) {
	env := newTestEnv(t, "--demo").inGUI()

	env.get("clients/web-1").wantMembers(`{"id":1}`)
	env.get("clients/nobody").wantJSON("null")
	env.get("groups/ADMIN/roles").wantJSON("[]")
	env.post("users/delete", `"rosa"`).wantJSON("4")
	env.post("users/deleteByEntity", `{"user":{"name":"otto"}}`).wantJSON("3")
	env.post("users/delete", `nobody`).wantError(http.StatusNotFound, "object.not.found.id")

	env.post("locations/create", `{"name":"MUC","parentId":2}`)
	env.post("locations/delete", `"MUC"`).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
}

func TestDriveGroups(t *testing.T) {
	env := newTestEnv(t).inGUI()

	env.post("drivegroups/create", `{"name":"dg","usercomment":"x"}`).
		wantMembers(`{"id":2,"name":"dg","usercomment":"x"}`)
	env.post("drivegroups/delete", `1`).wantJSON("1")
	env.get("drives").wantJSON("[]")

	env.post("mediapools/create", `{"name":"P","driveGroupId":2}`)
	env.post("drivegroups/delete", `2`).wantError(http.StatusConflict, "object.in.use")

	env.post("datastores/create", `{"name":"X"}`)
	env.post("drivegroups/delete", `"ds-X"`).wantError(http.StatusConflict, "object.in.use")
	env.post("drivegroups/update", `{"id":3,"name":"y"}`).wantError(http.StatusConflict, "object.in.use")
	env.get("datastores/X/drives").wantColumn("name", `["ds-X"]`)
}

func TestTaskGroups(t *testing.T) {
	env := newTestEnv(t).inGUI()

	env.post("backupgroups/create", `{"name":"kept"}`)
	env.post("backupevents/create", `{"object":"kept"}`)
	env.post("backups/createTask", `{"name":"t","client":0,"groupName":"implied"}`)
	env.get("backupgroups").wantColumn("name", `["implied","kept"]`)

	env.post("backups/updateTask", `{"name":"t","groupName":"kept"}`)
	env.get("backupgroups").wantColumn("name", `["kept"]`)
	env.get("backupgroups/kept/tasks").wantColumn("name", `["t"]`)

	env.post("backupgroups/delete", `"kept"`).wantJSON(`"kept"`)
	env.get("backups/tasks/t").wantMembers(`{"groupName":null}`)
	env.get("backupevents").wantJSON("[]")
}

func TestSavesets(t *testing.T) {
	env := newTestEnv(t, "--demo").inGUI()

	ids := env.post("backups/start",
		`[{"taskName":"mail","backupLevel":"COPY"},{"taskName":"mail","backupLevel":"C"}]`).
		column("savesetId")
	form := regexp.MustCompile(`^SC20260301130000000@[0-9A-Za-z]{11}$`)
	for _, id := range ids {
		if !form.MatchString(id.(string)) || ids[0] == ids[1] {
			t.Fatalf("got the ids %v, want different ones of the form %s", ids, form)
		}
	}

	id := ids[1].(string)
	if all := env.get("backups").column("savesetId"); all[len(all)-1] != id {
		t.Errorf("got %v as the last result, want the newest, %s", all[len(all)-1], id)
	}

	env.get("backups/" + escape(id)).wantMembers(`{"backupLevel":"COPY"}`)
	env.post("backups/delete", id).wantJSON(`"` + id + `"`)
	env.get("backups/" + id).wantJSON("null")
}

func TestUndocumentedStates(t *testing.T) {
	env := newTestEnv(t, "--demo", "--backup-ends=z=1").inGUI()

	env.post("backups/create", `{"task":"db-dump","state":"d"}`).
		wantMembers(`{"state":"d","client":{"id":2,"name":"db-1"}}`)
	env.post("backups/create", `{"task":"db-dump","state":"0","startTime":5}`) // older, so it doesn't count
	env.get("backups/tasks/db-dump").wantMembers(`{"resultsSts":"d"}`)
	env.get("backupgroups/DAILY").wantMembers(`{"resultsSts":"d"}`)

	ids := env.post("backups/start", `[{"taskName":"mail"},{"taskName":"web-files"}]`).column("savesetId")
	env.post("backups/update", `{"savesetId":"`+ids[1].(string)+`","state":"X"}`).
		wantMembers(`{"stopTime":1772366400000}`)
	env.clock.advance(time.Minute)

	env.get("backups/" + ids[0].(string)).wantMembers(`{"state":"z"}`)
	env.get("backups/" + ids[1].(string)).wantMembers(`{"state":"ERROR"}`)
}

// Earlier versions stored no task groups, and backup days as text.
func TestDataOfEarlierVersions(t *testing.T) {
	const data = `{"format":2,"tables":{
		"clients":[{"id":0,"name":"sesam"}],
		"groups":[{"id":0,"name":"SUPERUSER","enabled":true}],
		"tasks":[{"id":1,"name":"t","client":0,"groupName":"G","resultsSts":"NONE"}],
		"backups":[{"id":1,"savesetId":"S1","task":"t","state":"EXTERNAL","sesamDate":"2020-03-24"}]}}`

	dir := t.TempDir()
	for name, content := range map[string]string{"sesam.json": data, "sm.ini": "[UI]\nlocalFullAccess=true\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	env := newTestEnv(t, "--data-dir="+dir, "--ini-dir="+dir).as(nil)
	env.get("backupgroups/G/tasks").wantColumn("name", `["t"]`)
	env.get("backups/S1").wantMembers(`{"sesamDate":1585004400000}`)
}

func TestOnlyProvenFormsAreTaken(t *testing.T) {
	env := newTestEnv(t, "--demo")
	for request, want := range map[string]string{
		`backups/updateTask {"name":"mail","exec":false}`:             "must have the form",
		`backupevents/update {"id":1,"priority":2}`:                   "object is required",
		`backupevents/create {"object":"mail","grpFlag":true}`:        "object.not.found.id",
		`backupevents/create {"object":"DAILY"}`:                      "object.not.found.id",
		`backupevents/create {"object":"DAILY","grpFlag":true}`:       `"grpFlag":true`,
		`clients/create {"name":"a","locationId":0}`:                  "unknown member",
		`mediapools/create {"name":"P","driveGroupId":"Test-Drives"}`: "CLIENT_ERROR_BAD_REQUEST",
		`backups/start [{"taskName":"mail","backupLevel":"FULL"}]`:    "mediaPoolName is required",
		`clients/db-1`: `"name":"db-1"`,
	} {
		if got := env.send(request).text; !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", request, got, want)
		}
	}
}

func TestResponsesHaveTheProvenMembers(t *testing.T) {
	env := newTestEnv(t, "--demo", "--strict")
	env.prepare(
		`commands/create {"name":"c"}`, `commandevents/create {"name":"e","commandName":"c","clientId":0}`,
		`externalgroups/create {"externalId":"x"}`, `externalgroups/1/groups [["OPERATOR"]]`,
		`credentials/create {"type":"AD"}`, `groups/create {"name":"G","rolesList":["ReadOnly"]}`,
	)

	keys := strings.NewReplacer("tasks/*", "tasks/mail", "backupgroups/*", "backupgroups/DAILY",
		"schedules/*", "schedules/WEEKLY-FULL", "*", "1")
	for _, c := range contract.Calls() {
		if len(c.Returns) == 0 || len(c.Required) > 0 {
			continue
		}

		got := env.do(c.Method, keys.Replace(c.Path), "{}").text
		for _, member := range c.Returns {
			if !strings.Contains(got, `"`+member+`":`) {
				t.Errorf("%s lacks %s: %.300s", c.Path, member, got)
			}
		}
	}
}
