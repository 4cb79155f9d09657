package source

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

// A successful command may leave a process running that keeps its output open.
func TestCommandLeavesProcessRunning(t *testing.T) {
	t.Parallel()

	var log string
	s := fsm.Source{Command: []string{"sh", "-c", "sleep 60 & echo $!"}}
	out, err := startCommand(t.Context(), s, backup.Runner{},
		func(lines []string) { log += strings.Join(lines, "") },
		func(w backup.Warning) { t.Errorf("got the warning %q, want none", w.Reason) })
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()

	text, err := io.ReadAll(out)
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || pid <= 0 {
		t.Fatalf("got %q (%v), want the id of a process", text, err)
	}
	if want := fmt.Sprintf("sleep (process %d)", pid); !strings.Contains(log, want) {
		t.Fatalf("got the log %q, want %q in it", log, want)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Errorf("the process has not survived: %v", err)
	}
}
