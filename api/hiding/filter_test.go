package hiding_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// An access list hides objects from users who are not on it: they can't list, read or restore
// them. Objects without a list need only the right of the group.
func TestAccessListsHideObjects(t *testing.T) {
	env := resttest.Golden(t)
	env.Must(
		t,
		"user:admin",
		&command.CreateUser{
			ID:       "u-re",
			Name:     "re",
			Groups:   []string{fsm.RestoreUsers},
			Password: resttest.AdminHash(),
		},
		&command.CreateClient{
			ID:         "cl9",
			Name:       "open",
			Repository: fsm.NewRepository{ID: "r9", Password: []byte("sealed")},
		},
		&command.PutACL{Noun: "clients", Object: "c1", Users: []string{"ada"}},
	)

	re := "Bearer " + env.SpeaksFor(t, "u-re")
	ada := "Bearer " + env.SpeaksFor(t, "u-ada")
	reads := []string{
		"/v1/clients/c1",
		"/v1/tasks/files",
		"/v1/backups/b1",
		"/v1/backups/b1/log",
		"/v1/backups/b1/files?path=/",
		"/v1/backups/b1/files/content?path=/a.txt",
		"/v1/backups/b1/files/archive?path=/d",
		"/v1/clients/c1/files?name=a",
		"/v1/clients/c1/history?path=/a.txt",
		"/v1/restores/j1",
	}

	for _, path := range reads {
		want := "access list of a hidden client"
		if strings.Contains(path, "c1") {
			want = "access list of clients/c1"
		}

		p := resttest.ProblemIn(t, env.Ask(t, "GET", path, "", "Authorization", re))
		if p.Code != fsm.Denied || !strings.Contains(p.Detail, want) {
			t.Errorf("%s: got %+v, want a denial with %q", path, p, want)
		}
		if rec := env.Ask(t, "GET", path, "", "Authorization", ada); rec.Code != 200 {
			t.Errorf("%s for a user on the list: got %d %s, want status 200", path, rec.Code, rec.Body)
		}
	}

	for path, hidden := range map[string]string{
		"/v1/clients":  `"c1"`,
		"/v1/tasks":    `"files"`,
		"/v1/backups":  `"b1"`,
		"/v1/restores": `"j1"`,
	} {
		if body := env.Ask(t, "GET", path, "", "Authorization", re).Body.String(); strings.Contains(body, hidden) {
			t.Errorf("%s shows %s: got %s, want no %q in it", path, hidden, body, hidden)
		}
		if body := env.Ask(t, "GET", path, "", "Authorization", ada).Body.String(); !strings.Contains(body, hidden) {
			t.Errorf("%s for a user on the list: got %s, want %q in it", path, body, hidden)
		}
	}

	body := env.Ask(t, "GET", "/v1/clients", "", "Authorization", re).Body.String()
	if !strings.Contains(body, `"open"`) || !strings.Contains(body, `"total":1`) {
		t.Errorf("clients without an access list: got %s, want %q in body and %q in it", body, `"open"`, `"total":1`)
	}
	body = `{"node":"backup-1","target":"/t"}`
	if p := resttest.ProblemIn(t,
		env.Ask(t, "POST", "/v1/backups/b1/restore", body, "Authorization", re)); p.Status != 403 {
		t.Errorf("got %+v, want status 403", p)
	}
	if rec := env.Ask(t, "POST", "/v1/backups/b1/restore", body, "Authorization", ada); rec.Code != 202 {
		t.Errorf("got %d %s, want status 202", rec.Code, rec.Body)
	}
}
