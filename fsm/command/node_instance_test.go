package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// claims simulates the processes of one node.
type claims struct {
	*fsmtest.Env
	t *testing.T
}

// ask sends the claim of a process, as a manager handles it, and returns the code of the
// answer.
func (l claims) ask(c fsm.ClaimNode) fsm.Code {
	l.t.Helper()
	c.ID, c.Place = "b1", "host of "+c.Instance
	l.Now = l.Now.Add(time.Second)
	n, _ := l.View().Nodes.Get("b1")
	if command.ClaimChangesState(n, &c, l.Now) {
		l.MustApply("node:b1", &c)
		n, _ = l.View().Nodes.Get("b1")
	}

	return fsm.CodeOf(n.CheckInstance(c.Instance))
}

// both makes two processes ask in turn for some time, and returns their last answers.
func (l claims) both(a, b fsm.ClaimNode, d time.Duration) (first, second fsm.Code) {
	l.t.Helper()
	for end := l.Now.Add(d); l.Now < end; {
		first, second = l.ask(a), l.ask(b)
	}
	return first, second
}

// alone makes one process ask for some time, and returns the last answer.
func (l claims) alone(c fsm.ClaimNode, d time.Duration) (code fsm.Code) {
	l.t.Helper()
	for end := l.Now.Add(d); l.Now < end; l.Now = l.Now.Add(3 * time.Second) {
		code = l.ask(c)
	}
	return code
}

func (l claims) mark(from, to fsm.NodeStatus) {
	l.MustApply("plan:members", &command.MarkNode{
		ID:       "b1",
		From:     from,
		To:       to,
		LastSeen: l.Now,
	})
}

func (l claims) beside() []fsm.InstanceCopy {
	n, _ := l.View().Nodes.Get("b1")
	return n.RefusedCopies(l.Now)
}

func newClaims(t *testing.T) claims {
	env := fsmtest.Populated(t)
	return claims{env, t}
}

var (
	original = fsm.ClaimNode{Instance: "i1"}
	clone    = fsm.ClaimNode{Instance: "c1", Before: "i1"} // its directory is a copy of the original's
)

func TestCopiedDirectoryIsRefused(t *testing.T) {
	l := newClaims(t)
	if code := l.ask(original); code != "" {
		t.Fatalf("the first: got %s, want none", code)
	}
	if code := l.ask(clone); code != fsm.Unavailable {
		t.Errorf("the second is answered %q before it is known whether the first has ended", code)
	}

	first, second := l.both(original, clone, time.Minute)
	if first != "" || second != fsm.Denied {
		t.Errorf("the first is answered %q, the second %q", first, second)
	}
	all := l.beside()
	if len(all) != 1 || all[0].Location != "host of c1" {
		t.Errorf("told are %+v", all)
	}

	again := fsm.ClaimNode{Instance: "c2", Before: "c1", Ended: true}
	first, second = l.both(original, again, time.Minute)
	if first != "" || second != fsm.Denied {
		t.Errorf("started again, the copy is answered %q, the first %q", second, first)
	}

	// The first process restarts and is away for some minutes, while the copy keeps asking.
	l.mark(fsm.Online, fsm.Offline)
	if code := l.alone(again, 5*time.Minute); code != fsm.Denied {
		t.Errorf("while the first starts, the copy is answered %q", code)
	}

	next := fsm.ClaimNode{Instance: "i2", Before: "i1"}
	l.ask(next)
	index := l.View().Index
	l.both(next, again, 20*time.Second) // a node whose row changes is marked as online later

	if n := l.View().Index - index; n > 2 {
		t.Errorf("%d entries while the node comes back", n)
	}

	l.mark(fsm.Offline, fsm.Online)
	first, second = l.both(next, again, time.Minute)
	if first != "" || second != fsm.Denied {
		t.Errorf("after its start the first is answered %q, the copy %q", first, second)
	}

	index = l.View().Index
	l.both(next, again, time.Minute)
	if n := l.View().Index - index; n > 2 {
		t.Errorf("%d entries a minute for a copy that keeps asking", n)
	}

	l.Now = l.Now.Add(time.Hour) // the copied directory was emptied
	l.ask(next)
	if all := l.beside(); len(all) > 0 {
		t.Errorf("a copy that is gone is told of: got %+v, want none", all)
	}
}

