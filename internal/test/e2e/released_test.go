package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/dev"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
	"bcm/testdata/released"
)

// releasedHost is the address of the members in the released data.
const releasedHost = "127.0.0.6"

// This version opens the data directories of released versions without losing anything.
func TestReleasedData(t *testing.T) {
	t.Parallel() // mostly waits
	forEachRelease(t, testReleasedData)
}

func testReleasedData(t *testing.T, version released.Version) {
	root := version.Unpack(t)
	g := releasedGrid(t, root, append(releasedNodes(root, 3), releasedServer(t, root)))
	g.endCertificates()
	g.startForTest()
	if version.AtLeast(released.Second) {
		g.removeReceivers(filepath.Join(root, "receivers.json"))
	}

	g.sameUsers(filepath.Join(root, "users.json"))
	g.sameRows(filepath.Join(root, "backups.json"), "/v1/backups/")
	var groups, acls struct{ Items []struct{ ID string } }
	g.mustCall(http.MethodGet, "/v1/groups?predefined=false", nil, &groups)
	g.mustCall(http.MethodGet, "/v1/acls", nil, &acls)

	if len(groups.Items) == 0 || len(acls.Items) == 0 {
		t.Errorf("groups %+v, access lists %+v", groups, acls)
	}

	g.restoresReleased("docs", "/srv/released/data", "backup-1", filepath.Join(root, "data"))
	if version.AtLeast(released.Second) {
		g.checkSecondRelease(root)
	}
	if version.AtLeast(released.Third) {
		g.checkReleasedVolumes(root)
		t.Run("bucket", func(t *testing.T) { g.within(t).checkReleasedBucket(root) })
	}
	if version.AtLeast(released.Fifth) {
		g.checkReleasedSecret(root)
		g.checkReleasedBin(root)
	}
	if version.AtLeast(released.Sixth) {
		g.checkReleasedImage(root)
		t.Run("database", func(t *testing.T) { g.within(t).checkReleasedDatabase(root) })
	}
	if version.AtLeast(released.Seventh) {
		g.checkReleasedSymlink()
	}

	g.waitFor(g.backup(g.newTask(filepath.Join(root, "data"))), "succeeded")
	if out, err := g.run("operator", "snapshot", "inspect", filepath.Join(root, "saved.snapshot")); err != nil {
		t.Errorf("the saved snapshot: %v\n%s", err, out)
	}

	g.sameDigests()
}

// removeReceivers checks the receivers, and removes them before the first notification: their
// addresses don't belong to this test.
func (g *testGrid) removeReceivers(file string) {
	g.sameRows(file, "/v1/receivers/")

	for _, r := range readRows(g.t, file) {
		g.mustCall(http.MethodDelete, fmt.Sprint("/v1/receivers/", r["id"]), nil, nil)
	}
}

// checkSecondRelease checks what the data of the first release does not have.
func (g *testGrid) checkSecondRelease(root string) {
	for _, noun := range []string{"clients", "groups", "schedules", "tasks", "acls"} {
		g.sameRows(filepath.Join(root, noun+".json"), "/v1/"+noun+"/", "next_at")
	}

	laptop := filepath.Join(g.dir, "laptop")
	endCertificate(g.t, filepath.Join(g.dir, "manager-1"), laptop)
	g.agent("--data-dir", laptop)
	g.statusOf("laptop", "online")
	g.restoresReleased("own", "/srv/released/data/sub", "laptop", filepath.Join(root, "data", "sub"))
	g.restoresDump()
}

// restoresDump restores the newest backup of the task dump, which has stored the output of a command.
func (g *testGrid) restoresDump() {
	numbers, err := exec.Command("seq", "1000").Output()
	check(g.t, err)
	dump := g.t.TempDir()
	check(g.t, os.WriteFile(filepath.Join(dump, "numbers.txt"), numbers, 0o600))
	g.restoresReleased("dump", "", "backup-1", dump)
}

