package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// The commands that the first manager prints work as they are: they log in, and create a
// token for the next manager.
func TestFirstManagerPrintsNextSteps(t *testing.T) {
	t.Parallel() // mostly waits

	home := t.TempDir()
	env := append(os.Environ(), "HOME="+home, "XDG_CONFIG_HOME="+filepath.Join(home, "config"))

	flags := anyPorts("--data-dir", filepath.Join(home, "m"), "--bootstrap-expect", "3")
	cmd := exec.Command(binary(t), append([]string{"manager"}, flags...)...)
	cmd.Env = env
	manager := newMonitor(t).start(t, "the manager", cmd)
	defer manager.stop(syscall.SIGINT)

	password := manager.await(`password +(\S+) `)
	for _, step := range []struct{ words, more, in, wantText string }{
		{manager.await(`next: bcm (.*)\n`), "--password-file -", password + "\n", "logged in as admin"},
		{manager.await(`then: bcm (.*)\n`), "", "", "bcm manager --join bcm1-m-"},
	} {
		cmd := exec.CommandContext(t.Context(), binary(t), strings.Fields(step.words+" "+step.more)...)
		cmd.Env, cmd.Stdin = env, strings.NewReader(step.in)
		answer, err := output(cmd)
		if err != nil || !strings.Contains(answer, step.wantText) {
			t.Errorf("bcm %s: %v; output:\n%s", step.words, err, answer)
		}
	}
}
