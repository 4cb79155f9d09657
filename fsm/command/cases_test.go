package machine

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"bcm/fsm"
)

// checkCoherent checks what must hold for every state: its indexes, sums and search texts
// match its rows, its audit chain is intact, and another replica with the same log is
// equal.
func checkCoherent(l *testEnv) {
	l.t.Helper()
	v, was := l.view(), l.begun.List()
	for i, t := range v.List() {
		if t.Same(was[i]) {
			continue
		}
		if err := t.Verify(); err != nil {
			l.t.Error(err)
		}
	}

	n, broken := v.VerifyChain()
	if broken != "" || n != v.Events.Len() {
		l.t.Errorf("audit chain: %d of %d rows, broken at %q", n, v.Events.Len(), broken)
	}
	if a, b := v.Digest(), l.replay().Now().Digest(); a != b {
		l.t.Errorf("two replicas with the same log: %s and %s", a, b)
	}
}

// checkInvariants checks that a state is coherent, and that a snapshot contains all of it.
func checkInvariants(l *testEnv) {
	l.t.Helper()
	checkCoherent(l)
	v := l.view()
	var first, second bytes.Buffer
	if err := v.WriteSnapshot(&first); err != nil {
		l.t.Fatal(err)
	}

	again, err := fsm.ReadSnapshot(bytes.NewReader(first.Bytes()))
	if err != nil {
		l.t.Fatal(err)
	}
	if err := again.WriteSnapshot(&second); err != nil {
		l.t.Fatal(err)
	}
	if !bytes.Equal(first.Bytes(), second.Bytes()) || again.Digest() != v.Digest() {
		l.t.Error("a snapshot of a restored snapshot differs")
	}
	if err := errors.Join(again.Backups.Verify(), again.Nodes.Verify()); err != nil {
		l.t.Error(err)
	}
}

// commandCase is a command for a populated state, with the expected result.
type commandCase struct {
	name string
	by   string
	cmd  fsm.Command
	code fsm.Code // of the refusal
	want []string // beginnings of the expected lines of the difference
}

func runCases(t *testing.T, cases []commandCase) {
	t.Helper()
	before := rows(populatedEnv(t).view())
	for _, c := range cases {
		t.Run(KindOf(c.cmd)+"/"+c.name, func(t *testing.T) {
			l := populatedEnv(t)
			result, err := l.try(c.by, c.cmd)
			if fsm.CodeOf(err) != c.code {
				t.Fatalf("refused with %q (%v), not %q", fsm.CodeOf(err), err, c.code)
			}

			checkDifference(t, difference(before, rows(l.view())), c.want)
			if err == nil && (result.Index != uint64(len(l.log)) || result.ID == "") {
				t.Errorf("result %+v", result)
			}

			checkEvent(t, l, c)
			if err != nil {
				checkCoherent(l) // nothing has changed, so a snapshot need not be checked
				return
			}

			checkInvariants(l)
		})
	}
}

func checkDifference(t *testing.T, got, want []string) {
	t.Helper()
	same := len(got) == len(want)
	for i := 0; same && i < len(want); i++ {
		same = strings.HasPrefix(got[i], want[i])
	}

	if !same {
		t.Errorf("changed\n\t%s\nnot\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

// nameless are commands that name no object. When they are refused, their audit row names
// none either.
var nameless = map[string]bool{"setting.change": true, "gossip.rotate": true, "clock.confirm": true}

// checkEvent checks the audit row. There is one for each command that succeeded, and for
// each that was refused to a user.
func checkEvent(t *testing.T, l *testEnv, c commandCase) {
	t.Helper()
	row := l.view().Events.Last()
	about := row != nil && row.Index == uint64(len(l.log))
	quiet := c.code == "" && kindsByName[KindOf(c.cmd)].Unaudited || c.code != "" && !strings.HasPrefix(c.by, "user:")
	switch {
	case about == quiet:
		t.Errorf("an audit row was written: %v", about)
	case about && (row.Action != KindOf(c.cmd) || row.By != c.by || row.Result != c.code):
		t.Errorf("audit row %+v", row)
	case about && c.code == "" && row.Object.ID == "",
		about &&
			c.code == fsm.Denied &&
			row.Object == fsm.ObjectRef{} &&
			kindsByName[row.Action].Right != "" &&
			!nameless[row.Action]:
		t.Error("the audit row names no object")
	}
}
