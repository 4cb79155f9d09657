package backup_test

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"bcm/agent/backup"
)

// asAgent makes this test binary run as an agent that executes a task's command.
const asAgent = "TEST_AS_AGENT"

// If the agent is killed, its command is killed, too. Otherwise the next attempt would run the
// same command at the same time.
func TestCommandDiesWithTheAgent(t *testing.T) {
	if pipe := os.Getenv(asAgent); pipe != "" {
		cmd, err := backup.Runner{}.Command(t.Context(), []string{
			"sh",
			"-c",
			`exec 3>"$0"; echo up >&3; exec sleep 1000`,
			pipe,
		})
		if err != nil {
			t.Fatal(err)
		}

		t.Fatal(cmd.Run())
	}

	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}

	agent := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^TestCommandDiesWithTheAgent$")
	agent.Env = append(os.Environ(), asAgent+"="+pipe)
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}

	held, err := os.Open(pipe) // waits until the command opens it
	if err != nil {
		t.Fatal(err)
	}
	defer held.Close()

	up := make([]byte, len("up\n"))
	if _, err := io.ReadFull(held, up); err != nil {
		t.Fatal(err)
	}
	if err := agent.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := agent.Wait(); err == nil {
		t.Error("the agent wasn't killed")
	}
	if _, err := io.Copy(io.Discard, held); err != nil { // until the command closes it
		t.Fatal(err)
	}
}

// A script fails if any part of a pipe fails.
func TestScriptNoticesFailedPipes(t *testing.T) {
	for script, good := range map[string]bool{
		"echo a | cat":          true,
		"false | cat":           false,
		"echo a | false | cat":  false,
		"no-such-program | cat": false,
		"true\nfalse\ntrue":     true,
	} {
		cmd, err := backup.Runner{}.Script(t.Context(), script)
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Run(); (err == nil) != good {
			t.Errorf("%q: %v", script, err)
		}
	}
}
