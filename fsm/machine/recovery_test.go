package machine_test

import (
	"bytes"
	"io"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func TestRecover(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Join("m2", fsm.RoleManager)
	cert := &fsm.Certificate{ID: "fresh", Key: []byte("another key"), NotAfter: env.Now.Add(1 << 50)}
	old, _ := env.View().Nodes.Get("m1")
	was := old.Certificate
	before := env.View()

	v, err := env.State.Recover(machine.Recovery{Manager: "m1", Certificate: cert, At: env.Now})
	if err != nil {
		t.Fatal(err)
	}
	_, ok := v.Nodes.Get("m2")
	if ok || v.Nodes.Count("role", fsm.RoleManager) != 1 {
		t.Error("a lost manager is still there")
	}

	err = v.CheckNodeCertificate("m1", was)
	if was != "" && fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("the old certificate is still accepted: %v", err)
	}
	if err := v.CheckNodeCertificate("m1", "fresh"); err != nil {
		t.Error(err)
	}

	switch {
	case v.Index <= before.Index:
		t.Errorf("v.Index = %v, want more than %v", v.Index, before.Index)
	case v.Epoch() <= before.Epoch():
		t.Errorf("v.Epoch() = %v, want more than %v", v.Epoch(), before.Epoch())
	case v.Generation() != v.Epoch():
		t.Errorf("v.Generation() = %v, want %v", v.Generation(), v.Epoch())
	}

	e := v.Events.Last()
	if e.Action != fsm.RecoveryAction || e.Object.ID != "m2" {
		t.Errorf("the audit trail ends with %+v", e)
	}
	if _, broken := v.VerifyChain(); broken != "" {
		t.Errorf("the audit trail is broken at %s", broken)
	}

	_, err = machine.New(hclog.NewNullLogger()).Recover(machine.Recovery{Manager: "m1"})
	if fsm.CodeOf(err) != fsm.NotFound {
		t.Errorf("an empty state: got %v, want the code %q", err, fsm.NotFound)
	}
}

// A snapshot may be recovered more than once. Nodes that followed the first cluster must
// see the orders of the second one as newer.
func TestRecoverTwiceFromOneSnapshot(t *testing.T) {
	env := fsmtest.Populated(t)
	var saved bytes.Buffer
	if err := env.View().WriteSnapshot(&saved); err != nil {
		t.Fatal(err)
	}

	var before fsm.Fence
	for _, later := range []time.Duration{time.Second, 2 * time.Second, time.Hour, 24 * 365 * time.Hour} {
		state := machine.New(hclog.NewNullLogger())
		if err := state.Restore(io.NopCloser(bytes.NewReader(saved.Bytes()))); err != nil {
			t.Fatal(err)
		}
		v, err := state.Recover(machine.Recovery{Manager: "m1", At: env.Now.Add(later)})
		if err != nil {
			t.Fatal(err)
		}

		switch {
		case v.Epoch() <= before.Epoch:
			t.Errorf("%s later: v.Epoch() = %v, want more than %v", later, v.Epoch(), before.Epoch)
		case v.Index <= before.Index+1000:
			t.Errorf("%s later: v.Index = %v, want more than %v", later, v.Index, before.Index+1000)
		case v.Index >= 1<<53:
			t.Errorf("%s later: v.Index = %v, want less than %v", later, v.Index, 1<<53)
		}

		before = fsm.Fence{Epoch: v.Epoch(), Index: v.Index}
	}
}
