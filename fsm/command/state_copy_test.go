package command_test

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func TestStateCopies(t *testing.T) {
	env := fsmtest.Populated(t)
	s := env.View().StateCopies()
	_, due := s.CopyDueAt()
	switch {
	case due:
		t.Fatal("before a passphrase was set: due = true, want false")
	case s.Every != time.Hour:
		t.Fatalf("before a passphrase was set: s.Every = %v, want %v", s.Every, time.Hour)
	case s.RehearseEvery != 7*fsm.Day:
		t.Fatalf("before a passphrase was set: s.RehearseEvery = %v, want %v", s.RehearseEvery, 7*fsm.Day)
	}
	if _, err := env.Try("user:root", &command.ChangeStateCopies{Copy: true}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a copy without a passphrase: got %v, want the code %q", err, fsm.Conflict)
	}

	_, err := env.Try("user:adm", &command.ChangeStateCopies{Key: fsmtest.StateKey("k1")})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("by an administrator: got %v, want the code %q", err, fsm.Denied)
	}
	if len(grantsIn(env.View(), fsm.StateNamespace)) != 0 {
		t.Error("managers may write to storages before there are copies")
	}

	env.MustApply("user:root", &command.ChangeStateCopies{Key: fsmtest.StateKey("k1")})
	g := grantsIn(env.View(), fsm.StateNamespace)
	switch {
	case len(g) != 1:
		t.Errorf("grants: g = %+v, want a length of 1", g)
	case g[0].Peer != "m1":
		t.Errorf("grants: g[0].Peer = %q, want m1", g[0].Peer)
	case len(g[0].May) != 3:
		t.Errorf("grants: g[0].May = %q, want a length of 3", g[0].May)
	}

	s = env.View().StateCopies()
	at, due := s.CopyDueAt()
	if !due || at > env.Now {
		t.Errorf("the first copy is due at %v", at)
	}
	if _, due := s.RehearsalDueAt(); due {
		t.Error("a rehearsal is due before there is a copy")
	}
	if at, _ := s.CopyLateAt(); at != s.Key.Since.Add(3*time.Hour) {
		t.Errorf("the first copy is late at %v", at)
	}

	env.MustApply("system:state", &command.RecordStateCopy{
		Recipient: "k1",
		Copy:      &fsm.StateCopy{Name: "c1", Index: 7, Storages: []string{"s1"}},
	})

	s = env.View().StateCopies()
	at, _ = s.CopyDueAt()
	if at != env.Now.Add(time.Hour) || s.Copy.At != env.Now {
		t.Errorf("the next copy is due at %v", at)
	}

	at, due = s.RehearsalDueAt()
	if !due || at > env.Now {
		t.Errorf("the first rehearsal is due at %v", at)
	}

	env.MustApply("system:state", &command.RecordRehearsal{
		Recipient: "k1",
		Rehearsal: fsm.StateRehearsal{Copy: "c1", Error: strings.Repeat("x", 2*fsm.MaxMessage)},
	})

	s = env.View().StateCopies()
	at, _ = s.RehearsalDueAt()
	switch {
	case at != env.Now.Add(10*time.Minute):
		t.Errorf("at = %v, want %v", at, env.Now.Add(10*time.Minute))
	case len(s.Rehearsal.Error) > fsm.MaxMessage:
		t.Errorf("len(s.Rehearsal.Error) = %v, want at most %v", len(s.Rehearsal.Error), fsm.MaxMessage)
	case s.Rehearsed != 0:
		t.Errorf("s.Rehearsed = %v, want 0", s.Rehearsed)
	}

	env.MustApply("system:state", &command.RecordRehearsal{Recipient: "k1", Rehearsal: fsm.StateRehearsal{Copy: "c1"}})
	s = env.View().StateCopies()
	at, _ = s.RehearsalDueAt()
	if at != env.Now.Add(7*fsm.Day) || s.Rehearsing != (fsm.StateCopyAttempts{}) {
		t.Errorf("after a success the next rehearsal is due at %v", at)
	}

	env.MustApply("user:root", &command.ChangeStateCopies{Copy: true, Rehearse: true})
	s = env.View().StateCopies()
	copyAt, _ := s.CopyDueAt()
	rehearsalAt, _ := s.RehearsalDueAt()
	if copyAt > env.Now || rehearsalAt > env.Now {
		t.Errorf("the requested copy and rehearsal are due at %v and %v", copyAt, rehearsalAt)
	}

	env.MustApply("user:root", &command.ChangeStateCopies{Key: fsmtest.StateKey("k2")})
	_, err = env.Try("system:state", &command.RecordStateCopy{Recipient: "k1", Copy: &fsm.StateCopy{Name: "c2"}})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a copy with a key that was replaced: got %v, want the code %q", err, fsm.Conflict)
	}

	s = env.View().StateCopies()
	if at, _ := s.CopyDueAt(); at > env.Now {
		t.Errorf("the first copy with a new passphrase is due at %v", at)
	}

	env.MustApply("user:root", &command.ChangeStateCopies{Off: true})
	s = env.View().StateCopies()
	_, due = s.CopyDueAt()
	if due || s.Copy.Name != "c1" {
		t.Errorf("switched off: %+v", s)
	}
}

