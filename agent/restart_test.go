package agent

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
)

func quiet() hclog.Logger { return hclog.NewNullLogger() }

// copyJournal copies the journal as a crash at this moment would leave it.
func copyJournal(t *testing.T, from, to string) {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(from, "journal"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(to, "journal"), data, 0o600); err != nil {
		t.Fatal(err)
	}
}

// If the process dies during a run, the next one reports the attempt as interrupted and doesn't
// start it again.
func TestCrashDuringRun(t *testing.T) {
	dir, after := t.TempDir(), t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster, role := newFakeCluster(), until(nil)
		cluster.order(backup("b1", 1))
		_, stop := launch(t, dir, cluster, role)
		advance(5 * time.Second)
		copyJournal(t, dir, after)
		stop()

		cluster = newFakeCluster()
		cluster.order(backup("b1", 1))
		again := until(nil)
		_, stop = launch(t, after, cluster, again)
		advance(time.Minute)

		if again.count() != 0 {
			t.Error("the attempt was started again")
		}

		found := false
		for _, cmd := range cluster.reported() {
			i, ok := cmd.(*command.InterruptBackup)
			found = found || ok && i.ID == "b1" && i.Attempt == 1
		}

		if !found {
			t.Errorf("not reported as interrupted: %v", cluster.reported())
		}

		cluster.order(backup("b1", 2))
		advance(5 * time.Second)
		if again.count() != 1 {
			t.Error("the next attempt was not started")
		}

		stop()
	})
}

// A restored state may order a backup again. An old result would look like a new backup there.
func TestRepeatedOrder(t *testing.T) {
	for pause, wantResult := range map[time.Duration]bool{
		time.Minute:    true,
		2 * time.Hour:  false,
		-2 * time.Hour: false, // the clock was set back
	} {
		dir := t.TempDir()

		var reported []fsm.Command
		for _, start := range []time.Duration{fsm.Day, fsm.Day + pause} {
			synctest.Test(t, func(t *testing.T) { // all bubbles begin at the same time
				advance(start)
				cluster := newFakeCluster()
				cluster.order(backup("b1", 1))

				_, stop := launch(t, dir, cluster, &fakeRole{})
				advance(5 * time.Second)
				stop()
				reported = cluster.reported()
			})
		}

		var finished, interrupted bool
		for _, cmd := range reported {
			switch cmd.(type) {
			case *command.FinishBackup:
				finished = true
			case *command.InterruptBackup:
				interrupted = true
			}
		}

		if finished != wantResult || interrupted == wantResult {
			t.Errorf("after %v: got %v, want the old result: %v", pause, reported, wantResult)
		}
	}
}

// A result that wasn't delivered is reported by the next process.
func TestCrashBeforeReport(t *testing.T) {
	dir, after := t.TempDir(), t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster, role := newFakeCluster(), &fakeRole{}
		cluster.set(func() { cluster.reportErr = fsm.Errorf(fsm.Unavailable, "no leader") })
		cluster.order(backup("b1", 1))
		_, stop := launch(t, dir, cluster, role)
		advance(5 * time.Second)
		copyJournal(t, dir, after)
		stop()

		cluster = newFakeCluster()
		_, stop = launch(t, after, cluster, role)
		advance(5 * time.Second)
		stop()

		ends := cluster.finishes("b1")
		if len(ends) != 1 || ends[0].Outcome.Snapshot != "snap-b1" {
			t.Errorf("reported %+v", ends)
		}
		if role.count() != 1 {
			t.Errorf("run %d times", role.count())
		}
	})
}

// The start of an attempt is in the journal before the role is called.
func TestJournalIsWrittenBeforeTheStart(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster()
		role := &fakeRole{do: func(context.Context, fsm.Order, func(fsm.Progress)) (fsm.Outcome, error) {
			data, err := os.ReadFile(filepath.Join(dir, "journal"))
			if err != nil {
				return fsm.Outcome{}, err
			}

			records, _, err := readJournal(data)
			switch {
			case err != nil:
				t.Errorf("journal at the start: got %v, want no error", err)
			case len(records) != 2:
				t.Errorf("journal at the start: records = %+v, want a length of 2", records)
			case records[0].Event != eventAccepted:
				t.Errorf("journal at the start: records[0].Event = %q, want %q", records[0].Event, eventAccepted)
			case records[1].Event != eventStarted:
				t.Errorf("journal at the start: records[1].Event = %q, want %q", records[1].Event, eventStarted)
			}

			return fsm.Outcome{}, nil
		}}

		cluster.order(backup("b1", 1))
		_, stop := launch(t, dir, cluster, role)
		advance(5 * time.Second)
		stop()

		if role.count() != 1 {
			t.Fatal("nothing was started")
		}
	})
}

// An agent that can't write its journal stops with an error.
func TestJournalWriteError(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster, role := newFakeCluster(), &fakeRole{}
		a, err := New(Config{
			Node:    "n1",
			Dir:     dir,
			Cluster: cluster,
			Roles:   []Role{role},
			Log:     quiet(),
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := a.journal.file.Close(); err != nil {
			t.Fatal(err)
		}

		cluster.order(backup("b1", 1))
		if err := a.Run(t.Context()); err == nil {
			t.Error("the agent stopped without an error")
		}
		if role.count() != 0 {
			t.Error("a run started that was not in the journal")
		}
	})
}

