package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"bcm/internal/test/soak/simulation"
)

// trySeed takes the steps of a seed, or the given ones, and prints the result.
func (o options) trySeed(ctx context.Context, seed uint64, given []simulation.Step) (simulation.Result, error) {
	name, began := fmt.Sprint(seed), time.Now()
	steps := given
	if len(given) == 0 {
		steps = simulation.Plan(seed, o.rounds)
	}

	r, err := o.take(ctx, name, steps)
	switch {
	case ctx.Err() != nil:
		return r, ctx.Err()
	case err != nil:
	case r.Finding != nil:
		err = fmt.Errorf("%w\n  logs: %s", r.Finding, filepath.Join(o.logs, name))
	case len(given) == 0 && !simulation.IsHarmless(seed):
		err = checkExtent(r, o.rounds)
	}

	line := fmt.Sprintf("seed %d, %.0f days in %v", seed, r.Days, time.Since(began).Round(time.Second))
	if err == nil {
		fmt.Println(line + ": ok")
		if slices.ContainsFunc(given, simulation.Step.IsSeeded) {
			fmt.Printf("  by name: %s\n", simulation.FormatSteps(r.Story))
		}

		return r, nil
	}

	fmt.Printf("%s: %v\n", line, err)
	if r.Finding != nil {
		story := r.Story
		shortest := shrink(steps[:r.Steps], time.Now().Add(o.shrink), func(fewer []simulation.Step) bool {
			again, _ := o.take(ctx, name+"-shorter", fewer) // an invalid run finds nothing
			isRepeated := again.Finding != nil && again.Finding.Promise == r.Finding.Promise
			if isRepeated {
				story = again.Story
			}

			return isRepeated
		})
		fmt.Printf("  repeat seed %d with: make soak STEPS='%s'\n", seed, simulation.FormatSteps(shortest))
		fmt.Printf("  by name: %s\n", simulation.FormatSteps(story))
	}

	return r, err
}

// checkExtent returns an error if a run has done too little to show anything.
func checkExtent(r simulation.Result, rounds int) error {
	if sum(r.Done) < 8*rounds || sum(r.Faults) < rounds/2 || r.Restores < 3*rounds {
		return errors.New("the run is invalid: it had too few operations, faults or restores")
	}

	return nil
}

// shrink leaves out ever smaller ranges of steps, as long as the rest still fails. The last step stays,
// because it has made the finding.
func shrink(steps []simulation.Step, end time.Time, fails func([]simulation.Step) bool) []simulation.Step {
	for size := len(steps) / 2; size > 0; size /= 2 {
		for i := 0; i < len(steps)-1 && time.Now().Before(end); {
			fewer := slices.Concat(steps[:i], steps[min(i+size, len(steps)-1):])
			if fails(fewer) {
				steps = fewer
			} else {
				i += size
			}
		}
	}

	return steps
}
