package proxy

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/apitest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/traffic"
)

func (env *testEnv) setMode(t *testing.T, mode fsm.NodeMode) {
	t.Helper()
	env.Must(t, "user:admin", &command.UpdateNode{ID: "m1", Mode: &mode})
}

func TestDrainKeepsOpenTransfersAndRefusesNewOnes(t *testing.T) {
	env, server := newTestEnv(t, apitest.Echo)
	env.update(t, &command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 18401}}})
	p, _ := env.open(t)
	p.becomes(t, "the port is open", func() bool { return p.at(18401) != "" })

	front, _ := env.serve(t)
	secure := server.Client().Transport.(*http.Transport).TLSClientConfig
	sockets := []*apitest.Socket{apitest.OpenSocket(t, p.at(18401), secure, "/", "")}
	for _, path := range paths {
		sockets = append(sockets, apitest.OpenSocket(t, front.Listener.Addr().String(), secure, path+"/", ""))
	}

	env.setMode(t, fsm.Draining)
	p.becomes(t, "the port is closed", func() bool { return p.at(18401) == "" })
	for _, path := range paths {
		got := refusal(t, env.ask(t, "GET", path+"/x", ""))
		if got.Status != 503 || !strings.Contains(got.Detail, "bcm node mode manager-1 active") {
			t.Errorf("%s: got %+v, want 503 with advice", path, got)
		}
	}

	if got := (traffic.Load{Groups: env.proxy.Traffic(env.State.Now()).Groups}); got.Count() != len(sockets) {
		t.Errorf("got %+v, want %d transfers", got, len(sockets))
	}

	env.setMode(t, fsm.Active)
	p.becomes(t, "the port is open again", func() bool { return p.at(18401) != "" })
	for _, s := range sockets {
		s.AssertEchoes(t, "still open")
	}
}

func TestSilentTransfersEnd(t *testing.T) {
	env, _ := newTestEnv(t, nil)
	begun := []string{KindData, KindPort, KindUser}
	for _, c := range []struct {
		mode    fsm.NodeMode
		silence time.Duration
		left    []string
	}{
		{fsm.Active, 59 * time.Minute, begun},
		{fsm.Active, 61 * time.Minute, []string{KindUser}},
		{fsm.Draining, 110 * time.Second, begun},
		{fsm.Draining, 130 * time.Second, []string{KindData}},
	} {
		env.setMode(t, c.mode)
		later := env.State.Now()
		env.setMode(t, fsm.Active)

		synctest.Test(t, func(t *testing.T) {
			env.proxy.transfers.isWatched = false // the timer has ended with the last bubble
			env.proxy.Cluster = changingCluster{env.Cluster, later, time.Now()}
			for _, way := range begun {
				ctx, open, err := env.proxy.beginTransfer(t.Context(), traffic.Route{Server: "v1", Way: way})
				if err != nil {
					t.Fatal(err)
				}

				context.AfterFunc(ctx, open.end)
				time.AfterFunc(time.Minute, open.moved)
			}

			time.Sleep(time.Minute + c.silence)

			var left []string
			for _, g := range env.proxy.Traffic(later).Groups {
				left = append(left, g.Way)
			}
			if !slices.Equal(left, c.left) {
				t.Errorf("%s, silent for %v: got %v, want %v", c.mode, c.silence, left, c.left)
			}
		})
	}
}

// changingCluster shows another state after a time.
type changingCluster struct {
	Cluster
	later *fsm.View
	after time.Time
}

func (c changingCluster) View(ctx context.Context, f fsm.Freshness) (*fsm.View, error) {
	if time.Now().After(c.after) {
		return c.later, nil
	}
	return c.Cluster.View(ctx, f)
}

// tunnelledServers connects like a manager without a route of its own.
type tunnelledServers struct {
	*apitest.Servers
	transport *http.Transport
}

func (s tunnelledServers) Plain(fsm.ServerAccess) http.RoundTripper { return s.transport }

type tunnelledConn struct{ net.Conn }

func (tunnelledConn) RemoteAddr() net.Addr { return traffic.TunnelAddr("m2") }

func TestDetoursCountForTheOtherManager(t *testing.T) {
	env, server := newTestEnv(t, apitest.Echo)

	transport := server.Client().Transport.(*http.Transport)
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return tunnelledConn{conn}, err
	}

	env.proxy.Servers = tunnelledServers{env.servers, transport}
	front, _ := env.serve(t)
	apitest.OpenSocket(t, front.Listener.Addr().String(), transport.TLSClientConfig.Clone(), paths[0]+"/", "")

	got := env.proxy.Traffic(env.State.Now()).Groups
	if len(got) != 1 || got[0].Tunnel != "m2" {
		t.Errorf("got %+v, want a transfer through m2", got)
	}
}
