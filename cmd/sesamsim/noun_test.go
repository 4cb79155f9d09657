package main

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"bcm/internal/test/sesamsim/table"
)

func TestFreshServer(t *testing.T) {
	env := newTestEnv(t, "--name=srv")
	env.get("groups").wantColumn("id", `[0,1,2,3,4]`)
	env.get("groups").wantColumn("name", `["SUPERUSER","ADMIN","OPERATOR","RESTORE","BACKUP"]`)
	env.get(v1+"groups").wantColumn("id", `[0,1,2,3,4]`)
	env.get(v1+"roles").wantColumn("name", `["ReadOnly","All"]`)
	env.get("clients/0").wantMembers(`{"name":"srv","location":{"id":0,"name":"LOCAL"}}`)
	env.get("locations").wantColumn("name", `["LOCAL"]`)
	env.post("drivegroups/resolveDriveGroupToId/", `"Test-Drives"`).wantJSON("1")
	env.post("drivegroups/resolveDriveGroupToId", `Test-Drives`).wantJSON("1")
	env.post("drivegroups/resolveDriveGroupToId", `"x"`).wantError(http.StatusNotFound, "object.not.found.id")

	for _, p := range []string{
		"commands", "schedules", "datastores", "media", "backups", "backups/findTasks", "externalgroups", "credentials",
	} {
		env.get(p).wantJSON("[]")
	}

	env.get("server/info").wantMembers(`{"name":"srv","restPort":11401,"release":"5.2.0.3","kernel":"5.2.0",` +
		`"dbType":"postgres","timezone":"Europe/Berlin"}`)

	for _, p := range []struct{ method, path, body string }{
		{"POST", "clients/delete", "0"}, {"POST", "clients/update", `{"id":0,"name":"x"}`},
		{"POST", "locations/delete", "0"}, {"POST", "locations/update", `{"id":0,"name":"x"}`},
		{"POST", "groups/delete", "3"}, {"POST", "groups/update", `{"id":3,"name":"x"}`},
	} {
		a := env.do(p.method, p.path, p.body)
		a.wantError(http.StatusMethodNotAllowed, "CLIENT_ERROR_METHOD_NOT_ALLOWED")
		if e := checkErrorBody(t, p.path, a.text); e["type"] != "NOT_EDITABLE" {
			t.Errorf("%s: type %v", p.path, e["type"])
		}
	}

	env.post("clients/update", `{"id":0,"usercomment":"me"}`).wantMembers(`{"id":0,"usercomment":"me"}`)
}

func TestHelpAndLicense(t *testing.T) {
	env := newTestEnv(t, "--demo")
	help := env.as(nil).get("/sep/api/")
	switch {
	case help.status != http.StatusOK:
		t.Errorf("help: help.status = %v, want %v", help.status, http.StatusOK)
	case !strings.Contains(help.text, v2+"clients/find"):
		t.Errorf("help: help.text = %q, want it to contain %q", help.text, v2+"clients/find")
	case !strings.HasPrefix(help.header.Get("Content-Type"), "text/html"):
		t.Errorf("help: Content-Type = %q, want it to begin with text/html", help.header.Get("Content-Type"))
	}

	lines := env.post("licenses/info", `{}`).json().([]any)
	for i, want := range []string{
		`^License: ok$`,
		`^Edition: .+$`,
		`^Customer        : .+$`,
		`^Maintenance expiration date \d{4}-\d\d-\d\d$`,
		`^[\d.]+ TB of [\d.]+ TB FrontSide$`,
	} {
		if !regexp.MustCompile(want).MatchString(lines[i].(string)) {
			t.Errorf("line %d is %q, want %s", i, lines[i], want)
		}
	}
}

