package plan_test

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
)

// newLargeGrid creates a grid with many clients, each with a task and one backup.
func newLargeGrid(t testing.TB, clients int) *testGrid {
	t.Helper()
	g := newEmptyGrid(t)
	g.node("b1", fsm.RoleBackupManager)
	g.node("s1", fsm.RoleStorage)
	g.node("s2", fsm.RoleStorage)
	g.do("user:admin", &command.CreateSchedule{ID: "nightly", Name: "nightly", Cron: "0 3 * * *"})

	for i := range clients {
		name := fmt.Sprintf("c%06d", i)
		g.client(name)
		g.task("t-"+name, name, func(c *command.CreateTask) { c.Schedule, c.Retention.Last = "nightly", 7 })
		g.do("plan:assign", &command.PutAssignment{Client: name, Managers: []string{"b1"}, Storages: []string{"s1"}})
		g.queue("b-"+name, "t-"+name)
		g.run("b-"+name, fsm.Succeeded)
	}

	return g
}

// restoredState returns a new state that is restored from a snapshot of a view.
func restoredState(t testing.TB, v *fsm.View) *machine.FSM {
	t.Helper()
	var out bytes.Buffer
	if err := v.WriteSnapshot(&out); err != nil {
		t.Fatal(err)
	}

	state := machine.New(hclog.NewNullLogger())
	if err := state.Restore(io.NopCloser(&out)); err != nil {
		t.Fatal(err)
	}

	return state
}

// Incremental plans notice when a snapshot resets the state, and when the clock is set back.
func TestIncrementalPlansDetectOlderState(t *testing.T) {
	g := newLargeGrid(t, 3)
	plans := plan.All()
	check := func(state *machine.FSM, now time.Time) {
		t.Helper()
		for name, afresh := range fullPlans {
			do, next := plans[name](state.Now(), now)
			want, then := afresh(state.Now(), now)
			if fmt.Sprint(describe(do)) != fmt.Sprint(describe(want)) || !next.Equal(then) {
				t.Errorf("%s decided %v, next %v; the full plan decided %v, next %v",
					name, describe(do), next, describe(want), then)
			}
		}
	}

	check(g.state, g.now)
	older := restoredState(t, g.view())
	g.do("user:admin", &command.RemoveTask{ID: "t-c000001"})
	g.now = g.now.Add(48 * time.Hour)
	check(g.state, g.now)
	check(older, g.now)
	check(older, g.now.Add(-47*time.Hour))
}

// BenchmarkChange measures all plans together after a client was created, in grids of two
// sizes. Both should take the same time.
func BenchmarkChange(b *testing.B) {
	for _, clients := range []int{10, 10_000} {
		b.Run(fmt.Sprint(clients, " clients"), func(b *testing.B) {
			g := newLargeGrid(b, clients)
			plans := plan.All()
			names := slices.Sorted(maps.Keys(plans))
			look := func() {
				for _, name := range names {
					plans[name](g.view(), g.now)
				}
			}

			look()
			made := 0
			for b.Loop() {
				b.StopTimer()
				made++
				g.client(fmt.Sprint("new-", made))
				b.StartTimer()
				look()
			}
		})
	}
}
