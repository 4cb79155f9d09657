package proxy

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// sesam plays a server with sessions of its own.
func sesam(name string) http.HandlerFunc {
	var mu sync.Mutex
	users := make(map[string]string) // by session
	return func(rw http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		switch session := r.Header.Get("X-SEP-Session"); {
		case strings.HasSuffix(r.URL.Path, "auth/login"):
			id := fmt.Sprintf("%s-%d", name, len(users))
			user, _ := io.ReadAll(r.Body)
			users[id] = string(user)

			if name == "sesam-1" {
				fmt.Fprintf(rw, "%q", id) // as releases before 5.2 answer
			} else {
				fmt.Fprintf(rw, `{"sessionId":%q}`, id)
			}
		case users[session] == "":
			rw.WriteHeader(http.StatusUnauthorized)
		default:
			fmt.Fprintf(rw, "%s of %s", users[session], name)
		}
	}
}

// newPair returns an environment with the servers sesam-1 and sesam-2, which know these clients.
func newPair(t *testing.T, clients [2][]string) *testEnv {
	t.Helper()
	env, _ := newTestEnv(t, sesam("sesam-1"))
	env.AddSesam(t, env.key, "v2", "sesam-2", sesam("sesam-2"))
	env.Admit(t, "n1", "backup-1", fsm.RoleBackupManager)

	for i, names := range clients {
		id := fmt.Sprint("v", i+1)
		var all []fsm.Observed
		for _, name := range names {
			all = append(all, fsm.Observed{Name: name})
		}

		env.Must(t, "plan:sync", &command.AssignMonitor{ID: id, To: "n1"})
		env.Must(t, "node:n1", &command.ObserveObjects{
			Server:   id,
			Kind:     fsm.ServerClient,
			Complete: true,
			Objects:  all,
		})
	}

	return env
}

func (env *testEnv) login(t *testing.T, client, user string) (session string) {
	t.Helper()
	rec := env.ask(t, "POST", "/sesam/-/"+client+"/sep/api/v2/auth/login", user)
	if rec.Code != 200 {
		t.Fatalf("login as %s: got %d %s, want status 200", user, rec.Code, rec.Body)
	}

	return strings.Trim(strings.TrimPrefix(rec.Body.String(), `{"sessionId":`), `"}`)
}

func TestClientsReachTheResponsibleServer(t *testing.T) {
	env := newPair(t, [2][]string{{"c1", "web", "both"}, {"db 1", "both"}})
	answer := func(client, session string) string {
		rec := env.ask(t, "GET", "/sesam/-/"+client+"/sep/api/v2/clients", "", "X-SEP-Session", session)
		return fmt.Sprint(rec.Code, " ", rec.Body)
	}
	if got := answer("web", env.login(t, "web", "ada")); got != "200 ada of sesam-1" {
		t.Error(got)
	}
	if got := answer("db%201", env.login(t, "db%201", "bob")); got != "200 bob of sesam-2" {
		t.Error(got)
	}

	p := refusal(t, env.ask(t, "GET", "/sesam/-/both/x", ""))
	if p.Status != 409 || !strings.Contains(p.Detail, "sesam-1, sesam-2") {
		t.Errorf("a client that two servers know: got %+v, want status 409 and %q in Detail", p, "sesam-1, sesam-2")
	}

	for _, unknown := range []string{"nobody", "..", "%2e%2e", "web%2f..", "-"} {
		rec := env.ask(t, "GET", "/sesam/-/"+unknown+"/x", "")
		if rec.Code != 404 && rec.Code != 422 {
			t.Errorf("%s: %d %s", unknown, rec.Code, rec.Body)
		}
	}

	// Sessions stay at the server that opened them. New ones are opened at the new server.
	old := env.login(t, "c1", "ada")
	env.Must(
		t,
		"user:admin",
		&command.CreateClient{
			ID:         "cl1",
			Name:       "c1",
			Repository: fsm.NewRepository{ID: "r1", Password: []byte("sealed")},
		},
		&command.AssignServer{Client: "cl1", Server: "sesam-2"},
	)

	for session, want := range map[string]string{
		old:                       "200 ada of sesam-1",
		env.login(t, "c1", "bob"): "200 bob of sesam-2",
	} {
		if got := answer("c1", session); got != want {
			t.Errorf("%s: %s, not %s", session, got, want)
		}
	}

	if got := answer("web", "sesam-2-0"); !strings.HasPrefix(got, "401") {
		t.Errorf("a session of another client: got %s, want it to begin with 401", got)
	}

	env.proxy.sessions.cache.Purge() // as after a change of leader
	if got := answer("c1", old); !strings.HasPrefix(got, "401") {
		t.Errorf("a forgotten session: %s", got)
	}

	env.Must(t, "user:admin", &command.UpdateServer{ID: "v2", PassThrough: new(false)})
	if got := answer("c1", "x"); !strings.HasPrefix(got, "404") {
		t.Errorf("a server without passthrough: got %s, want it to begin with 404", got)
	}

	env.counted(t, `requests_total{code="200",node="sesam-2",way="client"}`)
}

func TestSessionsExpire(t *testing.T) {
	env := newPair(t, [2][]string{{"c1"}, nil})
	env.proxy.sessions.remember("c1", "s", "v1")
	env.Tick(sessionExpiry)

	if got := env.proxy.sessions.server("c1", "s"); got != "v1" {
		t.Errorf("too early: got %q, want v1", got)
	}

	env.Tick(1)
	if got := env.proxy.sessions.server("c1", "s"); got != "" {
		t.Errorf("too late: got %q, want none", got)
	}
}

func TestSessionsOfClientsDoNotMix(t *testing.T) {
	var names [2][]string
	for i := range 30 {
		names[i%2] = append(names[i%2], fmt.Sprint("client-", i))
	}

	env := newPair(t, names)
	front, client := env.serve(t)
	client.Transport.(*http.Transport).MaxIdleConnsPerHost = 30
	ask := func(method, path, session, body string) string {
		req, err := http.NewRequestWithContext(t.Context(), method, front.URL+path, strings.NewReader(body))
		if err != nil {
			t.Error(err)
			return ""
		}

		req.Header.Set("X-SEP-Session", session)
		resp, err := client.Do(req)
		if err != nil {
			t.Error(err)
			return ""
		}
		defer resp.Body.Close()

		data, err := io.ReadAll(resp.Body)
		if err != nil || resp.StatusCode != 200 {
			t.Errorf("%s: got %d %s %v, want no error and status 200", path, resp.StatusCode, data, err)
		}

		return string(data)
	}

	var all sync.WaitGroup
	for i := range 30 {
		all.Go(func() {
			base := fmt.Sprintf("/sesam/-/client-%d/sep/api/v2/", i)
			session := strings.Trim(
				strings.TrimPrefix(ask("POST", base+"auth/login", "", fmt.Sprint("user-", i)), `{"sessionId":`), `"}`)
			for range 4 {
				got, want := ask("GET", base+"clients", session, ""), fmt.Sprintf("user-%d of sesam-%d", i, 1+i%2)
				if got != want {
					t.Errorf("client %d is answered %q", i, got)
				}
			}
		})
	}

	all.Wait()
}
