package api_test

import (
	"bytes"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"

	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
)

// badRequest is an invalid request with the expected error.
type badRequest struct {
	name         string
	method, path string
	body         string
	status       int
	code         fsm.Code
	says         string // text that the detail must contain
	field        string // field that the errors must name; "" for none
}

func badSyncs() []badRequest {
	const made = `{"name":"ldap","type":"LDAP","url":"ldaps://ldap:636"`
	return []badRequest{
		{
			name:   "no such credential",
			method: "GET",
			path:   "/v1/credentials/nope",
			status: 404,
			code:   fsm.NotFound,
			says:   "nope",
		},
		{
			name:   "change of no credential",
			method: "PATCH",
			path:   "/v1/credentials/nope",
			body:   `{}`,
			status: 404,
			code:   fsm.NotFound,
			says:   "nope",
		},
		{
			name:   "removal of no credential",
			method: "DELETE",
			path:   "/v1/credentials/nope",
			status: 404,
			code:   fsm.NotFound,
			says:   "nope",
		},
		{
			name:   "credentials of an unknown type",
			method: "GET",
			path:   "/v1/credentials?type=S3",
			status: 422,
			code:   fsm.Invalid,
			says:   "LDAP, AD",
			field:  "type",
		},
		{
			name:   "credential without a name",
			method: "POST",
			path:   "/v1/credentials",
			body:   `{"name":"","type":"LDAP","url":"ldaps://x"}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "1 to 128",
			field:  "name",
		},
		{
			name:   "credential of another type",
			method: "POST",
			path:   "/v1/credentials",
			body:   `{"name":"x","type":"AWS S3","url":"ldaps://x"}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "LDAP",
			field:  "type",
		},
		{
			name:   "credential for the web",
			method: "POST",
			path:   "/v1/credentials",
			body:   `{"name":"x","type":"LDAP","url":"https://x"}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "ldaps://host:port",
			field:  "url",
		},
		{
			name:   "credential with a user in its URL",
			method: "POST",
			path:   "/v1/credentials",
			body:   `{"name":"x","type":"LDAP","url":"ldaps://u:p@x"}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "without a user",
			field:  "url",
		},
		{
			name:   "AD without a domain",
			method: "POST",
			path:   "/v1/credentials",
			body:   `{"name":"x","type":"AD","url":"ldaps://x"}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "needed",
			field:  "domain",
		},
		{
			name:   "credential with a rank below zero",
			method: "POST",
			path:   "/v1/credentials",
			body:   made + `,"rank":-1}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "between 0 and 1000",
			field:  "rank",
		},
		{
			name:   "credential for no server",
			method: "POST",
			path:   "/v1/credentials",
			body:   made + `,"servers":["backup-1"]}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "backup-1",
			field:  "servers",
		},
		{
			name:   "credential with a secret that is too long",
			method: "POST",
			path:   "/v1/credentials",
			body:   made + `,"secret":"` + strings.Repeat("x", rest.MaxPassword+1) + `"}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "at most",
			field:  "secret",
		},
		{
			name:   "conflicts with a filter",
			method: "GET",
			path:   "/v1/sync/conflicts?kind=user",
			status: 422,
			code:   fsm.Invalid,
			says:   "unknown parameter",
			field:  "kind",
		},
		{
			name:   "conflict of an unknown kind",
			method: "POST",
			path:   "/v1/sync/conflicts/resolve",
			body:   `{"kind":"task","name":"x","take":"cluster"}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "external-group",
			field:  "kind",
		},
		{
			name:   "conflict about nothing",
			method: "POST",
			path:   "/v1/sync/conflicts/resolve",
			body:   `{"kind":"user","name":"nobody","take":"cluster"}`,
			status: 404,
			code:   fsm.NotFound,
			says:   "nobody",
		},
		{
			name:   "conflict without a name",
			method: "POST",
			path:   "/v1/sync/conflicts/resolve",
			body:   `{"kind":"user","take":"cluster"}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "name",
			field:  "body",
		},
		{
			name:   "external group without a name",
			method: "PATCH",
			path:   "/v1/groups/Operators",
			body:   `{"external":[""]}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "1 to 512",
			field:  "external",
		},
		{
			name:   "rights of a predefined group",
			method: "PATCH",
			path:   "/v1/groups/Operators",
			body:   `{"rights":[],"external":["x"]}`,
			status: 409,
			code:   fsm.Conflict,
			says:   "external",
		},
		{
			name:   "list of what has none",
			method: "PUT",
			path:   "/v1/acls/nodes/backup-1",
			body:   `{}`,
			status: 422,
			code:   fsm.Invalid,
			says:   "schedules",
			field:  "kind",
		},
	}
}

// Invalid input returns an error that says what is wrong, and changes nothing.
func TestBadInput(t *testing.T) {
	env := resttest.Populated(t)
	for _, b := range slices.Concat(badQueries(), badBodies(), badBackupBodies(), badSyncs()) {
		t.Run(b.name, func(t *testing.T) {
			before := resttest.CountRows(env.State.Now())
			rec := env.Ask(t, b.method, b.path, b.body)
			p := resttest.ProblemIn(t, rec)
			if rec.Code != b.status || p.Code != b.code {
				t.Fatalf("%d %s, want %d %s: %s", rec.Code, p.Code, b.status, b.code, p.Detail)
			}
			if !strings.Contains(p.Detail, b.says) {
				t.Errorf("the detail does not contain %q: got %s, want %q in it", b.says, p.Detail, b.says)
			}

			names := fieldsOf(p)
			if b.field != "" && !slices.Contains(names, b.field) {
				t.Errorf("the errors name the fields %v, want %s", names, b.field)
			}
			if after := resttest.CountRows(env.State.Now()); after != before {
				t.Errorf("the state changed from %v to %v", before, after)
			}
		})
	}
}

func fieldsOf(p problem.Problem) []string {
	var names []string
	for _, e := range p.Errors {
		names = append(names, e.Field)
	}
	return names
}

// Error messages never repeat input, because users may type a secret into the wrong field.
func TestErrorsDoNotRepeatInput(t *testing.T) {
	env := resttest.New(t)
	const canary = "canary-4711"
	for _, body := range []string{
		`{"name":"x","password":{"v":"` + canary + `"}}`,
		`{"name":"x","pasword":"` + canary + `"}`,
		`{"password":"` + canary,
		`["` + canary + `"]`,
		`"` + canary + `"`,
	} {
		if rec := env.Ask(t, "POST", "/v1/users", body); strings.Contains(rec.Body.String(), canary) {
			t.Errorf("the error for %s repeats the input: got %s, want no %q in the body", body, rec.Body, canary)
		}
	}
}

