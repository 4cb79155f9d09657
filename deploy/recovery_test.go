package deploy_test

import (
	"os"
	"strings"
	"testing"
)

// addAdministrator adds the user ada. She may use sudo, and has the passphrase.
const addAdministrator = `useradd --create-home ada; echo 'ada ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ada
echo four words make sense >~ada/passphrase; chmod 600 ~ada/passphrase; chown ada: ~ada/passphrase`

// After the loss of all managers, the page on recovery works for a user with sudo, on a host whose
// founder has been waiting.
func testRecovery(t *testing.T, installed *manual) {
	page, err := os.ReadFile("../docs/tasks/recovery.md")
	if err != nil {
		t.Fatal(err)
	}

	m := *installed
	m.t, m.page = t, strings.ReplaceAll(string(page), "### ", "## ")
	for name := range gridSecrets {
		m.hosts[name].mustRun(addAdministrator)
	}

	m.workstation.mustRun("echo four words make sense >passphrase\n" + m.blocks("Set the passphrase")[0].commands)

	for _, name := range []string{"manager-3", "manager-2", "manager-1"} {
		m.hosts[name].mustRun("systemctl stop bcm-manager; find /var/lib/bcm -mindepth 1 -delete")
	}

	manager := m.hosts["manager-1"]
	manager.mustRun("systemctl start bcm-manager")
	manager.await("journalctl -u bcm-manager | tail -n 3 | grep 'waiting for'")

	steps := m.blocks("Recover from a storage")
	m.hosts["storage-1"].runAsAda(steps[0].commands)
	manager.copy(m.hosts["storage-1"].path("/home/ada/copies.tar"), "/home/ada/copies.tar")

	out, _ := manager.run("cd /tmp; tar -xf ~ada/copies.tar; "+
		"runuser -u bcm -- bcm manager recover --data-dir new --storage-dir cluster-state", "")
	if !strings.Contains(out, "cluster-state: permission denied") {
		t.Errorf("an unreadable folder: got %s", out)
	}

	manager.runAsAda(m.blocks("Rebuild a manager")[0].commands)
	out = manager.runAsAda(steps[1].commands)
	if !strings.Contains(out, "systemctl enable --now bcm-manager") {
		t.Errorf("the next step is not the service: %s", out)
	}
	if out := manager.mustRun("find /var/lib/bcm ! -user bcm"); out != "" {
		t.Errorf("files of other users: %s", out)
	}

	m.workstation.await("bcm restore etc --node backup-1 --target /tmp/recovered --path /etc/bcm")
	files := m.hosts["backup-1"].mustRun("find /tmp/recovered -type f")
	if !strings.Contains(files, "agent.yaml") || !strings.Contains(files, "agent.secret") {
		t.Errorf("got %s, want the configuration, and for a superuser the secret", files)
	}

	join := strings.NewReplacer("TOKEN", joinToken.FindString(out), ".example.org", "")
	for _, name := range []string{"manager-2", "manager-3"} {
		m.hosts[name].runAsAda(join.Replace(m.blocks("Go on with one manager")[1].commands))
	}

	m.workstation.awaitOnline(len(gridSecrets) + clients)
}

func (h *host) runAsAda(commands string) string {
	h.t.Helper()
	return h.mustRun(`cd ~ada; runuser -u ada -- sh -ec "$COMMANDS"`, "COMMANDS="+commands)
}
