package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// The use of a session is recorded every few minutes, but not in the audit trail.
func TestSessionUseIsRecorded(t *testing.T) {
	env := fsmtest.Populated(t)
	session := func() *fsm.Token {
		s, _ := env.View().Tokens.Get("ses")
		return s
	}

	events := env.View().Events.Len()
	env.MustApply("system:session", &command.TouchSession{ID: "ses"})
	s := session()
	if s.SeenAt != 0 || s.LastUse() != s.CreatedAt {
		t.Errorf("seen at once: %+v", s)
	}

	env.Now = env.Now.Add(fsm.SessionTouchInterval)
	env.MustApply("system:session", &command.TouchSession{ID: "ses"})
	seen := env.Now
	env.MustApply("system:session", &command.TouchSession{ID: "ses"})

	s = session()
	if s.SeenAt != seen || s.LastUse() != seen {
		t.Errorf("the last use is %v, not %v", s.SeenAt, seen)
	}
	if n := env.View().Events.Len(); n != events {
		t.Errorf("%d new rows in the audit trail", n-events)
	}

	fsmtest.CheckInvariants(env)
}
