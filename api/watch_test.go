package api_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/apitest"
	"bcm/api/backend"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

// hugeFiles is a [fakeFiles] whose files are too large to arrive during a test.
type hugeFiles struct{ resttest.FakeFiles }

type zeros struct{}

func (zeros) ReadAt(p []byte, _ int64) (int, error) {
	clear(p)
	return len(p), nil
}

func (hugeFiles) Open(context.Context, backend.Stored, string) (io.ReadSeekCloser, backend.File, error) {
	return struct {
		io.ReadSeeker
		io.Closer
	}{io.NewSectionReader(zeros{}, 0, 1<<40), http.NoBody}, backend.File{}, nil
}

// slowClient is a response writer that takes 10 ms for each write. A stalled one blocks until its
// deadline is set to the past.
type slowClient struct {
	*httptest.ResponseRecorder
	stalled bool
	expire  func()
	expired chan struct{}
}

func newSlowClient(stalled bool) *slowClient {
	c := &slowClient{ResponseRecorder: httptest.NewRecorder(), stalled: stalled, expired: make(chan struct{})}
	c.expire = sync.OnceFunc(func() { close(c.expired) })

	return c
}

func (c *slowClient) Write(p []byte) (int, error) {
	done := time.After(10 * time.Millisecond)
	if c.stalled && c.Code == http.StatusOK {
		done = nil
	}

	select {
	case <-done:
		return len(p), nil
	case <-c.expired:
		return 0, context.DeadlineExceeded
	}
}

func (c *slowClient) SetWriteDeadline(at time.Time) error {
	if !at.IsZero() && at.Before(time.Now()) {
		c.expire()
	}

	return nil
}

// begin serves a request in the background. The channel is closed when the handler has returned.
func begin(t *testing.T, env *resttest.Env, to http.ResponseWriter, r *http.Request, token string) <-chan struct{} {
	t.Helper()
	r.Header.Set("Authorization", "Bearer "+token)

	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() { _ = recover() }() // handlers abort with a panic

		env.API.Handler().ServeHTTP(to, r)
	}()

	return done
}

func isClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// newRevocationEnv returns a populated env with huge files, a log, and a group with all rights to
// which access lists apply.
func newRevocationEnv(t *testing.T) *resttest.Env {
	t.Helper()

	env := resttest.Populated(t)
	env.API.Files = hugeFiles{}
	env.API.Log = hclog.NewInterceptLogger(&hclog.LoggerOptions{Output: io.Discard})
	env.Must(t, "user:admin",
		&command.CreateGroup{
			ID:     "all",
			Name:   "all",
			Rank:   fsm.ACLExemptRank - 1,
			Rights: []fsm.Right{fsm.AllRights},
		})

	return env
}

// newSession creates a user and a session of one hour, both with the same id. It returns the token.
func newSession(t *testing.T, env *resttest.Env, id string) string {
	t.Helper()

	token := pki.NewBearer(pki.BearerSession)
	env.Must(
		t,
		"system:test",
		&command.CreateUser{
			ID:       id,
			Name:     id,
			Groups:   []string{"all"},
			Password: resttest.AdminHash(),
		},
		&command.CreateSession{
			ID:   id,
			User: id,
			Hash: pki.HashSecret(token),
			TTL:  time.Hour,
		},
	)

	return token
}

func TestOpenRequestsEndWithTheRight(t *testing.T) {
	const wait = "?index=1000000&wait=5m"

	requests := []struct {
		path            string
		stalled, listed bool // listed: the access list of the client applies
	}{
		{"/v1/backups/b1/files/content?path=/huge", false, true},
		{"/v1/backups/b1/files/content?path=/huge", true, true},
		{"/v1/backups/b1/files/archive?path=/endless", true, true},
		{"/v1/tasks/files" + wait, false, true},
		{"/v1/nodes" + wait, false, false},
		{"/v1/cluster/log", false, false},
		{"/v1/cluster/snapshot", true, false},
		{"/v1/stream?topics=nodes", true, false},
	}

	synctest.Test(t, func(t *testing.T) {
		env := newRevocationEnv(t)
		change := func(cmd fsm.Command) func() { return func() { env.Must(t, "user:admin", cmd) } }

		for _, loss := range []struct {
			user string
			lose func()
		}{
			{"logout", func() { env.Must(t, "user:logout", &command.EndSession{ID: "logout"}) }},
			{"password", change(&command.UpdateUser{ID: "password", Password: new(resttest.AdminHash())})},
			{"groups", change(&command.UpdateUser{ID: "groups", Groups: &[]string{}})},
			{"disabled", change(&command.UpdateUser{ID: "disabled", Enabled: new(false)})},
			{"removed", change(&command.RemoveUser{ID: "removed"})},
			{"revoked", change(&command.RevokeToken{ID: "revoked"})},
			{"expired", func() { env.Tick(time.Hour) }},
			{"rights", change(&command.UpdateGroup{ID: "all", Rights: &[]fsm.Right{fsm.UsersRead}})},
			{"list", change(&command.PutACL{Noun: "clients", Object: "c1"})},
		} {
			env.Must(t, "user:admin", &command.UpdateGroup{ID: "all", Rights: &[]fsm.Right{fsm.AllRights}})
			token := newSession(t, env, loss.user)

			var open []<-chan struct{}
			for _, q := range requests {
				r := httptest.NewRequestWithContext(t.Context(), "GET", q.path, nil)
				open = append(open, begin(t, env, newSlowClient(q.stalled), r, token))
			}

			check := func(when string, ended func(listed bool) bool) {
				time.Sleep(time.Second)
				synctest.Wait()

				for i, q := range requests {
					if got, want := isClosed(open[i]), ended(q.listed); got != want {
						t.Errorf("%s, %s, %+v: got ended: %v, want %v", loss.user, when, q, got, want)
					}
				}
			}

			check("before", func(bool) bool { return false })
			loss.lose()
			check("a second later", func(listed bool) bool { return listed || loss.user != "list" })
		}

		env.Tick(time.Hour) // ends the remaining requests
		time.Sleep(time.Second)
	})
}

