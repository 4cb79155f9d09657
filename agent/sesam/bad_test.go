package sesam_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/internal/test/testenv"
)

// fakeServer is a server with unusual responses after the login.
type fakeServer struct {
	*httptest.Server
	logins, calls atomic.Int64
}

func newFakeServer(t *testing.T, login, answer http.HandlerFunc) *fakeServer {
	t.Helper()
	o := &fakeServer{}
	o.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/auth/login") {
			o.logins.Add(1)
			login(w, r)
			return
		}

		o.calls.Add(1)
		answer(w, r)
	}))
	t.Cleanup(o.Close)

	return o
}

func letIn(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"sessionId":"s"}`) }

// add registers the server with its current certificate.
func (o *fakeServer) add(c *cluster) {
	c.t.Helper()
	sum := sha256.Sum256(o.Certificate().Raw)
	c.do("user:chief", &command.AddServer{
		ID:          "v1",
		Name:        "v1",
		Address:     o.URL,
		Account:     "bcm",
		Password:    c.seal("sesam"),
		Fingerprint: hex.EncodeToString(sum[:]),
	})
}

// failing waits until the cluster reports an error of the server and returns it.
func (c *cluster) failing() (reason string) {
	c.t.Helper()
	c.until("it fails", func(v *fsm.View) bool {
		s, _ := v.Servers.Get("v1")
		reason = s.Error
		return reason != ""
	})

	n, _ := c.view().Nodes.Get("v1")
	if n.Status != fsm.Offline || n.Reason != reason {
		c.t.Errorf("the node is %s, %q", n.Status, n.Reason)
	}

	return reason
}

func TestUnexpectedResponses(t *testing.T) {
	t.Parallel()

	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("a redirect was followed")
	}))
	t.Cleanup(elsewhere.Close)

	text := func(status int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			fmt.Fprint(w, body)
		}
	}

	for name, x := range map[string]struct {
		answer http.HandlerFunc
		says   string
	}{
		"a web page": {
			answer: text(200, "<html><body>Welcome</body></html>"),
			says:   "not that of a SEP sesam server",
		},
		"cut-off JSON": {answer: text(200, `{"release":"5.2`), says: "not that of a SEP sesam server"},
		"another form": {answer: text(200, `"5.2"`), says: "the response is not a list"},
		"a far redirect": {
			answer: func(w http.ResponseWriter, r *http.Request) {
				http.Redirect(w, r, elsewhere.URL, http.StatusFound)
			},
			says: "redirects are not followed",
		},
		"its own error": {
			answer: text(500,
				`{"error":"server.busy","message":"come back later","parameter":null,"type":"X","url":""}`),
			says: "come back later",
		},
		"hanging up": {
			answer: func(w http.ResponseWriter, _ *http.Request) {
				conn, _, err := http.NewResponseController(w).Hijack()
				if err == nil {
					_ = conn.Close()
				}
			},
			says: "cannot be reached",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			newFakeServer(t, letIn, x.answer).add(c)
			if reason := c.failing(); !strings.Contains(reason, x.says) {
				t.Errorf("the error is %q", reason)
			}
		})
	}
}

