package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"bcm/internal/test/sesamsim/api"
)

// TestMethods checks HEAD and OPTIONS, which clients use to explore a path.
func TestMethods(t *testing.T) {
	env := newTestEnv(t)
	for _, c := range []struct {
		method, path string
		status       int
		allow        string
	}{
		{"HEAD", "clients", 200, ""},
		{"HEAD", "clients/0", 200, ""},
		{"HEAD", v1, 200, ""},
		{"HEAD", "nope", 404, ""},
		{"HEAD", "clients/find/x", 404, ""},
		{"HEAD", "auth/login", 405, "POST, OPTIONS"},
		{"OPTIONS", "clients", 200, "GET, HEAD, OPTIONS"},
		{"OPTIONS", "backups/findTasks", 200, "GET, HEAD, POST, OPTIONS"},
		{"OPTIONS", "auth/login", 200, "POST, OPTIONS"},
		{"OPTIONS", "nope", 404, ""},
		{"PUT", "clients", 405, "GET, HEAD, OPTIONS"},
		{"GET", "auth/login", 405, "POST, OPTIONS"},
		{"POST", "clients/", 405, "GET, HEAD, OPTIONS"},
	} {
		a := env.do(c.method, c.path, "")
		got := a.header.Get("Allow")
		if a.status != c.status || got != c.allow {
			t.Errorf("%s: status %d, Allow %q, want %d, %q", a.what, a.status, got, c.status, c.allow)
		}

		switch {
		case c.method == "HEAD" && a.text != "":
			t.Errorf("%s: unexpected body: %s", a.what, a.text)
		case c.method == "OPTIONS" && a.status == http.StatusOK:
			a.wantJSON("null")
		}
	}

	env.as(nil).do("HEAD", "clients", "").wantBareError(http.StatusUnauthorized)
	env.as(nil).do("OPTIONS", "clients", "").wantJSON("null") // clients ask before they have credentials
}

func (a response) wantBareError(status int) {
	a.Helper()
	if a.status != status || a.text != "" {
		a.Errorf("%s: status %d, body %q, want %d and none", a.what, a.status, a.text, status)
	}
}

// TestChallenge checks the header WWW-Authenticate, without which many clients send no
// password.
func TestChallenge(t *testing.T) {
	env := newTestEnv(t)
	for _, a := range []response{
		env.as(nil).get("clients"), env.as(nil).get(v1 + "roles"), env.as(basic("Administrator",
			"wrong")).get("clients"),
		env.as(header(sessionHeader, "dead")).get("clients"),
	} {
		a.wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
		if got, want := a.header.Get("WWW-Authenticate"), `Basic realm="SEP sesam", charset="UTF-8"`; got != want {
			t.Errorf("%s: WWW-Authenticate is %q, want %q", a.what, got, want)
		}
	}
}

// TestInvalidUTF8 checks that invalid UTF-8 is refused rather than stored with replaced
// characters.
func TestInvalidUTF8(t *testing.T) {
	env := newTestEnv(t)
	latin := header("Content-Type", "application/json;charset=ISO-8859-1")
	env.do("POST", "clients/create", "{\"name\":\"M\xfcnchen\"}", latin).
		wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("schedules/delete", "M\xfcnchen").wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
	env.post("clients/create", `{"name":"München"}`).wantMembers(`{"name":"München"}`)
}

// TestRefusedBodyIsRead checks that the whole body is read even if the request is refused.
func TestRefusedBodyIsRead(t *testing.T) {
	env := newTestEnv(t)
	for path, status := range map[string]int{"clients/create": 400, "nope": 404, "clients": 405} {
		body := strings.NewReader(strings.Repeat(" ", api.MaxBody+1<<20))
		r := httptest.NewRequestWithContext(t.Context(), "POST", v2+path, body)
		r.SetBasicAuth("Administrator", "sesam")
		w := httptest.NewRecorder()
		env.ServeHTTP(w, r)

		if w.Code != status || body.Len() > 0 {
			t.Errorf("%s: status %d, want %d; %d bytes were not read", path, w.Code, status, body.Len())
		}
	}
}

// TestDateRoundTrip checks that a date can be written in the format in which it was read.
func TestDateRoundTrip(t *testing.T) {
	env := newTestEnv(t)
	env.post("schedules/create", `{"name":"s","startDate":1585004400000}`)

	for _, c := range [][2]string{
		{"yyyy-MM-dd HH:mm:ss", "2020-03-24 00:00:00"},
		{"yyyy-MM-dd'T'HH:mm:ss.SSSXXX", "2020-03-24T00:00:00.000+01:00"},
		{"dd.MM.yy, hh:mm a", "24.03.20, 12:00 AM"},
		{"d.M.yyyy H:mm", "24.3.2020 0:00"},
		{"EEE MMM dd HH:mm:ss Z yyyy", "Tue Mar 24 00:00:00 +0100 2020"},
	} {
		as := header("X-Sesam-Dateformat", c[0])
		read := env.do("GET", "schedules/s", "", as)
		read.wantMembers(`{"startDate":"` + c[1] + `"}`)
		env.do("POST", "schedules/update", read.text, as).wantMembers(`{"startDate":"` + c[1] + `"}`)
		env.do("POST", "schedules/find", `{"startDate":"`+c[1]+`"}`, as).wantColumn("name", `["s"]`)
		env.get("schedules/s").wantMembers(`{"startDate":1585004400000}`)
	}

	env.post("schedules/update", `{"name":"s","startDate":"2020-03-24"}`).
		wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
}
