package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// progress is how far a kind of turns has come, in all sweeps of a clone together.
type progress struct {
	Turns int
	Spent time.Duration
}

// sweep begins turns until a time has passed. The kind that has had the least time goes next.
func (s session) sweep(ctx context.Context, all packages, length string) error {
	limit, err := time.ParseDuration(cmp.Or(length, "60m"))
	if err != nil || limit <= 0 {
		return fmt.Errorf("TIME=%s is no length of time; write it as 60m or 2h", length)
	}

	kinds, err := turnsByKind(all)
	if err != nil {
		return err
	}

	return s.takeTurns(ctx, kinds, limit)
}

func (s session) takeTurns(ctx context.Context, kinds map[string][]turn, limit time.Duration) error {
	done := readProgress()
	names := slices.Sorted(maps.Keys(kinds))
	report := newReport(s.out, s.log)

	var repeats []string
	for time.Since(report.began) < limit {
		kind := slices.MinFunc(names, func(a, b string) int { return cmp.Compare(done[a].Spent, done[b].Spent) })
		began, failed := time.Now(), report.failed

		next := kinds[kind][done[kind].Turns%len(kinds[kind])](uint64(began.UnixMilli()))
		next.name = kind + ": " + next.name
		plan{solo: []suite{next}}.run(ctx, report)
		if ctx.Err() != nil { // the next sweep repeats this turn
			break
		}

		if report.failed > failed {
			repeats = append(repeats, next.commandLine())
		}

		done[kind] = progress{Turns: done[kind].Turns + 1, Spent: done[kind].Spent + time.Since(began)}
		if err := writeJSON(sweepFile, done); err != nil {
			return err
		}
	}

	report.printSummary()
	for _, kind := range names {
		fmt.Fprintf(s.out, "%-7s %d turns so far; a round has %d\n", kind, done[kind].Turns, len(kinds[kind]))
	}
	for _, command := range repeats {
		fmt.Fprintln(s.out, "This has failed:", command)
	}

	return finish(report, "sweep")
}

// readProgress begins anew if there is no file that can be read.
func readProgress() map[string]progress {
	done := readJSON[map[string]progress](sweepFile)
	if done == nil {
		return map[string]progress{}
	}

	return done
}

// commandLine returns the suite as a command for a shell, without the options that only the runner needs.
func (s suite) commandLine() string {
	var words []string
	for _, word := range slices.Concat(s.env, s.command, s.packages) {
		name, value, hasValue := strings.Cut(word, "=")
		switch {
		case slices.Contains([]string{"GOGC", "TMPDIR", "-json", "--json", "-exec"}, name):
		case hasValue && strings.ContainsAny(value, "^$|"):
			words = append(words, name+"='"+value+"'")
		default:
			words = append(words, word)
		}
	}

	if s.dir != "" {
		return "cd " + s.dir + " && " + strings.Join(words, " ")
	}

	return strings.Join(words, " ")
}
