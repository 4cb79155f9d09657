package fsmtest

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"bcm/fsm"
)

// CheckCoherent checks what must hold for every state: its indexes, sums and search texts
// match its rows, its audit chain is intact, and another replica with the same log is
// equal.
func CheckCoherent(env *Env) {
	env.T.Helper()
	v, was := env.View(), env.begun.List()
	for i, t := range v.List() {
		if t.Same(was[i]) {
			continue
		}
		if err := t.Verify(); err != nil {
			env.T.Error(err)
		}
	}

	n, broken := v.VerifyChain()
	if broken != "" || n != v.Events.Len() {
		env.T.Errorf("audit chain: %d of %d rows, broken at %q", n, v.Events.Len(), broken)
	}
	if a, b := v.Digest(), env.Replay().Now().Digest(); a != b {
		env.T.Errorf("two replicas with the same log: %s and %s", a, b)
	}
}

// CheckInvariants checks that a state is coherent, and that a snapshot contains all of it.
func CheckInvariants(env *Env) {
	env.T.Helper()
	CheckCoherent(env)
	v := env.View()
	var first, second bytes.Buffer
	if err := v.WriteSnapshot(&first); err != nil {
		env.T.Fatal(err)
	}

	again, err := fsm.ReadSnapshot(bytes.NewReader(first.Bytes()))
	if err != nil {
		env.T.Fatal(err)
	}
	if err := again.WriteSnapshot(&second); err != nil {
		env.T.Fatal(err)
	}
	if !bytes.Equal(first.Bytes(), second.Bytes()) || again.Digest() != v.Digest() {
		env.T.Error("a snapshot of a restored snapshot differs")
	}
	if err := errors.Join(again.Backups.Verify(), again.Nodes.Verify()); err != nil {
		env.T.Error(err)
	}
}

// CheckDifference checks that each line of a [Difference] begins as wanted.
func CheckDifference(t *testing.T, got, want []string) {
	t.Helper()
	same := len(got) == len(want)
	for i := 0; same && i < len(want); i++ {
		same = strings.HasPrefix(got[i], want[i])
	}

	if !same {
		t.Errorf("changed\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}
