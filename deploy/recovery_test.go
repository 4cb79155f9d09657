package deploy_test

import (
	"os"
	"strings"
	"testing"
)

// After the loss of all managers, the page on recovery works with real users and rights, on a host whose
// founder has been waiting.
func testRecovery(t *testing.T, installed *manual) {
	page, err := os.ReadFile("../docs/tasks/recovery.md")
	if err != nil {
		t.Fatal(err)
	}

	m := *installed
	m.t = t
	m.page = strings.NewReplacer("### ", "## ", "sudo ", "", "anywhere, logged in", "on manager-1").
		Replace(string(page)) // the commands run as root already

	manager := m.hosts["manager-1"]
	manager.mustRun("umask 077; echo four words make sense >passphrase")
	m.follow("Set the passphrase")

	for _, name := range []string{"manager-3", "manager-2", "manager-1"} {
		m.hosts[name].mustRun("systemctl stop bcm-manager; find /var/lib/bcm -mindepth 1 -delete")
	}

	manager.mustRun("systemctl start bcm-manager")
	manager.await("journalctl -u bcm-manager | tail -n 3 | grep 'waiting for'")

	steps := m.blocks("Recover from a storage")
	m.hosts["storage-1"].mustRun(steps[0].commands)
	manager.copy(m.hosts["storage-1"].path("/root/copies.tar"), "/root/copies.tar")

	out, _ := manager.run("cd /tmp; tar -xf /root/copies.tar; "+
		"runuser -u bcm -- bcm manager recover --data-dir new --storage-dir cluster-state", "")
	if !strings.Contains(out, "cluster-state: permission denied") {
		t.Errorf("an unreadable folder: got %s", out)
	}

	m.follow("Rebuild a manager")
	if out := manager.mustRun(steps[1].commands); !strings.Contains(out, "systemctl enable --now bcm-manager") {
		t.Errorf("the next step is not the service: %s", out)
	}
	if out := manager.mustRun("find /var/lib/bcm ! -user bcm"); out != "" {
		t.Errorf("files of other users: %s", out)
	}

	m.workstation.await("bcm backup restore etc --node backup-1 --target /tmp/recovered --path /etc/bcm")
	out = m.hosts["backup-1"].mustRun("find /tmp/recovered -type f")
	if !strings.Contains(out, "agent.yaml") ||
		strings.Contains(out, "agent.secret") {
		t.Errorf("got %s, want the configuration without the secret", out)
	}
}
