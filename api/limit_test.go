package api_test

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// newLimitedEnv returns a hidden env without any access list. Its outsiders are a user and a token of the
// administrator, which have all rights that can be limited, for the clients open and shop.
func newLimitedEnv(t *testing.T) *resttest.HiddenEnv {
	t.Helper()

	env := resttest.WithHiddenObjects(t)
	for _, list := range slices.Collect(env.Current().ACLs.All()) {
		env.Must(t, "user:admin", &command.RemoveACL{Noun: list.Noun, Object: list.Object})
	}

	shop := env.ClientWithRepository("shop", "shop")
	shop.Labels = map[string]string{"team": "shop"}
	env.Must(t, "user:admin", shop,
		&command.CreateTask{
			ID:     "till",
			Name:   "till",
			Client: "shop",
			Source: fsm.Source{Paths: []string{"/srv/till"}},
		})
	env.Must(t, "plan:assign",
		&command.PutAssignment{Client: "shop", Managers: []string{"n1"}, Storages: []string{"n2"}})
	env.StartBackup(t, "of-shop", "till")
	good := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-1", Stats: fsm.Stats{Files: 3, Bytes: 300}}
	env.Must(t, "node:n1", &command.FinishBackup{ID: "of-shop", Attempt: 1, Outcome: good})

	env.Must(t, "node:"+resttest.MonitorOf(t, env.Env, "v1"), &command.ObserveObjects{
		Server:  "v1",
		Kind:    fsm.ServerClient,
		Objects: []fsm.Observed{{Name: "hush-remote"}, {Name: "shop"}, {Name: "kiosk"}},
	})

	const limit = `"clients":["open"],"client_labels":{"team":"shop"}`
	rights := resttest.JSONOf(t, fsm.ClientRights())
	env.Want(t, 201, "POST", "/v1/groups", `{"name":"Desk","rights":`+rights+`,`+limit+`}`)
	env.Must(t, "user:admin", &command.CreateUser{ID: "u-hedi", Name: "hedi", Groups: []string{"Desk"}})

	env.Outsiders = map[string]string{
		"hedi":  "Bearer " + env.SpeaksFor(t, "u-hedi"),
		"token": fmt.Sprint("Bearer ", env.Want(t, 201, "POST", "/v1/api-tokens", "{"+limit+"}")["token"]),
	}

	return env
}

const explain = "GET /v1/access/explain?user=hedi&right="

// otherClient matches the name of the golden env's client, which the limit leaves out, too.
var otherClient = regexp.MustCompile(`.{0,80}["/ ]c1["/ ,:.].{0,40}`)

func TestNoRouteRevealsOtherClients(t *testing.T) {
	env := newLimitedEnv(t)
	reads, _ := walk(t, env)

	for user, authorization := range env.Outsiders {
		for _, q := range reads {
			leak := leakIn(t, env, q, authorization)
			if !strings.Contains(q.path, "c1") && q.id != "getDocument" {
				answer := env.Ask(t, q.method, q.path, "", "Authorization", authorization)
				leak += otherClient.FindString(answer.Body.String())
			}

			if leak != "" {
				t.Errorf("%s as %s: got %s, want nothing about other clients", q.path, user, leak)
			}
		}

		for path, want := range map[string]float64{"clients": 2, "tasks": 1, "backups": 1, "schedules": 0} {
			if got := env.Want(t, 200, "GET", "/v1/"+path, "", "Authorization", authorization)["total"]; got != want {
				t.Errorf("%s as %s: got %v, want %v", path, user, got, want)
			}
		}

		if got := env.Want(t, 200, "GET", "/v1/stats", "", "Authorization", authorization)["clients"]; got != 2.0 {
			t.Errorf("%s: got %v clients in the statistics, want 2", user, got)
		}

		for _, path := range []string{"/metrics", "/v1/nodes/sesam-1/proxy/sep/api/v2/clients"} {
			env.Want(t, 403, "GET", path, "", "Authorization", authorization)
		}
	}
}

func TestOtherClientsLookLikeMissingOnes(t *testing.T) {
	env := newLimitedEnv(t)
	reads, changes := walk(t, env)
	for _, list := range []string{"backups", "tasks", "jobs", "history", "report"} {
		reads = append(reads, goldenRequest{list, "GET", "/v1/" + list + "?client=h-client", ""})
	}

	other := regexp.MustCompile(`([/="])h-(client|task-h-client|client-repository|schedule|agent)([/"&?]|$)`)
	for user, authorization := range env.Outsiders {
		for _, q := range slices.Concat(reads, changes) {
			if !other.MatchString(q.path) && !other.MatchString(q.body) {
				continue
			}

			path, body := other.ReplaceAllString(q.path, "${1}none$3"), other.ReplaceAllString(q.body, "${1}none$3")
			got := env.Ask(t, q.method, q.path, q.body, "Authorization", authorization)
			if want := env.Ask(t, q.method, path, body, "Authorization", authorization); got.Code != want.Code {
				t.Errorf("%s %s %s as %s: got %d %.300s, want %d %.300s",
					q.method, q.path, q.body, user, got.Code, got.Body, want.Code, want.Body)
			}
		}
	}
}

