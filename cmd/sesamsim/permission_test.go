package main

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"bcm/internal/test/sesamsim/api"
)

func TestRanks(t *testing.T) {
	env := newTestEnv(t, "--demo")
	for _, u := range []string{"SUPERUSER", "ADMIN", "OPERATOR", "RESTORE", "BACKUP"} {
		env.post("users/create", `{"name":"`+u+`","password":"p","groups":["`+u+`"]}`)
	}

	env.post("users/create", `{"name":"NONE","password":"p"}`)
	env.post("groups/create", `{"name":"readers","rolesList":["ReadOnly"]}`)
	env.post("groups/create", `{"name":"doers","rolesList":["All"]}`)
	env.post("users/create", `{"name":"READER","password":"p","groups":["readers"]}`)
	env.post("users/create", `{"name":"DOER","password":"p","groups":["doers","RESTORE"]}`)
	env.post("acls/create",
		`{"object":"-1","origin":"Tasks","value":"[{\"id\":4,\"type\":\"GROUP\",`+
			`\"permissions\":{\"allow\":\"f---\"}}]"}`)

	all := "SUPERUSER ADMIN OPERATOR RESTORE BACKUP READER DOER"
	for _, c := range []struct{ method, path, body, who string }{
		{"GET", "clients", "", all},
		{"GET", "server/info", "", all},
		{"GET", "groups", "", "SUPERUSER ADMIN OPERATOR READER DOER"},
		{"POST", "schedules/update", `{"name":"DAILY-INCR","usercomment":"x"}`, "SUPERUSER ADMIN DOER"},
		{"POST", "users/update", `{"id":2,"usercomment":"x"}`, "SUPERUSER"},
		{"POST", "acls/update", `{"id":1,"origin":"Locations"}`, "SUPERUSER"},
		{"POST", "backups/start", startMail, "SUPERUSER ADMIN BACKUP DOER"},
	} {
		for _, who := range []string{"SUPERUSER", "ADMIN", "OPERATOR", "RESTORE", "BACKUP", "READER", "DOER", "NONE"} {
			a := env.as(basic(who, "p")).do(c.method, c.path, c.body)
			want := http.StatusForbidden
			if slices.Contains(strings.Fields(c.who), who) {
				want = http.StatusOK
			}
			if a.status != want {
				t.Errorf("%s %s as %s: %d, want %d", c.method, c.path, who, a.status, want)
			}
		}
	}
}

// TestAccessLists checks that restore users see what is granted and operators what isn't
// denied, and that lists are inherited from locations and their parents.
func TestAccessLists(t *testing.T) {
	env := newTestEnv(t, "--demo") // grants location 3 (MUC) to the group RESTORE
	rosa := env.as(basic("rosa", "Rosa-Luxemburg-1"))
	otto := env.as(basic("otto", "Otto-Lilienthal-1"))
	rosa.get("locations").wantColumn("name", `["MUC"]`)
	rosa.get("clients").wantColumn("name", `["web-1","db-1"]`)
	rosa.get("clients/3").wantJSON("null")
	rosa.get("backups").wantColumn("id", `[]`)
	rosa.get("backups/tasks/mail").wantError(http.StatusNotFound, "object.not.found.id")
	rosa.post("locations/resolveLocationToId", `"FRANCE"`).wantError(http.StatusNotFound, "object.not.found.id")

	// A denial wins over a grant, and a list of the object itself over an inherited one.
	env.post("acls/create",
		`{"object":1,"origin":"ClientsDao","value":"[{\"id\":4,\"type\":\"USER\",`+
			`\"permissions\":{\"deny\":\"f\"}},{\"id\":3,\"type\":\"GROUP\",\"permissions\":{\"allow\":\"f\"}}]"}`)
	rosa.get("clients").wantColumn("name", `["db-1"]`)

	// Inherited from further up, for operators, who see everything else.
	env.post("acls/create",
		`{"object":"1","origin":"Locations","value":"[{\"id\":2,\"type\":\"GROUP\",`+
			`\"permissions\":{\"deny\":\"f---\"}}]"}`)
	otto.get("clients").wantColumn("name", `["sesam","mail-1"]`)
	otto.get("locations").wantColumn("name", `["LOCAL","FRANCE"]`)

	// The default list of an origin.
	env.post("acls/create",
		`{"object":"-1","origin":"Tasks","value":[{"id":4,"type":"USER","permissions":{"allow":"f---"}}]}`)
	rosa.get("backups/findTasks").wantColumn("name", `["db-dump","mail","web-files"]`)

	if n := len(rosa.get("backups").column("id")); n != 42 {
		t.Errorf("%d results, want 42", n)
	}

	// Denials apply to administrators but not to superusers.
	env.post("acls/create",
		`{"object":"mail","origin":"Tasks","value":"[{\"id\":1,\"type\":\"GROUP\",`+
			`\"permissions\":{\"deny\":\"f---\"}}]"}`)
	ada := env.as(basic("ada", "Ada-Lovelace-1"))
	ada.post("backups/updateTask", `{"backupTask":{"name":"mail","client":"mail-1","comment":"x"}}`).
		wantError(http.StatusForbidden, "CLIENT_ERROR_FORBIDDEN")
	ada.post("backups/mail/deleteTask", `{}`).wantError(http.StatusForbidden, "CLIENT_ERROR_FORBIDDEN")
	ada.post("backups/start", startMail).wantError(http.StatusForbidden, "CLIENT_ERROR_FORBIDDEN")
	env.get("backups/tasks/mail").wantMembers(`{"comment":null}`)
	env.post("backups/mail/deleteTask", `{}`).wantJSON(`"mail"`)
}

func TestACLValues(t *testing.T) {
	env := newTestEnv(t)
	kept := `[ {"type":"USER", "id": 5, "permissions":{"allow":"f---","other":1}, "x-unknown":[1,2]} ]`
	body, err := api.JSON(map[string]any{"object": 3, "origin": "Locations", "value": kept})
	if err != nil {
		t.Fatal(err)
	}

	env.post("acls/create", string(body))
	if got := env.get("acls/1").object()["value"]; got != kept {
		t.Errorf("the value came back as %v", got)
	}

	for _, value := range []string{
		`"{}"`,
		`"x"`,
		`7`,
		`"null"`,
		`null7`,
		`"[{}]"`,
		`"[{\"id\":1,\"permissions\":{\"allow\":\"f- -\"}}]"`,
		`"[{\"id\":1,\"permissions\":{\"deny\":\"123\"}}]"`,
		`"[{\"id\":1,\"permissions\":{\"allow\":\"fffffffff\"}}]"`,
		`"[{\"id\":1,\"permissions\":{\"allow\":7}}]"`,
	} {
		env.post("acls/update", `{"id":1,"value":`+value+`}`).wantError(http.StatusBadRequest,
			"CLIENT_ERROR_BAD_REQUEST")
	}

	env.post("acls/create", `{"object":"3","origin":"Locations"}`).wantError(http.StatusConflict, "duplicate.entry")
	env.post("acls/create", `{"object":"3","origin":"Clients"}`).wantMembers(`{"value":"[]"}`)
}
