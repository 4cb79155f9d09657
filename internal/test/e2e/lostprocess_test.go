package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/internal/test/testenv"
	"bcm/pki"
)

// smallestGrid has the arguments for a grid of one manager.
var smallestGrid = []string{"--demo=false", "--managers", "1", "--backup-managers", "0", "--storages", "0"}

// failureRecorder records errors instead of failing the test.
type failureRecorder struct {
	testing.TB
	text lockedBuffer
}

func (f *failureRecorder) Errorf(format string, args ...any) { fmt.Fprintf(&f.text, format, args...) }

// expect checks that the failure is short and has all parts.
func (f *failureRecorder) expect(parts ...string) {
	f.Helper()

	got := f.text.String()
	if lines := strings.Count(got, "\n"); lines > 30 {
		f.TB.Errorf("the failure has %d lines, want at most 30", lines)
	}

	for _, want := range parts {
		if !strings.Contains(got, want) {
			f.TB.Errorf("got the failure %q, want one with %q", got, want)
		}
	}
}

// A node that crashes fails the test and ends its requests. One that the test kills does not.
func TestLostNodeFailsTest(t *testing.T) {
	t.Parallel()

	failed := &failureRecorder{TB: t}
	g := plannedGrid(t)
	g.monitor = newMonitor(failed)
	g.startForTest(smallestGrid...)

	g.kill("manager-1")
	g.restart("manager-1")
	pid := g.member("manager-1").PID
	check(t, syscall.Kill(pid, syscall.SIGABRT))

	want := fmt.Sprintf("manager-1 (pid %d) ended unexpectedly", pid)
	err := g.monitor.poll(func() error { return g.call(http.MethodGet, "/v1/clients/none", nil, nil) })
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("waiting ended with %v, want %q", err, want)
	}

	failed.expect(want, "SIGABRT: abort")
}

func TestProblemsOfProcessesFailTest(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct{ script, want string }{
		"exit":      {"seq 100; echo last words", "100\nlast words"},
		"panic":     {"seq 100; echo 'panic: boom'; seq 100; exit 2", ":\npanic: boom\n1\n"},
		"data race": {"seq 100; echo 'WARNING: DATA RACE'; seq 100; exec sleep 600", ":\nWARNING: DATA RACE"},
	} {
		t.Run(name, func(t *testing.T) {
			failed := &failureRecorder{TB: t}

			t.Run("monitored", func(t *testing.T) {
				failed.TB = t
				m := newMonitor(failed)
				p := m.start(t, "extra", exec.Command("sh", "-c", c.script))
				if name == "data race" {
					p.await("(DATA RACE)")
				} else {
					<-p.ended
				}
			})

			failed.TB = t
			failed.expect("extra (pid ", c.want)
		})
	}
}

// When the test binary is killed, its grid and its other processes end.
func TestKilledTestLeavesNoProcess(t *testing.T) {
	t.Parallel()

	const victimVariable = "BCM_TEST_TO_BE_KILLED"
	if os.Getenv(victimVariable) != "" {
		g := newTestGrid(t, smallestGrid...)
		dir, _ := newMemberDir(t, pki.Agent)
		extra := g.monitor.start(t, "extra", g.command("agent", "--data-dir", dir, "--listen-storage", g.host+":0"))

		fmt.Println("pids:", g.dev.cmd.Process.Pid, g.member("manager-1").PID, extra.cmd.Process.Pid)
		g.eventually("this test is killed", func() error { return errors.New("it still runs") })
	}

	cmd := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$")
	cmd.Env = append(os.Environ(),
		victimVariable+"=1",
		"TMPDIR="+t.TempDir(),
		testenv.ProgramsVariable+"="+filepath.Dir(binary(t)),
	)

	m := newMonitor(t)
	victim := m.start(t, "the test binary", cmd)

	var dev, manager, extra int
	_, err := fmt.Sscan(victim.await(`pids: (.*)\n`), &dev, &manager, &extra)
	check(t, err)

	victim.stop(syscall.SIGKILL)
	check(t, m.awaitEnd("bcm dev", dev))
	check(t, m.awaitEnd("manager-1", manager))
	check(t, m.awaitEnd("the agent", extra))
}