// checkReleasedVolumes restores a divided backup from two volumes.
func (g *testGrid) checkReleasedVolumes(root string) {
	second := filepath.Join(g.dir, "backup-2")
	endCertificate(g.t, filepath.Join(g.dir, "manager-1"), second)
	g.agent("--data-dir", second, "--roles", fsm.RoleBackupManager)
	g.statusOf("backup-2", "online")
	g.restoresReleased("divided", "/srv/released/data", "backup-2", filepath.Join(root, "data"))
}

// checkReleasedBucket restores a backup that only a bucket has, and adds another to its repository.
func (g *testGrid) checkReleasedBucket(root string) {
	key := readTrimmed(g.t, filepath.Join(root, "bucket-key"))
	s3server.Reopen(g.t, filepath.Join(root, "minio"), releasedHost+":17071", "test", key)

	config := filepath.Join(root, "cloud.yaml")
	text, err := os.ReadFile(config)
	check(g.t, err)
	bcmtest.WriteFile(g.t, config, strings.ReplaceAll(string(text), "ROOT", root))

	cloud := filepath.Join(root, "cloud")
	endCertificate(g.t, filepath.Join(g.dir, "manager-1"), cloud)

	// The configured port is among those that other nodes choose at random.
	g.agent("--data-dir", cloud, "--config", config, "--listen-storage", testenv.ReserveAddress(g.t))
	g.statusOf("cloud", "online")

	data := filepath.Join(root, "data")
	g.restoresReleased("offsite", "/srv/released/data", "backup-1", data)
	g.mustRun("task", "add", "again", "--client", "offsite", "--path", data)
	g.mustRun("backup", "run", "again", "--wait")
	g.restoresReleased("again", data, "backup-1", data)
}

// checkReleasedSecret lets a new agent join with a lasting secret.
func (g *testGrid) checkReleasedSecret(root string) {
	secret := readTrimmed(g.t, filepath.Join(root, "agent.secret"))
	g.agent("--data-dir", filepath.Join(root, "late"), "--name", "late", "--roles", fsm.RoleBackupManager,
		"--join", secret+","+fsm.HostPort(g.file.Managers[0].URL))
	g.statusOf("late", "online")
}

// checkReleasedBin takes a backup out of the bin and restores it, unless its time there has ended.
func (g *testGrid) checkReleasedBin(root string) {
	if time.Now().After(time.Date(2027, time.March, 31, 0, 0, 0, 0, time.UTC)) {
		return
	}

	newer := g.newestOf("striped")
	g.mustRun("backup", "undelete", "--task", "striped")
	g.mustCall(http.MethodDelete, "/v1/backups/"+newer, nil, nil)
	g.restoresReleased("striped", "/srv/released/data", "backup-2", filepath.Join(root, "data"))
}

// checkReleasedImage restores the image of a disk.
func (g *testGrid) checkReleasedImage(root string) {
	want := g.t.TempDir()
	check(g.t, os.Link(filepath.Join(root, "disk.raw"), filepath.Join(want, "disk.raw")))
	g.restoresReleased("image", "", "backup-1", want)
}

// checkReleasedDatabase restores PostgreSQL to a time and to the end of its log, and starts it.
func (g *testGrid) checkReleasedDatabase(root string) {
	const programs = "/usr/lib/postgresql/15/bin"

	k := newWorkloadKitchen(g.t, g, "shop", programs+"/pg_ctl")
	k.exports = "PG_PROGRAMS=" + programs + "\n" + k.exports + `
		count_rows() {
			restore "$@"; start_server out; await "[ \$(sql 'SELECT pg_is_in_recovery()') = f ]"
			echo "it has $(sql 'SELECT count(*) FROM t') rows"; stop_server out
		}
	`
	k.steps(
		step{`count_rows --until "$(cat ` + root + `/until)"`, "it has 2 rows"},
		step{"count_rows", "it has 3 rows"},
	)
}

// checkReleasedSymlink restores a backup whose source was a symlink to a directory.
func (g *testGrid) checkReleasedSymlink() {
	want := g.t.TempDir()
	bcmtest.WriteFile(g.t, filepath.Join(want, "page"), "one\n")
	g.restoresReleased("site", "/srv/released/app/current", "backup-1", want)
}

