package sesam_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"bcm/agent/sesam/forward"
	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// demandingLogin lets a mock pass the login check.
func demandingLogin(handler http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == rest.PathV2+"clients" && r.Header.Get(rest.SessionHeader) == "" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}

		handler(w, r)
	}
}

// tunnelTo is a node whose connections arrive at a fixed address.
type tunnelTo string

func (to tunnelTo) Dial(ctx context.Context, _, _ string, _ uint16) (net.Conn, error) {
	return rest.Dial(ctx, "tcp", string(to))
}

// Two simulators stand for one server that trusts only one of the routes to it.
func TestLoginIsCheckedOnTheRouteTaken(t *testing.T) {
	t.Parallel()

	trusting, strict := fsm.HostPort(startServer(t, "--local-full-access").URL), fsm.HostPort(startServer(t).URL)
	nowhere := testenv.ReserveAddress(t)
	behind := fsm.ServerAccess{Monitor: "m2", FailsFrom: []string{"m1"}}

	for name, c := range map[string]struct {
		access         fsm.ServerAccess
		direct, tunnel string
		open           bool
	}{
		"the manager is on the host":     {fsm.ServerAccess{Monitor: "m1"}, trusting, strict, false},
		"another manager is on the host": {fsm.ServerAccess{Monitor: "m1"}, strict, trusting, true},
		"via a node on the host":         {fsm.ServerAccess{Via: "n1"}, strict, trusting, false},
		"via a node elsewhere":           {fsm.ServerAccess{Via: "n1"}, trusting, strict, true},
		"falling back on the monitor":    {fsm.ServerAccess{Monitor: "m2"}, nowhere, trusting, false},
		"falling back on the own route":  {behind, trusting, nowhere, false},
		"falling back on a safe route":   {behind, strict, nowhere, true},
	} {
		c.access.Address = "https://" + c.direct
		conn, err := forward.NewForwarder("m1", tunnelTo(c.tunnel)).Dial(t.Context(), c.access, c.direct)
		if err == nil {
			conn.Close()
		}
		if c.open != (err == nil) || (!c.open && fsm.CodeOf(err) != fsm.Denied) {
			t.Errorf("%s: got %v, want open: %v", name, err, c.open)
		}
	}
}

// A server changes its answer without a restart, so its connections stay open.
func TestConnectionsFollowTheLoginCheck(t *testing.T) {
	t.Parallel()

	var status atomic.Int64
	status.Store(http.StatusUnauthorized)
	answer := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) })
	api, data := httptest.NewTLSServer(answer), httptest.NewServer(answer)
	t.Cleanup(api.Close)
	t.Cleanup(data.Close)

	f, access := forward.NewForwarder("m1", nil), fsm.ServerAccess{ID: "v1", Address: api.URL}
	open := func(to *httptest.Server) (isOpen func() bool) {
		conn, err := f.Dial(t.Context(), access, to.Listener.Addr().String())
		if err != nil {
			return func() bool { return false }
		}
		t.Cleanup(func() { conn.Close() })

		return func() bool {
			_, err := conn.Write(nil)
			return !errors.Is(err, net.ErrClosed)
		}
	}

	toAPI, toData := open(api), open(data)
	for _, unclear := range []int64{302, 404, 500, 503} {
		status.Store(unclear)
		if open(api)() || !toAPI() {
			t.Errorf("status %d: want no new connection, and the old one kept", unclear)
		}
	}

	status.Store(http.StatusOK)
	check, err := f.AskWithoutLogin(t.Context(), access)
	if !check.Served() || toAPI() {
		t.Errorf("got %+v and %v, want the connection to the API closed", check, err)
	}
	if !toData() || !open(data)() {
		t.Error("the data port is closed")
	}
}
