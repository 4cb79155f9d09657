package clusterapi_test

import (
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
)

func TestHealth(t *testing.T) {
	w := resttest.New(t)
	ask := func(path string, status int, says string) {
		t.Helper()
		rec := w.Ask(t, "GET", path, "", "Authorization", "")
		if rec.Code != status || !strings.Contains(rec.Body.String(), says) {
			t.Errorf("%s: %d %q", path, rec.Code, rec.Body)
		}
	}

	ask("/livez", 200, "ok")
	ask("/readyz", 200, "ok")
	w.ClusterStatus.IsLeader = false
	w.ClusterStatus.LastContact = time.Minute
	ask("/readyz?verbose", 503, "[-]contact 1m0s")
	w.ClusterStatus.LastContact = -1
	ask("/readyz", 503, "verbose")
	w.ClusterStatus.LastContact, w.ClusterStatus.Leader = 0, ""
	ask("/readyz?verbose", 503, "[-]leader")
	ask("/livez", 200, "ok")

	if p := resttest.ProblemIn(t, w.Ask(t, "GET", "/v1/status/leader", "")); p.Status != 503 {
		t.Errorf("without a leader: %+v", p)
	}
}
