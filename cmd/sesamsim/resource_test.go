package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"bcm/internal/test/sesamsim/api"
)

// TestUniformPattern creates, reads, finds, changes and removes an object of each resource.
func TestUniformPattern(t *testing.T) {
	for _, c := range []struct {
		path, first, second string // bodies
		key                 string // JSON of the first object's key
		change, has         string
		keyName             string // id if empty
	}{
		{
			path:   "clients",
			first:  `{"name":"a"}`,
			second: `{"name":"b"}`,
			key:    `1`,
			change: `{"id":1,"usercomment":"x"}`,
			has:    `{"name":"a","usercomment":"x"}`,
		},
		{
			path:   "locations",
			first:  `{"name":"a"}`,
			second: `{"name":"b"}`,
			key:    `1`,
			change: `{"id":1,"usercomment":"c"}`,
			has:    `{"id":1,"usercomment":"c"}`,
		},
		{
			path:   "acls",
			first:  `{"object":1,"origin":"LocationsDao","value":"[]"}`,
			second: `{"object":"-1","origin":"Clients"}`,
			key:    `1`,
			change: `{"id":1,"value":"[{\"id\":3,\"type\":\"GROUP\"}]"}`,
			has:    `{"object":"1","origin":"LocationsDao","value":"[{\"id\":3,\"type\":\"GROUP\"}]"}`,
		},
		{
			path:   "users",
			first:  `{"name":"a"}`,
			second: `{"name":"b"}`,
			key:    `2`,
			change: `{"id":"2","enabled":"false"}`,
			has:    `{"name":"a","enabled":false}`,
		},
		{
			path:   "groups",
			first:  `{"name":"a"}`,
			second: `{"name":"b"}`,
			key:    `5`,
			change: `{"id":"5","enabled":false}`,
			has:    `{"name":"a","enabled":false}`,
		},
		{
			path:   "externalgroups",
			first:  `{"externalId":"a"}`,
			second: `{"externalId":"b"}`,
			key:    `1`,
			change: `{"id":"1","type":"AD"}`,
			has:    `{"externalId":"a","type":"AD"}`,
		},
		{
			path:   "credentials",
			first:  `{"type":"LDAP","name":"a"}`,
			second: `{"type":"AD"}`,
			key:    `1`,
			change: `{"id":1,"port":"389"}`,
			has:    `{"port":389,"type":"LDAP"}`,
		},
		{
			path:    "schedules",
			first:   `{"name":"a"}`,
			second:  `{"name":"b"}`,
			key:     `"a"`,
			keyName: "name",
			change:  `{"name":"a","mo":"true"}`,
			has:     `{"mo":true,"tu":false}`,
		},
		{
			path:    "commands",
			first:   `{"name":"a"}`,
			second:  `{"name":"b"}`,
			key:     `"a"`,
			keyName: "name",
			change:  `{"name":"a","command":"ls"}`,
			has:     `{"command":"ls","type":"EXECUTE"}`,
		},
		{
			path:    "mediapools",
			first:   `{"name":"a","eol":"28","driveGroupId":"1"}`,
			second:  `{"name":"b"}`,
			key:     `"a"`,
			keyName: "name",
			change:  `{"name":"a","eol":7}`,
			has:     `{"eol":7,"driveGroupId":1}`,
		},
		{
			path:    "datastores",
			first:   `{"name":"a","typeId":"Path"}`,
			second:  `{"name":"b"}`,
			key:     `"a"`,
			keyName: "name",
			change:  `{"name":"a","used":5}`,
			has:     `{"used":5,"typeId":"Path"}`,
		},
		{
			path:   "drivegroups",
			first:  `{"name":"a"}`,
			second: `{"name":"b"}`,
			key:    `2`,
			change: `{"id":2,"usercomment":"x"}`,
			has:    `{"name":"a","usercomment":"x"}`,
		},
		{
			path:   "drives",
			first:  `{"name":"a"}`,
			second: `{"name":"b"}`,
			key:    `2`,
			change: `{"id":2,"driveGroupId":1}`,
			has:    `{"name":"a","driveGroupId":1}`,
		},
		{
			path:    "backupgroups",
			first:   `{"name":"a"}`,
			second:  `{"name":"b"}`,
			key:     `"a"`,
			keyName: "name",
			change:  `{"name":"a","exec":false}`,
			has:     `{"exec":false,"resultsSts":"NONE"}`,
		},
		{
			path:    "media",
			first:   `{"name":"a"}`,
			second:  `{"name":"b"}`,
			key:     `"a"`,
			keyName: "name",
			change:  `{"name":"a","mediaType":"LTO"}`,
			has:     `{"mediaType":"LTO"}`,
		},
	} {
		t.Run(c.path, func(t *testing.T) {
			env := newTestEnv(t)
			keyName := c.keyName
			if keyName == "" {
				keyName = "id"
			}

			before := len(env.get(c.path).column(keyName))
			env.post(c.path+"/create", c.first).wantMembers(fmt.Sprintf(`{%q:%s}`, keyName, c.key))
			env.post(c.path+"/create", c.second)
			path := c.path + "/" + strings.Trim(c.key, `"`)
			env.get(path).wantMembers(fmt.Sprintf(`{%q:%s}`, keyName, c.key))
			env.post(c.path+"/find", fmt.Sprintf(`{%q:%s}`, keyName, c.key)).wantColumn(keyName, "["+c.key+"]")
			env.post(c.path+"/update", c.change).wantMembers(c.has)
			env.get(path).wantMembers(c.has)

			if n := len(env.get(c.path).column(keyName)); n != before+2 {
				t.Errorf("%d in the list, want %d", n, before+2)
			}

			for i, body := range []string{"{}", "", "null", "[{}]"} {
				if n := len(env.post(c.path+"/find", body).column(keyName)); n != before+2 {
					t.Errorf("%d found by %d, want %d", n, i, before+2)
				}
			}

			env.post(c.path+"/create", c.first).wantError(http.StatusConflict, "duplicate.entry")
			env.post(c.path+"/delete", c.key).wantJSON(c.key)
			env.get(path).wantJSON("null")
			env.post(c.path+"/delete", c.key).wantError(http.StatusNotFound, "object.not.found.id")
			env.post(c.path+"/update", c.change).wantError(http.StatusNotFound, "object.not.found.id")

			// A released id is used again, because clients with fixed ids repeat their tests on
			// one server.
			env.post(c.path+"/delete", lastKey(env, c.path, keyName))
			env.post(c.path+"/create", c.first).wantMembers(fmt.Sprintf(`{%q:%s}`, keyName, c.key))
		})
	}
}

