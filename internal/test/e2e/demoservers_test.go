package e2e

import (
	"fmt"
	"net/http"
	"testing"
)

func TestServersOfTheDemo(t *testing.T) {
	t.Parallel() // mostly waits
	g := newTestGrid(t, "--managers=1", "--backup-managers=0", "--storages=0", "--sesam=2")
	g.wantOutput(true, "cert issue sesam-1")

	g.awaitTotal("/v1/tasks?origin=sesam-1", 6)
	g.awaitTotal("/v1/tasks?origin=sesam-2", 5)

	g.stop()
	g.start()
	g.allOnline()
	g.wantOutput(true, "cert issue sesam-2")
	g.wantOutput(true, "cert issue sesam-2 --port data")

	g.awaitTotal("/v1/protection?status=protected", 10)
	g.awaitNoWarning("single_manager")
}

// awaitNoWarning waits until all alerts are notices, or of one kind.
func (g *testGrid) awaitNoWarning(except string) {
	g.t.Helper()
	g.eventually("there is no warning", func() error {
		var alerts struct {
			Items []struct{ Kind, Severity string }
		}

		err := g.call(http.MethodGet, "/v1/alerts", nil, &alerts)
		for _, a := range alerts.Items {
			if a.Severity != "notice" && a.Kind != except {
				return fmt.Errorf("there are the alerts %v", alerts.Items)
			}
		}

		return err
	})
}
