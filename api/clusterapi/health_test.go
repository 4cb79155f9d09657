package clusterapi_test

import (
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
)

func TestHealth(t *testing.T) {
	env := resttest.New(t)
	ask := func(path string, status int, says string) {
		t.Helper()
		rec := env.Ask(t, "GET", path, "", "Authorization", "")
		if rec.Code != status || !strings.Contains(rec.Body.String(), says) {
			t.Errorf("%s: got %d %q, want status %v and %q in the body", path, rec.Code, rec.Body, status, says)
		}
	}

	ask("/livez", 200, "ok")
	ask("/readyz", 200, "ok")
	env.ClusterStatus.IsLeader = false
	env.ClusterStatus.LastContact = time.Minute
	ask("/readyz?verbose", 503, "[-]contact 1m0s")
	env.ClusterStatus.LastContact = -1
	ask("/readyz", 503, "verbose")
	env.ClusterStatus.LastContact, env.ClusterStatus.Leader = 0, ""
	ask("/readyz?verbose", 503, "[-]leader")
	ask("/livez", 200, "ok")

	if p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/status/leader", "")); p.Status != 503 {
		t.Errorf("without a leader: got %+v, want status 503", p)
	}
}