func TestBadStateCopySettings(t *testing.T) {
	env := fsmtest.Populated(t)
	second := time.Second
	none := 0

	many := fsm.MaxStateCopies + 1
	for name, cmd := range map[string]command.ChangeStateCopies{
		"too often":      {Every: &second},
		"rehearsals":     {RehearseEvery: &second},
		"none kept":      {KeepLast: &none},
		"too many kept":  {KeepDaily: &many},
		"half a key":     {Key: &fsm.StateKey{Recipient: "k"}},
		"no key to copy": {Rehearse: true},
	} {
		_, err := env.Try("user:root", &cmd)
		if fsm.CodeOf(err) != fsm.Invalid && fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: %v", name, err)
		}
	}

	if _, err := env.Try("user:root", &command.SaveRecoveryKit{Index: 5}); err != nil {
		t.Error(err)
	}
	last := env.View().Events.Last()
	switch {
	case last.Action != "recovery.kit":
		t.Errorf("last.Action = %q, want recovery.kit", last.Action)
	case last.Object.ID != "cl":
		t.Errorf("last.Object.ID = %q, want cl", last.Object.ID)
	case last.Detail != "with the state of index 5":
		t.Errorf("last.Detail = %q, want %q", last.Detail, "with the state of index 5")
	}
}

// grantsIn returns the grants for a namespace on storage s1.
func grantsIn(v *fsm.View, ns string) (found []fsm.Grant) {
	s1, _ := v.Nodes.Get("s1")
	for _, g := range dispatch.Grants(v, s1) {
		if g.Namespace == ns {
			found = append(found, g)
		}
	}

	return found
}

func TestRotationMakesCopyDue(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:root", &command.ChangeStateCopies{Key: fsmtest.StateKey("k1")})

	wantDue := func(what string, want bool) {
		t.Helper()
		s := env.View().StateCopies()
		at, ok := s.CopyDueAt()
		if got := ok && at <= env.Now; got != want {
			t.Fatalf("%s: got due=%v, want %v", what, got, want)
		}
	}
	copied := func(index uint64) {
		env.MustApply("system:state", &command.RecordStateCopy{
			Recipient: env.View().StateCopies().Key.Recipient,
			Copy:      &fsm.StateCopy{Name: "copy", Index: index},
		})
	}

	for _, step := range []fsm.RotationStep{"rotate", "abort", "rotate", "switch", "abort", "switch", "finish"} {
		copied(env.View().Index)
		wantDue("after a copy", false)

		before, root := env.View().Index, fsm.Root{PEM: []byte("new"), Key: []byte("sealed")}
		env.MustApply("user:root", &command.RotateCA{Step: step, New: root, Force: true})
		wantDue(string(step), true)

		copied(before)
		wantDue("after a copy that began before the step", true)
	}
}