func TestContentType(t *testing.T) {
	env := resttest.New(t)
	for kind, status := range map[string]int{"text/plain": 415, "application/x-www-form-urlencoded": 415, ";": 415,
		"application/json; charset=utf-8": 201, "Application/JSON": 201, "": 201} {
		rec := env.Ask(t, "POST", "/v1/clients",
			`{"name":"c`+strings.Trim(strings.ReplaceAll(kind, "/", "-"), ";")+`"}`, "Content-Type", kind)
		if rec.Code != status {
			t.Errorf("Content-Type %q: status %d, want %d: %s", kind, rec.Code, status, rec.Body)
		}
	}
}

// FuzzBody sends random bodies to the routes with the most complex input. No request may cause
// an internal error or break the audit trail.
func FuzzBody(f *testing.F) {
	for _, q := range goldenRequests() {
		if q.body != "" {
			f.Add([]byte(q.body))
		}
	}

	for _, b := range slices.Concat(badBodies(), badBackupBodies()) {
		if len(b.body) < 1<<12 {
			f.Add([]byte(b.body))
		}
	}

	paths := []string{"/v1/tasks", "/v1/groups", "/v1/schedules", "/v1/clients", "/v1/backups", "/v1/join-tokens",
		"/v1/backups/b1/restore", "/v1/join"}
	env := resttest.Populated(f)
	var begun bytes.Buffer
	if err := env.State.Now().WriteSnapshot(&begun); err != nil {
		f.Fatal(err)
	}

	f.Fuzz(func(t *testing.T, body []byte) {
		if err := env.State.Restore(io.NopCloser(bytes.NewReader(begun.Bytes()))); err != nil {
			t.Fatal(err)
		}

		for _, path := range paths {
			rec := env.Ask(t, "POST", path, string(body))
			if rec.Code >= 500 {
				t.Errorf("POST %s %q: got %d %s, want status less than 500", path, body, rec.Code, rec.Body)
			}
			if rec.Body.Len() > 0 && !json.Valid(rec.Body.Bytes()) {
				t.Errorf("POST %s %q: the response is not JSON: %s", path, body, rec.Body)
			}
		}

		if _, broken := env.State.Now().VerifyChain(); broken != "" {
			t.Errorf("%q broke the audit trail at %s", body, broken)
		}
	})
}
