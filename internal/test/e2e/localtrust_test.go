package e2e

import (
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// A server begins to trust its own host, on which the managers and an agent run. Nobody gets in without a
// login, not even before the managers' next regular check.
func TestLocalTrustIsNotPassedOn(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", "1")
	server, ctx := g.file.Sesam[0], t.Context()
	port := testenv.ReservePort(t, g.host)
	g.mustRun("server", "entrances", server.Name, "--port", strconv.Itoa(int(port.Port())))
	g.mustRun("client", "add", "web")
	g.mustRun("client", "assign", "web", server.Name)

	byName, fingerprint := g.wayToServer(server.Name, "sni")
	var ways []*sesamClient
	for _, at := range append(byName.At, "https://"+port.String()) {
		ways = append(ways, g.sesamClient(at, fingerprint))
	}
	for _, m := range g.file.Managers {
		ways = append(ways, &sesamClient{base: m.URL + "/sesam/" + server.Name, http: g.http},
			&sesamClient{base: m.URL + "/sesam/-/web", http: g.http})
	}

	trust := func(value string) {
		bcmtest.WriteFile(t, filepath.Join(g.dir, server.Name, "ini", "sm.ini"), "[UI]\nlocalFullAccess="+value+"\n")
		g.restart(server.Name)
	}

	g.awaitLogins(ways)
	trust("true")
	g.eventually("the server trusts its host", func() error {
		_, err := g.sesamClient(server.URL, fingerprint).clients(ctx)
		return err
	})
	g.wantNoAnonymousAccess(ways)
	g.awaitAlertText("passthrough_closed", "localFullAccess=false")

	g.agent("--data-dir", t.TempDir(), "--name", "host", "--roles", fsm.RoleSesam,
		"--join", g.token(1, fsm.RoleSesam)+","+fsm.HostPort(g.file.Managers[0].URL))
	g.statusOf("host", "online")

	for _, args := range []string{"node update sesam-1 --via host", "server entrances sesam-1 --passthrough"} {
		out, err := g.run(strings.Fields(args)...)
		if err != nil || !strings.Contains(out, "warning: ") || !strings.Contains(out, "localFullAccess") {
			t.Errorf("%s: got %q and %v, want a warning", args, out, err)
		}

		g.wantNoAnonymousAccess(ways)
		g.mustRun("server", "entrances", server.Name, "--passthrough=false")
	}

	g.mustRun("server", "entrances", server.Name, "--passthrough")
	trust("false")
	g.awaitLogins(ways)
	g.awaitNoAlerts("passthrough_closed")
}

func (g *testGrid) awaitLogins(ways []*sesamClient) {
	g.t.Helper()

	for _, c := range ways {
		g.eventually(c.base+" is open", func() error { return c.login(g.t.Context(), g.file.Sesam[0]) })
	}
}

func (g *testGrid) wantNoAnonymousAccess(ways []*sesamClient) {
	g.t.Helper()

	for _, c := range ways {
		for _, c.session = range []string{"", "invented"} {
			_, read := c.clients(g.t.Context())
			written := c.ask(g.t.Context(), "POST", "clients/create", object{"name": "stranger"}, new(object))
			if read == nil || written == nil {
				g.t.Errorf("%s with the session %q: got %v and %v, want two refusals", c.base, c.session, read, written)
			}
		}
	}
}
