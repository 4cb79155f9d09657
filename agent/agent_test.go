package agent

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

func TestBackupRunsOnceAndIsReported(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w, role := newFakeCluster(), &fakeRole{}
		_, stop := launch(t, dir, w, role)
		w.order(backup("b1", 1))
		advance(30 * time.Second)
		stop()

		if role.count() != 1 {
			t.Errorf("run %d times", role.count())
		}

		ends := w.finishes("b1")
		if len(ends) == 0 ||
			ends[0].Attempt != 1 ||
			ends[0].Outcome.Status != fsm.Succeeded ||
			ends[0].Outcome.Snapshot != "snap-b1" {
			t.Errorf("reported %+v", ends)
		}
	})
}

// If a result was accepted but its order is still there, the cluster has lost the result: the
// agent reports it again and doesn't repeat the work.
func TestLostResultIsReportedAgain(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w, role := newFakeCluster(), &fakeRole{}
		w.order(backup("b1", 1))
		_, stop := launch(t, dir, w, role)
		advance(10 * time.Second)

		if n := len(w.finishes("b1")); n != 1 {
			t.Errorf("reported %d times at first", n)
		}

		advance(time.Minute)
		if n := len(w.finishes("b1")); n < 2 {
			t.Errorf("reported %d times although the order is still open", n)
		}

		stop()
		if role.count() != 1 {
			t.Errorf("run %d times", role.count())
		}
	})
}

func TestEndings(t *testing.T) {
	boom := errors.New("boom")
	for name, c := range map[string]struct {
		do   func(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error)
		want fsm.Outcome
	}{
		"failed": {
			func(context.Context, fsm.Order, func(fsm.Progress)) (fsm.Outcome, error) {
				return fsm.Outcome{Stats: fsm.Stats{Files: 3}}, boom
			},
			fsm.Outcome{
				Status: fsm.Failed,
				Error:  "boom",
				Cause:  fsm.CauseOther,
				Stats:  fsm.Stats{Files: 3},
			},
		},
		"warnings": {
			func(context.Context, fsm.Order, func(fsm.Progress)) (fsm.Outcome, error) {
				return fsm.Outcome{Warnings: []string{"w"}}, nil
			},
			fsm.Outcome{Status: fsm.Warning, Warnings: []string{"w"}},
		},
		"panic": {
			func(context.Context, fsm.Order, func(fsm.Progress)) (fsm.Outcome, error) { panic("at the disco") },
			fsm.Outcome{Status: fsm.Failed, Error: "internal error: at the disco", Cause: fsm.CauseOther},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			synctest.Test(t, func(t *testing.T) {
				w := newFakeCluster()
				w.order(backup("b1", 1))
				_, stop := launch(t, dir, w, &fakeRole{do: c.do})
				advance(5 * time.Second)
				stop()

				ends := w.finishes("b1")
				if len(ends) != 1 || !reflect.DeepEqual(ends[0].Outcome, c.want) {
					t.Errorf("reported %+v", ends)
				}
			})
		})
	}
}

func TestCancel(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w, role := newFakeCluster(), until(nil)
		w.order(backup("b1", 1))
		_, stop := launch(t, dir, w, role)
		advance(5 * time.Second)
		cancelled := backup("b1", 1)
		cancelled.Cancel = true
		w.order(cancelled)
		advance(5 * time.Second)

		ends := w.finishes("b1")
		if len(ends) != 1 || ends[0].Outcome.Status != fsm.Cancelled {
			t.Errorf("reported %+v", ends)
		}

		never := backup("b2", 1)
		never.Cancel = true
		w.order(never)
		advance(5 * time.Second)
		stop()

		ends = w.finishes("b2")
		if len(ends) != 1 || ends[0].Outcome.Status != fsm.Cancelled {
			t.Errorf("cancelled before its start: %+v", ends)
		}
		if role.count() != 1 {
			t.Errorf("started %d times", role.count())
		}
	})
}

// A run stops when its order is gone, but not because a lagging manager doesn't know the order
// yet.
func TestWithdrawal(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w, role := newFakeCluster(), until(nil)
		w.order(backup("b1", 1))
		a, stop := launch(t, dir, w, role)
		advance(5 * time.Second)
		w.set(func() { w.index -= 5 })
		w.order()
		advance(20 * time.Second)

		if n := len(a.runningJobs()); n != 1 {
			t.Fatalf("%d running after the answer of a lagging manager", n)
		}

		w.set(func() { w.index += 20 })
		w.order()
		advance(5 * time.Second)

		if n := len(a.runningJobs()); n != 0 {
			t.Errorf("%d running after the order was withdrawn", n)
		}

		stop()
	})
}

func TestRestoredCluster(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w, role := newFakeCluster(), until(nil)
		w.set(func() { w.index = 5000 })
		w.order(backup("b1", 1))
		a, stop := launch(t, dir, w, role)
		advance(5 * time.Second)
		w.set(func() { w.index = 20 })
		w.order()
		advance(2 * ignoreOlderOrdersFor)

		if n := len(a.runningJobs()); n != 0 {
			t.Errorf("%d runs that the restored cluster does not know", n)
		}

		stop()
	})
}

