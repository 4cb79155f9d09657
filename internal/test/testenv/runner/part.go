package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// part is a piece of a long run. Once it has passed, it doesn't run again until one of its files changes.
type part struct {
	plan
	name          string // several names are joined by +
	readsAllFiles bool   // otherwise it ignores the Go tests and the simulation, as far as it doesn't run them
}

func (p part) isNamed(name string) bool { return slices.Contains(strings.Split(p.name, "+"), name) }

// runParts runs the missing parts, or only the wanted ones among them.
func (s session) runParts(ctx context.Context, all []part, wanted string) error {
	chosen, err := choose(all, wanted)
	if err != nil {
		return err
	}

	problems := map[string]string{}
	for _, p := range chosen {
		problem, err := s.runPart(ctx, p)
		if ctx.Err() != nil {
			problems[p.name] = "interrupted"
			break
		}
		if err != nil {
			return err
		}

		problems[p.name] = problem
	}

	missing, err := s.printParts(context.WithoutCancel(ctx), all, problems)
	if err == nil && slices.ContainsFunc(chosen, func(p part) bool { return slices.Contains(missing, p.name) }) {
		return errFailed
	}

	return err
}

// choose returns the parts with some names, which commas or spaces separate. No name means all.
func choose(all []part, wanted string) (chosen []part, _ error) {
	for name := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(wanted, ",", " "))) {
		i := slices.IndexFunc(all, func(p part) bool { return p.isNamed(name) })
		if i < 0 {
			return nil, fmt.Errorf("there is no part %q; name some of these: %s", name, namesOf(all))
		}

		chosen = append(chosen, all[i])
	}

	if len(chosen) == 0 {
		return all, nil
	}

	return chosen, nil
}

func namesOf(all []part) string {
	var names []string
	for _, p := range all {
		names = append(names, strings.Split(p.name, "+")...)
	}

	return strings.Join(names, ", ")
}

// runPart runs a part unless it has passed already, and says why it has not passed now.
func (s session) runPart(ctx context.Context, p part) (problem string, _ error) {
	files, err := p.digest(ctx)
	if err != nil || readRecord(p.name).Files == files {
		return "", err
	}

	fmt.Fprintf(s.out, "\n== %s\n", p.name)
	report, err := s.runPlan(ctx, p.name, p.plan)
	if err != nil && !errors.Is(err, errFailed) {
		return "", err
	}

	filesAfter, err := p.digest(ctx)
	switch {
	case err != nil:
		return "", err
	case report.failed > 0:
		return fmt.Sprintf("%d failed; see %s", report.failed, logFile), nil
	case len(report.skips) > 0: // a test that has not run shows nothing
		return fmt.Sprintf("%d skipped; it needs root and the programs of .ci/system", len(report.skips)), nil
	case filesAfter != files:
		return "its files have changed while it ran", nil
	}

	return "", writeRecord(p.name, record{Files: files, Tests: report.passed, Took: time.Since(report.began)})
}

// printParts prints a line for each part, and returns the names of those that have not passed for the present files.
func (s session) printParts(ctx context.Context, all []part, problems map[string]string) (missing []string, _ error) {
	var total record

	fmt.Fprintln(s.out)
	for _, p := range all {
		files, err := p.digest(ctx)
		if err != nil {
			return nil, err
		}

		r := readRecord(p.name)
		if r.Files != files {
			missing = append(missing, p.name)
			fmt.Fprintf(s.out, "%-13s missing  %s\n", p.name, problems[p.name])

			continue
		}

		total.Tests += r.Tests
		total.Took += r.Took
		fmt.Fprintf(s.out, "%-13s passed   %v\n", p.name, r)
	}

	if len(missing) > 0 {
		fmt.Fprintln(s.out, "Missing parts:", strings.Join(missing, ", "))
	} else {
		fmt.Fprintln(s.out, "All parts have passed for these files:", total)
	}

	return missing, nil
}
