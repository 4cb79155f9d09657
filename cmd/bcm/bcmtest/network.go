package bcmtest

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

// NetworkNamespace runs the test in a network namespace that is set up by "ip" commands, and
// returns a function that runs more of them. The test's thread ends with it.
func NetworkNamespace(t *testing.T, setup []string) (ip func(line string)) {
	t.Helper()
	_, err := exec.LookPath("ip")
	if err != nil || os.Geteuid() != 0 {
		t.Skip("needs root and the command ip")
	}

	runtime.LockOSThread()
	if err := syscall.Unshare(syscall.CLONE_NEWNET); err != nil {
		t.Skipf("creating a network namespace: %v", err)
	}

	ip = func(line string) {
		t.Helper()
		if out, err := exec.Command("ip", strings.Fields(line)...).CombinedOutput(); err != nil {
			t.Skipf("ip %s: %v: %s", line, err, out)
		}
	}

	for _, step := range append([]string{"link set lo up"}, setup...) {
		for line := range strings.SplitSeq(step, "; ") {
			ip(line)
		}
	}

	return ip
}