func TestLocations(t *testing.T) {
	env := newTestEnv(t)
	env.post("locations/create", `{"name":"GERMANY"}`).wantMembers(`{"id":1,"parentId":null}`)
	env.post("locations/create", `{"name":"MUC","parentId":1}`).wantMembers(`{"id":2,"parentId":1}`)
	env.post("locations/create", `{"name":"CELLAR","parentId":0}`).wantMembers(`{"id":3}`)
	env.post("locations/create", `{"name":"MUC"}`).wantMembers(`{"id":4}`) // the same name in another location

	for path, id := range map[string]string{
		`"GERMANY"`:       "1",
		`"GERMANY/MUC"`:   "2",
		`GERMANY/MUC`:     "2",
		`"/GERMANY/MUC/"`: "2",
		`"LOCAL"`:         "0",
		`"LOCAL/CELLAR"`:  "3",
		`"CELLAR"`:        "3",
		`"MUC"`:           "4",
	} {
		env.post("locations/resolveLocationToId", path).wantJSON(id)
	}

	for _, path := range []string{`"FRANCE"`, `"GERMANY/FRANCE"`, `"GERMANY/MUC/X"`, `"/"`} {
		env.post("locations/resolveLocationToId", path).wantError(http.StatusNotFound, "object.not.found.id")
	}

	env.post("locations/find/", `{"parent":1}`).wantColumn("id", `[2]`)
	env.post("locations/create", `{"id":2,"name":"x"}`).wantError(http.StatusConflict, "duplicate.entry")
	env.post("locations/create", `{"name":"x","parentId":9}`).wantError(http.StatusNotFound, "object.not.found.id")
	env.post("locations/update", `{"id":1,"parentId":2}`).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("locations/update", `{"id":1,"parentId":1}`).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("locations/delete", `1`).wantError(http.StatusConflict, "object.in.use")
	env.post("clients/create", `{"name":"a","location":{"name":"CELLAR"}}`)
	env.post("locations/delete", `3`).wantError(http.StatusConflict, "object.in.use")
	env.post("clients/update", `{"name":"a","location":null}`).wantMembers(`{"location":{"id":0,"name":"LOCAL"}}`)
	env.post("locations/delete", `3`).wantJSON("3")
	env.post("locations/update", `{"name":"GERMANY","usercomment":"x"}`).wantMembers(`{"id":1,"usercomment":"x"}`)
}

func TestGroupsAndRoles(t *testing.T) {
	env := newTestEnv(t)
	env.post("groups/create", `{"id":5,"name":"readers","enabled":true,"rolesList":["ReadOnly"],"usercomment":"c"}`).
		wantMembers(`{"id":5,"rolesList":["ReadOnly"]}`)
	env.get("groups").wantColumn("id", `[0,1,2,3,4,5]`)
	env.get("groups/5/roles").wantColumn("name", `["ReadOnly"]`)
	env.post("groups/update", `{"id":"5","name":"renamed","rolesList":["All"]}`).
		wantMembers(`{"id":5,"name":"renamed","rolesList":["ReadOnly"],"usercomment":"c"}`)

	if content := env.sim.DB.Document(); strings.Contains(string(content), `"rolesList":["All"]`) {
		t.Error("ignored roles were stored")
	}

	env.post("groups/create", `{"name":"x","rolesList":["nonsense"]}`).
		wantError(http.StatusNotFound, "object.not.found.id")
	env.get("groups").wantColumn("id", `[0,1,2,3,4,5]`) // the failed request created nothing

	rel := v1 + "roleRelations"
	env.get(rel).wantColumn("groupId", `[5]`)
	env.post(rel, `{"groupId":5,"roleId":2}`).wantMembers(`{"id":2,"groupId":5,"roleId":2}`)
	env.post(rel, `{"groupId":5,"roleId":2}`).wantError(http.StatusConflict, "duplicate.entry")
	env.post(rel, `{"groupId":9,"roleId":2}`).wantError(http.StatusNotFound, "object.not.found.id")
	env.get(rel + "/2").wantMembers(`{"groupId":5}`)
	env.get("groups/5/roles").wantColumn("id", `[1,2]`)
	env.get(rel + "/2/delete").wantJSON("2")
	env.get(rel + "/2").wantJSON("null")

	env.post("users/create", `{"name":"ada","groups":[5,"ADMIN"]}`)
	env.post("externalgroups/create", `{"externalId":"e"}`)
	env.post("externalgroups/1/groups", `[[5]]`).wantColumn("id", `[5]`)
	env.post("groups/delete", "5").wantJSON("5")
	env.get("users/2").wantMembers(`{"groups":[{"id":1,"name":"ADMIN"}]}`)
	env.get(rel).wantJSON("[]")
	env.get("externalgroups/1/groups").wantJSON("[]")
	env.post(v1+"groups", `{"name":"old"}`).wantMembers(`{"id":5}`)
	env.get(v1 + "groups/5").wantMembers(`{"name":"old"}`)
	env.post(v1+"groups/remove", `5`).wantJSON("5")
}

