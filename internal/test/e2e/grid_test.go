package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

// sourceFiles is the number of files in the source directory that tests share.
var sourceFiles = testenv.Size(250, 2000)

// gridPart is one of several tests that share a cluster and a source directory.
type gridPart struct {
	name string
	run  func(*testing.T, *testGrid, string)
}

// Tests of a cluster without failures.
func TestGrid(t *testing.T) {
	t.Parallel() // mostly waits
	runOnOneCluster(t, []gridPart{
		{"status", testStatus},
		{"backup and restore", testRestore},
		{"commands", testCommands},
		{"folders", testFolders},
		{"a manager's certificate", testManagerCertificate},
		{"a server's certificates", testServerCertificate},
		{"Prometheus scrapes every member", testPrometheus},
	}, "--sesam", "1")
}

// Tests of a cluster whose members are killed.
func TestGridUnderKills(t *testing.T) {
	t.Parallel() // mostly waits
	runOnOneCluster(t, []gridPart{
		{"a storage is killed during a backup", testStorageKilled},
		{"a backup manager is killed during a backup", testBackupManagerKilled},
		{"a backup manager is killed while its folders are browsed", testFolderOfDeadNode},
		{"all managers are killed", testManagersKilled},
		{"restart", testRestart},
	}, "--demo=false")
}

// runOnOneCluster runs the tests one after the other on one cluster, because starting one for
// each takes long.
func runOnOneCluster(t *testing.T, parts []gridPart, args ...string) {
	t.Helper()
	g := newTestGrid(t, args...)
	source := filepath.Join(t.TempDir(), "source")
	check(t, os.Mkdir(source, 0o755))
	makeTree(t, source, sourceFiles, 1)

	for _, part := range parts {
		ok := t.Run(part.name, func(t *testing.T) {
			outer := g.t
			g.t = t
			defer func() { g.t = outer }()
			part.run(t, g, source)
		})
		if !ok {
			return // further tests would fail for the same reason
		}
	}
}

func testStatus(t *testing.T, g *testGrid, _ string) {
	if len(g.file.Managers) != 3 || len(g.file.Nodes) != 5 {
		t.Fatalf("%+v", g.file)
	}
	if !strings.Contains(g.dev.log(), "ran the task share") {
		t.Errorf("the output does not mention a sample backup:\n%s", g.dev.log())
	}

	for _, m := range g.file.Managers {
		if m.Name == "" ||
			m.ID == "" ||
			!bcmtest.Alive(m.PID) ||
			m.DataDir == "" ||
			!strings.HasPrefix(m.URL, "https://"+g.host+":") {
			t.Errorf("%+v", m)
		}
	}

	var session struct{ Token string }
	g.mustCall(http.MethodPost, "/v1/login",
		object{"name": g.file.Admin.Name, "password": g.file.Admin.Password}, &session)

	if session.Token == "" {
		t.Error("no token for the password printed")
	}

	g.awaitTotal("/v1/nodes?status=online", 9) // including the SEP sesam server and its agent
	for _, n := range g.file.Nodes {
		resp, err := http.Get(n.Metrics)
		if err != nil {
			t.Error(err)
			continue
		}

		if resp.Body.Close(); resp.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", n.Metrics, resp.Status)
		}
	}
}

func testRestore(t *testing.T, g *testGrid, source string) {
	path := g.backup(g.newTask(source))
	b := g.waitFor(path, "succeeded")
	if b.Stats.Files < int64(sourceFiles) {
		t.Errorf("%+v", b)
	}

	g.restoreEqual(b, source)
	var files struct{ Items []struct{ Name, Type string } }
	g.mustCall(http.MethodGet, path+"/files?path=/", nil, &files)
	names := make(map[string]string)
	for _, f := range files.Items {
		names[f.Name] = f.Type
	}

	if names["empty"] != "directory" || names["link"] != "symlink" || names["nothing"] != "file" {
		t.Errorf("browsed: %v", names)
	}
}

