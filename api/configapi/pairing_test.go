package configapi_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/api/configapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func addLocalUser(t *testing.T, env *resttest.Env, name string) {
	env.Must(t, "user:admin", &command.CreateUser{ID: "u-" + name, Name: name, Password: resttest.AdminHash()})
}

func gridWithPairings(t *testing.T) *resttest.Env {
	env := resttest.New(t)
	env.AddNamesakes(t)
	addLocalUser(t, env, "eva")
	env.Decide(t, fsm.ServerGroup, "a", "HR", false)
	env.Decide(t, fsm.ServerUser, "b", "otto", false)
	env.Decide(t, fsm.ServerUser, "a", "otto", false)
	env.Decide(t, fsm.ServerUser, "a", "eva", false)
	env.Decide(t, fsm.ServerUser, "b", "EVA", true)

	env.Want(t, 200, "PATCH", "/v1/users/eva", `{"accounts":[{"server":"a","groups":["HR"],"enabled":false}]}`)
	env.Want(t, 200, "PATCH", "/v1/groups/HR", `{"rights":["data:read"]}`)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"erp"}`)
	env.Want(t, 200, "PUT", "/v1/assignments/erp", `{"server":"b"}`)
	env.Want(t, 200, "PUT", "/v1/acls/clients/erp", `{"groups":["HR"],"users":["otto"]}`)

	return env
}

func wantTexts(t *testing.T, got any, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(got), text) {
			t.Errorf("got %v, want %q in it", got, text)
		}
	}
}

func TestServersInTheFile(t *testing.T) {
	old := gridWithPairings(t)
	in, index := configapi.ApplyInput{YAML: export(t, old), Prune: true}, old.Current().Index
	wantTexts(t, in.YAML, "name: HR", "otto: 22 imported", "EVA: 23 local", "b=Restore users,hr", "disabled_on")

	for _, file := range []string{in.YAML, "groups: []", "accounts: [{user: eva, servers: [a=HR, '*']}]"} {
		plan := apply(t, old, configapi.ApplyInput{YAML: file, Prune: true})
		if old.Current().Index != index || plan.Waiting != nil {
			t.Errorf("%s: got %+v, want no change", file, plan)
		}
	}

	env := resttest.New(t)
	wantTexts(t, apply(t, env, in).Waiting, "SEP sesam server b", "client erp", "otto on the list", "user eva")
	addLocalUser(t, env, "eva")
	wantTexts(t, apply(t, env, in).Waiting, "the account of eva")

	env.AddNamesakes(t)
	plan := apply(t, env, in)
	wantTexts(t, plan.Changes, "lose their passwords")
	if got := export(t, env); got != in.YAML {
		t.Errorf("got\n%s\nwant\n%s\nwaiting: %v", got, in.YAML, plan.Waiting)
	}

	otto, _ := env.Current().Users.Named("otto")
	origin := env.Current().PairingOn("vb", fsm.ServerUser, otto.ID)
	if otto.Password != fsm.NoPassword || len(otto.Groups) > 0 || origin.OldPassword || origin.Ordered != nil {
		t.Errorf("got %+v with %+v, want a plain import", otto, origin)
	}
}

func TestFilePairsNoNamesakes(t *testing.T) {
	env := resttest.New(t)
	env.AddNamesakes(t)
	env.ReportAccounts(t, "va", fsm.ServerUser, "12 otto HR", "99 eva ADMIN")
	addLocalUser(t, env, "eva")
	addLocalUser(t, env, "otto")

	plan := apply(t, env, configapi.ApplyInput{YAML: export(t, gridWithPairings(t))})
	wantTexts(t, plan.Waiting, "IDs, which differ on a", "namesakes", "otto on the list")

	for m := range env.Current().RemoteObjects.By("kind", string(fsm.ServerUser)) {
		if _, isPaired := env.Current().PairingTo(m); isPaired {
			t.Errorf("got a link to %s, want none", m.Name)
		}
	}
}

func TestHandwrittenAccounts(t *testing.T) {
	env := gridWithPairings(t)
	index := env.Current().Index

	for file, want := range map[string]string{
		"links: [{server: a, users: {mueller: }}]":                 "needs its ID",
		"links: [{server: a, users: {mueller: local}}]":            "needs its ID",
		"links: [{server: a, groups: {HR: 7 imported}}]":           "needs its ID",
		"accounts: [{user: eva, servers: [typo]}]":                 "typo",
		"accounts: [{user: eva, servers: [a=typo]}]":               "typo",
		"accounts: [{user: eva, servers: [=ADMIN]}]":               "write SERVER",
		"accounts: [{user: eva, servers: [a, a]}]":                 "twice",
		"accounts: [{user: otto, servers: [a], disabled_on: [b]}]": "not among",
	} {
		body := resttest.JSONOf(t, configapi.ApplyInput{YAML: file})
		wantTexts(t, env.Want(t, 422, "POST", "/v1/config/apply", body), "line 1", want)
	}
	if env.Current().Index != index {
		t.Error("a refused file has changed the grid")
	}

	plan := apply(t, env, configapi.ApplyInput{YAML: `accounts: [{user: otto, servers: [a=ADMIN, "b=hr, RESTORE"]}]`})
	wantTexts(t, plan.Changes, "otto joins Administrators on a")

	otto, _ := env.Current().Users.Named("otto")
	if l := env.Current().PairingOn("vb", fsm.ServerUser, otto.ID); l.Ordered != nil {
		t.Errorf("got the orders %v for an account that stays, want none", l.Ordered)
	}

	plan = apply(t, env, configapi.ApplyInput{YAML: `accounts: [{user: eva, servers: ["*"], disabled_on: []}]`})
	wantTexts(t, plan.Changes, "eva gets a working account on a, in no group")
}
