package deploy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// enterHost takes the place of ssh, whose last arguments are a host and a command.
const enterHost = `#!/bin/sh -e
shift $(($# - 2))
pid=$(cat "$(dirname "$0")/$1.pid")
exec nsenter --target "$pid" --mount --net --uts --ipc --pid --root --wd="/proc/$pid/root/root" \
	env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin sh -c "$2"
`

const ansibleConfig = `[defaults]
remote_user = root
interpreter_python = /usr/bin/python3
[ssh_connection]
ssh_executable = ./ssh
transfer_method = piped
pipelining = true
`

// newPlaybook copies the playbook. It returns a function that runs the manual's commands with more arguments.
func newPlaybook(t *testing.T, m *manual) (dir string, play func(arguments string) (string, error)) {
	t.Helper()
	dir = t.TempDir()
	if out, err := exec.Command("cp", "-r", "ansible/.", buildPackage(t), dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	files := map[string]string{"ssh": enterHost, "ansible.cfg": ansibleConfig}
	for name, h := range m.hosts {
		files[name+".pid"] = h.pid
	}

	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	commands := strings.TrimSpace(m.blocks("With Ansible")[0].commands)
	path := filepath.Dir(testenv.Program(t, "bcm")) + ":" + os.Getenv("PATH")

	return dir, func(arguments string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", commands+" "+arguments)
		cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "PATH=" + path, "LC_ALL=C.UTF-8"}
		out, err := cmd.CombinedOutput()
		t.Logf("%s %s\n%s", commands, arguments, out)

		return string(out), err
	}
}

func TestAnsible(t *testing.T) {
	testenv.Long(t, "it builds the package and runs Ansible on six hosts")
	if _, err := exec.LookPath("ansible-playbook"); err != nil {
		t.Skip("SKIPPED: ansible-playbook was not found (packages ansible-core and python3-apt)")
	}

	m := newManual(t)
	dir, play := newPlaybook(t, m)
	if _, err := play(""); err != nil {
		t.Fatal(err)
	}

	out, err := play("")
	if err != nil || strings.Count(out, "changed=0 ") != len(gridSecrets) {
		t.Fatalf("the second run changes something, or fails: %v", err)
	}

	for name, secret := range gridSecrets {
		if got := m.hosts[name].mustRun("cd /etc/bcm; stat -c '%n %a' *.secret"); got != secret+" 640\n" {
			t.Errorf("%s has the secrets %s", name, got)
		}
	}

	m.hosts["storage-2"].await("pgrep -u bcm -x bcm && ls /srv/bcm/blobs")

	const state = mainPID + "bcm-manager"
	manager := m.hosts["manager-1"]
	before := manager.mustRun(state)
	out, err = play(`-e '{bcm_manager_settings: {nonsense: 1}}'`)
	if err == nil || !strings.Contains(out, "nonsense") || strings.Contains(out, "changed: [") {
		t.Errorf("a wrong setting is not refused without a change: %v", err)
	}

	_, err = play(`--limit manager-1 -e '{bcm_manager_settings: {log_level: debug}}'`)
	if err != nil || manager.mustRun(state) == before {
		t.Errorf("a new setting doesn't restart the manager: %v", err)
	}

	m.workstation.copy(testenv.Program(t, "bcm"), "/usr/bin/bcm")
	if err := os.CopyFS(m.workstation.path("/root/secrets"), os.DirFS(filepath.Join(dir, "secrets"))); err != nil {
		t.Fatal(err)
	}

	m.logIn()
	m.follow("A first backup")
	checkDrainingPlay(t, m, play)
}

// checkDrainingPlay restarts a manager of a grid with a SEP sesam server, which need not answer.
func checkDrainingPlay(t *testing.T, m *manual, play func(string) (string, error)) {
	t.Helper()
	m.workstation.mustRun("echo secret > sesam.password; bcm node add sesam-1 --roles sesam-server --via manager-2 " +
		"--address https://localhost:11401 --user bcm --password-file sesam.password --fingerprint " +
		strings.Repeat("ab", 32) + " || [ $? = 3 ]")

	token := strings.TrimSpace(m.workstation.mustRun("bcm token create --api --name ansible --quiet"))
	if _, err := play("--limit manager-1 -e bcm_token=" + token); err != nil { // takes the log level back
		t.Fatal(err)
	}

	events := m.workstation.mustRun("bcm node events manager-1 --json")
	if !regexp.MustCompile(`(?s)draining → active.*node\.leave.*active → draining`).MatchString(events) {
		t.Errorf("the manager was not restarted within a drain:\n%s", events)
	}
}
