package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"bcm/internal/sesamsim"
)

func TestFaultErrors(t *testing.T) {
	x := newTestEnv(t, "--fault-errors=1")
	x.get("clients").wantError(http.StatusInternalServerError, "SERVER_ERROR_INTERNAL")
	x.setFaults(`{"error_rate":1,"error_status":503,"paths":["/sep/api/v2/clients"]}`)
	x.get("clients").wantError(http.StatusServiceUnavailable, "SERVER_ERROR_SERVICE_UNAVAILABLE")
	x.get("locations").wantColumn("id", `[0]`)
	x.setFaults(`{"error_rate":1,"times":2}`)

	for range 2 {
		x.post("clients/create", `{"name":"a"}`).wantError(http.StatusInternalServerError, "SERVER_ERROR_INTERNAL")
	}

	x.get("clients").wantColumn("id", `[0]`) // neither request took effect
	x.setFaults(`{"error_rate":1,"times":1,"when":"after"}`)
	x.post("clients/create", `{"name":"a"}`).wantError(http.StatusInternalServerError, "SERVER_ERROR_INTERNAL")
	x.get("clients").wantColumn("id", `[0,1]`) // this one took effect
	x.setFaults(`{"error_rate":0.5}`)

	bad := 0
	for range 200 {
		if x.get("locations").status != http.StatusOK {
			bad++
		}
	}

	if bad < 60 || bad > 140 {
		t.Errorf("%d of 200 failed at a rate of 0.5", bad)
	}
}

// setFaults configures the faults by the control endpoint, which has none.
func (x *testEnv) setFaults(body string) {
	x.Helper()
	x.do("PUT", controlPath+"faults", body).json()
}

func TestDisconnects(t *testing.T) {
	x := newTestEnv(t)
	for when, ids := range map[string]string{"before": `[0]`, "after": `[0,1]`} {
		x.setFaults(`{"disconnect_rate":1,"times":1,"when":"` + when + `","paths":["/sep/api/v2/clients/create"]}`)
		x.http.CloseIdleConnections() // on a new connection the HTTP client doesn't repeat a POST by itself
		if a, err := x.try("POST", "clients/create", `{"name":"a"}`); err == nil {
			t.Errorf("%s: answered %d %s", when, a.status, a.text)
		}

		x.get("clients").wantColumn("id", ids)
		x.setFaults(`{}`)
		x.post("clients/delete", "1")
	}
}

func TestWrongAnswers(t *testing.T) {
	t.Parallel()

	x := newTestEnv(t)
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
		x.setFaults(`{"wrong_rate":1,"wrong":"` + kind + `"}`)
		if a, err := x.try("GET", "clients", ""); !check(a, err) {
			t.Errorf("%s: %d %.80q %v", kind, a.status, a.text, err)
		}
	}

	if len(sesamsim.WrongKinds()) != 9 {
		t.Error("a kind of wrong response is not tested here")
	}

	x.setFaults(`{}`)
	x.get("clients").wantColumn("id", `[0]`)
}

func TestLatency(t *testing.T) {
	x := newTestEnv(t, "--fault-latency=40ms", "--fault-jitter=20ms")
	started := time.Now()
	x.get("clients").wantColumn("id", `[0]`)

	if took := time.Since(started); took < 40*time.Millisecond {
		t.Errorf("answered after %v", took)
	}
}

func TestControl(t *testing.T) {
	x := newTestEnv(t, "--fault-errors=1") // which doesn't affect the control endpoint
	for _, bad := range []string{
		`{"error_rate":2}`, `{"error_rate":-0.1}`, `{"nonsense":1}`, `{"wrong":"x"}`, `{"when":"x"}`, `{"latency":"x"}`,
		`{"latency":7}`, `{"latency":"-1s"}`, `{"error_status":200}`, `{} {}`, `[]`,
	} {
		x.do("PUT", controlPath+"faults", bad).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	}

	for _, bad := range []string{
		`{"ends":{"BROKEN":1}}`, `{"ends":{"ERROR":-1}}`, `{"next":["ACTIVE"]}`, `{"run_time":"-1s"}`,
	} {
		x.do("PUT", controlPath+"runs", bad).wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	}

	x.setFaults(`{"latency":"1ms"}`)
	x.do("GET", controlPath+"faults", "").wantMembers(
		`{"latency":"1ms","error_rate":0,"error_status":500,"when":"before"}`)
	session := x.session(t)
	x.as(session).get("clients")
	x.as(nil).get("nonsense")
	x.get(controlPath + "status").wantMembers(`{"requests":3,"sessions":1,"release":"5.2.0.3"}`)
	x.get(controlPath+"requests").wantColumn("status", `[200,200,404]`)
	x.get(controlPath+"requests").wantColumn("user", `["","Administrator",""]`)
	x.post(controlPath+"sessions/expire", `{"user":"nobody"}`).wantJSON(`{"expired":0}`)
	x.post(controlPath+"sessions/expire", "").wantJSON(`{"expired":1}`)
	x.as(session).get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	x.get(controlPath+"nonsense").wantError(http.StatusNotFound, "CLIENT_ERROR_NOT_FOUND")
	x.as(nil).get(controlPath+"status").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	x.as(basic("Administrator", "x")).get(controlPath+"status").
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
	if len(l) != requestLogLength ||
		l[0].Path != "/10" ||
		l[requestLogLength-1].Path != fmt.Sprintf("/%d", requestLogLength+9) {
		t.Errorf("%d requests, from %s to %s", len(l), l[0].Path, l[len(l)-1].Path)
	}
}