func TestExternalGroups(t *testing.T) {
	env := newTestEnv(t)
	env.post("externalgroups/create", `{"externalId":"cn=a,dc=b","enabled":true}`).
		wantMembers(`{"id":1,"enabled":true,"type":"NONE","relation":[]}`)
	env.post("externalgroups/update", `{"id":"1","externalId":"cn=c"}`).wantMembers(`{"id":1,"externalId":"cn=c"}`)

	for _, c := range [][2]string{
		{`[["BACKUP","OPERATOR"]]`, `["OPERATOR","BACKUP"]`},
		{`[["OPERATOR"]]`, `["OPERATOR"]`},
		{`[["RESTORE",2,"RESTORE"]]`, `["OPERATOR","RESTORE"]`},
		{`[[]]`, `[]`},
		{`[["OPERATOR","BACKUP"]]`, `["OPERATOR","BACKUP"]`},
	} {
		env.post("externalgroups/1/groups", c[0]).wantColumn("name", c[1])
		env.get("externalgroups/1/groups").wantColumn("name", c[1])
	}

	env.post("externalgroups/1/groups", `[["BACKUP","nobody"]]`).wantError(http.StatusNotFound, "object.not.found.id")
	env.get("externalgroups/1/groups").wantColumn("name", `["OPERATOR","BACKUP"]`) // unchanged
	env.get(v1+"externalGroups").wantColumn("externalId", `["cn=c"]`)
	env.get(v1+"externalGroupRelations").wantColumn("groupId", `[2,4]`)
	env.post("externalgroups/find", `{"externalId":"cn=c","enabled":"true","type":"NONE"}`).wantColumn("id", `[1]`)
	env.get(v1 + "externalGroups/1/delete").wantJSON("1")
	env.get(v1 + "externalGroupRelations").wantJSON("[]")
	env.post(v1+"externalGroups", `{"externalId":"n"}`).wantMembers(`{"id":1}`)
	env.post("externalgroups/delete", `1`).wantJSON("1")
}

