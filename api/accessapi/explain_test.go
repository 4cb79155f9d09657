package accessapi_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestExplainAccess(t *testing.T) {
	env := resttest.Populated(t)
	for query, want := range map[string]string{
		"user=ada&right=backups:run&object=tasks/t1": "ada has the right backups:run on tasks/t1 from Operators",
		"user=u-ada&right=cluster:write":             "ada lacks the right cluster:write, which Superusers would give",
		"user=bob&right=nodes:read":                  "bob may not: the user is disabled",
		"right=cluster:write":                        "admin has the right cluster:write from Superusers",
		"right=self":                                 "admin may: everybody who is logged in has the right self",
	} {
		x := env.Want(t, 200, "GET", "/v1/access/explain?"+query, "")
		if x["text"] != want {
			t.Errorf("%s: got %q, want %q", query, x["text"], want)
		}

		allowed := !strings.Contains(want, "lacks") && !strings.Contains(want, "not")
		if x["allowed"] != allowed {
			t.Errorf("%s: allowed = %v, want %v", query, x["allowed"], allowed)
		}
	}

	for query, status := range map[string]int{
		"":                             422,
		"right=x:y":                    422,
		"right=nodes:read&user=nobody": 404,
		"right=nodes:read&object=" + strings.Repeat("x", 300): 422,
	} {
		env.Want(t, status, "GET", "/v1/access/explain?"+query, "")
	}

	env.Must(t, "user:admin", &command.CreateUser{
		ID:       "u-ru",
		Name:     "ru",
		Groups:   []string{fsm.RestoreUsers},
		Password: resttest.AdminHash(),
	})

	by := []string{"Authorization", "Bearer " + env.SpeaksFor(t, "u-ru")}
	env.Want(t, 403, "GET", "/v1/access/explain?right=nodes:read&user=ada", "", by...)
	env.Want(t, 200, "GET", "/v1/access/explain?right=nodes:read&user=ru", "", by...)
}

func TestExplainAppliesAccessLists(t *testing.T) {
	env := resttest.Populated(t)
	env.Must(t, "user:admin", &command.PutACL{Noun: "clients", Object: "c1", Users: []string{"bob"}})

	for object, allowed := range map[string]bool{
		"clients/c1":      false,
		"tasks/files":     false,
		"backups/b1":      false,
		"repositories/r1": false,
		"clients/none":    true,
	} {
		body := env.Ask(t, "GET", "/v1/access/explain?user=ada&right=backups:restore&object="+object, "").Body.String()
		if strings.Contains(body, `"allowed":true`) != allowed {
			t.Errorf("%s: got %s, want allowed = %v", object, body, allowed)
		}
		if !allowed && !strings.Contains(body, "access list of clients/c1") {
			t.Errorf("%s: got %s, want the access list of clients/c1 as the reason", object, body)
		}
	}

	body := env.Ask(t, "GET", "/v1/access/explain?right=backups:restore&object=clients/c1", "").Body.String()
	if !strings.Contains(body, `"allowed":true`) {
		t.Errorf("explanation for an administrator: got %s, want %q in it", body, `"allowed":true`)
	}
}
