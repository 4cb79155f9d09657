package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// largeFile is the size of the file that storages copy.
var largeFile = testenv.Size(25<<20, 100<<20)

// Although storages are killed during copies and nodes are drained, the data ends up on two
// storages and can be restored.
func TestStorageFailures(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, fewManagers, "--demo=false", "--backup-managers", "2", "--storages", "1")
	source := filepath.Join(t.TempDir(), "source")
	check(t, os.Mkdir(source, 0o755))
	makeTree(t, source, 50, 3)
	noise := make([]byte, largeFile)

	dice := rand.NewChaCha8([32]byte{3})
	if _, err := dice.Read(noise); err != nil {
		t.Fatal(err)
	}

	check(t, os.WriteFile(filepath.Join(source, "large"), noise, 0o600))
	task := g.newTask(source)
	first := g.waitFor(g.backup(task), "succeeded")
	client := "client-" + strings.TrimPrefix(task, "task-")

	copier := filepath.Join(t.TempDir(), "copier")
	stop := g.slowStorage("copier", copier)
	g.mustCall(http.MethodPatch, "/v1/clients/"+client, object{"copies": 2}, nil)
	g.awaitCopyStart(client)
	stop(syscall.SIGKILL)
	g.slowStorage("copier", copier)
	job := g.awaitCopyStart(client)
	g.kill("storage-1")
	g.restart("storage-1")
	g.awaitCopies(client, "storage-1", "copier")

	done := g.waitFor("/v1/jobs/"+job.ID, "succeeded")
	if done.Attempt < 2 {
		t.Errorf("the source storage was killed, but the copy finished in attempt %d", done.Attempt)
	}

	g.slowStorage("heir", filepath.Join(t.TempDir(), "heir"))
	g.drain("storage-1")
	g.awaitCopies(client, "copier", "heir")
	g.kill("storage-1")
	g.statusOf("storage-1", "offline")
	g.restoreEqual(first, source)
	g.restoreEqual(g.waitFor(g.backup(task), "succeeded"), source)

	testDrainBackupManager(t, g)
}

// slowStorage starts a storage that copies slowly: the large file takes eight seconds.
func (g *testGrid) slowStorage(name, dir string) (stop func(syscall.Signal)) {
	g.t.Helper()

	return g.storageWith(name, dir, fmt.Sprintf("storage:\n  copy_rate: %d\n", largeFile/8))
}

// storageWith starts a storage with a configuration of its own.
func (g *testGrid) storageWith(name, dir, yaml string) (stop func(syscall.Signal)) {
	g.t.Helper()
	return g.agentWith(fsm.RoleStorage, name, dir, yaml)
}

// agentWith starts an agent of one role with a configuration, and joins it unless it has its data directory.
func (g *testGrid) agentWith(role, name, dir, yaml string) (stop func(syscall.Signal)) {
	g.t.Helper()
	config := bcmtest.WriteFile(g.t, dir+".yaml", yaml)
	args := []string{
		"--config", config, "--name", name, "--data-dir", dir, "--roles", role,
		"--listen-storage", g.host + ":0", "--listen-metrics", g.host + ":0",
	}
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		args = append(args, "--join",
			g.token(1, role)+","+strings.TrimPrefix(g.file.Managers[0].URL, "https://"))
	}

	stop = g.agent(args...)
	g.statusOf(name, "online")
	return stop
}

// awaitCopyStart waits until a copy of a client's data has started.
func (g *testGrid) awaitCopyStart(client string) (job shownRun) {
	g.t.Helper()
	g.eventually("a copy has started", func() error {
		var jobs struct{ Items []shownRun }
		if err := g.call(http.MethodGet, "/v1/jobs?kind=copy&repository="+client, nil, &jobs); err != nil {
			return err
		}

		i := slices.IndexFunc(jobs.Items, func(j shownRun) bool {
			return j.Status == "running" && j.Progress.Bytes > 0
		})
		if i < 0 {
			return fmt.Errorf("there are %+v", jobs.Items)
		}

		job = jobs.Items[i]
		return nil
	})

	return job
}

// awaitCopies waits until exactly these storages have a client's complete data.
func (g *testGrid) awaitCopies(client string, storages ...string) {
	g.t.Helper()
	g.eventually(fmt.Sprintf("the data is on %v", storages), func() error {
		var r struct {
			Storages []string
			Copies   []struct{ Storage, State string }
		}
		if err := g.call(http.MethodGet, "/v1/repositories/"+client, nil, &r); err != nil {
			return err
		}
		if !slices.Equal(slices.Sorted(slices.Values(r.Storages)), slices.Sorted(slices.Values(storages))) ||
			r.Copies[1].State != "whole" {
			return fmt.Errorf("it is %+v", r.Copies)
		}

		return nil
	})
}

// drain drains a node and waits until nothing is left on it.
func (g *testGrid) drain(node string) {
	g.t.Helper()
	g.mustCall(http.MethodPost, "/v1/nodes/"+node+"/drain", nil, nil)
	g.awaitDrained(node)
}

// drainDamaged moves all data away from a storage with damaged backups. Its drain then waits for a repair, and says so.
func (g *testGrid) drainDamaged(storage string) {
	g.t.Helper()
	g.mustCall(http.MethodPost, "/v1/nodes/"+storage+"/drain", nil, nil)

	g.eventually("only old copies are left on "+storage, func() error {
		var n struct{ Reason string }
		var repositories struct{ Items []struct{ Storages []string } }
		err := errors.Join(g.call(http.MethodGet, "/v1/nodes/"+storage, nil, &n),
			g.call(http.MethodGet, "/v1/repositories?limit=100", nil, &repositories))

		for _, r := range repositories.Items {
			if slices.Contains(r.Storages, storage) {
				return errors.New("a repository is still there")
			}
		}
		if !strings.Contains(n.Reason, "may need its old copy") {
			return errors.Join(err, errors.New("the drain gives the reason: "+n.Reason))
		}

		return err
	})
}

func (g *testGrid) awaitDrained(node string) {
	g.t.Helper()
	g.eventually(node+" is drained", func() error {
		var n struct{ Drained bool }
		if err := g.call(http.MethodGet, "/v1/nodes/"+node, nil, &n); err != nil {
			return err
		}
		if !n.Drained {
			return errors.New("something is left on it")
		}

		return nil
	})
}

// A backup manager that is being drained finishes its backup in the same attempt, and gets
// no new ones.
func testDrainBackupManager(t *testing.T, g *testGrid) {
	stopFile := filepath.Join(t.TempDir(), "stop")
	task := g.slowTask(stopFile)
	path := g.backup(task)
	first := g.awaitData(path)
	g.mustCall(http.MethodPost, "/v1/nodes/"+first.Node+"/drain", nil, nil)

	other := g.awaitData(g.backup(g.slowTask(stopFile)))
	if other.Node == first.Node {
		t.Errorf("%s is draining, but got a new backup", first.Node)
	}

	check(t, os.WriteFile(stopFile, nil, 0o600))
	done := g.waitFor(path, "succeeded")
	if done.Attempt != 1 || done.Node != first.Node {
		t.Errorf("it finished in attempt %d on %s, but started on %s", done.Attempt, done.Node, first.Node)
	}

	g.awaitDrained(first.Node)
}
