package sesamapi_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/api/preview"
	"bcm/api/sesamapi"
	"bcm/fsm"
	"bcm/fsm/command"
)

func wantPeople(t *testing.T, people []preview.AccessChange, want ...string) {
	t.Helper()
	var got []string
	for _, p := range people {
		got = append(got, fmt.Sprintf("%s@%s +%v -%v", p.Name, p.Server, p.Gains, p.Losses))
	}

	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPreviewOfManaging(t *testing.T) {
	env := withPairings(t)
	env.Want(t, 204, "DELETE", "/v1/users/ada", "")
	env.Must(t, "user:admin", &command.CreateUser{
		ID:       "u-zoe",
		Name:     "zoe",
		Groups:   []string{fsm.Operators},
		Password: "hash",
	})

	const zoe = "zoe@sesam-1 +[group OPERATOR login] -[]"

	s := env.WatchServer(t, "sesam-1")
	s.Observe(fsm.ServerUser, account("Ada", "ADMIN"), account("admin", "RESTORE"))

	d := ask[sesamapi.SyncDiff](t, env, "GET", "/v1/sync/sesam-1/diff", "")
	wantPeople(t, d.People, zoe, "Ada@sesam-1 +[] -[group ADMIN login]")
	wantPeople(t, d.WithTakeOver.People, zoe)

	for _, want := range []string{"[user/Ada]", "was removed", "user admin {unlinked", "next login to bcm"} {
		if got := fmt.Sprint(d.TakeOver, d.WithTakeOver); !strings.Contains(got, want) {
			t.Errorf("no %q in %s", want, got)
		}
	}

	takeOver(t, s)
	env.Mentions(t, "/v1/sync", `"status":"syncing"`, true)
	wantPeople(t, ask[sesamapi.SyncDiff](t, env, "GET", "/v1/sync/sesam-1/diff", "").People, zoe)
}

func TestPreviewNamesMembersAndDenials(t *testing.T) {
	env := withPairings(t)
	s, desk := env.WatchServer(t, "sesam-1"), account("Desk")
	desk.Facts.HasRoles, desk.Facts.Roles = true, []string{"All"}
	s.Observe(fsm.ServerGroup, desk)
	s.Observe(fsm.ServerUser, account("ada"), account("admin"), account("otto", "OPERATOR"), account("rosa", "Desk"))
	s.Observe(fsm.ServerACL, fsm.Observed{
		Name:  "clients/db-1",
		Facts: fsm.Facts{Enabled: true, Rights: []string{"GROUP/Desk", "GROUP/OPERATOR allow= deny=rwxf"}},
	})
	takeOver(t, s)

	desk.Facts.Roles = nil
	s.Observe(fsm.ServerGroup, desk)
	env.Want(t, 200, "PATCH", "/v1/users/otto", `{"groups":["Desk"]}`)

	wantPeople(t, ask[sesamapi.SyncDiff](t, env, "GET", "/v1/sync/sesam-1/diff", "").People,
		"otto@sesam-1 +[access to clients/db-1 group Desk role All no longer denied clients/db-1] -[group OPERATOR]",
		"rosa@sesam-1 +[role All] -[]")
}

func TestPreviewOfTakeNamesRightsInTheGrid(t *testing.T) {
	env := withPairings(t)
	env.Want(t, 200, "PATCH", "/v1/users/ada", `{"groups":[]}`)
	env.WatchServer(t, "sesam-1").Observe(fsm.ServerUser, account("ada", "ADMIN"))

	const body = `{"kind":"user","all":true,"take":"sesam-1","dry_run":true}`
	wantPeople(t, ask[sesamapi.ConflictAnswer](t, env, "POST", resolvePath, body).People,
		"ada@cluster +[group Administrators] -[]")
}
