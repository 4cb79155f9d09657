package bcmtest

import (
	"fmt"
	"os"
	"strings"
)

// Alive reports whether a process still has its files and ports. A zombie has them until its last thread ends.
func Alive(pid int) bool {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	hasEnded := strings.Contains(string(data), "State:\tZ") && strings.Contains(string(data), "Threads:\t1\n")
	return err == nil && !hasEnded
}
