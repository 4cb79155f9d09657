package deploy_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"bcm/internal/test/testenv"
)

// buildPackage returns the path of the Debian package for this machine.
func buildPackage(t *testing.T) string {
	t.Helper()

	if out, err := makePackage(); err != nil {
		t.Fatalf("make deb: %v\n%s", err, out)
	}

	found, err := filepath.Glob(filepath.Join("..", packageDir, "*.deb"))
	if err != nil || len(found) != 1 {
		t.Fatalf("make deb built %q: %v", found, err)
	}

	return found[0]
}

const packageDir = ".stamps/deb"

// makePackage builds the package once for all tests, without npm: the console is in it if it was
// built before.
var makePackage = sync.OnceValues(func() ([]byte, error) {
	cmd := exec.Command("make", "-C", "..", "deb", "DIST="+packageDir, "HAVE_NPM=")
	cmd.Env = buildEnv()

	return cmd.CombinedOutput()
})

// buildEnv returns the environment without the variables by which make talks to a make above it.
func buildEnv() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "MAKE") || strings.HasPrefix(v, "MFLAGS")
	})
}

var (
	password       = regexp.MustCompile(`password +(\S+)`)
	joinToken      = regexp.MustCompile(`\bbcm1-\S+`)
	serviceCommand = regexp.MustCompile(`bcm agent --service[^"]*`)
)

// The manual leads from bare hosts to three managers, two storages and a restored backup, in four
// commands on each. After that, packages are upgraded and removed.
func TestManual(t *testing.T) {
	testenv.Long(t, "it builds the package and installs it on 17 hosts")

	var machines []string
	for i := range clients {
		machines = append(machines, fmt.Sprintf("web-%d", i+1))
	}

	m := newManual(t, machines...)
	built := buildPackage(t)
	for _, h := range m.hosts {
		h.copy(built, "/root/"+filepath.Base(built))
	}

	m.follow("Install the program", "Make the secrets")
	for name, secret := range gridSecrets {
		m.hosts[name].copy(m.workstation.path("/root/secrets/"+secret), "/root/"+secret)
	}

	m.follow("Storages", "Managers", "A backup manager") // the page allows any order
	for name := range gridSecrets {
		if m.typed[name] != 4 {
			t.Errorf("%s takes %d commands, want 4", name, m.typed[name])
		}
	}

	m.logIn()
	m.follow("A first backup")

	m.hosts["manager-1"].copy(m.workstation.path("/root/secrets/admin-password"), "/root/password")
	m.hosts["manager-1"].mustRun(
		"bcm login admin --addr https://manager-1:7443 --cacert /var/lib/bcm/identity/ca.pem --password-file password")

	t.Run("clients", func(t *testing.T) { testClients(t, m.hosts) })
	t.Run("mail", func(t *testing.T) { testMail(t, m.hosts) })
	t.Run("recovery", func(t *testing.T) { testRecovery(t, m) })
	t.Run("upgrade", func(t *testing.T) { testUpgrade(t, m.hosts["manager-1"]) })
	t.Run("upgrade with a wrong configuration", func(t *testing.T) { testRefusedUpgrade(t, m.hosts["storage-1"]) })
	t.Run("removal", func(t *testing.T) { testRemoval(t, m.hosts["storage-2"]) })
}

// clients is the number of machines that back themselves up.
const clients = 10

// backUp runs the task of a client and returns the backup. If it does not end soon, the log says
// what it waits for.
func backUp(manager, client *host) (string, error) {
	id, err := manager.run("timeout 90 bcm backup run "+client.name+" --wait --quiet", "")
	if err == nil {
		return id, nil
	}

	_, shown := manager.run("bcm backup show "+strings.TrimSpace(id)+"; bcm node show "+client.name, "")
	_, logged := client.run("journalctl -u bcm-agent", "")
	return "", errors.Join(err, shown, logged)
}

// Machines enrol with the printed command, back themselves up, and get a file back.
func testClients(t *testing.T, hosts map[string]*host) {
	manager := hosts["manager-1"]
	var group sync.WaitGroup
	backups := make([]string, clients)
	errs := make([]error, clients)
	for i := range clients {
		name := fmt.Sprintf("web-%d", i+1)
		command := serviceCommand.FindString(manager.mustRun("bcm client enroll " + name + " --path /etc --json"))
		group.Go(func() {
			if _, errs[i] = hosts[name].run("echo of "+name+" >/etc/precious\n"+command, ""); errs[i] == nil {
				backups[i], errs[i] = backUp(manager, hosts[name])
			}
		})
	}

	group.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}

	hosts["web-7"].mustRun("rm /etc/precious")
	manager.mustRun("bcm restore " + strings.TrimSpace(backups[6]) + " --origin --path /etc/precious")
	if got := hosts["web-7"].mustRun("cat /etc/precious"); got != "of web-7\n" {
		t.Errorf("the restored file has %q", got)
	}

	out, err := hosts["web-7"].run(
		"bcm agent --service --roles backup-client --join "+
			joinToken.FindString(manager.mustRun("bcm client enroll web-99")),
		"")
	if err == nil || !strings.Contains(out, "is node web-7 of the grid already") {
		t.Errorf("a machine that is enrolled twice: %v, %s", err, out)
	}
}