// restoresReleased restores a path of the newest backup of a task, and compares it with a
// directory.
func (g *testGrid) restoresReleased(task, path, node, want string) {
	g.t.Helper()

	target := filepath.Join(g.t.TempDir(), "target")
	request := object{"path": path, "node": node, "target": target}
	var job shownRun
	g.mustCall(http.MethodPost, "/v1/backups/"+g.newestOf(task)+"/restore", request, &job)
	g.waitFor("/v1/restores/"+job.ID, "succeeded")

	if out, err := exec.Command("diff", "-r", "--no-dereference", want, target).CombinedOutput(); err != nil {
		g.t.Errorf("what was restored of %s differs: %v\n%s", task, err, out)
	}

	linked := func(dir string) bool {
		first, _ := os.Stat(filepath.Join(dir, "f2"))
		second, _ := os.Stat(filepath.Join(dir, "second-name"))
		return os.SameFile(first, second)
	}
	if linked(target) != linked(want) {
		g.t.Errorf("f2 and second-name are one file: got %v, want %v", linked(target), linked(want))
	}
}

// forEachRelease runs a test with the data of each released version. That data has fixed ports, which the nodes
// of other tests may choose at random. So it gets a network of its own if possible.
func forEachRelease(t *testing.T, test func(*testing.T, released.Version)) {
	if reserveReleasedHost(t) {
		released.Each(t, test)
	}
}

// lockAddress locks an address for the duration of the test.
func lockAddress(t *testing.T, host string) {
	t.Helper()
	l, err := net.Listen("tcp", host+":0")
	if err != nil {
		t.Skipf("SKIPPED: the released data names addresses at %s, and this machine has none there: %v", host, err)
	}

	check(t, l.Close())
	dir, err := os.Open("/tmp") // the same for all runs on this machine, unlike TMPDIR
	check(t, err)
	t.Cleanup(func() { check(t, dir.Close()) }) // releases the lock
	check(t, syscall.Flock(int(dir.Fd()), syscall.LOCK_EX))
}

// releasedGrid returns the unpacked grid with some of its nodes. It is not started yet.
func releasedGrid(t *testing.T, root string, nodes []*dev.Node) *testGrid {
	t.Helper()

	g := &testGrid{
		t:         t,
		bin:       binary(t),
		dir:       filepath.Join(root, "grid"),
		host:      releasedHost,
		variables: []string{"BCM_NOTIFICATIONS_CHECK_EVERY=1m", "BCM_NOTIFICATIONS_DELAY=1h"},
	}
	state := dev.State{
		Token:    readTrimmed(t, filepath.Join(root, "token")),
		Password: readTrimmed(t, filepath.Join(g.dir, "admin-password")),
		Nodes:    nodes,
	}
	check(t, state.Save(g.dir))

	return g
}

// endCertificates lets the certificates of a stopped grid's nodes expire, as a long shutdown does.
func (g *testGrid) endCertificates() {
	g.t.Helper()

	state, err := dev.LoadState(g.dir)
	check(g.t, err)

	for _, n := range state.Nodes {
		if n.Kind != "sesam" {
			endCertificate(g.t, filepath.Join(g.dir, "manager-1"), filepath.Join(g.dir, n.Name))
		}
	}
}

// releasedNodes returns the first managers of a released grid, and the agents that each such grid has.
func releasedNodes(root string, managers int) (nodes []*dev.Node) {
	const port = releasedHost + ":0" // reuses the previous port

	for i := range managers {
		nodes = append(nodes, releasedNode(root, "manager", fmt.Sprintf("manager-%d", i+1), fsm.RoleManager,
			"manager", "--listen-api", port, "--listen-member", port, "--listen-gossip", port, "--listen-sesam", port,
			"--stable-for", "1s"))
	}

	for name, role := range map[string]string{
		"backup-1":  fsm.RoleBackupManager,
		"storage-1": fsm.RoleStorage,
		"storage-2": fsm.RoleStorage,
	} {
		nodes = append(nodes, releasedNode(root, "agent", name, role,
			"agent", "--roles", role, "--listen-storage", port, "--listen-metrics", port))
	}

	return nodes
}

