package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"bcm/internal/test/sesamsim"
)

func TestFaultErrors(t *testing.T) {
	env := newTestEnv(t, "--fault-errors=1")
	env.get("clients").wantError(http.StatusInternalServerError, "SERVER_ERROR_INTERNAL")
	env.setFaults(`{"error_rate":1,"error_status":503,"paths":["/sep/api/v2/clients"]}`)
	env.get("clients").wantError(http.StatusServiceUnavailable, "SERVER_ERROR_SERVICE_UNAVAILABLE")
	env.get("locations").wantColumn("id", `[0]`)
	env.setFaults(`{"error_rate":1,"times":2}`)

	for range 2 {
		env.post("clients/create", `{"name":"a"}`).wantError(http.StatusInternalServerError, "SERVER_ERROR_INTERNAL")
	}

	env.get("clients").wantColumn("id", `[0]`) // neither request took effect
	env.setFaults(`{"error_rate":1,"times":1,"when":"after"}`)
	env.post("clients/create", `{"name":"a"}`).wantError(http.StatusInternalServerError, "SERVER_ERROR_INTERNAL")
	env.get("clients").wantColumn("id", `[0,1]`) // this one took effect
	env.setFaults(`{"error_rate":0.5}`)

	bad := 0
	for range 200 {
		if env.get("locations").status != http.StatusOK {
			bad++
		}
	}

	if bad < 60 || bad > 140 {
		t.Errorf("%d of 200 failed at a rate of 0.5", bad)
	}
}

// setFaults configures the faults by the control endpoint, which has none.
func (env *testEnv) setFaults(body string) {
	env.Helper()
	env.do("PUT", controlPath+"faults", body).json()
}

func TestDisconnects(t *testing.T) {
	env := newTestEnv(t)
	for when, ids := range map[string]string{"before": `[0]`, "after": `[0,1]`} {
		env.setFaults(`{"disconnect_rate":1,"times":1,"when":"` + when + `","paths":["/sep/api/v2/clients/create"]}`)
		env.http.CloseIdleConnections() // on a new connection the HTTP client doesn't repeat a POST by itself
		if a, err := env.try("POST", "clients/create", `{"name":"a"}`); err == nil {
			t.Errorf("%s: answered %d %s", when, a.status, a.text)
		}

		env.get("clients").wantColumn("id", ids)
		env.setFaults(`{}`)
		env.post("clients/delete", "1")
	}
}

func TestWrongAnswers(t *testing.T) {
	t.Parallel()

	env := newTestEnv(t)
	for kind, check := range map[string]func(a response, err error) bool{
		"html":      func(a response, _ error) bool { return a.status == 200 && strings.Contains(a.text, "<html>") },
		"text":      func(a response, _ error) bool { return a.status == 200 && !json.Valid([]byte(a.text)) },
		"empty":     func(a response, err error) bool { return err == nil && a.status == 200 && a.text == "" },
		"truncated": func(a response, err error) bool { return err != nil && a.status == 200 && a.text != "" },
		"garbage":   func(a response, _ error) bool { return a.status == 200 && !json.Valid([]byte(a.text)) },
		"shape": func(a response, _ error) bool {
			return strings.HasPrefix(a.text, `{"unexpected"`) && json.Valid([]byte(a.text))
		},
		"huge": func(a response, err error) bool {
			// All lines except the last are equal, so they can be removed to check the rest
			// quickly.
			first, _, _ := strings.Cut(a.text, "\n")
			line := strings.TrimPrefix(first, "[") + "\n"
			return err == nil &&
				len(a.text) > sesamsim.HugeResponseSize &&
				json.Valid([]byte("["+line+"null]")) &&
				strings.ReplaceAll(a.text, line, "") == "[null]"
		},
		"redirect": func(a response, _ error) bool {
			return a.status == 307 && a.header.Get("Location") == "https://elsewhere.invalid/"
		},
		"no-session": func(a response, _ error) bool { return a.text == `{"sessionId":null}` },
	} {
		env.setFaults(`{"wrong_rate":1,"wrong":"` + kind + `"}`)
		if a, err := env.try("GET", "clients", ""); !check(a, err) {
			t.Errorf("%s: %d %.80q %v", kind, a.status, a.text, err)
		}
	}

	if len(sesamsim.WrongKinds()) != 9 {
		t.Error("a kind of wrong response is not tested here")
	}

	env.setFaults(`{}`)
	env.get("clients").wantColumn("id", `[0]`)
}

