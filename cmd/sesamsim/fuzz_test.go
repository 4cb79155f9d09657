package main

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"bcm/internal/test/sesamsim/api"
)

// FuzzBodies sends arbitrary bodies to every endpoint. Every response must be JSON, every error
// must have its five members, and there must be no internal error.
func FuzzBodies(f *testing.F) {
	c := &clock{at: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)}
	for i, body := range []string{
		`{}`,
		`[]`,
		`1`,
		`"x"`,
		`x`,
		`[[]]`,
		`[[{"name":"a"}]]`,
		`{"name":"a","id":0}`,
		`{"id":"1","name":{}}`,
		`null`,
		``,
		`{"name":"a","client":{"id":0},"location":"LOCAL","groups":[1,"ADMIN"]}`,
		`[{"taskName":"mail","backupLevel":"F"}]`,
		`{"id":1e400}`,
		`{"object":"1","origin":"Clients","value":"[{\"id\":1,\"type\":\"USER\",\"permissions\":{\"deny\":\"f\"}}]"}`,
		`[["OPERATOR"]]`,
		"\xff\xfe",
	} {
		f.Add(uint8(i*7), body)
	}

	f.Fuzz(func(t *testing.T, which uint8, body string) {
		s, err := newServer(defaults(t, "--demo"), c.now, nullLogger()) // each input starts with the same state
		if err != nil {
			t.Fatal(err)
		}
		defer s.close()

		routes := s.sim.Routes()
		for range 2 { // the second time, objects created by the first request exist
			rt := routes[int(which)%len(routes)]
			for _, key := range []string{"1", "mail", body} {
				path := ""
				for _, part := range api.Segments(rt.Path) {
					if part[0] == '{' {
						part = escape(key)
						if key == "" {
							part = "%20"
						}
					}

					path += "/" + part
				}

				check(t, s, rt.Method, path, body)
			}
		}

		check(t, s, "GET", v2+"clients", "")
	})
}

func check(t *testing.T, s *server, method, path, body string) {
	t.Helper()
	r, err := requestFor(method, path, body)
	if err != nil {
		return // not a valid request
	}

	a, _ := s.api.Handle(r)
	if a.ContentType == "application/json" && !json.Valid(a.Body) {
		t.Fatalf("%s %s %q: %q is not JSON", method, path, body, a.Body)
	}
	if a.Status >= 500 {
		t.Fatalf("%s %s %q: got %d %s, want a status below 500", method, path, body, a.Status, a.Body)
	}
	if a.Status != http.StatusOK {
		checkErrorBody(t, path, string(a.Body))
	}
}
