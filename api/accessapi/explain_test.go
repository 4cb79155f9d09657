package api

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

func TestExplainAccess(t *testing.T) {
	w := newPopulatedEnv(t)
	for query, want := range map[string]string{
		"user=ada&right=backups:run&object=tasks/t1": "ada has the right backups:run on tasks/t1 from Operators",
		"user=u-ada&right=cluster:write":             "ada lacks the right cluster:write, which Superusers would give",
		"user=bob&right=nodes:read":                  "bob may not: the user is disabled",
		"right=cluster:write":                        "admin has the right cluster:write from Superusers",
		"right=self":                                 "admin may: everybody who is logged in has the right self",
	} {
		x := w.want(t, 200, "GET", "/v1/access/explain?"+query, "")
		if x["text"] != want || x["allowed"] != !strings.Contains(want, "lacks") && !strings.Contains(want, "not") {
			t.Errorf("%s: %v", query, x)
		}
	}

	for query, status := range map[string]int{
		"":                             422,
		"right=x:y":                    422,
		"right=nodes:read&user=nobody": 404,
		"right=nodes:read&object=" + strings.Repeat("x", 300): 422,
	} {
		w.want(t, status, "GET", "/v1/access/explain?"+query, "")
	}

	w.Must(t, "user:admin", &command.CreateUser{
		ID:       "u-ru",
		Name:     "ru",
		Groups:   []string{fsm.RestoreUsers},
		Password: adminHash(),
	})

	by := []string{"Authorization", "Bearer " + w.speaksFor(t, "u-ru")}
	w.want(t, 403, "GET", "/v1/access/explain?right=nodes:read&user=ada", "", by...)
	w.want(t, 200, "GET", "/v1/access/explain?right=nodes:read&user=ru", "", by...)
}