// releasedServer returns the managed SEP sesam server of a released grid.
func releasedServer(t *testing.T, root string) *dev.Node {
	t.Helper()

	readyFile := filepath.Join(root, "grid", "sesam-1", "ready.json")
	var ready struct{ URL string }
	readJSON(t, readyFile, &ready)

	return releasedNode(root, "sesam", "sesam-1", fsm.RoleSesam,
		"--listen", strings.TrimPrefix(ready.URL, "https://"), "--ready-file", readyFile, "--demo", "--control")
}

func releasedNode(root, kind, name, role string, args ...string) *dev.Node {
	return &dev.Node{
		Name:  name,
		Kind:  kind,
		Roles: []string{role},
		Args:  append(args, "--name", name, "--data-dir", filepath.Join(root, "grid", name)),
	}
}

func readTrimmed(t *testing.T, path string) string {
	t.Helper()

	text, err := os.ReadFile(path)
	check(t, err)

	return strings.TrimSpace(string(text))
}

func readJSON(t *testing.T, path string, out any) {
	t.Helper()
	data, err := os.ReadFile(path)
	check(t, err)
	check(t, json.Unmarshal(data, out))
}

// readRows reads a saved answer of the API: a page of a list, or only its items.
func readRows(t *testing.T, path string) []map[string]any {
	t.Helper()

	var saved json.RawMessage
	readJSON(t, path, &saved)

	var page struct{ Items []map[string]any }
	if json.Unmarshal(saved, &page) != nil {
		check(t, json.Unmarshal(saved, &page.Items))
	}

	return page.Items
}

// sameRows compares the cluster's objects in a file with those that the API returns now.
// New fields are allowed, and fields listed in changing are ignored.
func (g *testGrid) sameRows(file, path string, changing ...string) {
	g.t.Helper()
	g.sameObjects(readRows(g.t, file), path, changing...)
}

// sameUsers is like sameRows, for users. An Auditor has no group on a server, and so loses the accounts there.
func (g *testGrid) sameUsers(file string) {
	g.t.Helper()

	users := readRows(g.t, file)
	for _, user := range users {
		if reflect.DeepEqual(user["groups"], []any{"Auditors"}) {
			for _, field := range []string{"pending", "waiting", "waiting_until"} {
				user[field] = nil
			}

			delete(user, "accounts")
			delete(user, "differs")
		}
	}

	g.sameObjects(users, "/v1/users/", "sync")
}

func (g *testGrid) sameObjects(before []map[string]any, path string, changing ...string) {
	g.t.Helper()
	if len(before) == 0 {
		g.t.Fatalf("the released data lists nothing of %s", path)
	}

	for _, was := range before {
		origin, ok := was["origin"]
		if ok && origin != "cluster" {
			continue // the SEP sesam server may have changed it
		}

		for _, field := range append(changing, "seen_at", "stale", "index", "updated_at") {
			delete(was, field)
		}

		id := fmt.Sprint(was["id"])
		g.eventually(id+" is as before", func() error {
			var is map[string]any
			if err := g.call(http.MethodGet, path+id, nil, &is); err != nil {
				return err
			}
			if is["status"] == "deleted" {
				return nil // deleted by retention after a new backup
			}

			var errs []error
			for field, value := range was {
				if !reflect.DeepEqual(is[field], value) && !isCheckedAgain(field, value, is[field]) {
					errs = append(errs, fmt.Errorf("%s was %v and is %v", field, value, is[field]))
				}
			}

			return errors.Join(errs...)
		})
	}
}

// isCheckedAgain reports whether a drill or a verification has renewed a time. They become due as released data ages.
func isCheckedAgain(field string, was, is any) bool {
	before, _ := was.(string)
	now, _ := is.(string)

	return (field == "proved_at" || field == "restore_tested_at") && now > before
}

// newestOf returns the ID of the newest successful backup of a task.
func (g *testGrid) newestOf(task string) string {
	g.t.Helper()
	var backups struct {
		Items []struct{ ID, Task, Status string }
	}
	g.mustCall(http.MethodGet, "/v1/backups?limit=1000&sort=-created_at&status=succeeded", nil, &backups)

	for _, b := range backups.Items {
		if b.Task == task {
			return b.ID
		}
	}

	g.t.Fatalf("no backup of %s in %+v", task, backups)
	return ""
}
