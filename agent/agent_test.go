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
		cluster, role := newFakeCluster(), &fakeRole{}
		_, stop := launch(t, dir, cluster, role)
		cluster.order(backup("b1", 1))
		advance(30 * time.Second)
		stop()

		if role.count() != 1 {
			t.Errorf("run %d times", role.count())
		}

		ends := cluster.finishes("b1")
		switch {
		case len(ends) == 0:
			t.Error("ends is empty, want some")
		case ends[0].Attempt != 1:
			t.Errorf("ends[0].Attempt = %v, want 1", ends[0].Attempt)
		case ends[0].Outcome.Status != fsm.Succeeded:
			t.Errorf("ends[0].Outcome.Status = %q, want %q", ends[0].Outcome.Status, fsm.Succeeded)
		case ends[0].Outcome.Snapshot != "snap-b1":
			t.Errorf("ends[0].Outcome.Snapshot = %q, want snap-b1", ends[0].Outcome.Snapshot)
		}
	})
}

// If a result was accepted but its order is still there, the cluster has lost the result: the
// agent reports it again and doesn't repeat the work.
func TestLostResultIsReportedAgain(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster, role := newFakeCluster(), &fakeRole{}
		cluster.order(backup("b1", 1))
		_, stop := launch(t, dir, cluster, role)
		advance(10 * time.Second)

		if n := len(cluster.finishes("b1")); n != 1 {
			t.Errorf("reported %d times at first", n)
		}

		advance(time.Minute)
		if n := len(cluster.finishes("b1")); n < 2 {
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
				cluster := newFakeCluster()
				cluster.order(backup("b1", 1))
				_, stop := launch(t, dir, cluster, &fakeRole{do: c.do})
				advance(5 * time.Second)
				stop()

				ends := cluster.finishes("b1")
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
		cluster, role := newFakeCluster(), until(nil)
		cluster.order(backup("b1", 1))
		_, stop := launch(t, dir, cluster, role)
		advance(5 * time.Second)
		cancelled := backup("b1", 1)
		cancelled.Cancel = true
		cluster.order(cancelled)
		advance(5 * time.Second)

		ends := cluster.finishes("b1")
		if len(ends) != 1 || ends[0].Outcome.Status != fsm.Cancelled {
			t.Errorf("reported %+v", ends)
		}

		never := backup("b2", 1)
		never.Cancel = true
		cluster.order(never)
		advance(5 * time.Second)
		stop()

		ends = cluster.finishes("b2")
		if len(ends) != 1 || ends[0].Outcome.Status != fsm.Cancelled {
			t.Errorf("cancelled before its start: got %+v, want len(ends) 1 and ends[0].Outcome.Status %q",
				ends, fsm.Cancelled)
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
		cluster, role := newFakeCluster(), until(nil)
		cluster.order(backup("b1", 1))
		a, stop := launch(t, dir, cluster, role)
		advance(5 * time.Second)
		cluster.set(func() { cluster.index -= 5 })
		cluster.order()
		advance(20 * time.Second)

		if n := len(a.runningJobs()); n != 1 {
			t.Fatalf("%d running after the answer of a lagging manager", n)
		}

		cluster.set(func() { cluster.index += 20 })
		cluster.order()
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
		cluster, role := newFakeCluster(), until(nil)
		cluster.set(func() { cluster.index = 5000 })
		cluster.order(backup("b1", 1))
		a, stop := launch(t, dir, cluster, role)
		advance(5 * time.Second)
		cluster.set(func() { cluster.index = 20 })
		cluster.order()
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
		cluster := newFakeCluster()
		role := &fakeRole{}
		role.do = func(ctx context.Context, o fsm.Order, _ func(fsm.Progress)) (fsm.Outcome, error) {
			if o.Attempt == 1 {
				<-ctx.Done()
				time.Sleep(4 * time.Second) // stopping takes a while
				return fsm.Outcome{}, ctx.Err()
			}

			return fsm.Outcome{}, nil
		}

		cluster.order(backup("b1", 1))
		_, stop := launch(t, dir, cluster, role)
		advance(2 * time.Second)
		cluster.order(backup("b1", 2))
		advance(20 * time.Second)

		if role.count() != 2 || role.most != 1 {
			t.Errorf("%d attempts, %d at once", role.count(), role.most)
		}

		stale := backup("b1", 3)
		stale.Fence = fsm.Fence{Index: 50}
		cluster.order(stale)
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
		cluster := newFakeCluster()
		cluster.order(backup("b1", 1))
		_, stop := launch(t, dir, cluster)
		advance(5 * time.Second)
		stop()

		ends := cluster.finishes("b1")
		if len(ends) != 1 || ends[0].Outcome.Status != fsm.Failed {
			t.Errorf("reported %+v", ends)
		}
	})
}

func TestReportsWaitForALeader(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster()
		cluster.set(func() { cluster.reportErr = fsm.Errorf(fsm.Unavailable, "no leader") })
		cluster.order(backup("b1", 1))
		a, stop := launch(t, dir, cluster, &fakeRole{})
		advance(time.Hour)

		if a.outbox.count() == 0 {
			t.Fatal("the report was abandoned")
		}

		cluster.set(func() { cluster.reportErr = nil })
		cluster.order(backup("b1", 1)) // the state changes: there is a leader again
		advance(2 * time.Second)

		if len(cluster.finishes("b1")) != 1 {
			t.Error("not reported soon after the leader came back")
		}

		stop()
	})
}

func TestRefusedReportIsNotRetried(t *testing.T) {
	for _, code := range []fsm.Code{fsm.Conflict, fsm.NotFound, fsm.Denied, fsm.Invalid} {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			cluster := newFakeCluster()
			cluster.set(func() { cluster.reportErr = fsm.Errorf(code, "no") })
			cluster.order(backup("b1", 1))
			a, stop := launch(t, dir, cluster, &fakeRole{})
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
		cluster := newFakeCluster()
		cluster.set(func() { cluster.reportErr = fsm.Errorf(fsm.Invalid, "backup.finish cannot be read") })
		cluster.order(backup("b1", 1))
		_, stop := launch(t, dir, cluster, &fakeRole{})
		advance(10 * time.Second)
		cluster.set(func() { cluster.reportErr = nil })
		advance(time.Minute) // the order is still open

		simple := func(f *command.FinishBackup) bool {
			return f.Outcome.Status == fsm.Failed && strings.Contains(f.Outcome.Error, "upgrade")
		}
		if ends := cluster.finishes("b1"); !slices.ContainsFunc(ends, simple) {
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
		cluster := newFakeCluster()
		cluster.set(func() { cluster.reportErr = fsm.Errorf(fsm.Conflict, "attempt 1 is over") })
		cluster.order(backup("b1", 1))
		a, stop := launch(t, dir, cluster, until(nil))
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
		cluster := newFakeCluster()
		cluster.order(backup("b1", 1))
		a, err := New(Config{
			Node:    "n1",
			Dir:     dir,
			Cluster: cluster,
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
		for _, cmd := range cluster.reported() {
			switch c := cmd.(type) {
			case *command.InterruptBackup:
				interrupted = c.ID == "b1" && c.Attempt == 1
			case *command.LeaveNode:
				left = interrupted
			}
		}

		if !interrupted || !left {
			t.Errorf("reported %v", cluster.reported())
		}
	})
}
