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
func CheckCoherent(l *Env) {
	l.T.Helper()
	v, was := l.View(), l.begun.List()
	for i, t := range v.List() {
		if t.Same(was[i]) {
			continue
		}
		if err := t.Verify(); err != nil {
			l.T.Error(err)
		}
	}

	n, broken := v.VerifyChain()
	if broken != "" || n != v.Events.Len() {
		l.T.Errorf("audit chain: %d of %d rows, broken at %q", n, v.Events.Len(), broken)
	}
	if a, b := v.Digest(), l.Replay().Now().Digest(); a != b {
		l.T.Errorf("two replicas with the same log: %s and %s", a, b)
	}
}

// CheckInvariants checks that a state is coherent, and that a snapshot contains all of it.
func CheckInvariants(l *Env) {
	l.T.Helper()
	CheckCoherent(l)
	v := l.View()
	var first, second bytes.Buffer
	if err := v.WriteSnapshot(&first); err != nil {
		l.T.Fatal(err)
	}

	again, err := fsm.ReadSnapshot(bytes.NewReader(first.Bytes()))
	if err != nil {
		l.T.Fatal(err)
	}
	if err := again.WriteSnapshot(&second); err != nil {
		l.T.Fatal(err)
	}
	if !bytes.Equal(first.Bytes(), second.Bytes()) || again.Digest() != v.Digest() {
		l.T.Error("a snapshot of a restored snapshot differs")
	}
	if err := errors.Join(again.Backups.Verify(), again.Nodes.Verify()); err != nil {
		l.T.Error(err)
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
