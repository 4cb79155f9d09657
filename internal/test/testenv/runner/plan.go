package main

import (
	"context"
	"slices"
	"sync"
	"time"
)

// progressEvery is the time between two lines about the tests that are running.
const progressEvery = 20 * time.Second

// plan says in which order suites run.
type plan struct {
	lanes [][]suite // side by side; the suites of one lane run one after the other
	short []suite   // in the lane that ends first
	solo  []suite   // one after the other, when the lanes have ended
}

func (p plan) suites() []suite { return slices.Concat(slices.Concat(p.lanes...), p.short, p.solo) }

// run runs all suites, and reports the progress.
func (p plan) run(ctx context.Context, report *report) {
	done := make(chan struct{})
	go func() {
		defer close(done)

		p.runLanes(ctx, report)
		runInTurn(ctx, p.solo, report)
	}()

	for tick := time.Tick(progressEvery); ; {
		select {
		case <-tick:
			report.printProgress()
		case <-done:
			return
		}
	}
}

// runLanes runs the lanes side by side. A lane that has ended takes the short suites.
func (p plan) runLanes(ctx context.Context, report *report) {
	waiting := make(chan suite, len(p.short))
	for _, suite := range p.short {
		waiting <- suite
	}
	close(waiting)

	var running sync.WaitGroup
	for _, lane := range p.lanes {
		running.Go(func() {
			runInTurn(ctx, lane, report)
			for suite := range waiting {
				suite.run(ctx, report)
			}
		})
	}

	running.Wait()
}

func runInTurn(ctx context.Context, suites []suite, report *report) {
	for _, suite := range suites {
		suite.run(ctx, report)
	}
}