func lastKey(env *testEnv, path, keyName string) string {
	keys := env.get(path).column(keyName)
	return fmt.Sprint(keys[len(keys)-1])
}

// TestLeniency checks requests that are slightly wrong but that the GUI takes.
func TestLeniency(t *testing.T) {
	env := newTestEnv(t).inGUI()
	env.post("groups/create", `{"id":5,"name":"five","enabled":"true"}`).wantMembers(`{"id":5,"enabled":true}`)
	env.post("groups/update", `{"id":"5","usercomment":7}`).wantMembers(`{"id":5,"usercomment":"7"}`)
	env.post("clients/create",
		`{"name":"a","location":{"id":0},"accessmode":"SMSSH","userComment":"c","nonsense":{"deep":[1]}}`).
		wantMembers(`{"location":{"id":0,"name":"LOCAL"},"accessMode":"SMSSH","usercomment":"c","nonsense":null}`)

	if _, there := env.get("clients/1").object()["nonsense"]; there {
		t.Error("an unknown member is in the response")
	}

	env.post("clients/create", `[{"name":"in a list"}]`).wantMembers(`{"id":2}`)
	env.post("clients/create", `[[{"name":"in two lists","id":7.0}]]`).wantMembers(`{"id":7}`)
	env.post("clients/create", "\ufeff"+` {"name":"with a mark"} `).wantMembers(`{"id":8}`)
	env.do("POST", "clients/find", `{"id":1}`, header("Content-Type", "text/plain"),
		header("Accept", "*/*")).wantColumn(
		"id", `[1]`)
	env.do("GET", "locations/0", `{"id":0}`, header("Content-Type", "application/json")).wantMembers(`{"name":"LOCAL"}`)

	for _, p := range []string{"clients/", "clients//", "//sep/api/v2/clients", "/sep/api/v2//clients/"} {
		a := env.get(p)
		a.wantColumn("id", `[0,1,2,7,8]`)
		if kind := a.header.Get("Content-Type"); kind != "application/json" {
			t.Errorf("%s: Content-Type %q", p, kind)
		}
	}

	env.post("clients/find/", `{"id":"1"}`).wantColumn("id", `[1]`)
	env.post("clients/update/", `{"name":"a","permit":0}`).wantMembers(`{"permit":false,"id":1}`)
	env.get("clients/07").wantMembers(`{"id":7}`)
}

