package proxy

import (
	"context"
	"io"
	"net/http"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

func TestPassThroughAtFollower(t *testing.T) {
	const basic = "Basic YWRhOnNlY3JldA=="

	env, _ := newTestEnv(t, func(rw http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" {
			rw.Header().Set("WWW-Authenticate", "Basic")
			rw.WriteHeader(http.StatusUnauthorized)
		}

		body, _ := io.ReadAll(r.Body)
		_, _ = io.WriteString(rw, r.Header.Get("Authorization")+string(body))
	})

	env.leader = "leader:7443"

	const list, login = "/sesam/sesam-1/sep/api/v2/clients", "/sesam/sesam-1/sep/api/v2/auth/login"
	for _, c := range []struct {
		name, path string
		headers    []string
		status     int
		header     string // that the answer must have
	}{
		{"Basic", list, []string{"Authorization", basic}, 200, ""},
		{"Basic in lower case", list, []string{"Authorization", "basic YWRhOnNlY3JldA=="}, 200, ""},
		{"Basic beside a session", list, []string{"Authorization", basic, sessionHeader, "s"}, 200, ""},
		{"Basic at the login", login, []string{"Authorization", basic}, 200, ""},
		{"waiting for the challenge", list, nil, 401, "WWW-Authenticate"},
		{"session", list, []string{sessionHeader, "s"}, 307, "Location"},
		{"login", login, nil, 307, "Location"},
	} {
		rec := env.ask(t, "POST", c.path, "{}", c.headers...)
		if rec.Code != c.status {
			t.Errorf("%s: got status %d, want %d", c.name, rec.Code, c.status)
		}
		if c.header != "" && rec.Header().Get(c.header) == "" {
			t.Errorf("%s: got the headers %v, want %s", c.name, rec.Header(), c.header)
		}
		if c.status == 200 && rec.Body.String() != c.headers[1]+"{}" {
			t.Errorf("%s: the server got %q, want the credentials and the body", c.name, rec.Body)
		}
	}
}

// laggingCluster is a follower whose local state is behind.
type laggingCluster struct {
	Cluster
	local    *fsm.View
	isolated bool // it can't get the newest state
}

func (c laggingCluster) View(ctx context.Context, f fsm.Freshness) (*fsm.View, error) {
	switch {
	case f == fsm.Local():
		return c.local, nil
	case c.isolated:
		return nil, fsm.Errorf(fsm.Unavailable, "no leader")
	}

	return c.Cluster.View(ctx, f)
}

func TestPassThroughAtLaggingFollower(t *testing.T) {
	env, _ := newTestEnv(t, func(http.ResponseWriter, *http.Request) {})
	env.leader = "leader:7443"

	off, on := false, true
	env.update(t, &command.UpdateServer{PassThrough: &off})
	closed := env.State.Now()
	env.update(t, &command.UpdateServer{PassThrough: &on})

	for name, c := range map[string]struct {
		cluster laggingCluster
		status  int
	}{
		"just turned on":            {laggingCluster{env.Cluster, closed, false}, 200},
		"off, and without a leader": {laggingCluster{env.Cluster, closed, true}, 404},
		"on, and without a leader":  {laggingCluster{env.Cluster, env.State.Now(), true}, 200},
	} {
		env.proxy.Cluster = c.cluster
		if got := env.ask(t, "GET", "/sesam/sesam-1/x", "", "Authorization", "Basic eDp5").Code; got != c.status {
			t.Errorf("%s: got status %d, want %d", name, got, c.status)
		}
	}
}
