package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/dev"
	"bcm/internal/test/testenv"
	"bcm/testdata/released"
)

// Version 0.11.0 has merged namesakes on two servers. The upgrade changes nothing there, and names them.
func TestUpgradeWritesNothingToServers(t *testing.T) {
	t.Parallel() // mostly waits
	if !reserveReleasedHost(t) {
		return
	}

	g := archivedGrid(t, released.UnpackNamesakes(t))
	before := accessDataWithoutManager(g)
	g.startForTest()
	(&upgradeEnv{testGrid: g}).awaitNewestFormat()

	const drifted = `(?s)sesam-1\s+managed\s+waiting.*sesam-2\s+managed\s+drift`
	g.awaitExit(0, `All`, "group", "show", "Support") // only the new version reads roles
	g.awaitExit(3, drifted, "server", "sync", "status")
	for _, doubted := range []string{"mueller", "rosa", "CN=Desk"} {
		g.awaitAlertText("sync_review", doubted)
	}

	if after := accessData(t, g.file.Sesam); after != before {
		t.Errorf("the servers have changed from\n%s\nto\n%s", before, after)
	}

	for name, want := range map[string]string{"mueller": "[]", "rosa": "[Restore users]"} {
		var user struct{ Groups []string }
		if g.mustCall(http.MethodGet, "/v1/users/"+name, nil, &user); fmt.Sprint(user.Groups) != want {
			t.Errorf("%s has the groups %v in the grid, want %s", name, user.Groups, want)
		}
	}
}

// accessDataWithoutManager starts only the servers of a stopped grid, reads their [accessData], and stops them.
func accessDataWithoutManager(g *testGrid) string {
	state, err := dev.LoadState(g.dir)
	check(g.t, err)

	var servers []dev.FileServer
	for _, n := range state.Nodes {
		if n.Kind != "sesam" {
			continue
		}

		p := g.monitor.start(g.t, n.Name, exec.Command(testenv.Program(g.t, "sesamsim"), n.Args...))
		defer p.stop(syscall.SIGTERM)

		s := dev.FileServer{Name: n.Name}
		check(g.t, json.Unmarshal([]byte(p.await(`(\{"url".*\})`)), &s))
		servers = append(servers, s)
	}

	return accessData(g.t, servers)
}

// accessData returns all that decides about access on servers. It has the time of each object's last change.
func accessData(t *testing.T, servers []dev.FileServer) string {
	var all strings.Builder
	for _, s := range servers {
		for _, list := range []string{"v2/users", "v2/groups", "v2/externalgroups", "v2/acls", "roleRelations"} {
			var data json.RawMessage
			sesamCall(t, s, http.MethodGet, "/sep/api/"+list, nil, &data)
			fmt.Fprintf(&all, "%s %s: %s\n", s.Name, list, data)
		}
	}

	return all.String()
}