func TestDeleteBodies(t *testing.T) {
	env := newTestEnv(t).inGUI()
	for _, name := range []string{`"a"`, `a`, `["a"]`, `{"name":"a"}`, "a\n", `"a`, ` a `} {
		env.post("datastores/create", `{"name":"a"}`)
		env.post("datastores/delete", name).wantJSON(`"a"`)
	}

	// These names would be other values if they were parsed as JSON.
	for _, name := range []string{"123", "true", "null", "1e3", "007", "Ärger & Söhne", "a b", `{x`, "[y", "-"} {
		b, err := api.JSON(map[string]string{"name": name})
		if err != nil {
			t.Fatal(err)
		}

		env.post("datastores/create", string(b))
		want, err := api.JSON(name)
		if err != nil {
			t.Fatal(err)
		}

		env.post("datastores/delete", name).wantJSON(string(want))
	}

	for i, id := range []string{`1`, `"1"`, `[1]`, `{"id":1}`, " 1\n"} {
		env.post("clients/create", fmt.Sprintf(`{"name":"c%d"}`, i)).wantMembers(`{"id":1}`)
		env.post("clients/delete", id).wantJSON(`1`)
	}

	for _, id := range []string{``, `{}`, `true`, `[1,2]`, `null`} {
		env.post("clients/delete", id).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	}
}

// TestMissingObjects checks the responses for missing objects, which aren't uniform on a real
// server.
func TestMissingObjects(t *testing.T) {
	env := newTestEnv(t)
	for _, p := range []string{
		"clients/9", "locations/9", "acls/9", "users/9", "groups/9", "externalgroups/9",
		"credentials/9", "backupevents/9",
		"commandevents/9", "drivegroups/9", "drives/9", "schedules/x", "commands/x", "mediapools/x",
		"datastores/x", "media/x",
		"backups/x", "backupgroups/x", v1 + "roleRelations/9", v1 + "groups/9",
	} {
		env.get(p).wantJSON("null")
	}

	for _, p := range []string{
		"backups/tasks/x", "groups/9/roles", "externalgroups/9/groups", "datastores/x/drives", "backupgroups/x/tasks",
	} {
		env.get(p).wantError(http.StatusNotFound, "object.not.found.id")
	}

	for _, p := range []string{
		"nope", "clients/1/2", "/sep/api/nope", "/", "/sep", "taskEvents", v1 + "taskEvents", "/sep/api/v3/clients",
	} {
		env.get(p).wantError(http.StatusNotFound, "CLIENT_ERROR_NOT_FOUND")
		env.as(nil).get(p).wantError(http.StatusNotFound, "CLIENT_ERROR_NOT_FOUND")
	}

	for _, m := range []string{"PUT", "DELETE", "PATCH"} {
		env.do(m, "clients", "").wantError(http.StatusMethodNotAllowed, "CLIENT_ERROR_METHOD_NOT_ALLOWED")
	}

	for _, p := range []string{"acls/x", "acls/1.5"} {
		env.get(p).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	}
}

func TestBadBodies(t *testing.T) {
	env := newTestEnv(t)
	for _, c := range [][2]string{
		{"clients/create", `{"name":`},
		{"clients/create", `{"name":"a"} x`},
		{"clients/create", `7`},
		{"clients/create", `"a"`},
		{"clients/create", `[{},{}]`},
		{"clients/create", `{}`},
		{"clients/create", `{"name":""}`},
		{"clients/create", `{"name":{}}`},
		{"clients/create", `{"name":"a","id":-1}`},
		{"clients/create", `{"name":"a","id":"x"}`},
		{"clients/create", `{"name":"a","permit":"perhaps"}`},
		{"clients/create", `{"name":"a","location":{}}`},
		{"clients/create", `{"name":"a","location":[0]}`},
		{"clients/update", `{}`},
		{"clients/create", `{"name":"a","id":1e99}`},
		{"clients/find", `{"id":"x"}`},
		{"clients/find", `{"name":{}}`},
		{"clients/find", `{"location":true}`},
		{"datastores/create", `{"name":"` + strings.Repeat("x", 33) + `"}`},
		{"backupevents/create", `{"object":"` + strings.Repeat("x", 129) + `"}`},
		{"datastores/create", `{"name":"a","used":-1}`},
		{"locations/create", `{"name":"a/b"}`},
		{"users/create", `{"name":"a","groups":3}`},
		{"backups/start", ``},
		{"backups/start", `[]`},
		{"backups/start", `[7]`},
		{"drives/1/execute", `{}`},
		{"externalgroups/create", `{"externalId":"a","type":"x"}`},
		{"commandevents/update", `{"id":1}`},
		{"acls/create", `{"object":"1","origin":"Clients","value":"x"}`},
		{"auth/login", `{}`},
		{"auth/login", `[]`},
	} {
		env.post(c[0], c[1]).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	}

	env.post("datastores/create", `{"name":"`+strings.Repeat("ü", 32)+`"}`).wantMembers(`{"status":"OK"}`)
	env.post("clients/create", strings.Repeat(" ", api.MaxBody+1)+`{}`).
		wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("clients/create", strings.Repeat("[", 100_000)).wantError(http.StatusBadRequest,
		"CLIENT_ERROR_BAD_REQUEST")
	env.get("clients").wantColumn("id", `[0]`)
}