func TestCredentials(t *testing.T) {
	env := newTestEnv(t)
	c := env.post("credentials/create",
		`{"type":"LDAP","secret":"s3cr3t","privateKey":"k3y","accessName":"ou=users","port":"389"}`).object()
	if !regexp.MustCompile(`^auth\.LDAP\.[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`).MatchString(c["name"].(string)) {
		t.Errorf("name %v", c["name"])
	}

	env.get("credentials/1").wantMembers(`{"secret":null,"privateKey":null,"port":389,"accessName":"ou=users"}`)
	kept := func() any {
		var v any
		err := env.sim.DB.View(env.now(), func(tx *table.Tx) error {
			v = tx.ByID("credentials", 1)["secret"]
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}

		return v
	}

	env.post("credentials/update", `{"id":1,"hostName":"h"}`).wantMembers(`{"secret":null,"hostName":"h"}`)
	if kept() != "s3cr3t" {
		t.Error("an omitted secret was changed")
	}

	env.post("credentials/update", `{"id":1,"secret":null}`)
	if kept() != nil {
		t.Error("a null secret must delete the stored one")
	}

	env.post("credentials/find", `{"type":"LDAP"}`).wantColumn("id", `[1]`)
	env.post("credentials/find", `{"type":"AD"}`).wantColumn("id", `[]`)
	env.post("credentials/delete", "1").wantJSON("1")
}

func TestMedia(t *testing.T) {
	env := newTestEnv(t)
	env.post("datastores/create", `{"name":"X","typeId":"Path","total":"100","used":40}`).
		wantMembers(`{"free":60,"total":100,"status":"OK"}`)
	env.get("drivegroups").wantColumn("name", `["Test-Drives","ds-X"]`)
	env.post("drivegroups/resolveDriveGroupToId/", `"ds-X"`).wantJSON("2")
	env.post("mediapools/create", `{"name":"P","eol":"28","driveGroupId":"2"}`).
		wantMembers(`{"id":1,"eol":28,"driveGroupId":2,"driveGroupName":"ds-X"}`)
	env.post("mediapools/create", `{"name":"Q","driveGroupId":9}`).wantError(http.StatusNotFound, "object.not.found.id")

	for path, want := range map[string]string{"drives": `["ds-X"]`, "driveGroups": `["ds-X"]`, "mediaPools": `["P"]`} {
		env.get("datastores/X/"+path).wantColumn("name", want)
		env.post("datastores/X/"+path, "").wantColumn("name", want)
	}

	env.post("media/create", `{"name":"M","poolName":"P","mediaType":"DISK"}`).wantMembers(`{"id":1,"poolName":"P"}`)
	env.post("mediapools/deleteByEntity", `{"name":"P"}`).wantError(http.StatusConflict, "object.in.use")
	env.post("datastores/delete", `X`).wantError(http.StatusConflict, "object.in.use")
	env.get("datastores").wantColumn("name", `["X"]`)
	env.post("media/M/deleteForced", `{"forceRemoveData":true,"initialize":"maybe"}`).
		wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("media/M/deleteForced", `{"forceRemoveData":true,"initialize":false}`).wantJSON(`"M"`)
	env.post("mediapools/deleteByEntity", `{"name":"P","eol":28}`).wantJSON(`"P"`)
	env.post("datastores/delete", `X`).wantJSON(`"X"`)
	env.get("drivegroups").wantColumn("name", `["Test-Drives"]`)
	env.get("drives").wantColumn("name", `["Test-Drive-1"]`)
	env.post("drives/1/execute", `{"action":"INIT"}`).wantMembers(`{"id":1}`)
	env.post("drives/9/execute", `{"action":"INIT"}`).wantError(http.StatusNotFound, "object.not.found.id")
}

func TestClusterMode(t *testing.T) {
	env := newTestEnv(t)
	const path = "/bcm-ext/v1/cluster-mode"
	env.get(path).wantJSON(`{"mode":"standalone"}`)
	env.post(path, `{"mode":"managed"}`).wantJSON(`{"mode":"managed"}`)
	env.get(path).wantJSON(`{"mode":"managed"}`)
	env.post(path, `{"mode":"x"}`).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.as(nil).get(path).wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
}

func TestProfileRenamesResults(t *testing.T) {
	path := filepath.Join(t.TempDir(), "p.json")
	err := os.WriteFile(path, []byte(`{"result_fields":{"savesetId":"saveset","state":"status"}}`), 0o600)
	if err != nil {
		t.Fatal(err)
	}

	env := newTestEnv(t, "--profile="+path)
	env.post("backups/create", `{"saveset":"S1","task":"t","status":"X"}`).
		wantMembers(`{"saveset":"S1","status":"ERROR"}`)
	env.post("backups/find", `{"saveset":"S1","status":"ERROR"}`).wantColumn("saveset", `["S1"]`)
	env.post("backups/update", `{"saveset":"S1","msg":"m"}`).wantMembers(`{"saveset":"S1","msg":"m"}`)

	if _, there := env.get("backups/S1").object()["savesetId"]; there {
		t.Error("the old name is still there")
	}
}
