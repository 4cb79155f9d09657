package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/bcmbench/rival"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

// lostSite is a grid whose only storage is in a bucket, with a backup from before the last copy of
// the state and one from after it.
type lostSite struct {
	*manualEnv
	storage *bucketStorage

	known, later             shownRun
	first                    shownRun // of a client that had no backup at the time of the copy
	knownSource, laterSource string
}

// newLostSite starts the grid, follows the manual's preparations and makes the backups.
func newLostSite(t *testing.T, server *s3server.Server, page string, prepare func(*manualEnv)) *lostSite {
	t.Helper()

	s := &lostSite{
		storage:     newBucketStorage(t, server, "storage-1"),
		knownSource: t.TempDir(),
		laterSource: t.TempDir(),
	}

	g := newTestGrid(t, "--managers=1", "--backup-managers=1", "--storages=0", "--demo=false")
	s.manualEnv = newManualEnvOn(t, g, page)
	s.storage.start(g)

	configuration, err := os.ReadFile(s.storage.config)
	check(t, err)
	bcmtest.WriteFile(t, filepath.Join(s.dir, "agent.yaml"), string(configuration))
	bcmtest.WriteFile(t, filepath.Join(s.dir, "passphrase"), "four words make sense\n")

	makeTree(t, s.knownSource, 20, 1)
	g.addClientAt("web-1", "place=storage-1", s.knownSource)
	s.known = g.waitFor(g.backup("web-1"), "succeeded")

	g.addClientAt("web-2", "place=storage-1", s.knownSource)
	g.awaitStorages("web-2", "storage-1")
	prepare(s.manualEnv)
	s.first = g.waitFor(g.backup("web-2"), "succeeded")

	makeTree(t, s.laterSource, 20, 2)
	g.mustRun("task", "add", "later", "--client", "web-1", "--path", s.laterSource)
	s.later = g.waitFor(g.backup("later"), "succeeded")

	return s
}

// loseAllMachines deletes the directories of all nodes, and prepares new hosts with another address.
func (s *lostSite) loseAllMachines() {
	t := s.t
	t.Helper()

	authority, err := os.ReadFile(s.file.CA)
	check(t, err)

	if s.dev != nil {
		s.storage.lose()
		s.stop()
	}

	s.stopServices()
	check(t, os.RemoveAll(s.testGrid.dir))
	check(t, os.RemoveAll(s.host("")))

	address := ownHost()
	s.file.CA = bcmtest.WriteFile(t, filepath.Join(s.dir, "ca.pem"), string(authority))
	s.file.Managers[0].URL = strings.Replace(s.file.Managers[0].URL, s.testGrid.host, address, 1)
	s.testGrid.host = address

	s.writeManagerConfig("manager-1", filepath.Join(s.host("manager-1"), "data"))
	check(t, os.Mkdir(s.host("storage-1"), 0o700))
	check(t, os.Mkdir(s.host("backup-1"), 0o700))
}

// recoverAndResume follows the manual from the section that recovers the manager to its end.
func (s *lostSite) recoverAndResume(section string) {
	s.t.Helper()

	s.recoverAndRestore(section)
	s.waitFor(s.backup("web-1"), "succeeded")
	s.awaitNoAlerts("bucket_")
	s.awaitNoAlerts("backups_lost")
}

// recoverAndRestore follows the manual from the section that recovers the manager to the restores.
func (s *lostSite) recoverAndRestore(section string) {
	t := s.t
	t.Helper()

	s.runSection(section)
	s.statusOf("storage-1", "offline")
	s.statusOf("backup-1", "offline")

	s.runSection("Start a storage and a backup manager")
	s.statusOf("backup-1", "online")
	s.statusOf("storage-1", "online")

	restored := filepath.Join(t.TempDir(), "restored")
	s.words = []string{"BACKUP", s.known.ID, "SNAPSHOT", s.later.Snapshot, "/srv/restore", restored}
	output := s.runSection("Restore the data")

	later := regexp.MustCompile(`(?m)^` + s.later.Snapshot + ` `) // the cluster may have adopted it already
	if !strings.Contains(output, s.known.ID) || !later.MatchString(output) {
		t.Errorf("got the lists %q, want backup %s and the later snapshot %s", output, s.known.ID, s.later.Snapshot)
	}

	sameTree(t, s.knownSource, restored)
	sameTree(t, s.laterSource, restored+"-later")

	s.awaitOutput(s.first.Snapshot, "storage repository snapshots web-2") // once the storage has reported its data

	target := t.TempDir()
	s.mustRun("storage", "repository", "restore", "web-2", s.first.Snapshot,
		"--node", "backup-1", "--target", target, "--wait")
	sameTree(t, s.knownSource, target)
}

