package machine_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// writeGridEvents makes a plan write n rows to the audit trail.
func writeGridEvents(env *fsmtest.Env, n int) {
	env.T.Helper()
	for i := 0; i < n; {
		var batch []fsm.Entry
		for ; i < n && len(batch) < 1000; i++ {
			e, err := machine.NewEntry(env.T.Context(), "plan:mark", &command.MarkNode{
				ID:       "b2",
				From:     fsm.Online,
				To:       fsm.Online,
				LastSeen: table.Time(i + 1),
			})
			if err != nil {
				env.T.Fatal(err)
			}

			env.Now = env.Now.Add(time.Millisecond)
			e.At = env.Now
			batch = append(batch, e)
		}

		if _, err := env.State.Replay(env.View().Index+1, batch...); err != nil {
			env.T.Fatal(err)
		}
	}
}

// Actions of nodes and plans don't push those of people out of the audit trail, and each of its
// two parts can be verified.
func TestTrailKeepsActionsOfPeople(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:adm", &command.CreateClient{
		ID:         "mine",
		Name:       "mine",
		Repository: fsm.NewRepository{ID: "r-mine", Password: []byte("x")},
	})

	writeGridEvents(env, fsm.MaxGridEvents+5000)
	env.MustApply("user:adm", &command.RemoveClient{ID: "mine"})
	v := env.View()
	var found []string
	for e := range v.Events.By("object", "mine") {
		found = append(found, e.Action)
	}

	if fmt.Sprint(found) != "[client.create client.remove]" {
		t.Errorf("the trail has %v of the client", found)
	}
	n := v.CountEvents(fsm.GridTrail)
	if n < fsm.MaxGridEvents || n > fsm.MaxGridEvents+fsm.TrimTrailEvery*1000 {
		t.Errorf("%d rows of nodes and plans", n)
	}
	if _, broken := v.VerifyChain(); broken != "" {
		t.Errorf("the trail is broken at %s", broken)
	}

	people, grid := v.AuditReach()
	switch {
	case people.Full:
		t.Error("people.Full = true, want false")
	case !grid.Full:
		t.Error("grid.Full = false, want true")
	case people.Since >= grid.Since:
		t.Errorf("people.Since = %v, want less than %v", people.Since, grid.Since)
	case people.Index != 0:
		t.Errorf("people.Index = %v, want 0", people.Index)
	case grid.Index == 0:
		t.Error("grid.Index is 0, want a value")
	}
}

// A missing or changed row in the middle of a part is found.
func TestTrailFindsMissingRows(t *testing.T) {
	env := fsmtest.Populated(t)

	for i := range 3 {
		env.MustApply("user:adm", &command.CreateClient{
			ID:         fmt.Sprint("n", i),
			Name:       fmt.Sprint("n", i),
			Repository: fsm.NewRepository{ID: fmt.Sprint("r-n", i), Password: []byte("x")},
		})

		writeGridEvents(env, 2)
	}

	for id := range map[string]bool{"n1": true} {
		f := fsmtest.Fork(env.View())
		for e := range env.View().Events.By("object", id) {
			f.Begin(0, 0, 0, "").Events.Delete(e.ID)
		}

		f.Publish(env.View().Index+1, 0, env.Now)
		if _, broken := f.Now().VerifyChain(); broken == "" {
			t.Errorf("the chain is valid although the row about %s is missing", id)
		}
	}
}

// Actions of people are deleted when they are older than the settings say.
func TestTrailDropsOldRows(t *testing.T) {
	env := fsmtest.Populated(t)
	keep := 30 * fsm.Day

	if _, err := env.Try("user:root", &command.ChangeSettings{Audit: new(time.Hour)}); fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("accepted a limit of one hour: got %v, want the code %q", err, fsm.Invalid)
	}

	env.MustApply("user:root", &command.ChangeSettings{Audit: &keep})
	env.MustApply("user:adm", &command.CreateClient{
		ID:         "old",
		Name:       "old",
		Repository: fsm.NewRepository{ID: "r-old", Password: []byte("x")},
	})

	env.Now = env.Now.Add(31 * fsm.Day)
	for i := range 2 * fsm.TrimTrailEvery {
		env.MustApply("user:adm", &command.UpdateClient{ID: "old", Address: new(fmt.Sprint("a", i))})
	}

	for e := range env.View().Events.By("object", "old") {
		if e.Action == "client.create" {
			t.Error("a row from 31 days ago still exists")
		}
	}

	if _, broken := env.View().VerifyChain(); broken != "" {
		t.Errorf("the trail is broken at %s", broken)
	}
}
