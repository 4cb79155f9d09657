package backupapi_test

import (
	"encoding/json"
	"strings"
	"testing"

	"bcm/api/backupapi"
	"bcm/api/resttest"
	"bcm/fsm"
)

func TestRestoreOfSeveralPaths(t *testing.T) {
	env := resttest.Populated(t)
	for body, want := range map[string]fsm.Restore{
		`{"paths":["/a/b","/a/c/d","/a/b/x"],"node":"backup-1","target":"/t","overwrite":"beside","dry_run":true}`: {
			Path:      "/a",
			Only:      []string{"b", "c/d"},
			Target:    "/t",
			Overwrite: fsm.Beside,
			DryRun:    true,
		},
		`{"paths":["a/b/"],"origin":true}`:                     {Path: "/a/b", Origin: true, Overwrite: fsm.Never},
		`{"paths":["/a","/"],"node":"backup-1","target":"/t"}`: {Path: "/", Target: "/t", Overwrite: fsm.Never},
		`{"paths":["/ab","/a"],"node":"backup-1","target":"/t"}`: {
			Path:      "/",
			Only:      []string{"a", "ab"},
			Target:    "/t",
			Overwrite: fsm.Never,
		},
	} {
		rec := env.Ask(t, "POST", "/v1/backups/b1/restore", body)
		var shown backupapi.Job
		err := json.Unmarshal(rec.Body.Bytes(), &shown)
		if err != nil || rec.Code != 202 {
			t.Fatalf("%s: got %d %s, want no error and status 202", body, rec.Code, rec.Body)
		}

		j, _ := env.State.Now().Jobs.Get(shown.ID)
		got := j.Restore
		got.At, want.CheckRoom = 0, true
		a, b := resttest.JSONOf(t, got), resttest.JSONOf(t, want)
		if a != b || j.RequestedNode != "n1" {
			t.Errorf("%s: %s on %s, want %s", body, a, j.RequestedNode, b)
		}

		switch {
		case (shown.Note != "") != want.DryRun:
			t.Errorf("%s: got the note %q, want one for dry runs only", body, shown.Note)
		case len(shown.Paths) != len(want.Only):
			t.Errorf("%s: got the paths %v, want %d", body, shown.Paths, len(want.Only))
		case shown.DryRun != want.DryRun:
			t.Errorf("%s: DryRun = %v, want %v", body, shown.DryRun, want.DryRun)
		case shown.Origin != want.Origin:
			t.Errorf("%s: Origin = %v, want %v", body, shown.Origin, want.Origin)
		}
	}
}

// Restores from backups and those from repositories can find owners by name.
func TestRestoreOwners(t *testing.T) {
	env := resttest.Populated(t)

	for path, what := range map[string]string{
		"/v1/backups/b1/restore":      "",
		"/v1/repositories/c1/restore": `"snapshot":"snap-0",`,
	} {
		body := func(owners string) string {
			return `{` + what + `"node":"backup-1","target":"/t","owners":"` + owners + `"}`
		}
		for owners, want := range map[string]any{"name": "name", "number": nil} {
			if out := env.Want(t, 202, "POST", path, body(owners)); out["owners"] != want {
				t.Errorf("%s by %s: got %v, want owners %v", path, owners, out, want)
			}
		}

		env.Want(t, 422, "POST", path, body("nobody"))
	}
}

func TestBadRestores(t *testing.T) {
	env := resttest.Populated(t)
	before := env.State.Now().Jobs.Len()

	for body, field := range map[string]string{
		`{"paths":["/a","../b"],"node":"backup-1","target":"/t"}`:           "paths",
		`{"paths":["/a",""],"node":"backup-1","target":"/t"}`:               "paths",
		`{"paths":["/a"],"path":"/b","node":"backup-1","target":"/t"}`:      "path",
		`{"path":"/a/../../b","node":"backup-1","target":"/t"}`:             "path",
		`{"origin":true,"target":"/t","node":"backup-1"}`:                   "target",
		`{"node":"backup-1","target":"t"}`:                                  "target",
		`{"node":"backup-1"}`:                                               "target",
		`{"target":"/t"}`:                                                   "node",
		`{"target":"/t","node":"storage-1"}`:                                "node",
		`{"target":"/t","node":"backup-1","overwrite":"sometimes"}`:         "overwrite",
		`{"target":"/` + strings.Repeat("x", 5000) + `","node":"backup-1"}`: "target",
	} {
		rec := env.Ask(t, "POST", "/v1/backups/b1/restore", body)
		p := resttest.ProblemIn(t, rec)
		switch {
		case p.Status != 422:
			t.Errorf("%.80s: status %d, want 422: %s", body, p.Status, p.Detail)
		case len(p.Errors) != 1:
			t.Errorf("%.80s: p.Errors = %+v, want a length of 1", body, p.Errors)
		case p.Errors[0].Field != field:
			t.Errorf("%.80s: p.Errors[0].Field = %q, want %q", body, p.Errors[0].Field, field)
		}
	}

	if after := env.State.Now().Jobs.Len(); after != before {
		t.Error("an invalid request created a job")
	}
}

func TestExactRestoresAndLongPaths(t *testing.T) {
	const route = "/v1/backups/b1/restore"
	env := resttest.Populated(t)

	got := env.Want(t, 202, "POST", route, `{"origin":true,"exact":true}`)
	if got["exact"] != true || got["overwrite"] != "always" {
		t.Errorf("got %v, want an exact restore that overwrites", got)
	}

	env.Want(t, 422, "POST", route, `{"origin":true,"exact":true,"overwrite":"never"}`)
	env.Want(t, 422, "POST", route, `{"node":"backup-1","target":"/srv/..","exact":true}`)
	env.Want(t, 202, "POST", route, `{"origin":true,"path":"`+strings.Repeat("/long", 1100)+`"}`)
}

func TestRoomIsCheckedByDefault(t *testing.T) {
	const route = "/v1/backups/b1/restore"
	env := resttest.Populated(t)
	wantCheck := func(body string, want bool) {
		t.Helper()
		if got := env.Want(t, 202, "POST", route, body); (got["check_room"] == true) != want {
			t.Errorf("%s: got %v, want check_room %v", body, got, want)
		}
	}

	wantCheck(`{"origin":true,"exclude":["*.log"]}`, true)
	wantCheck(`{"origin":true,"check_room":false}`, false)
}