func TestFilters(t *testing.T) {
	env := newTestEnv(t, "--demo").inGUI()
	for _, c := range []struct{ path, filter, name, want string }{
		{"clients", `{"name":"*"}`, "id", `[0,1,2,3]`},
		{"clients", `{"name":"*-1"}`, "id", `[1,2,3]`},
		{"clients", `{"name":"*b*1"}`, "id", `[1,2]`},
		{"clients", `{"name":"WEB-1"}`, "id", `[]`},
		{"clients", `{"name":["web-1","db-*"]}`, "id", `[1,2]`},
		{"clients", `{"location":3}`, "id", `[1,2]`},
		{"clients", `{"location":"MUC"}`, "id", `[1,2]`},
		{"clients", `{"location":{"id":"3"}}`, "id", `[1,2]`},
		{"clients", `{"location":{"name":"FRANCE"},"queryMode":"DEFAULT"}`, "id", `[3]`},
		{"clients", `{"accessMode":["SMSSH","PROXY"],"name":"web-1"}`, "id", `[1]`},
		{"clients", `{"accessState":["0"],"permit":"true","location":2}`, "id", `[3]`},
		{"clients", `{"operSystem":[{"name":"WINDOWS"}]}`, "id", `[3]`},
		{"clients", `{"permit":false}`, "id", `[]`},
		{"clients", `{"name":null,"id":1,"unknown":"x"}`, "id", `[1]`},
		{"clients", `{"id":[]}`, "id", `[0,1,2,3]`},
		{"locations", `{"parent":1}`, "name", `["MUC"]`},
		{"locations", `{"parentId":"1"}`, "name", `["MUC"]`},
		{"schedules", `{"mo":"false"}`, "name", `["WEEKLY-FULL"]`},
		{"schedules", `{"pBase":"WEEKLY","sa":true}`, "name", `["WEEKLY-FULL"]`},
		{"users", `{"groups":["ADMIN","OPERATOR"]}`, "name", `["ada","otto"]`},
		{"users", `{"groups":[3],"password":"x"}`, "name", `["rosa"]`},
		{
			"datastores",
			`{"types":["Path"],"driveGroupNames":["ds-STORE-1"],"mediaPoolNames":["DISK"]}`,
			"name",
			`["STORE-1"]`,
		},
		{"datastores", `{"mediaPoolNames":["TAPE"]}`, "name", `[]`},
		{"datastores", `{"types":[]}`, "name", `["STORE-1"]`},
		{"acls", `{"object":3,"origin":"Locations"}`, "id", `[1]`},
		{"backupgroups", `{}`, "name", `["DAILY"]`},
		{"backups/findTasks", `{"client":"web-1"}`, "name", `["web-files"]`},
		{"backups/findTasks", `{"type":"Exchange"}`, "name", `["mail"]`},
		{"backups/findTasks", `{"groupName":"DAILY"}`, "name", `["db-dump","web-files"]`},
		{"backupevents", `{"name":"no such name","object":"mail"}`, "object", `["mail"]`},
		{"backupevents", `{"fdiType":{"value":"I"}}`, "object", `["DAILY"]`},
	} {
		path := c.path
		if !strings.HasSuffix(path, "Tasks") {
			path += "/find"
		}
		env.post(path, c.filter).wantColumn(c.name, c.want)
	}
}
