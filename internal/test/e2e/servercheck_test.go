package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
)

// The check works without the grid, from a manager and through an agent, and knows a server by a second address.
func TestServerCheck(t *testing.T) {
	t.Parallel()

	g := newTestGrid(t, "--managers", "1", "--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", "1")
	server, password := g.file.Sesam[0], filepath.Join(t.TempDir(), "password")
	bcmtest.WriteFile(t, password, server.Password)

	g.agent("--data-dir", t.TempDir(), "--name", "host", "--roles", fsm.RoleSesam,
		"--join", g.token(1, fsm.RoleSesam)+","+fsm.HostPort(g.file.Managers[0].URL))
	g.statusOf("host", "online")
	g.statusOf(server.Name, "online")

	host, port := fsm.SplitPort(fsm.HostPort(server.URL))
	login := " --yes --user Administrator --password-file " + password + " --address https://" + host + ":0" + port

	for _, step := range []struct {
		args, says string
		succeeds   bool
	}{
		{"server check --write" + login, "no object named bcm-check-", true},
		{"server check sesam-1 --write", "add --yes", false},
		{"server check sesam-1 --backup nothing", "has no task", false},
		{"node update sesam-1 --via host", "connected", true},
		{"server check sesam-1 --write --yes --backup web-files --json", "full backup: succeeded", true},
		{"audit list", "check with test objects", true},
		{"node add twin --roles sesam-server" + login, "already: it is sesam-1", false},
		{"node add twin --roles sesam-server --via host" + login, "it is also sesam-1", true},
		{"server disable twin", "", true},
		{"server check twin", "is disabled", false},
		{"client add web-1", "", true},
		{"acl set clients/web-1 --user admin", "still see it", true},
	} {
		out, err := g.run(strings.Fields(step.args)...)
		if (err == nil) != step.succeeds || !strings.Contains(out, step.says) {
			t.Errorf("%s: got %v, want success %t and %q in:\n%s", step.args, err, step.succeeds, step.says, out)
		}
	}
}
