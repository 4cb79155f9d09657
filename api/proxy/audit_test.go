package proxy

import (
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"bcm/fsm"
)

// answerAsAsked answers with the status in the query, or breaks the connection.
func answerAsAsked(rw http.ResponseWriter, r *http.Request) {
	_, readErr := io.Copy(io.Discard, r.Body)
	status, err := strconv.Atoi(r.URL.RawQuery)
	if err != nil || readErr != nil {
		panic(http.ErrAbortHandler)
	}
	rw.WriteHeader(status)
}

func TestAnswersAreAudited(t *testing.T) {
	env, _ := newTestEnv(t, answerAsAsked)
	for _, c := range []struct {
		method, path, body string
		result             fsm.Code
		detail             string
	}{
		{"POST", "/clients/delete?404", `7`, fsm.NotFound, `404 Not Found for POST /clients/delete, key "7"`},
		{"POST", "/create?200", `{"password":"x","name":"a\nb"}`, "", `200 OK for POST /create, name "a\nb"`},
		{"POST", "/create?200", `[{"a":{"name":"x"},"id":3}]`, "", `200 OK for POST /create, id "3"`},
		{"POST", "/password?403", `"secret"`, fsm.Denied, `403 Forbidden for POST /password`},
		{"PUT", "/x?200", `{"id":1,"a":"` + strings.Repeat("a", 1<<20), "", `200 OK for PUT /x, id "1"`},
		{"GET", "/7/remove;session=x?502", "", fsm.OutcomeUnknown, `502 Bad Gateway for GET /7/remove`},
		{"POST", "/x", "no JSON", fsm.OutcomeUnknown, `no answer for POST /x`},
	} {
		for i, way := range [][2]string{{"node:m1", ", by pass-through from 192.0.2.1"}, {"user:admin", ", as bcm"}} {
			env.ask(t, c.method, paths[i]+c.path, c.body)

			e := env.State.Now().Events.Last()
			if e.By != way[0] || e.Result != c.result || e.Detail != c.detail+way[1] || e.Object.Name != "sesam-1" {
				t.Errorf("got %+v, want %q and %q by %s", e, c.result, c.detail+way[1], way[0])
			}
		}
	}
}

func TestPassThroughCannotFloodTheAuditTrail(t *testing.T) {
	env, _ := newTestEnv(t, answerAsAsked)
	before := env.State.Now().Events.Len()
	for _, path := range []string{"auth/login?200", "clients/find?200", "clients/create?401"} {
		env.ask(t, "POST", paths[0]+"/sep/api/v2/"+path, "{}")
	}

	for range 63 {
		env.ask(t, "POST", paths[0]+"/x?404", "")
	}

	env.ask(t, "POST", paths[0]+"/x?200", "")
	events := env.State.Now().Events
	if events.Len() != before+61 || !strings.HasSuffix(events.Last().Detail, "without a row: 3") {
		t.Errorf("got %d rows up to %q, want 61 and 3 omitted", events.Len()-before, events.Last().Detail)
	}
}
