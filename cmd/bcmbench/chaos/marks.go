package chaos

import (
	"bytes"
	_ "embed"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
)

// chaosHook is the script that agents run before and after each backup of a chaos run.
//
//go:embed chaos.sh
var chaosHook string

// attemptKey identifies an attempt of a run.
type attemptKey struct {
	run    string
	number int
}

// observedAttempt is an attempt as seen on its agent's host: from the command before the backup to
// the command after it, or to the death of the agent.
type observedAttempt struct {
	attemptKey
	task   string
	agent  int // pid
	begin  time.Time
	end    time.Time // zero if no end was recorded
	status string
}

// endsAfter reports whether the attempt ends after the given time, or has not ended.
func (l *observedAttempt) endsAfter(at time.Time) bool { return l.end.IsZero() || l.end.After(at) }

// outlasts reports whether the other attempt has ended before this one.
func (l *observedAttempt) outlasts(other *observedAttempt) bool {
	return !other.end.IsZero() && l.endsAfter(other.end)
}

// readMarks reads the marks written by the commands before and after the backups, sorted by
// start. An attempt that was started twice appears twice.
func readMarks(path string) ([]*observedAttempt, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	var attempts []*observedAttempt
	for line := range bytes.Lines(data) {
		var what, status string
		var at int64
		l := &observedAttempt{}
		_, err := fmt.Sscanf(strings.TrimSpace(string(line)), "%s %s %s %d %d %d %s",
			&what, &l.task, &l.run, &l.number, &l.agent, &at, &status)
		if err != nil {
			return nil, fmt.Errorf("mark %q: %w", line, err)
		}

		if what == "begin" {
			l.begin = time.Unix(0, at)
			attempts = append(attempts, l)
			continue
		}

		i := slices.IndexFunc(attempts, func(o *observedAttempt) bool {
			return o.attemptKey == l.attemptKey && o.agent == l.agent && o.end.IsZero()
		})
		if i < 0 && status == string(fsm.Interrupted) {
			continue // the next process of a killed agent cleans up; the attempt ended with the kill
		}
		if i < 0 {
			return nil, fmt.Errorf("mark %q: this attempt was not started", line)
		}

		attempts[i].end = time.Unix(0, at)
		attempts[i].status = status
	}

	slices.SortFunc(attempts, func(a, b *observedAttempt) int { return a.begin.Compare(b.begin) })
	return attempts, nil
}

// markDeaths sets the end of attempts whose agents were killed.
func markDeaths(attempts []*observedAttempt, deaths map[int]time.Time) {
	for _, l := range attempts {
		at, dead := deaths[l.agent]
		if dead && l.end.IsZero() {
			l.end = at
		}
	}
}

// overlaps describes attempts that started while an earlier one with the same key was running,
// and attempts that were started twice.
func overlaps(attempts []*observedAttempt, key func(*observedAttempt) string) (found []string) {
	last := make(map[string]*observedAttempt) // the attempt that ends last so far
	begun := make(map[attemptKey]bool)
	for _, l := range attempts {
		before := last[key(l)]

		switch {
		case begun[l.attemptKey]:
			found = append(found, fmt.Sprintf("%s attempt %d was started twice", l.run, l.number))
		case before != nil && before.endsAfter(l.begin):
			found = append(found, fmt.Sprintf("%s attempt %d was started while %s attempt %d was running",
				l.run, l.number, before.run, before.number))
		}

		begun[l.attemptKey] = true
		if before == nil || l.outlasts(before) {
			last[key(l)] = l
		}
	}

	return found
}
