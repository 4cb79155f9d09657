package e2e

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"bcm/pki"
)

// A disabled server keeps an account that the cluster has removed, the cluster says so, and enabling mends it.
func TestDisabledServerCatchesUp(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--managers", "1", "--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", "1")
	server := g.file.Sesam[0]
	g.eventually("the server has been contacted", func() error {
		return g.call(http.MethodPatch, "/v1/nodes/"+server.Name,
			object{"cluster_mode": "managed", "take_over": true, "drift_policy": "report"}, nil)
	})

	password := pki.NewBearer("") + "-Aa1"
	g.renewPassword(g.file.Admin.Name, password)
	g.mustCall(http.MethodPost, "/v1/users",
		object{"name": "leaver", "password": password, "groups": []string{"Backup users"}}, nil)
	g.awaitInSync("the server has the user", 1)

	says := func(line, want string, succeeds bool) {
		t.Helper()
		out, err := g.run(strings.Fields(line)...)
		if (err == nil) != succeeds || !strings.Contains(out, want) {
			t.Fatalf("bcm %s: got %v and %s, want %q", line, err, out, want)
		}
	}

	hasLeaver := func() bool {
		var users json.RawMessage
		sesamCall(t, server, http.MethodGet, "/sep/api/v2/users", nil, &users)
		return strings.Contains(string(users), `"leaver"`)
	}

	says("server disable "+server.Name, "is disabled", true)
	says("node list --mode managed --enabled false", server.Name, true)
	says("server sync status", "it is disabled", true)
	says("user disable leaver", "not in effect yet on "+server.Name, false)
	says("node show "+server.Name, "user leaver was disabled", true)
	says("user remove leaver --yes", "not in effect yet on "+server.Name, false)
	says("server sync status", "user leaver was removed", false)
	g.awaitAlertText("sync_failing", "user leaver was removed")
	if !hasLeaver() {
		t.Fatal("the disabled server was changed")
	}

	says("server enable "+server.Name, "is enabled", true)
	g.awaitInSync("the server has caught up", 1)
	if hasLeaver() {
		t.Error("the server still has the removed user")
	}

	says("server disable "+server.Name, "is disabled", true)
	says("user disable ada", "not in effect yet", false)
	const missed = "user ada was disabled. A standalone server will not get them"
	says("node mode "+server.Name+" standalone", missed, false)
	says("node mode "+server.Name+" standalone --yes", missed, true)
}
