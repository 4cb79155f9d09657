package proxy

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"syscall"
	"testing"

	"bcm/fsm/command"
)

func TestPending(t *testing.T) {
	p := newPending(4)
	in := make(map[string]context.Context)
	leave := make(map[string]func())
	for _, step := range []struct{ enters, from, dropped string }{
		{"a1", "a", ""}, {"b1", "b", ""}, {"b2", "b", ""}, {"c1", "c", ""}, {"d1", "d", "b1"},
		{"d2", "d", "d1"}, // its own network has the most now
		{"e1", "e", "a1"}, // all networks have one
	} {
		in[step.enters], leave[step.enters] = p.enter(t.Context(), step.from)
		for name, ctx := range in {
			if dropped := ctx.Err() != nil; dropped != (name == step.dropped) {
				t.Errorf("%s enters: %s is dropped: got %v, want %v",
					step.enters, name, dropped, (name == step.dropped))
			}
		}

		delete(in, step.dropped)
	}

	for name := range leave { // also of those that were dropped
		leave[name]()
	}

	if len(p.all) > 0 || len(p.counts) > 0 {
		t.Errorf("left behind: got %v %v, want no p.all and no p.counts", p.all, p.counts)
	}
}

func TestSilentConnectionsKeepNobodyOut(t *testing.T) {
	env, _ := newTestEnv(t, nil)
	env.update(t, &command.UpdateServer{SNI: new("sesam-1")})
	env.proxy.pending.capacity = 1
	silent, _ := env.proxy.pending.enter(t.Context(), "127.0.0.1")
	p, shared := env.open(t)

	conn, err := tls.Dial("tcp", shared, &tls.Config{
		InsecureSkipVerify: true,
		ServerName:         "sesam-1",
	}) //nolint:noctx,gosec // a test's
	if err != nil {
		t.Fatal(err)
	}

	conn.Close()
	if silent.Err() == nil {
		t.Error("the silent connection was not dropped")
	}

	p.end()
}

func TestDroppedConnectionsAreClosed(t *testing.T) {
	env, _ := newTestEnv(t, nil)
	env.proxy.pending.capacity = 0
	p, shared := env.open(t)
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", shared)
	if err == nil {
		defer conn.Close()
		_, err = conn.Read(make([]byte, 1))
	}
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v, want a reset", err)
	}

	p.end()
	env.counted(t, `connections_total{node="",result="refused",way="sni"}`)
}
