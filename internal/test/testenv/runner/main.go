package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"
)

// logFile gets the whole output of all failed tests.
const logFile = ".stamps/failures.log"

// progressEvery is the time between two lines about the tests that are running.
const progressEvery = 20 * time.Second

func main() {
	passed, err := run()
	if err != nil {
		fmt.Fprintln(os.Stderr, "running the tests:", err)
	}
	if !passed {
		os.Exit(1)
	}
}

func run() (passed bool, err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	plan, err := planOf(ctx, strings.Join(os.Args[1:], " "))
	if err != nil {
		return false, err
	}

	log, err := os.Create(logFile)
	if err != nil {
		return false, err
	}
	defer log.Close()

	report := newReport(os.Stdout, log)
	plan.run(ctx, report)
	report.printSummary()

	return report.failed == 0, nil
}

// run runs all suites, and reports the progress.
func (p plan) run(ctx context.Context, report *report) {
	done := make(chan struct{})
	go func() {
		defer close(done)

		var background sync.WaitGroup
		background.Go(func() { runInTurn(ctx, p.background, report) })
		p.runLanes(ctx, report)
		runInTurn(ctx, p.solo, report)
		background.Wait()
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
