package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/cmd/bcm/dev"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/pki"
	"bcm/testdata/released"
)

// Every process of a cluster is upgraded while clients write and backups run.
func TestUpgrade(t *testing.T) {
	testenv.Long(t, "it needs a release that is built from the history")
	t.Parallel() // mostly waits

	old := testenv.ReleasedProgram(t, string(released.Latest))
	managers := []string{"manager-1", "manager-2", "manager-3"}
	agents := []string{"backup-1", "storage-1", "backup-2", "storage-2"}
	t.Run("managers first", func(t *testing.T) {
		t.Parallel()

		u := newUpgradeEnv(t, old)
		u.replace("manager-1", u.new)
		u.replace("manager-1", old) // downgrade
		u.replace(managers[0], u.new)
		u.replace(managers[1], u.new)
		u.oldClients()
		u.replace(managers[2], u.new)
		u.awaitNewestFormat()

		for _, name := range agents {
			u.replace(name, u.new)
		}

		u.refusesDowngrade("manager-2")
		u.finish()
	})

	t.Run("agents first", func(t *testing.T) {
		t.Parallel()

		u := newUpgradeEnv(t, old)
		for _, name := range agents {
			u.replace(name, u.new)
		}

		u.replace("backup-1", old) // downgrade
		u.replace("backup-1", u.new)

		for _, name := range managers {
			u.replace(name, u.new)
		}

		u.awaitNewestFormat()
		u.finish()
	})
}

// upgradeEnv is a cluster of the released version under load.
type upgradeEnv struct {
	*testGrid
	old, new                 string
	source                   string // of the backups
	first                    shownRun
	documents, documentsTask string // see [upgradeEnv.backUpDocuments]
	stopFile                 string // file that ends the long backup
	long                     string // its path
	stop                     func()
	work                     sync.WaitGroup

	written  []string // names of acknowledged clients
	runs     []string // IDs of finished backups
	differed string   // the first reported difference between managers
}

func newUpgradeEnv(t *testing.T, old string) *upgradeEnv {
	t.Helper()
	g := &testGrid{t: t, bin: old, dir: filepath.Join(t.TempDir(), "grid")}
	g.startForTest("--demo=false")
	u := &upgradeEnv{
		testGrid: g,
		old:      old,
		new:      binary(t),
		source:   filepath.Join(t.TempDir(), "source"),
		stopFile: filepath.Join(t.TempDir(), "stop"),
	}

	check(t, os.Mkdir(u.source, 0o755))
	makeTree(t, u.source, 200, 3)
	task := g.newTask(u.source)
	g.mustCall(http.MethodPost, "/v1/schedules", object{"name": "each-minute", "cron": "* * * * *"}, nil)
	g.mustCall(http.MethodPatch, "/v1/tasks/"+g.newTask(u.source), object{"schedule": "each-minute"}, nil)
	u.first = g.waitFor(g.backup(task), "succeeded")
	u.backUpDocuments()
	u.long = g.backup(g.slowTask(u.stopFile))
	g.awaitData(u.long)

	ctx, cancel := context.WithCancel(t.Context())
	u.stop = sync.OnceFunc(func() {
		cancel()
		u.work.Wait()
	})
	t.Cleanup(u.stop)

	for _, work := range []func(context.Context, *testGrid){u.write, u.backUp(task), u.compare} {
		own := *g // a copy with its own list of members
		u.work.Go(func() { work(ctx, &own) })
	}

	return u
}

// write creates clients continuously.
func (u *upgradeEnv) write(ctx context.Context, g *testGrid) {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for i := 0; ctx.Err() == nil; i++ {
		name := fmt.Sprintf("written-%d", i)
		if err := g.call(http.MethodPost, "/v1/clients", object{"name": name}, nil); err != nil {
			u.t.Errorf("writing %s: %v", name, err)
			return
		}

		u.written = append(u.written, name)
		<-tick.C
	}
}

// backUp runs short backups one after the other.
func (u *upgradeEnv) backUp(task string) func(context.Context, *testGrid) {
	return func(ctx context.Context, g *testGrid) {
		for ctx.Err() == nil {
			var b shownRun
			err := g.call(http.MethodPost, "/v1/backups", object{"task": task}, &b)
			if err == nil {
				err = g.monitor.poll(func() error {
					if err := g.call(http.MethodGet, "/v1/backups/"+b.ID, nil, &b); err != nil {
						return err
					}
					if b.Status != "succeeded" && !lacksOnlyDescription(g, b) {
						return fmt.Errorf("it is %s in attempt %d on %s: %s", b.Status, b.Attempt, b.Node, b.Error)
					}

					return nil
				})
			}

			if err != nil {
				u.t.Errorf("running a backup: %v", err)
				return
			}

			u.runs = append(u.runs, b.ID)
		}
	}
}

// lacksOnlyDescription recognises the warning of a released agent that was stopped in the last step of a backup.
func lacksOnlyDescription(g *testGrid, b shownRun) bool {
	var warnings struct{ Items []struct{ Path string } }
	if b.Status != "warning" || g.call(http.MethodGet, "/v1/backups/"+b.ID+"/warnings", nil, &warnings) != nil {
		return false
	}

	return len(warnings.Items) == 1 && warnings.Items[0].Path == "the repository's description"
}

