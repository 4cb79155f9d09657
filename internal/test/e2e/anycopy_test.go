package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/internal/test/testenv"
)

// A restore or drill meets a changed pack and succeeds. The pack heals without a command.
func TestAnyCopyServesAndHeals(t *testing.T) {
	testenv.Long(t, "it waits for a copy and a repair")
	t.Parallel()

	g := newTestGrid(t, "--managers=1", "--demo=false", "--backup-managers=2", "--storages=0")
	first, source := newExposedStorage(g, "disk-1", "disk"), t.TempDir()
	makeTree(t, source, 10, 1)
	g.mustRun("client", "add", "web")
	g.mustRun("task", "add", "web", "--client", "web", "--path", source)
	b := g.waitFor(g.backup("web"), "succeeded")
	newExposedStorage(g, "disk-2", "disk")
	g.mustRun("client", "update", "web", "--copies", "2")

	var r, drill struct{ ID string }
	g.mustCall(http.MethodGet, "/v1/repositories/web", nil, &r)

	for name, content := range first.blobs(t, r.ID) {
		if !strings.HasPrefix(name, "p") {
			continue
		}

		g.awaitCopies("web", "disk-1", "disk-2")
		first.overwrite(t, r.ID, name, make([]byte, len(content)))
		g.mustCall(http.MethodPost, "/v1/backups/"+b.ID+"/drill", object{}, &drill)
		g.waitFor("/v1/drills/"+drill.ID, "succeeded")
		g.restoreEqual(b, source)

		g.eventually(name+" is healed", func() error {
			if !bytes.Equal(first.blobs(t, r.ID)[name], content) {
				return errors.New("it is still damaged")
			}
			return nil
		})
	}
}

// A restore goes on in the same attempt when its storage stops. The log has the durations.
func TestAnyCopyServesForAStoppedStorage(t *testing.T) {
	testenv.Long(t, "it restores 300 MiB five times")
	t.Parallel()

	g := newTestGrid(t, "--managers=1", "--demo=false", "--backup-managers=2", "--storages=2")
	source, noise := t.TempDir(), make([]byte, 100<<10)
	dice := rand.NewChaCha8([32]byte{})
	for i := range 3000 {
		_, _ = dice.Read(noise) // never fails
		dir := filepath.Join(source, fmt.Sprint(i/100))
		check(t, os.MkdirAll(dir, 0o755))
		check(t, os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), noise, 0o644))
	}

	g.mustRun("client", "add", "web", "--copies", "2")
	g.mustRun("task", "add", "web", "--client", "web", "--path", source)
	b := g.waitFor(g.backup("web"), "succeeded")
	g.awaitCopies("web", "storage-1", "storage-2")

	var r struct{ Storages []string }
	g.mustCall(http.MethodGet, "/v1/repositories/web", nil, &r)
	primary := r.Storages[0]

	restore := func(name string, readers int, fault func()) {
		g.statusOf(primary, "online")
		target, began := filepath.Join(t.TempDir(), "target"), time.Now()
		request := object{"path": source, "node": "backup-2", "target": target}
		request["readers"] = readers

		var job shownRun
		g.mustCall(http.MethodPost, "/v1/backups/"+b.ID+"/restore", request, &job)

		var written []string
		g.eventually("the restore writes", func() error {
			if written, _ = filepath.Glob(target + "/*/*"); len(written) == 0 {
				return errors.New("there is no file")
			}
			return nil
		})
		fault()

		if job = g.waitFor("/v1/restores/"+job.ID, "succeeded"); job.Attempt != 1 {
			t.Errorf("%s: got %d attempts, want 1", name, job.Attempt)
		}

		t.Logf("%s after %d files, %d readers: %v", name, len(written), readers, time.Since(began))
		sameTree(t, source, target)
		check(t, os.RemoveAll(target))
	}

	pid := g.pid(primary)
	defer syscall.Kill(pid, syscall.SIGCONT)

	for _, readers := range []int{1, 2} {
		restore("no fault", readers, func() {})
		restore("frozen", readers, func() { check(t, syscall.Kill(pid, syscall.SIGSTOP)) })
		check(t, syscall.Kill(pid, syscall.SIGCONT))
	}

	restore("killed", 1, func() { g.kill(primary) })
}
