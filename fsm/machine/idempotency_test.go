package machine_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// request applies a command that belongs to a request.
func request(env *fsmtest.Env, by, id, sum string, cmd fsm.Command) (fsm.Result, error) {
	env.T.Helper()
	e, err := machine.NewEntry(fsm.WithRequest(context.Background(), id, []byte(sum)), by, cmd)
	if err != nil {
		env.T.Fatal(err)
	}

	return env.Apply(e)
}

// A repeated request has no further effect and gets the same answer, even if it was
// refused.
func TestRequestsHaveOneEffect(t *testing.T) {
	env := fsmtest.Populated(t)
	make9 := func(id string) fsm.Command { return &command.CreateUser{ID: id, Name: "ada"} }
	first, err := request(env, "user:root", "q1", "s", make9("u9"))
	if err != nil {
		t.Fatal(err)
	}

	events := env.View().Events.Len()
	second, err := request(env, "user:root", "q1", "s", make9("another"))
	switch {
	case err != nil:
		t.Errorf("asked again: got %v, want no error", err)
	case second != first:
		t.Errorf("asked again: second = %+v, want %+v", second, first)
	case env.View().Events.Len() != events:
		t.Errorf("asked again: Events.Len() = %v, want %v", env.View().Events.Len(), events)
	}
	if _, err := request(env, "user:root", "q1", "other", make9("another")); fsm.CodeOf(err) != fsm.Mismatch {
		t.Errorf("another request under the same id: got %v, want the code %q", err, fsm.Mismatch)
	}
	if _, err := request(env, "user:root2", "q1", "other", &command.CreateUser{ID: "u8", Name: "bob"}); err != nil {
		t.Errorf("the same id of another user: %v", err)
	}
	if _, err := request(env, "user:root", "q2", "s", make9("u7")); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a name that is taken: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("user:root", &command.RemoveUser{ID: "u9"})
	if _, err := request(env, "user:root", "q2", "s", make9("u7")); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the repetition of a refused request: got %v, want the code %q", err, fsm.Conflict)
	}

	fsmtest.CheckInvariants(env)
}

// A request that was refused because of a missing right can be repeated, because the user
// may have got the right since.
func TestDeniedRequestsCanBeRepeated(t *testing.T) {
	env := fsmtest.Populated(t)
	cmd := &command.CreateSchedule{ID: "s9", Name: "new", Cron: "@daily"}
	if _, err := request(env, "user:bu", "q", "s", cmd); fsm.CodeOf(err) != fsm.Denied {
		t.Fatal(err)
	}

	env.MustApply("user:root", &command.UpdateUser{ID: "u-bu", Groups: &[]string{fsm.Operators}})
	if _, err := request(env, "user:bu", "q", "s", cmd); err != nil {
		t.Error(err)
	}
}

// Answers are dropped after a day, the oldest first, and not earlier.
func TestOldAnswersAreDropped(t *testing.T) {
	env := fsmtest.Populated(t)
	ask := func(i int) error {
		_, err := request(env, "user:op", fmt.Sprint("q", i), "s", &command.CreateSchedule{
			ID:   fmt.Sprint("s", i),
			Name: fmt.Sprint("s", i),
			Cron: "@daily",
		})

		return err
	}

	for i := range 40 {
		if err := ask(i); err != nil {
			t.Fatal(err)
		}
	}

	env.Now = env.Now.Add(machine.KeepAnswersFor - time.Minute)
	if ask(40) != nil || env.View().Requests.Len() != 41 {
		t.Errorf("%d answers are stored within a day", env.View().Requests.Len())
	}

	env.Now = env.Now.Add(time.Hour)
	for i := 41; i < 45; i++ {
		if err := ask(i); err != nil {
			t.Fatal(err)
		}
	}

	if n := env.View().Requests.Len(); n != 5 {
		t.Errorf("%d answers are stored after a day", n)
	}

	fsmtest.CheckInvariants(env)
}

// The number of stored answers is limited. The oldest ones are dropped first.
func TestAnswersAreBounded(t *testing.T) {
	env := fsmtest.Populated(t)
	tx := env.State.Begin(0, 0, env.Now, "")
	for i := range 50 {
		tx.Requests.Set(&fsm.StoredAnswer{
			Meta: table.Meta{ID: fmt.Sprintf("user:x/%06d", 49-i), Index: uint64(i) + 1, CreatedAt: env.Now},
		})
	}

	for _, most := range []int{50, 47} {
		machine.DropOldAnswers(tx, most)
		if n := tx.Requests.Len(); n != most {
			t.Errorf("%d answers are stored, not %d", n, most)
		}
	}

	if last := tx.Requests.Last(); last.ID != "user:x/000046" {
		t.Errorf("the oldest stored answer is %s", last.ID)
	}
}

// The audit trail has all rows in order, and reveals when one was changed or removed.
func TestAuditTrail(t *testing.T) {
	env := fsmtest.Populated(t)
	for _, cmd := range []fsm.Command{
		&command.UpdateUser{ID: "u-op", Enabled: new(false)},
		&command.RemoveUser{ID: "nobody"},
	} {
		_, _ = env.Try("user:root", cmd)
	}

	var lines []string
	for e := range env.View().Events.All() {
		lines = append(lines, fmt.Sprint(e.By, " ", e.Action, " ", e.Object.Noun, "/", e.Object.Name,
			" ", e.Result, " ", e.Detail))
	}

	tail := strings.Join(lines[len(lines)-2:], "\n")
	want := "user:root user.update users/op  enabled: true → false; disabled\n" +
		"user:root user.remove users/ not_found no user \"nobody\""
	if tail != want {
		t.Errorf("the trail ends with\n%s", tail)
	}

	v := env.View()
	verify := func(change func(table.Table[fsm.Event])) string {
		all := v.Events.Fork().(table.Table[fsm.Event])
		change(all)
		_, broken := (&fsm.View{Tables: &fsm.Tables{Events: all}}).VerifyChain()
		return broken
	}

	trails := make(map[fsm.Trail][]*fsm.Event)
	for e := range v.Events.All() {
		trails[e.Trail] = append(trails[e.Trail], e)
	}

	for e := range v.Events.All() {
		trail := trails[e.Trail]
		if e == trail[0] { // the oldest row of each chain is trusted
			continue
		}

		forged := *e
		forged.By = "user:eve"
		if verify(func(t table.Table[fsm.Event]) { t.Set(&forged) }) != e.ID {
			t.Errorf("the chain is valid although row %s was changed", e.ID)
		}
		if e != trail[len(trail)-1] && verify(func(t table.Table[fsm.Event]) { t.Delete(e.ID) }) == "" {
			t.Errorf("the chain is valid although row %s was removed", e.ID)
		}
	}
}
