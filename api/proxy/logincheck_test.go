package proxy

import (
	"net/http"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

func TestLoginChecksAreReported(t *testing.T) {
	env, _ := newTestEnv(t, nil)
	env.proxy.Name = env.State.Now().NodeName("m1")
	env.update(t, &command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 1}, {Listen: 2, To: 11000}}})
	env.servers.WithoutLogin.Store(http.StatusOK)

	v := env.State.Now()
	s, _ := v.Servers.Get("v1")
	if _, pending := env.proxy.LoginChecks(v, s); !pending {
		t.Error("no check is pending before the first one")
	}

	(&listeners{Proxy: env.proxy, log: env.proxy.Log}).checkLogin(t.Context(), "v1")
	checks, pending := env.proxy.LoginChecks(v, s)
	for _, w := range Routes(v, s, checks) {
		open := len(w.Closed) == 0
		if pending || open != (w.Way == KindData) {
			t.Errorf("got %+v and pending %v, want only the data port open", w, pending)
		}
	}

	moved := *s
	moved.Via = "another"
	checks, pending = env.proxy.LoginChecks(v, &moved)
	if !pending || len(checks) > 0 {
		t.Errorf("the result %v counts for another route", checks)
	}

	self := func() *fsm.Node {
		n, _ := env.State.Now().Nodes.Get("m1")
		return n
	}

	p, _ := env.open(t, 1)
	p.becomes(t, "the closed port is reported", func() bool { return len(self().FailedEntrances) == 1 })
	p.becomes(t, "the result is reported", func() bool { return self().LoginChecks["v1"].Served() })
	env.servers.WithoutLogin.Store(http.StatusUnauthorized)
	p.becomes(t, "the cure is reported", func() bool { return self().LoginChecks["v1"].Passed() })
	env.update(t, &command.UpdateServer{PassThrough: new(false)})
	p.becomes(t, "the result is dropped", func() bool { return len(self().LoginChecks) == 0 })
}

func TestGroupAccountsNeedAServerThatDemandsALogin(t *testing.T) {
	env, _ := newTestEnv(t, func(http.ResponseWriter, *http.Request) {})
	env.servers.WithoutLogin.Store(http.StatusOK)
	if rec := env.ask(t, "GET", paths[1]+"/x", ""); rec.Code != http.StatusOK {
		t.Errorf("an administrator got %d %s", rec.Code, rec.Body)
	}

	q := &Request{
		Proxy:       env.proxy,
		r:           new(http.Request),
		destination: &destination{node: new(fsm.Node)},
		account:     &fsm.GroupAccount{Group: fsm.Operators},
	}
	if err := q.Send(nil); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("an operator got %v, want a refusal", err)
	}
}
