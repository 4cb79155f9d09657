package e2e

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

const keyFile = "kopia.repository"

// keyGrid has one storage, which can be installed anew at its address, and a client with two tasks.
type keyGrid struct {
	*testGrid
	storageDir, address string
	source              string
	stopStorage         func(syscall.Signal)
}

func (g *keyGrid) installStorage() {
	dir := filepath.Join(g.t.TempDir(), "vault")
	config := bcmtest.WriteFile(g.t, dir+".yaml", "storage: {dir: "+g.storageDir+"}\n")
	g.stopStorage = g.agent("--config", config, "--name", "vault", "--data-dir", dir,
		"--roles", fsm.RoleStorage, "--listen-storage", g.address,
		"--join", g.token(1, fsm.RoleStorage)+","+strings.TrimPrefix(g.file.Managers[0].URL, "https://"))
	g.statusOf("vault", "online")
}

// A repository keeps its key, whatever happens to the key file and to the storage's node.
func TestRepositoryKeepsItsKey(t *testing.T) {
	t.Parallel()

	g := &keyGrid{
		testGrid:   newTestGrid(t, "--demo=false", "--managers=1", "--backup-managers=2", "--storages=0"),
		storageDir: t.TempDir(),
		source:     t.TempDir(),
	}

	g.address = testenv.ReservePort(t, g.host).String()
	g.installStorage()
	makeTree(t, g.source, 3, 1)

	g.mustRun("client", "add", "web")
	g.mustRun("task", "add", "one", "--client", "web", "--path", g.source, "--max-age", "24h")
	g.mustRun("task", "add", "two", "--client", "web", "--path", g.source, "--max-age", "24h")

	// Both first backups want to create the repository.
	one, two := g.backup("one"), g.backup("two")
	first := g.waitFor(one, "succeeded")
	g.restoreEqual(g.waitFor(two, "succeeded"), g.source)
	if shown := g.mustRun("backup", "show", first.ID); !strings.Contains(shown, "Proved") {
		t.Errorf("the backup has no proof:\n%s", shown)
	}

	disk, namespace := diskPlace(filepath.Join(g.storageDir, "blobs")), g.repositoryID("web")
	key := disk.blobs(t, namespace)[keyFile]

	disk.remove(t, namespace, keyFile)
	g.restoreEqual(first, g.source)
	g.waitFor(g.backup("one"), "warning")
	if !bytes.Equal(disk.blobs(t, namespace)[keyFile], key) {
		t.Fatal("the backup has not put the key file back")
	}

	// The backup managers still have the repository open, with the old node's identity.
	g.stopStorage(syscall.SIGTERM)
	g.statusOf("vault", "left")
	g.mustCall(http.MethodDelete, "/v1/nodes/vault?force=true", nil, nil)
	g.installStorage()
	g.waitFor(g.backup("one"), "succeeded")
	g.restoreEqual(first, g.source)

	g.replaceKeyFile(disk, namespace)
	g.restoreEqual(g.waitFor(g.backup("one"), "succeeded"), g.source)
	g.alert("repository_key")
	if shown, _ := g.run("protection", "list"); !strings.Contains(shown, "at_risk") {
		t.Errorf("with another key file on the storage:\n%s", shown)
	}

	g.mustRun("client", "update", "web", "--new-repository")
	g.waitFor(g.backup("one"), "succeeded")
	g.awaitNoAlerts("repository_key")
	g.restoreEqual(first, g.source)
}

// replaceKeyFile gives a repository the key file of a new one, as released versions could.
func (g *keyGrid) replaceKeyFile(disk diskPlace, namespace string) {
	g.mustRun("client", "add", "other")
	g.mustRun("task", "add", "other", "--client", "other", "--path", g.source, "--yes")
	g.waitFor(g.backup("other"), "succeeded")

	file, err := os.ReadFile(disk.files(g.t, g.repositoryID("other"), keyFile)[0])
	check(g.t, err)

	path := disk.files(g.t, namespace, keyFile)[0]
	check(g.t, os.Remove(path))
	check(g.t, os.WriteFile(path, file, 0o600))
}
