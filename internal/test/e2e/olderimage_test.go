package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// The only manager goes back to an image from before a move, while all other nodes are off. The storage to which the
// repository had moved has the only copy of the newest backup.
func TestOlderImageWhileAllNodesAreOff(t *testing.T) {
	for name, keepsWitness := range map[string]bool{"with a witness": true, "without": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // mostly waits

			g := olderStateGrid{source: t.TempDir()}
			g.testGrid = newTestGrid(t,
				"--demo=false", "--managers=1", "--sesam=0", "--storages=2", "--backup-managers=1")
			check(t, os.WriteFile(filepath.Join(g.source, "ledger"), []byte("an early draft"), 0o600))
			g.addAndBackUp("web")
			revert := g.saveImage()

			var r struct{ Storages []string }
			g.mustCall(http.MethodGet, "/v1/repositories/web", nil, &r)
			first := r.Storages[0]

			g.drain(first)
			check(t, os.WriteFile(filepath.Join(g.source, "ledger"), []byte(ledger), 0o600))
			newest := g.waitFor(g.backup("web"), "succeeded")

			others := []string{"storage-1", "storage-2", "backup-1"}
			g.end(syscall.SIGTERM, others...)
			revert()
			for _, name := range others {
				if !keepsWitness {
					check(t, os.RemoveAll(filepath.Join(g.member(name).DataDir, "storage", "witness")))
				}
				g.restart(name)
			}

			if keepsWitness {
				g.awaitOutput("alert list", "state_went_back")
			}
			g.awaitOutput("storage repository snapshots web --storage "+first, newest.Snapshot)
			g.wantRestorable("web", newest)
		})
	}
}