func TestLatency(t *testing.T) {
	env := newTestEnv(t, "--fault-latency=40ms", "--fault-jitter=20ms")
	started := time.Now()
	env.get("clients").wantColumn("id", `[0]`)

	if took := time.Since(started); took < 40*time.Millisecond {
		t.Errorf("answered after %v", took)
	}
}

func TestControl(t *testing.T) {
	env := newTestEnv(t, "--fault-errors=1") // which doesn't affect the control endpoint
	for _, bad := range []string{
		`{"error_rate":2}`, `{"error_rate":-0.1}`, `{"nonsense":1}`, `{"wrong":"x"}`, `{"when":"x"}`, `{"latency":"x"}`,
		`{"latency":7}`, `{"latency":"-1s"}`, `{"error_status":200}`, `{} {}`, `[]`,
	} {
		env.do("PUT", controlPath+"faults", bad).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	}

	for _, bad := range []string{
		`{"ends":{"BROKEN":1}}`, `{"ends":{"ERROR":-1}}`, `{"next":["ACTIVE"]}`, `{"run_time":"-1s"}`,
	} {
		env.do("PUT", controlPath+"runs", bad).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	}

	env.setFaults(`{"latency":"1ms"}`)
	env.do("GET", controlPath+"faults", "").wantMembers(
		`{"latency":"1ms","error_rate":0,"error_status":500,"when":"before"}`)
	session := env.session(t)
	env.as(session).get("clients")
	env.as(nil).get("nonsense")
	env.get(controlPath + "status").wantMembers(`{"requests":3,"sessions":1,"release":"5.2.0.3"}`)
	env.get(controlPath+"requests").wantColumn("status", `[200,200,404]`)
	env.get(controlPath+"requests").wantColumn("user", `["","Administrator",""]`)
	env.post(controlPath+"sessions/expire", `{"user":"nobody"}`).wantJSON(`{"expired":0}`)
	env.post(controlPath+"sessions/expire", "").wantJSON(`{"expired":1}`)
	env.as(session).get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	env.get(controlPath+"nonsense").wantError(http.StatusNotFound, "CLIENT_ERROR_NOT_FOUND")
	env.as(nil).get(controlPath+"status").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	env.as(basic("Administrator", "x")).get(controlPath+"status").
		wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
}

func TestControlIsOff(t *testing.T) {
	newTestEnv(t, "--control=false").get(controlPath+"status").wantError(http.StatusNotFound, "CLIENT_ERROR_NOT_FOUND")
}

// TestRecordIsLimited checks that only the latest requests are kept, in order.
func TestRecordIsLimited(t *testing.T) {
	rec := newRequestLog()
	for i := range requestLogLength + 10 {
		r, err := http.NewRequest("GET", fmt.Sprintf("/%d", i), nil) //nolint:noctx // the request is never sent
		if err != nil {
			t.Fatal(err)
		}
		rec.add(time.Time{}, r, "", 200, "")
	}

	l := rec.list()
	switch {
	case len(l) != requestLogLength:
		t.Errorf("l = %+v, want a length of %v", l, requestLogLength)
	case l[0].Path != "/10":
		t.Errorf("l[0].Path = %q, want /10", l[0].Path)
	case l[requestLogLength-1].Path != fmt.Sprintf("/%d", requestLogLength+9):
		t.Errorf("l[requestLogLength-1].Path = %q, want %q",
			l[requestLogLength-1].Path, fmt.Sprintf("/%d", requestLogLength+9))
	}
}