// compare checks whether any manager reports that another one's state differs.
func (u *upgradeEnv) compare(ctx context.Context, g *testGrid) {
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for ctx.Err() == nil {
		for _, m := range g.file.Managers {
			var c struct {
				Members []struct {
					Name    string
					Differs bool
				}
			}
			if g.callOne(ctx, m.URL, pki.NewID(), http.MethodGet, "/v1/cluster", nil, &c) != nil {
				continue // it is being replaced
			}

			for _, other := range c.Members {
				if other.Differs && u.differed == "" {
					u.differed = fmt.Sprintf("%s to %s at %s",
						other.Name, m.Name, time.Now().UTC().Format(time.TimeOnly))
				}
			}
		}

		<-tick.C
	}
}

// launch restarts a member with another program. It returns the process and its exit.
func (u *upgradeEnv) launch(name, program string) (*dev.Node, <-chan error) {
	u.t.Helper()
	state, err := dev.LoadState(u.dir)
	check(u.t, err)
	m, err := state.Node(name)
	check(u.t, err)
	u.monitor.expectEnd(m.PID)
	check(u.t, m.Stop(30*time.Second))
	cmd, err := m.Launch(program, u.dir)
	check(u.t, err)
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	check(u.t, errors.Join(state.Save(u.dir), dev.PublishPIDs(u.dir, state)))

	return m, ended
}

// replace restarts a member with another program, and waits until the next one may be
// replaced.
func (u *upgradeEnv) replace(name, program string) {
	u.t.Helper()
	m, _ := u.launch(name, program)
	u.watch(name)
	u.eventually(name+" is running again", func() error {
		if _, err := m.Endpoints(u.dir); err != nil {
			return err
		}
		return u.checkFaultTolerant()
	})
}

// checkFaultTolerant returns an error if the cluster can't tolerate the loss of a process.
func (u *upgradeEnv) checkFaultTolerant() error {
	var c struct {
		Members   []struct{ Voter, Healthy bool }
		Tolerance int `json:"failure_tolerance"`
	}

	var nodes struct{ Total int }
	err := errors.Join(
		u.call(http.MethodGet, "/v1/cluster", nil, &c),
		u.call(http.MethodGet, "/v1/nodes?status=online", nil, &nodes),
	)
	if err != nil {
		return err
	}

	if c.Tolerance != 1 ||
		slices.ContainsFunc(c.Members, func(m struct{ Voter, Healthy bool }) bool { return !m.Healthy }) ||
		nodes.Total != 7 {
		return fmt.Errorf("%d nodes are online; managers: %+v", nodes.Total, c)
	}

	return nil
}

// awaitNewestFormat waits until the newest version of the stored formats is in use.
func (u *upgradeEnv) awaitNewestFormat() {
	u.t.Helper()
	u.eventually("the new formats are in use", func() error {
		var c struct {
			Active int `json:"format_version"`
		}
		if err := u.call(http.MethodGet, "/v1/cluster", nil, &c); err != nil {
			return err
		}
		if c.Active != fsm.Version {
			return fmt.Errorf("version %d is in use instead of %d", c.Active, fsm.Version)
		}

		return nil
	})
}

// refusesDowngrade checks that the old program now refuses to start, with advice, and does no
// harm.
func (u *upgradeEnv) refusesDowngrade(name string) {
	u.t.Helper()
	m, ended := u.launch(name, u.old)
	select {
	case err := <-ended:
		said := dev.LogTail(m.Dir(u.dir))
		exit, ok := errors.AsType[*exec.ExitError](err)
		if !ok || exit.ExitCode() != 1 || !strings.Contains(said, "written by a newer version") {
			u.t.Errorf("the old program exited with %v; output:\n%s", err, said)
		}
	case <-time.After(timeLimit):
		u.t.Errorf("the old program runs on data of the new one:\n%s", dev.LogTail(m.Dir(u.dir)))
	}

	u.replace(name, u.new)
}

// oldClients runs commands of the old program, which is an old API client.
func (u *upgradeEnv) oldClients() {
	u.t.Helper()
	u.bin = u.old
	for _, args := range []string{
		"whoami",
		"node list",
		"client list",
		"task list",
		"backup list",
		"schedule list",
		"user list",
		"operator raft list-peers",
		"audit list",
		"client update written-0 --label seen=yes",
		"node show backup-1",
		"task show " + u.taskOf(u.first),
	} {
		if out, err := u.run(strings.Fields(args)...); err != nil {
			u.t.Errorf("the old bcm %s: %v\n%s", args, err, out)
		}
	}
}

func (u *upgradeEnv) taskOf(b shownRun) string {
	var shown struct{ Task string }
	u.mustCall(http.MethodGet, "/v1/backups/"+b.ID, nil, &shown)
	return shown.Task
}

// finish ends the load and checks the results.
func (u *upgradeEnv) finish() {
	u.t.Helper()
	check(u.t, os.WriteFile(u.stopFile, nil, 0o600))
	long := u.waitFor(u.long, "succeeded")
	u.stop()
	u.oldClients()

	if u.differed != "" {
		u.t.Errorf("managers reported a different state: %s", u.differed)
	}

	u.sameDigests()
	u.wantAllWrites()
	u.ranOnce(append(u.runs, long.ID, u.first.ID))
	u.restoreEqual(u.first, u.source)
	u.followManual()
	u.noticesFirstAttack()
	u.t.Logf("%d writes, %d backups; the long one took %d attempts", len(u.written), len(u.runs), long.Attempt)
}
