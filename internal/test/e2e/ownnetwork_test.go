package e2e

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// ownNetworkVariable tells a test that it runs in a network of its own.
const ownNetworkVariable = "BCM_TEST_OWN_NETWORK"

// inOwnNetwork runs the test again in a process whose network namespace has no way out. It reports
// whether the caller is that process; the other one only passes on the result.
func inOwnNetwork(t *testing.T) bool {
	t.Helper()

	if os.Getenv(ownNetworkVariable) != "" {
		ipCommand(t, "", "link set lo up")
		return true
	}

	if !canMakeNetworks() {
		t.Skip("needs root and the command ip")
	}

	cmd := exec.Command(os.Args[0], "-test.v", "-test.run", "^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$")
	cmd.Env = append(os.Environ(), ownNetworkVariable+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}

	out, err := output(cmd)
	if err != nil || !strings.Contains(out, "--- PASS: "+t.Name()) {
		t.Fatalf("got %v, want a passed test:\n%s", err, out)
	}

	t.Log(out)

	return false
}

func canMakeNetworks() bool {
	_, err := exec.LookPath("ip")
	return err == nil && os.Geteuid() == 0
}

// ipCommand runs the command ip in the network of the process with an ID, or in the own one for "".
func ipCommand(t *testing.T, pid string, lines ...string) {
	t.Helper()

	for _, line := range lines {
		cmd := exec.Command("ip", strings.Fields(line)...)
		if pid != "" {
			cmd = exec.Command("nsenter", append([]string{"-n", "-t", pid}, cmd.Args...)...)
		}
		if out, err := output(cmd); err != nil {
			t.Fatalf("ip %s: %v: %s", line, err, out)
		}
	}
}

// The addresses of a test's own network and of its [farHost].
const (
	nearAddress = "10.43.0.1"
	farAddress  = "10.43.0.2"
)

// farHost is a second network namespace, connected to the test's own one.
type farHost struct {
	pid string // of the process that keeps it
}

func newFarHost(t *testing.T, m *monitor) farHost {
	t.Helper()

	keeper := exec.Command("sleep", "infinity")
	keeper.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	m.start(t, "far host", keeper)
	h := farHost{strconv.Itoa(keeper.Process.Pid)}

	ipCommand(t, "", "link add near type veth peer name far netns "+h.pid,
		"address add "+nearAddress+"/24 dev near", "link set near up")
	ipCommand(t, h.pid, "address add "+farAddress+"/24 dev far", "link set far up", "link set lo up")

	return h
}

// command returns a command that runs on the host instead.
func (h farHost) command(cmd *exec.Cmd) *exec.Cmd {
	there := exec.Command("nsenter", append([]string{"-n", "-t", h.pid}, cmd.Args...)...)
	there.Env = cmd.Env

	return there
}

// unplug cuts the host off. No connection is closed.
func (h farHost) unplug(t *testing.T) {
	t.Helper()

	ipCommand(t, h.pid, "link set far down")
}
