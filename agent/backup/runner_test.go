package backup_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

// say runs a script and returns its output.
func say(t *testing.T, r backup.Runner, script string) string {
	t.Helper()
	cmd, err := r.Script(t.Context(), script)
	if err != nil {
		t.Fatal(err)
	}

	said := r.Tail()
	cmd.Stdout, cmd.Stderr = said, said
	if err := cmd.Run(); err != nil {
		t.Errorf("%s: %v", script, err)
	}

	return strings.TrimSpace(said.String())
}

// Commands of another user have only that user's rights and don't see the agent's environment.
func TestCommandUser(t *testing.T) {
	if os.Geteuid() != 0 {
		_, err := backup.Runner{User: "root"}.Script(t.Context(), "id")
		if err == nil || !strings.Contains(err.Error(), "does not run as root") {
			t.Errorf("an agent without root: %v", err)
		}
		t.Skip("SKIPPED: only root can run commands as other users")
	}

	t.Setenv("AGENT_TOKEN", "of the agent")
	r := backup.Runner{User: "nobody", Secrets: []fsm.OpenSecret{{Name: "WORD", Value: "x1"}}}
	got := say(t, r,
		`id -un; id -Gn; echo "$USER $PWD ${AGENT_TOKEN-none} ${#WORD}"; `+
			`grep -c 'Cap[IPEA].*0000000000000000' /proc/self/status`)
	if got != "nobody\nnogroup\nnobody / none 2\n4" {
		t.Errorf("%q", got)
	}
	if got := say(t, r, "echo out >/dev/stdout; echo err >/dev/stderr"); got != "out\nerr" {
		t.Errorf("output through /dev: %q", got)
	}

	_, err := (backup.Runner{User: "no-such-user"}).Script(t.Context(), "id")
	if err == nil || !strings.Contains(err.Error(), "no user no-such-user") {
		t.Errorf("an unknown user: %v", err)
	}
}

// Errors from starting a command say what to do.
func TestStartErrors(t *testing.T) {
	dir := t.TempDir()
	for name, c := range map[string]struct{ text, says string }{
		"windows":      {"#!/bin/sh\r\necho x\r\n", "has Windows line endings (CRLF)"},
		"windows-env":  {"#!/usr/bin/env bash\r\necho x\r\n", "has Windows line endings (CRLF)"},
		"interpreter":  {"#!/opt/none/python2\n", "interpreter /opt/none/python2 does not exist"},
		"no-line":      {"\x01\x02\x03", "a first line like #!/bin/sh"},
		"pg_dump shop": {"", "--shell"},
	} {
		file := name
		if c.text != "" {
			file = filepath.Join(dir, name)
			if err := os.WriteFile(file, []byte(c.text), 0o700); err != nil {
				t.Fatal(err)
			}
		}

		cmd, err := backup.Runner{}.Command(t.Context(), []string{file})
		if err == nil {
			err = cmd.Run()
		}
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: error %v doesn't contain %q", name, err, c.says)
		}
	}
}

// Tail hides secrets no matter how a command splits its output, even if the beginning of a
// secret was cut off.
func TestTailHidesSecrets(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 7))
	r := backup.Runner{
		Secrets: []fsm.OpenSecret{
			{Name: "A", Value: "0123456789"},
			{Name: "B", Value: "56789"},
			{Name: "C", Value: "first line\nsecond line\n"},
		},
	}
	if shown := fmt.Sprintf("%v %+v %s", r, r, r); strings.Contains(shown, "56789") {
		t.Errorf("printed as %s", shown)
	}

	for range 300 {
		tail, text := r.Tail(), ""
		for range random.IntN(400) {
			text += []string{
				"0123456789",
				"56789",
				"second line\n",
				"x",
				strings.Repeat("y", random.IntN(30)),
			}[random.IntN(5)]
		}

		for rest := text; rest != ""; {
			n := min(len(rest), 1+random.IntN(100))
			if _, err := tail.Write([]byte(rest[:n])); err != nil {
				t.Fatal(err)
			}
			rest = rest[n:]
		}

		kept := tail.String()
		if strings.ContainsAny(kept, "0123456789") || strings.Contains(kept, "line") || text != "" && kept == "" {
			t.Fatalf("%q was kept as %q", text, kept)
		}
	}
}