func TestNodeContinuesAfterRestart(t *testing.T) {
	for name, c := range map[string]struct {
		next   fsm.ClaimNode
		status fsm.NodeStatus
		within time.Duration // until it is accepted
	}{
		"killed, same host":     {fsm.ClaimNode{Instance: "i2", Before: "i1", Ended: true}, fsm.Online, 0},
		"power cut":             {fsm.ClaimNode{Instance: "i2", Before: "i1"}, fsm.Online, 20 * time.Second},
		"away for long":         {fsm.ClaimNode{Instance: "i2", Before: "i1"}, fsm.Offline, 0},
		"said goodbye":          {fsm.ClaimNode{Instance: "i2", Before: "i1"}, fsm.Left, 0},
		"put back from image":   {fsm.ClaimNode{Instance: "i2", Before: "i0"}, fsm.Left, 0},
		"image, and power cut":  {fsm.ClaimNode{Instance: "i2", Before: "i0"}, fsm.Online, 20 * time.Second},
		"another address":       {fsm.ClaimNode{Instance: "i1", Place: "elsewhere"}, fsm.Online, 0},
		"the same after outage": {fsm.ClaimNode{Instance: "i1"}, fsm.Offline, 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := newClaims(t)
			l.ask(original)
			l.Now = l.Now.Add(time.Minute)
			if c.status != fsm.Online {
				l.mark(fsm.Online, c.status)
			}
			if code := l.alone(c.next, c.within+time.Second); code != "" {
				t.Errorf("answered %q after %v", code, c.within)
			}
			if all := l.beside(); len(all) > 0 {
				t.Errorf("told as a copy: got %+v, want none", all)
			}
		})
	}
}

// When the copy starts first, the original is refused, and continues by itself once the
// copy is gone.
func TestCopyThatStartsFirst(t *testing.T) {
	l := newClaims(t)
	l.ask(original)
	l.Now = l.Now.Add(time.Minute)
	l.mark(fsm.Online, fsm.Left)

	if code := l.ask(clone); code != "" {
		t.Fatalf("the copy: got %s, want none", code)
	}

	l.mark(fsm.Left, fsm.Online)
	next := fsm.ClaimNode{Instance: "i2", Before: "i1"}
	first, second := l.both(clone, next, time.Minute)
	if first != "" || second != fsm.Denied {
		t.Errorf("the copy is answered %q, the original %q", first, second)
	}

	l.mark(fsm.Online, fsm.Left) // somebody has stopped it
	if code := l.alone(next, 11*time.Minute); code != "" {
		t.Errorf("without the copy the original is answered %q", code)
	}
}

func TestClaimHeader(t *testing.T) {
	c := fsm.ClaimNode{
		Instance: "i1",
		Before:   "i0",
		Ended:    true,
		Place:    "Büro \"1\"\n(10.0.0.1, /var/lib/bcm)",
	}

	got := command.ReadClaim("b1", c.Header())
	switch {
	case got.Instance != c.Instance:
		t.Errorf("got.Instance = %q, want %q", got.Instance, c.Instance)
	case got.Before != c.Before:
		t.Errorf("got.Before = %q, want %q", got.Before, c.Before)
	case !got.Ended:
		t.Error("got.Ended = false, want true")
	case got.Place != c.Place:
		t.Errorf("got.Place = %q, want %q", got.Place, c.Place)
	case got.ID != "b1":
		t.Errorf("got.ID = %q, want b1", got.ID)
	}

	for _, text := range []string{"", "nonsense", `{"id":7}`} {
		if got := command.ReadClaim("b1", text); got.Instance != "" {
			t.Errorf("%q is read as %+v", text, got)
		}
	}

	if got := command.ReadClaim("b1", `{"id":"i1","newer":true}`); got.Instance != "i1" {
		t.Errorf("a newer program is not understood: got %+v, want Instance i1", got)
	}
}
