package rival

import (
	"fmt"
	"os/exec"
	"time"
)

// Cost is what an operation takes.
type Cost struct {
	CPU      time.Duration // of all processes that move data, except an S3 server
	Wall     time.Duration
	Requests int // to a bucket
}

// runTimed runs a program and returns its cost.
func runTimed(cmd *exec.Cmd) (Cost, error) {
	begin := time.Now()
	out, err := cmd.CombinedOutput()
	if err != nil {
		return Cost{}, fmt.Errorf("%q: %w\n%s", cmd.Args, err, out)
	}

	return Cost{CPU: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), Wall: time.Since(begin)}, nil
}
