package sesamapi_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"bcm/api/problem"
	"bcm/api/resttest"
	"bcm/api/sesamapi"
	"bcm/fsm"
)

const resolvePath = "/v1/sync/conflicts/resolve"

func withPairings(t *testing.T) *resttest.Env {
	env := resttest.Populated(t)
	return env
}

func account(name string, groups ...string) fsm.Observed {
	return fsm.Observed{Name: name, Remote: "id-" + name, Facts: fsm.Facts{Enabled: true, Groups: groups}}
}

func ask[T any](t *testing.T, env *resttest.Env, method, path, body string, headers ...string) (out T) {
	t.Helper()
	answer := env.Want(t, 200, method, path, body, headers...)
	if err := json.Unmarshal([]byte(resttest.JSONOf(t, answer)), &out); err != nil {
		t.Fatal(err)
	}
	return out
}

func takeOver(t *testing.T, s resttest.WatchedServer) {
	s.Want(t, 200, "PATCH", "/v1/nodes/"+s.ID, `{"cluster_mode":"managed","take_over":true}`)
}

func TestCompanyIsPairedInOneStep(t *testing.T) {
	env := withPairings(t)
	people := []fsm.Observed{account("Ada"), account("ada")}
	for i := range 200 {
		people = append(people, account(fmt.Sprint("person-", i), "RESTORE"))
	}

	var last resttest.WatchedServer
	for i := range 5 {
		last = env.WatchServer(t, fmt.Sprint("sesam-", i))
		last.Observe(fsm.ServerUser, people...)
		takeOver(t, last)
	}

	env.Mentions(t, "/v1/sync", `"namesakes":202`, true)
	env.Mentions(t, "/v1/sync/conflicts", `"decisions":["link","local"]`, true)
	if alerts := fmt.Sprint(env.Alerts(t)); strings.Count(alerts, "sync_conflict") != 1 {
		t.Errorf("got %s, want one sync_conflict", alerts)
	}

	const body = `{"kind":"user","all":true,"link":["*"],"dry_run":%t,"digest":%q}`
	outdated := ask[sesamapi.ConflictAnswer](t, env, "POST", resolvePath, fmt.Sprintf(body, true, ""))
	people[9].Facts.Groups = []string{"SUPERUSER"}
	last.Observe(fsm.ServerUser, people...)

	index := env.Current().Index
	env.Want(t, 412, "POST", resolvePath, fmt.Sprintf(body, false, outdated.Digest))
	shown := ask[sesamapi.ConflictAnswer](t, env, "POST", resolvePath, fmt.Sprintf(body, true, ""))
	if len(shown.Decided) != 800 || len(shown.People) != 800 || len(shown.Skipped) != 10 || shown.Left != 2 {
		t.Fatalf("got %d decided, %d people, %d left, and skipped %v; want 800, 800, and the twins",
			len(shown.Decided), len(shown.People), shown.Left, shown.Skipped)
	}

	confirmed := fmt.Sprintf(body, false, shown.Digest)
	done := ask[sesamapi.ConflictAnswer](t, env, "POST", resolvePath, confirmed, problem.RequestHeader, "link-all")
	if !reflect.DeepEqual(done, shown) || env.Current().Index != index+1 {
		t.Errorf("got %d entries and %d links, want the preview in one entry",
			env.Current().Index-index, len(done.Decided))
	}

	env.Want(t, 200, "POST", resolvePath, confirmed, problem.RequestHeader, "link-all") // after a lost answer
}

func TestUserOfProviderIsNotOfferedAPairing(t *testing.T) {
	env := withPairings(t)
	env.Want(t, 201, "POST", "/v1/providers", `{"name":"sso","issuer":"https://sso.invalid","client_id":"bcm"}`)
	env.Want(t, 200, "PATCH", "/v1/users/ada", `{"provider":"sso","subject":"1"}`)
	s := env.WatchServer(t, "sesam-1")
	s.Observe(fsm.ServerUser, account("ada"), account("admin"))
	takeOver(t, s)

	got := ask[sesamapi.ConflictAnswer](t, env, "POST", resolvePath, `{"kind":"user","all":true,"link":["*"]}`)
	if len(got.Decided) != 1 || !strings.Contains(fmt.Sprint(got.Skipped), "ada comes from a provider") {
		t.Errorf("got %+v, want admin linked and ada skipped", got)
	}

	env.Mentions(t, "/v1/sync/conflicts", `"decisions":["local"]`, true)
	env.Mentions(t, "/v1/sync/conflicts", `"take"`, false)
}

func TestTakeSaysWhatStays(t *testing.T) {
	env := withPairings(t)
	s := env.WatchServer(t, "sesam-1")
	s.Observe(fsm.ServerUser, account("ada", "ADMIN"), account("admin"))

	for _, want := range []string{"still works as before on sesam-1", "--local sesam-1"} {
		got := ask[sesamapi.ConflictAnswer](t, env, "POST", resolvePath,
			`{"kind":"user","names":["ada","admin"],"take":"cluster"}`,
			problem.RequestHeader, fmt.Sprint("take-", len(want)))
		if len(got.Notes) != 2 || !strings.Contains(got.Notes[0], want) || env.Current().Resolutions.Len() != 2 {
			t.Errorf("got %+v, want two decisions with the note %q", got, want)
		}

		takeOver(t, s)
	}
}

func TestBadDecisionsChangeNothing(t *testing.T) {
	env := withPairings(t)
	env.WatchServer(t, "sesam-1").Observe(fsm.ServerUser, account("ada", "ADMIN"))
	index := env.Current().Index

	for fields, status := range map[string]int{
		`"name":"ada"`:                               422,
		`"link":["*"]`:                               422,
		`"name":"ada","all":true,"link":["*"]`:       422,
		`"name":"ada","link":["*"],"local":["*"]`:    422,
		`"all":true,"take":"cluster","index":3`:      422,
		`"name":"ada","link":["*"],"index":3`:        412,
		`"name":"ada","link":["sesam-1","typo"]`:     404,
		`"all":true,"take":"typo"`:                   404,
		`"names":["ada","typo"],"link":["*"]`:        404,
		`"names":["ada","typo"],"local":["sesam-1"]`: 404,
		`"names":["ada","typo"],"take":"sesam-1"`:    404,
	} {
		env.Want(t, status, "POST", resolvePath, `{"kind":"user",`+fields+`}`)
	}

	if env.Current().Index != index {
		t.Error("a refused decision has changed the state")
	}
}
