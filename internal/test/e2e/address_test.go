package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/service"
)

// A running manager advertises the new address when that of its host changes.
func TestAddressChangesWhileRunning(t *testing.T) {
	t.Parallel()

	program, dir := binary(t), t.TempDir()
	ip := bcmtest.NetworkNamespace(t, []string{
		"link add eth0 type veth peer name far0",
		"link set far0 up",
		"link set eth0 up",
		"addr add 10.9.0.5/24 dev eth0",
	})

	out := &lockedBuffer{}
	cmd := exec.Command(program, "manager", "--data-dir", dir, "--bootstrap-expect", "1")
	cmd.Stdout, cmd.Stderr = out, out
	endWithTests(cmd)
	check(t, cmd.Start()) // on this thread, which alone is in the namespace

	m := newMonitor(t)
	m.watch("the manager", cmd.Process.Pid, out.String)
	defer func() {
		m.expectEnd(cmd.Process.Pid)
		check(t, cmd.Process.Signal(syscall.SIGTERM))
		if err := cmd.Wait(); err != nil {
			t.Errorf("%v; output:\n%s", err, excerpt(out.String()))
		}
	}()

	advertises := func(host string) {
		t.Helper()
		check(t, m.poll(func() error {
			data, err := os.ReadFile(filepath.Join(dir, service.EndpointsFile))
			if err == nil && !strings.Contains(string(data), `"advertise": "`+host+`:7443"`) {
				err = fmt.Errorf("its endpoints are %s", data)
			}
			return err
		}))
	}

	advertises("10.9.0.5")
	ip("addr del 10.9.0.5/24 dev eth0")
	ip("addr add 10.9.0.77/24 dev eth0")
	advertises("10.9.0.77")
}