func TestNoRouteChangesOtherClients(t *testing.T) {
	env := newLimitedEnv(t)
	_, changes := walk(t, env)
	start, want := env.Current(), hiddenRows(env.Current())

	var snapshot bytes.Buffer
	if err := start.WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}

	for user, authorization := range env.Outsiders {
		for _, q := range changes {
			if leak := leakIn(t, env, q, authorization); leak != "" {
				t.Errorf("%s %s as %s: got %s, want no hidden name", q.method, q.path, user, leak)
			}

			now := env.Current()
			if !maps.Equal(hiddenRows(now), want) || now.Groups.Sum() != start.Groups.Sum() {
				t.Errorf("%s %s %s as %s: got a change outside of the limit, want none", q.method, q.path, q.body, user)
			}

			if !onlyRefusalsSince(now, start.Index) {
				if err := env.State.Restore(io.NopCloser(bytes.NewReader(snapshot.Bytes()))); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}

// The client shop reads /srv/till on backup-1. Its backup also has /srv/old, which it no longer reads.
func TestOriginBesideAnotherClient(t *testing.T) {
	const (
		disable  = `{"enabled":false}`
		excludeB = `{"source":{"paths":["/srv/till"],"exclude":["b"]}}`

		keeping    = `"overwrite":"never"`
		beside     = `"overwrite":"beside"`
		replacing  = `"overwrite":"always"`
		refreshing = `"overwrite":"if-newer"`
		exactly    = `"exact":true`
	)

	for _, c := range []struct {
		otherReads, otherOn string
		ownChange           string
		restored            string
		option              string
		status              int
	}{
		{"/", "", "", "/till/a", keeping, 202},
		{"/srv", "", "", "/till", exactly, 202},
		{"/srv", "", "", "/old", keeping, 403},
		{"/srv", "", disable, "/till", keeping, 403},
		{"/srv", "", excludeB, "/till", keeping, 403},
		{"/srv/till", "", "", "/till/a", keeping, 403},
		{"/srv/till/b", "", "", "/till", keeping, 403},
		{"/srv/till/b", "", "", "/till/a", keeping, 202},
		{"/srv/till", "far", "", "/till", keeping, 202},
		{"/srv/old", "far", "", "/old", keeping, 403}, // it may be a share
		{"/home", "", "", "/old", keeping, 403},       // nobody knows whose files it has now
		{"/home", "", "", "/old", exactly, 403},
		{"/home", "", "", "/old", replacing, 403},
		{"/home", "", "", "/old", refreshing, 403},
		{"/home", "", "", "/old", beside, 403},
		{"/home", "", "", "/till", replacing, 202},
		{"/home", "", disable, "/till", exactly, 202},
	} {
		t.Logf("%+v", c)
		env := newLimitedEnv(t)
		env.Want(t, 200, "PATCH", "/v1/tasks/till", cmp.Or(c.ownChange, "{}"))

		task := &command.CreateTask{ID: "other", Name: "other", Client: "other"}
		task.Source.Paths = []string{c.otherReads}
		if c.otherOn != "" {
			env.Admit(t, c.otherOn, c.otherOn, fsm.RoleBackupManager)
			task.Nodes = []string{c.otherOn}
		}
		env.Must(t, "user:admin", env.ClientWithRepository("other", "other"), task)

		body := fmt.Sprintf(`{"origin":true,"node":"backup-1","path":%q,%s}`, c.restored, c.option)
		env.Want(t, c.status, "POST", "/v1/backups/of-shop/restore", body, "Authorization", env.Outsiders["hedi"])
	}
}

func TestLimits(t *testing.T) {
	env := newLimitedEnv(t)
	hedi, token := env.Outsiders["hedi"], env.Outsiders["token"]
	admin := "Bearer " + env.Token

	const download, hidden = "/v1/backups/of-shop/files/content?path=/notes.txt", "/v1/backups/h-good-h-client"
	restoreTo := func(target string) string { return `{"node":"backup-1","target":"` + target + `"}` }

	for _, step := range []struct {
		by, request, body string
		status            int
		says              string
	}{
		{hedi, "POST /v1/backups/of-shop/restore", restoreTo("/srv/restored"), 202, ""},

		// The backup was made when its client had all of /srv.
		{hedi, "POST /v1/backups/of-shop/restore", `{"origin":true,"exact":true}`, 403, "origin /srv overlaps"},
		{token, "POST /v1/backups/of-shop/restore", `{"origin":true,"dry_run":true}`, 403, "overlaps"},
		{hedi, "POST /v1/backups/of-shop/restore", `{"origin":true,"path":"/hush/a"}`, 403, "overlaps"},
		{hedi, "POST /v1/backups/of-shop/restore", `{"origin":true,"paths":["/till","/hush"]}`, 403, "overlaps"},
		{hedi, "POST /v1/backups/of-shop/restore", `{"origin":true,"path":"/till"}`, 202, ""},
		{hedi, "POST /v1/backups/of-shop/restore", `{"origin":true,"paths":["/till","/old"]}`, 403, "no task"},
		{admin, "POST /v1/backups/of-shop/restore", `{"origin":true}`, 202, ""},

		// A token can't widen itself.
		{token, "POST /v1/api-tokens", `{}`, 403, ""},
		{token, "POST /v1/api-tokens", `{"rights":["data:read"]}`, 403, "limited token"},
		{token, "PATCH /v1/users/admin", `{"password":"another long secret"}`, 403, ""},
		{
			token, "POST /v1/me/password",
			`{"old_password":"` + resttest.AdminPassword + `","new_password":"another long secret"}`, 403, "",
		},
		{admin, "POST /v1/api-tokens", `{"rights":["users:write"]}`, 422, "more rights"},
		{hedi, "POST /v1/api-tokens", `{"all_clients":true}`, 403, "tokens:write"},
		{hedi, "POST /v1/api-tokens", `{"clients":["c1"]}`, 403, ""},
		{hedi, "POST /v1/api-tokens", `{"rights":["data:write"]}`, 422, "doesn't have"},

		{admin, "PATCH /v1/groups/Desk", `{"rights":["data:write"]}`, 422, "beyond single clients"},
		{admin, "PATCH /v1/groups/Operators", `{"clients":["open"]}`, 409, "predefined"},
		{admin, "PATCH /v1/groups/Desk", `{"clients":["nobody"]}`, 422, "no client"},
		{admin, explain + "backups:restore&object=clients/c1", "", 200, "not on clients/c1"},
		{admin, explain + "backups:run&object=tasks/till", "", 200, "clients with team=shop"},

		// Clients of servers
		{hedi, "GET /v1/clients?q=kiosk", "", 200, `"total":0`},
		{admin, "PATCH /v1/groups/Desk", `{"clients":["kiosk"],"download":false}`, 200, ""},
		{hedi, "GET /v1/clients?q=kiosk", "", 200, `"total":1`},
		{hedi, "GET /v1/backups?client=kiosk", "", 200, ""},
		{hedi, "GET /v1/backups?client=hush-remote", "", 403, "only for some clients"},
		{hedi, "GET " + download, "", 403, "not download"},
		{hedi, "GET /v1/backups/of-shop/files", "", 200, ""},

		// Reading all and restoring some is not restoring all.
		{admin, "POST /v1/groups", `{"name":"Leads","rights":["users:write","groups:write"],"rank":50}`, 201, ""},
		{admin, "PATCH /v1/users/hedi", `{"groups":["Desk","Auditors","Leads"]}`, 200, ""},
		{hedi, "GET " + hidden, "", 200, ""},
		{hedi, "GET " + hidden + "/files", "", 403, "only for some clients"},
		{hedi, "POST " + hidden + "/restore", restoreTo("/srv/restored"), 403, "only for some clients"},
		{hedi, "POST /v1/jobs/h-job-h-client/cancel", "", 403, "only for some clients"},

		// Users can't widen their own limit.
		{hedi, "PATCH /v1/groups/Desk", `{"all_clients":true}`, 403, "for these clients"},
		{hedi, "PATCH /v1/groups/Desk", `{"clients":["kiosk","c1"]}`, 403, "for these clients"},
		{hedi, "PATCH /v1/groups/Desk", `{"download":true}`, 403, "backups:download"},
		{hedi, "PATCH /v1/users/hedi", `{"groups":["Restore users"]}`, 403, ""},
		{hedi, "POST /v1/users", `{"name":"new","password":"correct horse battery","groups":["Desk"]}`, 201, ""},

		// An empty limit is no missing one.
		{admin, "PATCH /v1/groups/Desk", `{"clients":[],"client_labels":{}}`, 200, `"all_clients":false`},
		{hedi, "GET /v1/backups/of-shop/files", "", 403, ""},
	} {
		method, path, _ := strings.Cut(step.request, " ")
		rec := env.Ask(t, method, path, step.body, "Authorization", step.by)
		if rec.Code != step.status || !strings.Contains(rec.Body.String(), step.says) {
			t.Errorf("%s %s: got %d %.400s, want %d %s",
				step.request, step.body, rec.Code, rec.Body, step.status, step.says)
		}
	}

	if sesamsync.WantedObjects(env.Current().Tables, new(fsm.SesamServer), fsm.ServerGroup)["Desk"] != nil {
		t.Error("got a limited group for servers, want none")
	}
}

func TestLimitedUserSeesNoApprovalAboutTheGrid(t *testing.T) {
	env := newLimitedEnv(t)
	env.Must(t, "user:admin", &command.ChangeSettings{Approval: new(true)})
	asked := env.Want(t, 202, "PATCH", "/v1/settings", `{"approval":{"required":false}}`)

	listed := env.Ask(t, "GET", "/v1/approvals", "", "Authorization", env.Outsiders["hedi"]).Body.String()
	if strings.Contains(listed, fmt.Sprint(asked["id"])) {
		t.Errorf("got %s, want no request about the settings", listed)
	}
}