type keeper struct {
	fakeRole
	got []fsm.Order
}

func (k *keeper) Name() string { return fsm.RoleStorage }
func (k *keeper) Keep(o fsm.Order, _ fsm.Fence) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.got = append(k.got, o)
}

// Keep is called also when a standing order hasn't changed, and once with an empty order after
// its removal.
func TestStandingOrders(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster, k := newFakeCluster(), &keeper{}
		cluster.order(fsm.Order{
			ID:     "store",
			Kind:   fsm.StoreOrder,
			Role:   fsm.RoleStorage,
			Grants: []fsm.Grant{{Peer: "n2"}},
		})

		_, stop := launch(t, dir, cluster, k)
		advance(10 * time.Second)
		cluster.order()
		advance(10 * time.Second)
		stop()

		n := len(k.got)
		switch {
		case n < 4:
			t.Errorf("n = %v, want at least 4", n)
		case len(k.got[0].Grants) != 1:
			t.Errorf("k.got[0].Grants = %+v, want a length of 1", k.got[0].Grants)
		case len(k.got[n-2].Grants) != 1:
			t.Errorf("k.got[n-2].Grants = %+v, want a length of 1", k.got[n-2].Grants)
		case len(k.got[n-1].Grants) != 0:
			t.Errorf("k.got[n-1].Grants = %+v, want none", k.got[n-1].Grants)
		case k.got[n-1].ID != "store":
			t.Errorf("k.got[n-1].ID = %q, want store", k.got[n-1].ID)
		}
	})
}

// Progress is sent at most twice a second, with the rate, and not after the end. The ETA
// follows the slower of bytes and files.
func TestProgress(t *testing.T) {
	t.Run("few large files", func(t *testing.T) { testProgress(t, 1, 5) })
	t.Run("many small files", func(t *testing.T) { testProgress(t, 2000, 15) })
}

// testProgress processes half of the files and all of the bytes in ten seconds.
func testProgress(t *testing.T, files, left int64) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster()
		role := &fakeRole{do: func(_ context.Context, _ fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
			for i := range int64(1000) {
				time.Sleep(10 * time.Millisecond)
				progress(fsm.Progress{
					Phase:      "upload",
					Files:      files * i / 2000,
					TotalFiles: files,
					Bytes:      i * 1000,
					TotalBytes: 1_000_000,
				})
			}

			return fsm.Outcome{}, nil
		}}

		cluster.order(backup("b1", 1))
		_, stop := launch(t, dir, cluster, role)
		advance(time.Minute)
		stop()

		n := len(cluster.progress)
		if n < 15 || n > 21 {
			t.Errorf("%d messages for 10 seconds", n)
		}
		p := cluster.progress[len(cluster.progress)-1]
		switch {
		case p.Run != "b1":
			t.Errorf("last: p.Run = %q, want b1", p.Run)
		case p.Node != "n1":
			t.Errorf("last: p.Node = %q, want n1", p.Node)
		case p.Attempt != 1:
			t.Errorf("last: p.Attempt = %v, want 1", p.Attempt)
		case p.Rate < 90_000:
			t.Errorf("last: p.Rate = %v, want at least 90_000", p.Rate)
		case p.Rate > 110_000:
			t.Errorf("last: p.Rate = %v, want at most 110_000", p.Rate)
		}

		half := cluster.progress[len(cluster.progress)/2]
		if half.ETA < left-2 || half.ETA > left+2 {
			t.Errorf("after 5 of 10 seconds: %+v, want an ETA of %d", half, left)
		}
	})
}

func TestFactsAreReportedWhenTheyChange(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster()
		cluster.formats = 0 // no orders count yet, so they don't race with the first report
		now := command.ReportNode{Version: "1", Capacity: fsm.Capacity{Total: 1000, Used: 1}}
		a, err := New(Config{
			Node:    "n1",
			Dir:     dir,
			Cluster: cluster,
			Log:     quiet(),
			Facts: func() command.ReportNode {
				cluster.mu.Lock()
				defer cluster.mu.Unlock()
				return now
			},
		})
		if err != nil {
			t.Fatal(err)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()

		ended := make(chan error)
		go func() { ended <- a.Run(ctx) }()

		for i, step := range []struct {
			change func()
			wait   time.Duration
			want   int
		}{
			{func() {}, 20 * time.Second, 1},
			{func() { now.Capacity.Used = 2 }, 20 * time.Second, 1}, // too small a change
			{func() { now.Capacity.Used = 200 }, 20 * time.Second, 2},
			{func() { now.Version = "2" }, 20 * time.Second, 3},
			{func() { now.Capacity.Used = 201 }, 2 * factsMaxAge, 4},
			{func() { cluster.formats = fsm.Previous }, 20 * time.Second, 5},
			{func() { cluster.epoch++ }, 20 * time.Second, 6}, // a restored state may not have the facts
			{func() { cluster.formats = fsm.Version }, 20 * time.Second, 7},
		} {
			cluster.set(step.change)
			advance(step.wait)
			if n := len(cluster.reported()); n != step.want {
				t.Errorf("step %d: reported %d times, want %d", i, n, step.want)
			}
		}

		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
