package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

// Time from the loss of a leader to the next acknowledged write: the goals on an idle
// machine with the default timeouts. The test only logs the times; "bcmbench" judges them.
const (
	failoverMedian = 700 * time.Millisecond
	failoverWorst  = time.Second
)

// Killing the leader again and again during a backup does not affect the backup,
// and writes are accepted again.
func TestLeaderKilledInABackup(t *testing.T) {
	t.Parallel() // mostly waits

	files := testenv.Size(1000, 100_000)
	trials := testenv.Size(3, 10)
	g := newTestGrid(t, "--demo=false", "--backup-managers", "1", "--storages", "1")
	source := filepath.Join(t.TempDir(), "source")
	check(t, os.Mkdir(source, 0o755))
	makeTree(t, source, files, 2)

	task := g.newTask(source)

	// The bandwidth limit spreads the data over the kills. The command after it keeps the backup
	// running on a machine where the kills take longer.
	running := bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "running"), "")
	g.mustCall(http.MethodPatch, "/v1/tasks/"+task, object{
		"bandwidth": []object{{"rate": testenv.Size(300_000, 600_000)}},
		"post":      []string{"sh", "-c", `while [ -e "$0" ]; do sleep 0.2; done`, running},
	}, nil)

	path := g.backup(task)
	g.eventually("the backup is running", func() error {
		var r shownRun
		if err := g.call(http.MethodGet, path, nil, &r); err != nil {
			return err
		}
		if r.Status != "running" {
			return errors.New("it is " + r.Status)
		}

		return nil
	})

	var gaps []time.Duration
	during := 0
	for range trials {
		gaps = append(gaps, g.failover())
		var r shownRun
		g.mustCall(http.MethodGet, path+"?consistent=true", nil, &r) // a restarted manager may lag

		if r.Status == "running" {
			during++
		}
	}

	check(t, os.Remove(running))
	b := g.waitFor(path, "succeeded")
	if b.Attempt != 1 || b.Stats.Files < int64(files) {
		t.Errorf("%+v", b)
	}
	if during != trials {
		t.Errorf("the backup was running after %d kills, want %d", during, trials)
	}

	slices.Sort(gaps)
	median := (gaps[(len(gaps)-1)/2] + gaps[len(gaps)/2]) / 2
	worst := gaps[len(gaps)-1]
	t.Logf(
		"%d files, %d leaders killed, %d of them during the backup; "+
			"writes accepted again after %v (median, goal %v), %v (worst, goal %v): %v",
		files, trials, during, median.Round(time.Millisecond), failoverMedian,
		worst.Round(time.Millisecond), failoverWorst, gaps)

	g.sameDigests()
}

// failover kills the leader, measures how long the other managers reject writes, and
// restarts it.
func (g *testGrid) failover() time.Duration {
	g.t.Helper()
	leader := g.leader()
	left := g.otherManagers(leader)
	begin := time.Now()
	g.kill(leader)

	err := poll(g.monitor.ctx, timeLimit, func(ctx context.Context) error {
		var err error
		for _, m := range left {
			name := "write-" + pki.NewID()
			err = g.callOne(ctx, m.URL, pki.NewID(), http.MethodPost, "/v1/clients", object{"name": name}, nil)
			if err == nil {
				return nil
			}
		}

		return err
	})

	gap := time.Since(begin)
	if err != nil {
		g.t.Fatalf("no write after %v: %v", gap, err)
	}

	g.restart(leader)
	g.eventually("all managers are healthy", func() error {
		var c struct {
			Members []struct{ Voter, Healthy bool }
		}
		if err := g.call(http.MethodGet, "/v1/cluster", nil, &c); err != nil {
			return err
		}

		for _, m := range c.Members {
			if !m.Voter || !m.Healthy {
				return fmt.Errorf("%+v", c.Members)
			}
		}

		return nil
	})

	return gap
}
