package rival

import (
	"fmt"
	"os/exec"
	"time"
)

// Cost is the CPU time of all processes that move data, and the elapsed time.
type Cost struct{ CPU, Wall time.Duration }

// runTimed runs a program and returns its cost.
func runTimed(cmd *exec.Cmd) (Cost, error) {
	begin := time.Now()
	out, err := cmd.CombinedOutput()
	if err != nil {
		return Cost{}, fmt.Errorf("%q: %w\n%s", cmd.Args, err, out)
	}

	return Cost{cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), time.Since(begin)}, nil
}