// The commands of the manual build a new grid from the bucket, its configuration and the passphrase.
func TestRecoveryFromABucketAsInTheManual(t *testing.T) {
	t.Parallel() // mostly waits

	s := newLostSite(t, s3server.Shared(t, s3server.MinIO), "tasks/recovery.md", func(h *manualEnv) {
		h.runSection("Set the passphrase")
		h.runSection("Rehearse a recovery")
	})

	var copies struct {
		Rehearsal struct {
			OK      bool
			Storage string
		}
	}
	s.mustCall(http.MethodGet, "/v1/cluster/state-copies", nil, &copies)

	got := copies.Rehearsal
	if !got.OK || got.Storage != "storage-1" {
		t.Errorf("got the rehearsal %+v, want a success with storage-1", got)
	}

	s.loseAllMachines()
	testInvalidStorageConfigs(t, s)
	s.recoverAndResume("Recover from a bucket")
}

// The manual's test of the recovery restores backups, and sends no request that changes the bucket.
func TestRecoveryWithAReadOnlyStorage(t *testing.T) {
	testenv.Long(t, "each use of the passphrase takes seconds, on purpose")
	t.Parallel() // mostly waits

	s := newLostSite(t, s3server.Shared(t, s3server.MinIO), "tasks/recovery.md", func(h *manualEnv) {
		h.runSection("Set the passphrase")
		h.runSection("Rehearse a recovery")
	})
	s.loseAllMachines()

	proxy := s.storage.writer.Reader(t).Proxy(t)
	bcmtest.WriteFile(t, filepath.Join(s.dir, "agent.yaml"), "name: storage-1\nroles: [backup-storage]\n"+
		proxy.Bucket.YAML("prefix: "+bucketPrefix, "lock: compliance", "read_only: true"))

	s.recoverAndRestore("Recover from a bucket")
	s.mustRun("storage", "repository", "verify", "web-1", "--wait")
	s.awaitOutput("read_only is set", "storage bucket show storage-1")

	if got := proxy.Counts(); got[s3server.Put]+got[s3server.Delete]+got[s3server.ExtendLock] > 0 {
		t.Errorf("got the requests %v, want only reads", got)
	}
}

// A recovery kit takes the place of the copies, also for a second loss of all machines.
func TestRecoveryFromABucketAndAKitAsInTheManual(t *testing.T) {
	testenv.Long(t, "each use of the passphrase takes seconds, on purpose")
	t.Parallel() // mostly waits

	s3server.Each(t, testRecoveryWithAKit)
}

func testRecoveryWithAKit(t *testing.T, server *s3server.Server) {
	s := newLostSite(t, server, "tasks/recovery.md", func(h *manualEnv) {
		h.mustRun("operator", "recovery-kit", "--passphrase-file", filepath.Join(h.dir, "passphrase"),
			filepath.Join(h.dir, "bcm.kit"))
	})

	for range 2 {
		s.loseAllMachines()
		s.recoverAndResume("Recover from a recovery kit")
	}
}

