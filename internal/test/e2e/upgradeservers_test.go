package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/dev"
	"bcm/internal/test/testenv"
	"bcm/testdata/released"
)

// Version 0.11.0 has merged namesakes on two servers. The upgrade changes nothing there, and names them.
func TestUpgradeWritesNothingToServers(t *testing.T) {
	testenv.Long(t, "it needs a release that is built from the history")
	t.Parallel() // mostly waits

	dir := t.TempDir() // "bcm dev" needs the simulator beside itself
	old := testenv.ReleasedProgram(t, string(released.Fifth))
	check(t, exec.CommandContext(t.Context(), "cp", old, testenv.Program(t, "sesamsim"), dir).Run())

	g := &testGrid{t: t, bin: filepath.Join(dir, "bcm"), dir: filepath.Join(dir, "grid")}
	g.startForTest("--managers", "1", "--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", "2")
	mergeNamesakes(g)

	const drifted = `(?s)sesam-1\s+managed\s+waiting.*sesam-2\s+managed\s+drift`
	sesamCall(t, g.file.Sesam[1], http.MethodPost, "/sep/api/v2/users/update",
		object{"name": "otto", "groups": []string{"BACKUP"}}, nil)
	g.awaitExit(3, drifted, "server", "sync", "status")
	before := accessData(t, g.file.Sesam)

	u := &upgradeEnv{testGrid: g}
	g.bin = binary(t)
	u.launch("manager-1", g.bin)
	u.watch("manager-1")
	u.awaitNewestFormat()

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

// mergeNamesakes gives two servers a past, and takes them over.
func mergeNamesakes(g *testGrid) {
	for i, s := range g.file.Sesam {
		post := func(call string, in, out any) { sesamCall(g.t, s, http.MethodPost, "/sep/api/v2/"+call, in, out) }

		var external struct{ ID int }
		post("groups/create", object{"name": "Support", "rolesList": []string{"ReadOnly", "All"}[i:][:1]}, nil)
		post("users/create",
			object{"name": "mueller", "password": s.Name, "groups": []string{"ADMIN", "Support"}[i:]}, nil)
		post("externalgroups/create", object{"externalId": "CN=Desk"}, &external)
		post(fmt.Sprintf("externalgroups/%d/groups", external.ID), []string{"Support"}, nil)

		g.awaitExit(0, "CN=Desk", "server", "objects", s.Name, "--kind", "external-group")
		g.mustRun("node", "mode", s.Name, "managed", "--take-over", "--drift", []string{"repair", "report"}[i])
	}

	g.mustRun("client", "add", "db-1")
	g.mustRun("acl", "set", "clients/db-1", "--user", "rosa", "--group", "Support")
	g.mustCall(http.MethodPatch, "/v1/users/rosa", object{"password": "Set-in-the-cluster-1"}, nil)
	g.awaitExit(3, `(?s)managed\s+waiting.*managed\s+waiting`, "server", "sync", "status")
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