const (
	upgrade = "apt-get install -y --reinstall ./bcm_*.deb"
	mainPID = "systemctl show -P MainPID "
)

// An upgrade keeps the configuration, and restarts the manager and then the agent.
func testUpgrade(t *testing.T, h *host) {
	h.mustRun(`cat >>/etc/bcm/agent.yaml <<END
name: backup-2
roles: [backup-manager]
join: [$(bcm token create --roles backup-manager --quiet), manager-1:7443]
END
systemctl enable --now bcm-agent`)

	before := h.mustRun(mainPID + "bcm-manager bcm-agent; cat /etc/bcm/*.yaml")
	out := h.mustRun(upgrade)
	manager := strings.Index(out, "restarting bcm-manager")
	agent := strings.Index(out, "restarting bcm-agent")
	if manager < 0 || agent < manager {
		t.Errorf("the services were not restarted in order:\n%s", out)
	}

	after := h.mustRun(mainPID + "bcm-manager bcm-agent; cat /etc/bcm/*.yaml")
	_, config, _ := strings.Cut(before, "#")
	if after == before || !strings.HasSuffix(after, config) {
		t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}

// A service goes on with the old version if the new one refuses its configuration.
func testRefusedUpgrade(t *testing.T, h *host) {
	before := h.mustRun("echo 'nonsense: 1' >>/etc/bcm/agent.yaml; " + mainPID + "bcm-agent")
	out := h.mustRun(upgrade)
	if !strings.Contains(out, "nonsense") || !strings.Contains(out, "systemctl restart bcm-agent") {
		t.Errorf("the output doesn't say what is wrong:\n%s", out)
	}

	after := h.mustRun("systemctl is-active bcm-agent >&2; " + mainPID + "bcm-agent")
	if !strings.HasSuffix(after, before) {
		t.Errorf("the service was restarted: %s, before %s", after, before)
	}
}

// Removing the package stops the service and keeps its data.
func testRemoval(t *testing.T, h *host) {
	h.mustRun("apt-get purge -y bcm")
	if out := h.mustRun("ls /var/lib/bcm-agent/storage"); !strings.Contains(out, "blobs") {
		t.Errorf("the storage has only %q", out)
	}
	if out, err := h.run("pgrep -x bcm || ls /usr/bin/bcm /etc/bcm/agent.yaml", ""); err == nil {
		t.Errorf("something is left: %s", out)
	}
}

// A clone installs the same as a package. The program works without the clone, with a manager and
// an agent on one host.
func TestInstallFromClone(t *testing.T) {
	testenv.Long(t, "it builds a clone")

	h := newHosts(t, "host-1")["host-1"]
	source, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}

	for _, needed := range []string{"GOROOT", "GOMODCACHE"} {
		dir, err := exec.CommandContext(t.Context(), "go", "env", needed).Output()
		if err != nil {
			t.Fatal(err)
		}
		files, err := os.ReadDir(h.path(strings.TrimSpace(string(dir))))
		if err != nil || len(files) == 0 {
			t.Skipf("SKIPPED: the host doesn't see %s, because it is below /tmp or on another file system", needed)
		}
	}

	// The host doesn't see this directory if it is below /tmp.
	clone := exec.CommandContext(t.Context(), "sh", "-ec",
		`git -c safe.directory=* clone --quiet --bare --no-local "$1" "$2" && cp -r "$2" "$3"`, "sh",
		source, filepath.Join(t.TempDir(), "bcm.git"), h.path("/srv"))
	if out, err := clone.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	env := append(buildEnv(), "TMPDIR=/tmp") // the host has its own
	h.mustRun("git clone --quiet file:///srv/bcm.git bcm && make -C bcm install HAVE_NPM= && rm -rf bcm", env...)
	startNodes(t, h)
	out := h.mustRun("man -w bcm-backup-run")
	if !strings.Contains(out, "/man1/bcm-backup-run.1.gz") {
		t.Errorf("the man page was not found:\n%s", out)
	}
}

// startNodes starts a manager and an agent on a host, logs in, and tests a backup.
func startNodes(t *testing.T, h *host) {
	t.Helper()
	h.mustRun(`echo 'bootstrap_expect: 1' >>/etc/bcm/bcm.yaml
systemctl enable --now bcm-manager`)
	found := password.FindStringSubmatch(h.mustRun("journalctl -u bcm-manager"))
	if found == nil {
		t.Fatal("the manager printed no password")
	}

	out, err := h.run("bcm login admin --addr https://host-1:7443 --cacert /var/lib/bcm/identity/ca.pem", found[1]+"\n")
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	h.mustRun(`cat >>/etc/bcm/agent.yaml <<END
name: backup-1
roles: [backup-manager, backup-storage]
join: [$(bcm token create --roles backup-manager,backup-storage --quiet), host-1:7443]
END
systemctl enable --now bcm-agent
bcm client add host-1
bcm restore $(bcm backup run --client host-1 --path /etc/bcm --wait --quiet) \
  --node backup-1 --target /tmp/restored
diff -r /etc/bcm /tmp/restored`)
}
