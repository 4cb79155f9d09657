package dev

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
)

// A killed process first loses its arguments, and then frees its memory before it is gone.
// end waits for all of this.
func TestStoppedNodeIsGone(t *testing.T) {
	args := []string{"if=/dev/zero", "of=/dev/null", "bs=256M"}
	cmd := exec.Command("dd", args...)
	bcmtest.Check(t, cmd.Start())
	go func() { _ = cmd.Wait() }()            // its exit is expected
	defer func() { _ = cmd.Process.Kill() }() // in case it did not exit

	m := &Node{Name: "large", Args: args, PID: cmd.Process.Pid}
	bcmtest.Check(t, poll(t.Context(), startTimeout, func(context.Context) error {
		var size, resident int
		data, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", m.PID))
		_, scanned := fmt.Sscan(string(data), &size, &resident)
		if err != nil || scanned != nil || resident < 256<<20/os.Getpagesize() {
			return errors.Join(err, scanned, errors.New("it has not filled its memory yet"))
		}

		return nil
	}))

	bcmtest.Check(t, m.Stop(30*time.Second))
	if bcmtest.Alive(m.PID) {
		t.Error("it still exists")
	}
}

// The process of a restarted node is recorded even if it never becomes ready, so that
// "bcm dev" can stop it.
func TestRestartRecordsProcess(t *testing.T) {
	dir := t.TempDir()
	bcmtest.Check(t, State{Nodes: []*Node{{Name: "m", Kind: "manager", Args: []string{"--no-such-flag"}}}}.Save(dir))
	if err := restartNode(t.Context(), dir, "m"); err == nil {
		t.Error("a node that exited is reported as running")
	}

	state, err := LoadState(dir)
	bcmtest.Check(t, err)
	if state.Nodes[0].PID == 0 {
		t.Error("its process is not recorded")
	}
}
