package agent

import (
	"context"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
	"bcm/fsm/machine"
)

// slowCleaner works until it is stopped. Its cleanup takes a while and fails.
type slowCleaner struct {
	fakeRole
	takes   time.Duration
	cleaned atomic.Int32
}

func newSlowCleaner(takes time.Duration) *slowCleaner {
	c := &slowCleaner{takes: takes}
	c.do = func(ctx context.Context, o fsm.Order, _ func(fsm.Progress)) (fsm.Outcome, error) {
		<-ctx.Done()
		return fsm.Outcome{Cleanup: c.CleanUp(ctx, o)}, ctx.Err()
	}

	return c
}

func (c *slowCleaner) CleanupOf(o fsm.Order) *fsm.Order { return &o }

func (c *slowCleaner) CleanUp(context.Context, fsm.Order) *fsm.Cleanup {
	time.Sleep(c.takes)
	c.cleaned.Add(1)

	return &fsm.Cleanup{Error: "exit status 1"}
}

func wantReports(t *testing.T, cluster *fakeCluster, want ...string) {
	t.Helper()

	var got []string
	for _, cmd := range cluster.reported() {
		got = append(got, machine.KindOf(cmd))
	}

	if !slices.Equal(got, want) {
		t.Errorf("got the reports %v, want %v", got, want)
	}
}

func TestStoppingAgentWaitsForCleanup(t *testing.T) {
	for _, c := range []struct {
		takes time.Duration
		want  []string
	}{
		{time.Minute, []string{"backup.start", "backup.cleanup", "backup.interrupt"}},
		{time.Hour, []string{"backup.start", "backup.cleanup"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := newFakeCluster()
			order := backup("b1", 1)
			order.Options = &fsm.TaskOptions{Post: []string{"umount", "/snapshot"}}
			cluster.order(order)
			_, stop := launch(t, t.TempDir(), cluster, newSlowCleaner(c.takes))
			advance(time.Second)

			stop()
			wantReports(t, cluster, c.want...)
			advance(c.takes)
		})
	}
}

func TestKilledAgentCleansUpOnceWithoutManagers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster()
		dir := t.TempDir()
		killed := t.TempDir()
		cluster.order(backup("b1", 1))
		_, stop := launch(t, dir, cluster, newSlowCleaner(0))
		advance(time.Second)

		if err := os.CopyFS(killed, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}

		stop()

		role := newSlowCleaner(time.Second)
		for _, network := range []error{os.ErrDeadlineExceeded, nil} {
			cluster = newFakeCluster()
			cluster.ordersErr, cluster.reportErr = network, network
			_, stop = launch(t, killed, cluster, role)
			advance(time.Minute)
			stop()

			if got := role.cleaned.Load(); got != 1 {
				t.Errorf("got %d cleanups, want 1", got)
			}
		}

		wantReports(t, cluster, "backup.cleanup", "backup.interrupt")
	})
}

func TestNextBackupStartsRightAfterCleanup(t *testing.T) {
	for _, next := range []fsm.Order{backup("b1", 2), backup("b2", 1)} {
		synctest.Test(t, func(t *testing.T) {
			cluster, role := newFakeCluster(), newSlowCleaner(10*time.Second)
			cluster.order(backup("b1", 1))
			_, stop := launch(t, t.TempDir(), cluster, role)
			defer stop()

			advance(time.Second)

			cluster.order(next)
			for _, want := range []int{1, 2} {
				if advance(5 * time.Second); role.count() != want {
					t.Errorf("%s: got %d attempts, want %d", next.ID, role.count(), want)
				}
			}
		})
	}
}
