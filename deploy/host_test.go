package deploy_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// host is a machine of the test: a container with systemd. It sees the files of this machine, but its changes are in
// memory and end with it.
type host struct {
	t     *testing.T
	name  string
	pid   string        // of its systemd
	boots <-chan string // gets that pid whenever the host has started
	env   []string      // further variables for all commands

	network network
	stop    func()
}

// network connects hosts.
type network struct {
	prefix    string // of the names of their namespaces
	addresses string // for /etc/hosts
	disks     string // a file system of its own, which all hosts see as /run/disks
}

// newHosts starts hosts that reach each other by name in a network of their own. It skips the
// test if this machine doesn't allow it.
func newHosts(t *testing.T, names ...string) map[string]*host {
	t.Helper()
	n := network{disks: t.TempDir()}
	n.prefix, n.addresses = newNetwork(t, names...)
	if err := syscall.Mount("disks", n.disks, "tmpfs", 0, "size=4g,mode=755"); err != nil {
		t.Skipf("SKIPPED: no file system can be mounted here: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(n.disks, syscall.MNT_DETACH) }) // otherwise the folder can't be removed

	hosts := make(map[string]*host)
	for _, name := range names {
		hosts[name] = n.newHost(t, name)
	}

	return hosts
}

// newNetwork makes a network namespace for each host, and connects them. The names of the
// namespaces begin with prefix. addresses is for the file /etc/hosts.
func newNetwork(t *testing.T, names ...string) (prefix, addresses string) {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("SKIPPED: only root can make network namespaces")
	}

	for _, tool := range []string{"ip", "unshare", "nsenter", "script", "apt-get", "make", "systemd-nspawn"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("SKIPPED: %s was not found", tool)
		}
	}

	prefix = fmt.Sprintf("bcm-%08x-", rand.Uint32())
	network := fmt.Sprintf(
		"set -e\nip netns add %[1]sswitch\nip -n %[1]sswitch link add br0 type bridge\n"+
			"ip -n %[1]sswitch link set br0 up\n",
		prefix)

	addresses = "127.0.0.1 localhost\n"
	for i, name := range names {
		addresses += fmt.Sprintf("10.20.30.%d %s\n", i+1, name)
		network += fmt.Sprintf(`ip netns add %[1]s%[2]s
ip -n %[1]sswitch link add port%[3]d type veth peer name eth0 netns %[1]s%[2]s
ip -n %[1]sswitch link set port%[3]d master br0 up
ip -n %[1]s%[2]s addr add 10.20.30.%[3]d/24 dev eth0
ip -n %[1]s%[2]s link set eth0 up
ip -n %[1]s%[2]s link set lo up
`, prefix, name, i+1)
	}

	t.Cleanup(func() {
		for _, name := range append(names, "switch") {
			_ = exec.Command("ip", "netns", "delete", prefix+name).Run() // it may not exist
		}
	})

	if out, err := exec.CommandContext(t.Context(), "sh", "-c", network).CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: network namespaces don't work here: %v: %s", err, out)
	}

	return prefix, addresses
}

// path returns the path outside of the host for a file of the host.
func (h *host) path(name string) string { return filepath.Join("/proc", h.pid, "root", name) }

// copy copies a file to the host.
func (h *host) copy(from, to string) {
	h.t.Helper()
	in, err := os.Open(from)
	if err != nil {
		h.t.Fatal(err)
	}
	defer in.Close()

	err = os.Remove(h.path(to))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		h.t.Fatal(err)
	}
	out, err := os.OpenFile(h.path(to), os.O_CREATE|os.O_WRONLY, 0o755)
	if err != nil {
		h.t.Fatal(err)
	}

	_, err = io.Copy(out, in)
	if err := errors.Join(err, out.Close()); err != nil {
		h.t.Fatal(err)
	}
}

// stepLimit is the time limit for a block of commands.
const stepLimit = 15 * time.Minute

// run runs commands in a shell of root on the host, as if somebody typed them in a terminal, and
// then the line typed. It returns what they print.
func (h *host) run(commands, typed string, env ...string) (string, error) {
	ctx, cancel := context.WithTimeout(h.t.Context(), stepLimit)
	defer cancel()

	shell := []string{
		"--target",
		h.pid,
		"--mount",
		"--net",
		"--uts",
		"--ipc",
		"--pid",
		"--root",
		"--wd=/proc/" + h.pid + "/root/root",
		"sh",
		"-ec",
		commands,
	}
	if typed != "" {
		shell = append(shell[:len(shell)-3], "script", "--quiet", "--return", "--command",
			"set -e\n"+commands, "/dev/null")
	}

	cmd := exec.CommandContext(ctx, "nsenter", shell...)
	cmd.Env = append([]string{"HOME=/root", "TERM=dumb", "SHELL=/bin/sh", "DEBIAN_FRONTEND=noninteractive",
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}, slices.Concat(h.env, env)...)
	cmd.Stdin = strings.NewReader(typed)
	cmd.WaitDelay = time.Second // services that the commands start may keep the output open

	out, err := cmd.CombinedOutput()
	if errors.Is(err, exec.ErrWaitDelay) {
		err = nil
	}

	h.t.Logf("%s# %s\n%s", h.name, strings.TrimSpace(commands), out)
	return string(out), err
}

// mustRun is like run, but an error fails the test.
func (h *host) mustRun(commands string, env ...string) string {
	h.t.Helper()
	out, err := h.run(commands, "", env...)
	if err != nil {
		h.t.Fatalf("on %s, %v: %s\n%s", h.name, err, commands, out)
	}

	return out
}

// await repeats a command until it succeeds.
func (h *host) await(command string) {
	h.t.Helper()
	h.mustRun("for i in $(seq 180); do if (" + command + ") >/dev/null 2>&1; then exit; fi; sleep 1; done\n" +
		command)
}

// awaitOnline waits until that many nodes are online. Somebody must have logged in on the host.
func (h *host) awaitOnline(nodes int) {
	h.t.Helper()
	h.await(fmt.Sprintf("[ $(bcm node list | grep -c online) = %d ]", nodes))
}

// mustFail runs commands that must end with an exit code, and print some texts.
func (h *host) mustFail(commands string, code int, texts ...string) {
	h.t.Helper()
	out, err := h.run(commands, "")

	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok || exit.ExitCode() != code {
		h.t.Errorf("on %s, %s: got %v, want the exit code %d", h.name, commands, err, code)
	}
	wantTexts(h.t, out, texts...)
}

func wantTexts(t *testing.T, out string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(out, text) {
			t.Errorf("the output lacks %q:\n%s", text, out)
		}
	}
}
