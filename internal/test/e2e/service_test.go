package e2e

import (
	"bytes"
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/pki"
)

// A member notifies systemd when it is ready and when it stops. SIGHUP reloads the log
// level; an invalid configuration changes nothing. Neither stops the member.
func TestService(t *testing.T) {
	t.Parallel()

	dir, _ := newMemberDir(t, pki.Agent)
	path := bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "bcm.yaml"),
		"log_level: error\nlisten:\n  storage: 127.0.0.1:0\n")
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{
		Name: filepath.Join(t.TempDir(), "notify"),
		Net:  "unixgram",
	})

	check(t, err)
	defer socket.Close()

	cmd := exec.Command(binary(t), "agent", "--config", path, "--data-dir", dir)
	cmd.Env = append(os.Environ(), "NOTIFY_SOCKET="+socket.LocalAddr().String())
	agent := newMonitor(t).start(t, "the agent", cmd)

	context.AfterFunc(agent.monitor.ctx, func() { socket.Close() }) // a lost agent sends nothing
	hears := func(want string) {
		t.Helper()
		b := make([]byte, 100)
		check(t, socket.SetReadDeadline(time.Now().Add(timeLimit)))
		n, err := socket.Read(b)
		if err != nil || !bytes.Equal(b[:n], []byte(want)) {
			t.Fatalf("told %q, %v; want %q", b[:n], err, want)
		}
	}

	waitsFor := func(text string) {
		t.Helper()
		agent.await("(" + regexp.QuoteMeta(text) + ")")
	}

	hears("READY=1")
	if out := agent.log(); strings.Contains(out, "[INFO]") {
		t.Errorf("at level error it said:\n%s", out)
	}

	bcmtest.WriteFile(t, path, "log_level: debug\nlisten:\n  storage: 127.0.0.1:0\n")
	check(t, cmd.Process.Signal(syscall.SIGHUP))
	waitsFor("log_level=debug")
	bcmtest.WriteFile(t, path, "lgo_level: debug\n")
	check(t, cmd.Process.Signal(syscall.SIGHUP))
	waitsFor(`unknown key \"lgo_level\"; did you mean \"log_level\"`)
	agent.stop(syscall.SIGTERM)
	hears("STOPPING=1")
}