// testInvalidStorageConfigs checks that invalid input is explained and changes nothing.
func testInvalidStorageConfigs(t *testing.T, s *lostSite) {
	t.Helper()

	good := filepath.Join(s.dir, "agent.yaml")
	text, err := os.ReadFile(good)
	check(t, err)

	changed := func(old, replacement string) string {
		path := filepath.Join(t.TempDir(), "agent.yaml")
		return bcmtest.WriteFile(t, path, strings.Replace(string(text), old, replacement, 1))
	}

	fresh := filepath.Join(t.TempDir(), "fresh")

	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{filepath.Join(s.host("manager-1"), "bcm.yaml"), 2, "has no storage.bucket"},
		{changed(s.storage.writer.SecretKeyFile, "/etc/bcm/no-such-key"), 2, "storage.bucket.secret_key_file"},
		{changed("access_key: ", "access_key: X"), 1, "the server doesn't accept the keys"},
		{changed("prefix: ", "prefix: other/"), 1, "has no copy of the cluster's state"},
		{good + " --as-of 2026-01-01", 1, "has no copy of the cluster's state from before"},
		{good + " --as-of soon", 2, "write a time as"},
		{good + " --kit " + good, 2, "give one of"},
	} {
		line := fmt.Sprintf("manager recover --data-dir %s --storage-config %s", fresh, c.args)
		code, out := runToExit(t, strings.Fields(line)...)

		if code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s: got exit code %d and %q, want %d and %q", c.args, code, out, c.code, c.want)
		}
		if _, err := os.Stat(fresh); err == nil {
			t.Fatalf("%s: got the directory %s, want none", c.args, fresh)
		}
	}
}

// kopiaPolicy is a format string for the rights that kopia needs to read a bucket.
const kopiaPolicy = `{"Version": "2012-10-17", "Statement": [{
	"Effect": "Allow",
	"Action": [
		"s3:ListBucket", "s3:GetBucketLocation", "s3:GetObject",
		"s3:ListBucketVersions", "s3:GetBucketVersioning", "s3:GetObjectVersion"
	],
	"Resource": ["arn:aws:s3:::%[1]s", "arn:aws:s3:::%[1]s/*"]
}]}`

// The commands of the manual restore a backup from a bucket with kopia's own program.
func TestReadingABucketWithoutBcmAsInTheManual(t *testing.T) {
	testenv.Long(t, "it builds kopia's own program")

	kopia, err := rival.BuildKopia(t.Context(), binary(t))
	check(t, err)

	s := newLostSite(t, s3server.Shared(t, s3server.MinIO), "tasks/without-bcm.md", func(h *manualEnv) {
		h.mustRun("operator", "state-copies", "set", "--passphrase-file", filepath.Join(h.dir, "passphrase"))
		h.mustRun("operator", "state-copies", "copy")
	})

	s.storage.process.stop(syscall.SIGKILL)
	s.stop()

	savePasswords := s.section("Save the passwords")[1].text
	runOnStorage(s.manualEnv,
		strings.Replace(savePasswords, "--storage-dir /var/lib/bcm-agent/storage", "--storage-config agent.yaml", 1))

	// From here on, the commands find kopia but no bcm.
	check(t, os.Remove(filepath.Join(s.dir, "bcm")))
	check(t, os.Symlink(kopia, filepath.Join(s.dir, "kopia")))

	reader := s.storage.writer.WithPolicy(t, fmt.Sprintf(kopiaPolicy, s.storage.writer.Name))
	connect := strings.NewReplacer(
		"AKIA…", reader.AccessKey,
		"/etc/bcm/bucket-key", reader.SecretKeyFile,
		"s3.eu-central-1.amazonaws.com", strings.TrimPrefix(reader.Endpoint, "https://"),
		"company-backups", reader.Name+" --root-ca-pem-path "+reader.CAFile,
	).Replace(s.section("Open a bucket")[0].text)

	restore := strings.ReplaceAll(s.section("Restore with kopia")[1].text, "SNAPSHOT", s.later.Snapshot)
	compare := "diff -r --no-dereference restored " + s.laterSource + "; rm -r restored .cache .config"
	runOnStorage(s.manualEnv, connect+restore+compare)

	// Hidden objects are found with a time before the attack.
	before := time.Now().Format(time.RFC3339Nano)
	client := s.storage.writer.Client(t, "")

	for _, object := range s.storage.writer.Versions(t, bucketPrefix+"blobs/") {
		check(t, client.Delete(t.Context(), object.Key, ""))
	}

	connect = strings.Replace(connect, "--readonly", "--readonly --point-in-time "+before, 1)
	runOnStorage(s.manualEnv, connect+restore+compare)
}