func TestWaitDoesNotAnswerAfterTheRightIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := newRevocationEnv(t)

		for user, ahead := range map[string]uint64{"woken": 0, "not-woken": 1000} {
			token, rec := newSession(t, env, user), httptest.NewRecorder()
			path := fmt.Sprintf("/v1/users?wait=5m&index=%d", env.Current().Index+ahead)
			done := begin(t, env, rec, httptest.NewRequestWithContext(t.Context(), "GET", path, nil), token)

			synctest.Wait()
			env.Must(t, "user:admin", &command.RemoveUser{ID: user})
			<-done

			if got := resttest.ProblemIn(t, rec); got.Status != 401 {
				t.Errorf("%s: got %+v, want 401", user, got)
			}
		}
	})
}

func TestSlowBodyDoesNotOutlastTheSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := newRevocationEnv(t)

		for user, path := range map[string]string{"change": "/v1/clients", "upload": "/v1/cluster/snapshot"} {
			body, sender := io.Pipe()
			rec := httptest.NewRecorder()
			r := httptest.NewRequestWithContext(t.Context(), "POST", path, body)
			done := begin(t, env, rec, r, newSession(t, env, user))

			synctest.Wait()
			env.Must(t, "user:admin", &command.RevokeToken{ID: user})
			time.Sleep(time.Second)
			_, _ = io.WriteString(sender, `{"name":"late"}`)
			sender.Close()
			<-done

			_, made := env.Current().Clients.Named("late")
			if rec.Code != 401 || made || len(env.Restored) > 0 {
				t.Errorf("%s: got %d %s, want 401 and no change", path, rec.Code, rec.Body)
			}
		}
	})
}

func TestDownloadKeepsItsSessionAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := newRevocationEnv(t)
		r := httptest.NewRequestWithContext(t.Context(), "GET", "/v1/backups/b1/files/content?path=/huge", nil)
		done := begin(t, env, newSlowClient(false), r, newSession(t, env, "patient"))

		for _, want := range []bool{false, false, true} { // the session lasts an hour
			time.Sleep(time.Second)
			env.Tick(20 * time.Minute)
			time.Sleep(time.Second)

			if got := isClosed(done); got != want {
				t.Errorf("at %v: got ended: %v, want %v", env.Clock(), got, want)
			}
		}
	})
}

// The client reads nothing until the handler has ended, so the handler is blocked in a real socket.
func TestStalledConnectionsEndWithTheRight(t *testing.T) {
	for _, protocol := range []string{"HTTP/1.1", "HTTP/2.0"} {
		for _, path := range []string{"/v1/backups/b1/files/content?path=/huge", "/v1/nodes/sesam-1/proxy/huge"} {
			t.Run(protocol+path, func(t *testing.T) {
				t.Parallel()

				env := newRevocationEnv(t)
				env.SetServers(t, resttest.SesamServers{Servers: new(apitest.Servers)})
				env.AddSesam(t, env.Key, "v1", "sesam-1", func(rw http.ResponseWriter, _ *http.Request) {
					_, _ = io.Copy(rw, io.NewSectionReader(zeros{}, 0, 1<<40))
				})

				resp, done := beginDownload(t, env, protocol, path, newSession(t, env, "slow"))
				env.Must(t, "user:admin", &command.RemoveUser{ID: "slow"})

				select {
				case <-done:
				case <-time.After(10 * time.Second): // the exact time is tested with a fake clock
					t.Fatal("got an open request, want it to end")
				}

				if n, err := io.Copy(io.Discard, resp.Body); err == nil {
					t.Errorf("got a regular end after %d bytes, want an error", n)
				}
			})
		}
	}
}

// beginDownload begins a download over a real connection. The channel is closed when the handler has
// returned.
func beginDownload(t *testing.T, env *resttest.Env, protocol, path, token string) (*http.Response, <-chan struct{}) {
	t.Helper()

	done := make(chan struct{})
	front := testenv.UnstartedServer(t, http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		defer close(done)
		env.API.Handler().ServeHTTP(rw, r)
	}))

	front.EnableHTTP2 = strings.HasPrefix(protocol, "HTTP/2")
	front.StartTLS()
	t.Cleanup(front.Close)

	r, err := http.NewRequestWithContext(t.Context(), "GET", front.URL+path, nil)
	if err != nil {
		t.Fatal(err)
	}

	r.Header.Set("Authorization", "Bearer "+token)

	resp, err := front.Client().Do(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { resp.Body.Close() })

	if resp.StatusCode != 200 || resp.Proto != protocol {
		t.Fatalf("got %s %s, want %s 200", resp.Proto, resp.Status, protocol)
	}

	return resp, done
}
