package e2e

import (
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"bcm/agent/sesam/rest"
	"bcm/internal/test/testenv"
)

// addDemoServer starts a simulator with the demo's users, and adds it to the grid.
func (g *testGrid) addDemoServer(name string, flags ...string) {
	flags = append(flags, "--listen=127.0.0.1:0", "--demo", "--name", name)
	url := g.monitor.start(g.t, name, exec.Command(testenv.Program(g.t, "sesamsim"), flags...)).await(`"url":"(.*?)"`)
	shown, err := rest.Probe(g.t.Context(), url)
	check(g.t, err)

	g.mustCall(http.MethodPost, "/v1/nodes", object{
		"name": name, "roles": []string{"sesam-server"}, "address": url,
		"user": "Administrator", "password": "sesam", "fingerprint": shown.Fingerprint,
	}, nil)
	g.statusOf(name, "online")
}

// The commands and alerts explain namesakes, a refused password, and a server without the call for users.
func TestPreviewsAndDecisions(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--managers", "1", "--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", "0")
	says := func(line string, code int, pattern string) {
		t.Helper()
		g.awaitExit(code, pattern, strings.Fields(line)...)
	}

	g.addDemoServer("first")
	g.addDemoServer("second", "--password-policy=complex")
	g.addDemoServer("blind", "--users=false")

	says("server sync diff first", 0, `(?s)import user ada.*Without --take-over.*ada +first +\S+ +disabled`)
	says("node mode first managed --take-over", 0, `admin +first +no access +SUPERUSER`)
	says("node mode second managed --take-over", 0, "user ada, otto, rosa each wait as a conflict")
	says("node mode blind managed --take-over", 0, "users are not synchronised")
	says("server sync conflicts", 3, `--link second \| --local second`)
	says("server sync resolve user --all --link * --dry-run", 0, "the account keeps its password")
	says("server sync resolve user --all --link * --yes", 0, `decided to link \d+ accounts`)
	g.awaitAlertText("sync_passwords", "admin")

	g.mustCall(http.MethodPost, "/v1/users",
		object{"name": "leaver", "password": "only small letters", "groups": []string{"Backup users"}}, nil)
	says("alert list", 3, `warning +sync_passwords .*Let leaver choose a password`)
	g.awaitNoAlerts("sync_failing")

	says("user remove leaver --yes", 3, "may still work on blind")
	g.awaitAlertText("sync_failing", "bcm server sync resolve user leaver --local blind")
	says("server sync status", 3, `blind \(partial, users are not synchronised\)`)
	says("node show blind", 0, "partial")
	says("server sync run blind --yes", 0, "user leaver waits as a conflict")
	says("server sync resolve user leaver --local blind --yes", 0, "decided")
	g.awaitNoAlerts("sync_failing")
}