// restoreEqual restores a backup by its path on the client, and compares it with the
// source.
func (g *testGrid) restoreEqual(b shownRun, source string) {
	g.t.Helper()
	g.restorePathEqual(b.ID, source, source)
}

// restorePathEqual is like restoreEqual, for a source that is no longer at the path that the backup has read.
func (g *testGrid) restorePathEqual(backup, path, source string) {
	g.t.Helper()
	target := filepath.Join(g.t.TempDir(), "target")
	var job shownRun
	g.mustCall(http.MethodPost, "/v1/backups/"+backup+"/restore",
		object{"path": path, "node": "backup-2", "target": target}, &job)
	g.waitFor("/v1/restores/"+job.ID, "succeeded")
	sameTree(g.t, source, target)

	if out, err := exec.Command("diff", "-r", "--no-dereference", source, target).CombinedOutput(); err != nil {
		g.t.Errorf("diff -r: %v\n%s", err, excerpt(string(out)))
	}
}

// Commands work against a real cluster and return the right exit codes.
func testCommands(t *testing.T, g *testGrid, source string) {
	for _, c := range []struct {
		args     string
		code     int
		wantText string
	}{
		{"node list", 0, "storage-1"},
		{"node list --json", 0, `"backup-manager"`},
		{"node show no-such-node", 1, "no-such-node"},
		{"whoami", 0, "admin"},
		{"user list --no-such-flag", 2, "no-such-flag"},
		{"operator raft list-peers", 0, "manager-2"},
		{"task list", 0, "files"},
	} {
		out, err := g.run(strings.Fields(c.args)...)
		code := 0
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			code = exit.ExitCode()
		} else if err != nil {
			t.Fatal(err)
		}

		if code != c.code || !strings.Contains(out, c.wantText) {
			t.Errorf("bcm %s: exit %d (want %d), output without %q:\n%s", c.args, code, c.code, c.wantText, out)
		}
	}
}

// slowTask creates a task whose command writes data until stopFile exists.
func (g *testGrid) slowTask(stopFile string) string {
	g.t.Helper()
	id := pki.NewID()[:8]

	// Random data can't be compressed, so the storages receive data all the time.
	const loop = `while [ ! -e %s ]; do head -c 300000 /dev/urandom || exit; sleep %v; done; head -c %d /dev/urandom`
	script := fmt.Sprintf(loop, stopFile, testenv.Size(0.3, 0.05), testenv.Size(2_000_000, 20_000_000))
	g.mustCall(http.MethodPost, "/v1/clients", object{"name": "client-" + id}, nil)
	g.mustCall(http.MethodPost, "/v1/tasks", object{"name": "task-" + id, "client": "client-" + id,
		"source": object{"command": []string{"sh", "-c", script}, "name": "noise.bin"}}, nil)

	return "task-" + id
}

// awaitData waits until a backup has written data.
func (g *testGrid) awaitData(path string) (r shownRun) {
	g.t.Helper()
	g.eventually(path+" has written data", func() error {
		r = shownRun{}
		if err := g.call(http.MethodGet, path, nil, &r); err != nil {
			return err
		}
		if r.Status != "running" || r.Progress.Bytes < 500_000 {
			return fmt.Errorf("it is %s, %+v: %s", r.Status, r.Progress, r.Error)
		}

		return nil
	})

	return r
}

// A backup waits for a storage that is restarted, and then continues.
func testStorageKilled(t *testing.T, g *testGrid, _ string) {
	stopFile := filepath.Join(t.TempDir(), "stop")
	path := g.backup(g.slowTask(stopFile))
	g.awaitData(path)
	var shown struct{ Storages []string }
	g.mustCall(http.MethodGet, path, nil, &shown)

	if len(shown.Storages) == 0 {
		t.Fatal("the backup names no storage")
	}

	g.kill(shown.Storages[0])
	g.statusOf(shown.Storages[0], "offline")
	check(t, os.WriteFile(stopFile, nil, 0o600))
	g.restart(shown.Storages[0])

	b := g.waitFor(path, "succeeded")
	if b.Attempt != 1 {
		t.Errorf("it took %d attempts", b.Attempt)
	}
}

