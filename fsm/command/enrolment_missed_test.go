package command_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func wantAwaited(t *testing.T, v *fsm.View, want ...string) {
	t.Helper()
	var got []string
	for token := range v.Tokens.All() {
		if name := v.AwaitedMachine(token); name != "" {
			got = append(got, name)
		}
	}

	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("the grid waits for %q, want %q", got, want)
	}
}

func wantRefusedJoin(t *testing.T, env *fsmtest.Env, name string) {
	t.Helper()
	_, err := env.Try("system:join", env.Joining("other", "jt-"+name, name, fsm.RoleClient))
	if fsm.CodeOf(err) != fsm.Unauthorized {
		t.Errorf("a join with the token of %s: got %v, want a refusal", name, err)
	}
}

func TestRestoreAwaitsTheMachinesThatItLoses(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Enrol("early", "")
	env.MustApply("user:adm", &command.UpdateClient{ID: "c-early", Name: new("renamed")},
		fsmtest.Enrolling("between", ""), fsmtest.Enrolling("unwanted", ""))
	pieces, sum := fsmtest.SnapshotPieces(t, env.View(), 1<<20)

	env.MustApply("system:join", env.Joining("between", "jt-between", "between", fsm.RoleClient))
	env.Enrol("late", "")
	added := (*command.CreateClient)(fsmtest.Enrolling("added", "").Enrolment.New)
	env.MustApply("user:adm", added, fsmtest.Enrolling("added", added.ID))
	env.MustApply("user:adm", fsmtest.Enrolling("open", ""), &command.RevokeToken{ID: "jt-unwanted"})

	for _, upload := range []string{"first", "second"} {
		env.Stage(upload, pieces)
		env.MustApply("system:restore", &command.ReplaceState{Upload: upload, Sum: sum})

		lost := []string{"added", "between", "late", "open"}
		wantAwaited(t, env.View(), lost...)
		for _, name := range lost {
			wantRefusedJoin(t, env, name)
		}
	}
}

func TestJoinRevokesSpareTokens(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:adm", fsmtest.Enrolling("spare", "c2"))
	env.Enrol("db-1", "c2")
	env.MustApply("user:root", &command.RemoveNode{ID: "db-1", Force: true})

	wantAwaited(t, env.View())
	wantRefusedJoin(t, env, "spare")
}

func TestMachineIsAwaitedAfterItsAuthorLeaves(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:adm", fsmtest.Enrolling("mail", ""))
	author, _ := env.View().Users.Named("adm")
	env.MustApply("user:root", &command.RemoveUser{ID: author.ID})

	wantAwaited(t, env.View(), "mail")
	wantRefusedJoin(t, env, "mail")
}