// A later attempt waits until the earlier one has ended. An order with a lower fence is
// refused.
func TestOneAttemptAtATime(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster()
		role := &fakeRole{}
		role.do = func(ctx context.Context, o fsm.Order, _ func(fsm.Progress)) (fsm.Outcome, error) {
			if o.Attempt == 1 {
				<-ctx.Done()
				time.Sleep(4 * time.Second) // stopping takes a while
				return fsm.Outcome{}, ctx.Err()
			}

			return fsm.Outcome{}, nil
		}

		w.order(backup("b1", 1))
		_, stop := launch(t, dir, w, role)
		advance(2 * time.Second)
		w.order(backup("b1", 2))
		advance(20 * time.Second)

		if role.count() != 2 || role.most != 1 {
			t.Errorf("%d attempts, %d at once", role.count(), role.most)
		}

		stale := backup("b1", 3)
		stale.Fence = fsm.Fence{Index: 50}
		w.order(stale)
		advance(20 * time.Second)
		stop()

		if role.count() != 2 {
			t.Errorf("an order with a lower fence was carried out")
		}
	})
}

func TestOrderForMissingRole(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster()
		w.order(backup("b1", 1))
		_, stop := launch(t, dir, w)
		advance(5 * time.Second)
		stop()

		ends := w.finishes("b1")
		if len(ends) != 1 || ends[0].Outcome.Status != fsm.Failed {
			t.Errorf("reported %+v", ends)
		}
	})
}

func TestReportsWaitForALeader(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster()
		w.set(func() { w.reportErr = fsm.Errorf(fsm.Unavailable, "no leader") })
		w.order(backup("b1", 1))
		a, stop := launch(t, dir, w, &fakeRole{})
		advance(time.Hour)

		if a.outbox.count() == 0 {
			t.Fatal("the report was abandoned")
		}

		w.set(func() { w.reportErr = nil })
		w.order(backup("b1", 1)) // the state changes: there is a leader again
		advance(2 * time.Second)

		if len(w.finishes("b1")) != 1 {
			t.Error("not reported soon after the leader came back")
		}

		stop()
	})
}

func TestRefusedReportIsNotRetried(t *testing.T) {
	for _, code := range []fsm.Code{fsm.Conflict, fsm.NotFound, fsm.Denied, fsm.Invalid} {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			w := newFakeCluster()
			w.set(func() { w.reportErr = fsm.Errorf(code, "no") })
			w.order(backup("b1", 1))
			a, stop := launch(t, dir, w, &fakeRole{})
			advance(10 * time.Second)

			if a.outbox.count() != 0 {
				t.Errorf("%s: still reporting", code)
			}

			stop()
		})
	}
}

// When managers can't read a result, the agent reports a plain failure instead, which every
// version can read, so that the run doesn't stay open.
func TestUnreadableResultFailsTheRun(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster()
		w.set(func() { w.reportErr = fsm.Errorf(fsm.Invalid, "backup.finish cannot be read") })
		w.order(backup("b1", 1))
		_, stop := launch(t, dir, w, &fakeRole{})
		advance(10 * time.Second)
		w.set(func() { w.reportErr = nil })
		advance(time.Minute) // the order is still open

		simple := func(f *command.FinishBackup) bool {
			return f.Outcome.Status == fsm.Failed && strings.Contains(f.Outcome.Error, "upgrade")
		}
		if ends := w.finishes("b1"); !slices.ContainsFunc(ends, simple) {
			t.Errorf("reported %+v", ends)
		}

		stop()
	})
}

// An attempt started from an outdated order stops as soon as a manager refuses the report of
// its start.
func TestRefusedStartStopsTheRun(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster()
		w.set(func() { w.reportErr = fsm.Errorf(fsm.Conflict, "attempt 1 is over") })
		w.order(backup("b1", 1))
		a, stop := launch(t, dir, w, until(nil))
		advance(5 * time.Second)

		if n := len(a.runningJobs()); n != 0 {
			t.Errorf("%d attempts still running", n)
		}

		stop()
	})
}

func TestStopping(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster()
		w.order(backup("b1", 1))
		a, err := New(Config{
			Node:    "n1",
			Dir:     dir,
			Cluster: w,
			Roles:   []Role{until(nil)},
			Log:     quiet(),
			Leave:   true,
		})
		if err != nil {
			t.Fatal(err)
		}

		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()

		if err := a.Run(ctx); err != nil {
			t.Fatal(err)
		}

		var interrupted, left bool
		for _, cmd := range w.reported() {
			switch c := cmd.(type) {
			case *command.InterruptBackup:
				interrupted = c.ID == "b1" && c.Attempt == 1
			case *command.LeaveNode:
				left = interrupted
			}
		}

		if !interrupted || !left {
			t.Errorf("reported %v", w.reported())
		}
	})
}
