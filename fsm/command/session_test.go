package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// The use of a session is recorded every few minutes, but not in the audit trail.
func TestSessionUseIsRecorded(t *testing.T) {
	l := fsmtest.Populated(t)
	session := func() *fsm.Token {
		s, _ := l.View().Tokens.Get("ses")
		return s
	}

	events := l.View().Events.Len()
	l.MustApply("system:session", &command.TouchSession{ID: "ses"})
	s := session()
	if s.SeenAt != 0 || s.LastUse() != s.CreatedAt {
		t.Errorf("seen at once: %+v", s)
	}

	l.Now = l.Now.Add(fsm.SessionTouchInterval)
	l.MustApply("system:session", &command.TouchSession{ID: "ses"})
	seen := l.Now
	l.MustApply("system:session", &command.TouchSession{ID: "ses"})

	s = session()
	if s.SeenAt != seen || s.LastUse() != seen {
		t.Errorf("the last use is %v, not %v", s.SeenAt, seen)
	}
	if n := l.View().Events.Len(); n != events {
		t.Errorf("%d new rows in the audit trail", n-events)
	}

	fsmtest.CheckInvariants(l)
}