// A refused login isn't repeated, because the server might lock the account.
func TestRefusedLoginIsNotRepeated(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		login http.HandlerFunc
		says  string
	}{
		"a wrong password": {
			login: func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(401)
				fmt.Fprint(w,
					`{"error":"CLIENT_ERROR_UNAUTHORIZED","message":"no such `+
						`password","parameter":null,"type":"X","url":""}`)
			},
			says: "no such password",
		},
		"no reason": {
			login: func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(401) },
			says:  "its name or password is wrong",
		},
		"no session": {
			login: func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"mfa":"required"}`) },
			says:  "the response has no session; does the account need a second factor?",
		},
		"a session that ends": {login: letIn, says: "the session has expired"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			o := newFakeServer(t, x.login, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(401) })
			o.add(c)

			if reason := c.failing(); reason != "the server refuses the account's login: "+x.says {
				t.Errorf("the error is %q", reason)
			}
			before := o.logins.Load()
			if before > 2 {
				t.Errorf("%d logins", before)
			}

			// A password set by a user is tried at once, even the same one, because the account
			// may have been fixed on the server. This also gives the watch time for a wrong
			// extra login.
			same := c.seal("sesam")
			c.do("user:chief", &command.UpdateServer{ID: "v1", Password: &same})
			c.until("the password is tried again", func(*fsm.View) bool { return o.logins.Load() > before })

			if got := o.logins.Load(); got > before+2 {
				t.Errorf("%d logins after the change, %d before", got, before)
			}
		})
	}
}

func TestChangedCertificateIsNotTrusted(t *testing.T) {
	t.Parallel()

	c := newCluster(t)
	o := newFakeServer(t, letIn, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "[]") })
	c.do("user:chief", &command.AddServer{
		ID:          "v1",
		Name:        "v1",
		Address:     o.URL,
		Account:     "bcm",
		Password:    c.seal("sesam"),
		Fingerprint: strings.Repeat("ab", 32),
	})

	if reason := c.failing(); !strings.Contains(reason, "another certificate") {
		t.Errorf("the error is %q", reason)
	}
	if n := o.logins.Load() + o.calls.Load(); n > 0 {
		t.Errorf("%d requests were sent to an untrusted server", n)
	}
}

func TestUnknownReleasesAndNames(t *testing.T) {
	t.Parallel()

	c := newCluster(t)
	newFakeServer(t, letIn, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/server/info"):
			fmt.Fprint(w, `{"release":"99.0-next"}`)
		case strings.HasSuffix(r.URL.Path, "/clients"):
			fmt.Fprint(w, `[{"id":1,"name":"a/b?c#d%20 é"},{"id":2},{"id":"3","name":"plain","permit":"false"},7]`)
		default:
			fmt.Fprint(w, "[]")
		}
	}).add(c)

	c.until("it is online", func(v *fsm.View) bool {
		n, _ := v.Nodes.Get("v1")
		return n.Status == fsm.Online
	})

	n, _ := c.view().Nodes.Get("v1")
	m, ok := c.view().RemoteObject("v1", fsm.ServerClient, "a/b?c#d%20 é")
	switch {
	case n.Version != "99.0-next":
		t.Errorf("n.Version = %q, want 99.0-next", n.Version)
	case !ok:
		t.Error("the object of the server is missing")
	case m.Remote != "1":
		t.Errorf("m.Remote = %q, want 1", m.Remote)
	case len(sesamsync.RemoteObjectsOf(c.view().Tables, "v1", fsm.ServerClient)) != 2:
		t.Errorf("objects = %+v, want a length of 2",
			sesamsync.RemoteObjectsOf(c.view().Tables, "v1", fsm.ServerClient))
	}
}

// Old servers lack some features; some servers report who has changed an object.
func TestOldServersAndAuthors(t *testing.T) {
	t.Parallel()

	c := newCluster(t)
	newFakeServer(t, letIn, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/server/info"):
			fmt.Fprint(w, `{"release":"4.4.3.84"}`)
		case strings.HasSuffix(r.URL.Path, "/users"):
			fmt.Fprint(w,
				`[{"id":1,"name":"a","mtime":1585004400000,"modifiedBy":"ada"},
				{"id":2,"name":"b","mtime":"2020-03-23T23:00:00Z","changedBy":{"name":"bob"}},
				{"id":3,"name":"c","mtime":"yesterday"},{"id":4,"name":"d","mtime":9e30}]`)
		case strings.Contains(r.URL.Path, "externalgroups"), strings.Contains(r.URL.Path, "credentials"):
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprint(w, `{"error":"CLIENT_ERROR_NOT_FOUND","message":"","parameter":null,"type":"","url":""}`)
		default:
			fmt.Fprint(w, "[]")
		}
	}).add(c)

	c.until("it is online", func(v *fsm.View) bool {
		n, _ := v.Nodes.Get("v1")
		return n.Status == fsm.Online
	})

	sv, _ := c.view().Servers.Get("v1")
	for _, what := range []string{
		fsm.CanExternalGroups,
		fsm.CanCredentials,
		fsm.ACLCapability("tasks"),
		fsm.ACLCapability("schedules"),
	} {
		if sv.MissingCapabilities[what] == "" {
			t.Errorf("the missing capability %s is not reported: %v", what, sv.MissingCapabilities)
		}
	}

	for name, want := range map[string]string{
		"a": "2020-03-23 23:00 ada",
		"b": "2020-03-23 23:00 bob",
		"c": " ",
		"d": " ",
	} {
		m, _ := c.view().RemoteObject("v1", fsm.ServerUser, name)
		got := " "
		if m.Changed != 0 {
			got = m.Changed.Time().UTC().Format("2006-01-02 15:04 ") + m.ChangedBy
		}
		if got != want {
			t.Errorf("%s was changed %q, want %q", name, got, want)
		}
	}
}

func TestProbeRefuses(t *testing.T) {
	t.Parallel()

	plain := httptest.NewServer(http.NotFoundHandler())
	gone := "https://" + testenv.ReserveAddress(t)
	t.Cleanup(plain.Close)
	secure := func(s *httptest.Server) string { return "https" + strings.TrimPrefix(s.URL, "http") }
	for address, says := range map[string]string{"": "form", plain.URL: "form", "https://": "form", "nonsense": "form",
		"https://s1": "form", "https://s1:": "form", "https://s1:11401/sep": "form", "https://a@s1:11401": "form",
		secure(plain): "does not use TLS", gone: "cannot be reached: nothing listens on this port"} {
		_, err := rest.Probe(t.Context(), address)
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: got %v, want an error and %q in the error", address, err, says)
		}
	}
}

// Tasks are read even if it is unknown which schedules start them.
func TestTasksWithoutEvents(t *testing.T) {
	t.Parallel()
	for events, want := range map[string]string{
		`<html>`:        "[]",
		`"none"`:        "[]",
		`{"error":"x"}`: "[]",
		`[7,{"object":"t"},{"scheduleName":"s"},{"object":{},"scheduleName":"s"}]`: "[]",
		`[{"object":"t","scheduleName":"off","exec":"false"},{"object":"g","scheduleName":"z"},` +
			`{"object":"t","scheduleName":"a"},{"object":"t","scheduleName":"z"}]`: "[a z]",
	} {
		c := newCluster(t)
		newFakeServer(t, letIn, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case strings.HasSuffix(r.URL.Path, "/backupevents"):
				fmt.Fprint(w, events)
			case strings.HasSuffix(r.URL.Path, "/findTasks"):
				fmt.Fprint(w, `[{"name":"t","client":"c","groupName":"g"}]`)
			case strings.HasSuffix(r.URL.Path, "/info"):
				fmt.Fprint(w, `{"release":"5.2"}`)
			default:
				fmt.Fprint(w, "[]")
			}
		}).add(c)

		c.until("its task is read", func(v *fsm.View) bool {
			return len(sesamsync.RemoteObjectsOf(v.Tables, "v1", fsm.ServerTask)) == 1
		})

		if m, _ := c.view().RemoteObject("v1", fsm.ServerTask, "t"); fmt.Sprint(m.Schedules) != want {
			t.Errorf("%s: %v, want %s", events, m.Schedules, want)
		}
	}
}
