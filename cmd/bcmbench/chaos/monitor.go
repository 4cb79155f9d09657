package chaos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"bcm/backoff"
	"bcm/cmd/bcmbench/process"
)

// monitor returns an error as soon as a member ends that was not killed, and nil when ctx ends.
func (k *killer) monitor(ctx context.Context) error {
	for backoff.Sleep(ctx, 250*time.Millisecond) == nil {
		for name, p := range k.members() {
			if k.endedUnexpectedly(p) {
				return fmt.Errorf("%s ended unexpectedly:\n%s", name, excerpt(readLog(p)))
			}
		}
	}

	return nil
}

func (k *killer) endedUnexpectedly(p *process.Process) bool {
	k.mu.Lock()
	defer k.mu.Unlock()

	return !k.down[p] && !p.Alive()
}

// setDown records whether a member is down on purpose.
func (k *killer) setDown(p *process.Process, down bool) {
	k.mu.Lock()
	defer k.mu.Unlock()

	k.down[p] = down
}

// checkLogs returns an error if a member has logged a panic or a data race.
func (k *killer) checkLogs() error {
	for name, p := range k.members() {
		if log := readLog(p); crashLine.MatchString(log) {
			return fmt.Errorf("%s logged a panic or a data race:\n%s", name, excerpt(log))
		}
	}

	return nil
}

// members returns the processes of the grid by name.
func (k *killer) members() map[string]*process.Process {
	all := make(map[string]*process.Process)
	for _, m := range k.grid.Managers {
		all[m.Name] = m.Process
	}

	for _, n := range k.grid.Nodes {
		all[n.Name] = n.Process
	}

	return all
}

func readLog(p *process.Process) string {
	data, err := os.ReadFile(filepath.Join(p.Dir, "log"))
	if err != nil {
		return err.Error()
	}

	return string(data)
}

var crashLine = regexp.MustCompile(`(?m)^(panic: |fatal error: |SIG[A-Z]+: |WARNING: DATA RACE)`)

// excerpt returns the head of the first panic or data race in a log, or else the end of the log.
func excerpt(log string) string {
	const headLines, endLines = 28, 12

	if at := crashLine.FindStringIndex(log); at != nil {
		lines := strings.Split(log[at[0]:], "\n")

		return strings.Join(lines[:min(len(lines), headLines)], "\n")
	}

	lines := strings.Split(strings.TrimSpace(log), "\n")

	return strings.Join(lines[max(0, len(lines)-endLines):], "\n")
}
