package accessapi_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func withNamesakes(t *testing.T) *resttest.Env {
	env := resttest.New(t)
	env.AddNamesakes(t)
	return env
}

// wantAnswer sends a request such as "PATCH /v1/users/ada {}", and looks for texts in the answer.
func wantAnswer(t *testing.T, env *resttest.Env, request string, status int, texts ...string) {
	t.Helper()
	words := append(strings.SplitN(request, " ", 3), "")

	got := env.Ask(t, words[0], words[1], words[2])
	for _, text := range texts {
		if got.Code != status || !strings.Contains(got.Body.String(), text) {
			t.Errorf("%s: got %d %s, want %d with %s", request, got.Code, got.Body, status, text)
		}
	}
}

func TestFiltersFindEachAccount(t *testing.T) {
	env := withNamesakes(t)
	check := func(when string) {
		for query, want := range map[string]string{
			"users?q=MUELL":                               "mueller",
			"users?group=admin&enabled=true":              "eva mueller",
			"users?group=Administrators&origin=b":         "eva",
			"users?group=ADMIN&enabled=false":             "",
			"users?group=RESTORE&enabled=false":           "mueller",
			"users?enabled=false&origin=a":                "",
			"users?enabled=false&origin=a&origin=b":       "mueller",
			"users?q=restore&origin=a":                    "eva",
			"users?group=Hr&origin=b":                     "otto",
			"users?differs=false":                         "admin",
			"groups?origin=b&sort=name&counterpart=false": "Administrators HR Restore users",
			"groups?q=readonly&origin=a&predefined=false": "HR",
			"groups?q=readonly&origin=b&predefined=false": "",
			"groups?differs=true":                         "HR",
			"groups?counterpart=true":                     "ADMIN RESTORE",
		} {
			var names []string
			for _, row := range env.Want(t, 200, "GET", "/v1/"+query, "")["items"].([]any) {
				names = append(names, fmt.Sprint(row.(map[string]any)["name"]))
			}
			if got := strings.Join(names, " "); got != want {
				t.Errorf("%s, %s: got %q, want %q", when, query, got, want)
			}
		}

		wantAnswer(t, env, "GET /v1/groups/Administrators", 200, `"roles":["All"]`)
		wantAnswer(t, env, "GET /v1/groups/HR", 200, `"members":1`, `"name":"hr"`)
	}

	check("before the import")
	wantAnswer(t, env, "GET /v1/users/Mueller", 200, `"groups":["ADMIN","RESTORE"],"enabled":true`)

	env.Decide(t, fsm.ServerGroup, "a", "HR", false)
	for _, name := range []string{"mueller", "otto", "eva"} {
		env.Decide(t, fsm.ServerUser, "a", name, false)
	}
	check("after the import")
}

func TestSyncStatusOfUserIsSeen(t *testing.T) {
	env := withNamesakes(t)
	env.Decide(t, fsm.ServerUser, "a", "eva", false)
	wantAnswer(t, env, "GET /v1/users/eva", 200, `"sync":"standalone"`, `"unended":"the server is standalone"`)

	env.Must(t, "user:admin", &command.UpdateServer{ID: "va", Mode: new(fsm.Managed)},
		&command.UpdateServer{ID: "vb", Mode: new(fsm.Managed)})
	wantAnswer(t, env, "GET /v1/users/eva", 200, `"sync":"drift"`, `"unended":"it is not linked`)

	env.Decide(t, fsm.ServerUser, "b", "EVA", true)
	wantAnswer(t, env, "GET /v1/users/eva", 200, `"sync":"in-step"`, `"remote_id":"23","state":"local"`)
	wantAnswer(t, env, `POST /v1/users {"name":"OTTO","groups":["Operators"],"password":"correct horse battery"}`,
		201, `"blocks":true`)
	wantAnswer(t, env, "GET /v1/users/admin", 200, `"state":"missing"`)

	env.Must(t, "node:"+resttest.MonitorOf(t, env, "vb"),
		&command.ObserveServer{ID: "vb", MissingCapabilities: map[string]string{fsm.CanUsers: "not offered"}})
	wantAnswer(t, env, "GET /v1/users/eva", 200, `"sync":"partial"`, `"state":"unknown"`, `"pending":["b"]`)

	env.ReportAccounts(t, "va", fsm.ServerUser, "99 eva RESTORE") // another person
	wantAnswer(t, env, "GET /v1/users/eva", 200, `"sync":"drift"`, `"remote_id":"99","state":"unlinked"`)
}

func TestServersOfUser(t *testing.T) {
	const change = "PATCH /v1/users/eva "

	env := withNamesakes(t)
	env.Decide(t, fsm.ServerUser, "a", "eva", false)
	env.Must(t, "user:admin", &command.UpdateServer{ID: "va", Mode: new(fsm.Managed)})

	for body, want := range map[string]string{
		`{"accounts":[{"server":"b","enabled":false}]}`:          "belong to b",
		`{"accounts":[{"server":"*"}]}`:                          "no SEP sesam server",
		`{"accounts":[{"server":"a"}],"servers":[]}`:             "combined",
		`{"servers":[{"server":"a","groups":["nope"]}]}`:         "nope",
		`{"servers":[{"server":"a","groups":[],"follow":true}]}`: "either",
	} {
		wantAnswer(t, env, change+body, 422, want)
	}

	wantAnswer(t, env, change+`{"servers":[{"server":"a","groups":["ADMIN"]},{"server":"b"}]}`, 200, `"gain":true`)
	wantAnswer(t, env, change+`{"accounts":[{"server":"b","enabled":false}]}`, 200,
		`"servers":[{"server":"a","groups":["Administrators"]},{"server":"b","enabled":false}]`)
	wantAnswer(t, env, "GET /v1/events", 200, "servers: a=Administrators, b → a=Administrators, b (disabled)")
	wantAnswer(t, env, change+`{"accounts":[{"server":"a","follow":true}]}`, 200, `"servers":[{"server":"a"},`)
	wantAnswer(t, env, change+`{"servers":[]}`, 200, `"servers":[]`, "it should be disabled")
}

func BenchmarkUsersOnFiftyServers(b *testing.B) {
	env := resttest.New(b)

	for i := range 50 {
		var lines []string
		id, pairing := fmt.Sprint("v", i), &command.PairObjects{Kind: fsm.ServerUser}
		for u := range 1000 {
			lines = append(lines, fmt.Sprintf("%d user-%[1]d RESTORE", u))
			pairing.Objects = append(pairing.Objects, command.PairingTarget{Server: id, Name: fmt.Sprint("user-", u)})
		}

		env.AddServer(b, id, "sesam-"+id)
		env.ReportAccounts(b, id, fsm.ServerUser, lines...)
		env.Must(b, "user:admin", pairing)
		env.Must(b, "user:admin", &command.UpdateServer{ID: id, Mode: new(fsm.Managed)})
	}

	for _, query := range strings.Fields("users users?q=nobody users?group=operators users?differs=false groups") {
		env.Want(b, 200, "GET", "/v1/"+query, "")
		b.Run(query, func(b *testing.B) {
			for b.Loop() {
				env.Ask(b, "GET", "/v1/"+query, "")
			}
		})
	}
}