// If a backup manager is killed, its backup is interrupted and repeated under the same ID,
// never twice at the same time.
func testBackupManagerKilled(t *testing.T, g *testGrid, _ string) {
	stopFile := filepath.Join(t.TempDir(), "stop")
	path := g.backup(g.slowTask(stopFile))
	first := g.awaitData(path)
	g.kill(first.Node)
	second := shownRun{}

	g.eventually("another attempt", func() error {
		if err := g.call(http.MethodGet, path, nil, &second); err != nil {
			return err
		}
		if second.Attempt < 2 || second.Status != "running" {
			return fmt.Errorf("it is %s in attempt %d: %s", second.Status, second.Attempt, second.Error)
		}

		return nil
	})

	check(t, os.WriteFile(stopFile, nil, 0o600))
	g.restart(first.Node)
	b := g.waitFor(path, "succeeded")
	if b.ID != first.ID || b.Attempt != 2 {
		t.Errorf("began as %+v, ended as %+v", first, b)
	}

	var events struct {
		Items []struct{ Action string }
	}
	g.mustCall(http.MethodGet, "/v1/events?q="+b.ID, nil, &events)

	seen := make(map[string]int)
	for _, e := range events.Items {
		seen[e.Action]++
	}

	if seen["backup.interrupt"] != 1 || seen["backup.finish"] != 1 || seen["backup.assign"] != 2 {
		t.Errorf("events of the run: %v", seen)
	}
}

// sameDigests waits until all managers have the same state.
func (g *testGrid) sameDigests() {
	g.t.Helper()
	g.eventually("all managers have the same state", func() error {
		type answer struct {
			Digest string
			Index  uint64
			Leader string
		}

		seen := make(map[string][]string)
		for _, m := range g.file.Managers {
			var a answer
			if err := g.callOne(g.t.Context(), m.URL, pki.NewID(), http.MethodGet, "/v1/cluster", nil, &a); err != nil {
				return err
			}
			if a.Digest == "" {
				g.t.Fatalf("%s returned no digest", m.Name)
			}

			seen[a.Digest] = append(seen[a.Digest], m.Name)
		}

		if len(seen) != 1 {
			return fmt.Errorf("they differ: %v", seen)
		}

		return nil
	})
}

// No acknowledged write is lost when all managers are killed at once.
func testManagersKilled(t *testing.T, g *testGrid, _ string) {
	var names []string
	for i := range 40 {
		name := fmt.Sprintf("survivor-%d", i)
		g.mustCall(http.MethodPost, "/v1/clients", object{"name": name}, nil)
		names = append(names, name)
	}

	g.kill("manager-1", "manager-2", "manager-3")
	for _, m := range []string{"manager-1", "manager-2", "manager-3"} {
		g.restart(m)
	}

	g.leader()
	for _, name := range names {
		g.mustCall(http.MethodGet, "/v1/clients/"+name+"?consistent=true", nil, nil)
	}

	g.sameDigests()
	g.mustCall(http.MethodPost, "/v1/clients", object{"name": "after-all"}, nil)
}

// A cluster that was stopped starts again from its directory.
func testRestart(t *testing.T, g *testGrid, source string) {
	before := g.file
	g.stop()
	g.start()

	for i, m := range g.file.Managers {
		if m.ID != before.Managers[i].ID || m.URL != before.Managers[i].URL {
			t.Errorf("%+v was %+v", m, before.Managers[i])
		}
	}

	if g.file.Admin != before.Admin {
		t.Error("the administrator changed")
	}

	g.mustCall(http.MethodGet, "/v1/clients/after-all?consistent=true", nil, nil)
	b := g.waitFor(g.backup(g.newTask(source)), "succeeded")
	g.restoreEqual(b, source)
}
