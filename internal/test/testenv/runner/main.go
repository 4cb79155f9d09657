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
	runLanes(ctx, plan.lanes, plan.short, report)
	runLanes(ctx, [][]suite{plan.solo}, nil, report)
	report.printSummary()

	return report.failed == 0, nil
}

// runLanes runs the lanes side by side, and the suites of each one after the other. A lane
// that has ended takes the short suites.
func runLanes(ctx context.Context, lanes [][]suite, short []suite, report *report) {
	waiting := make(chan suite, len(short))
	for _, suite := range short {
		waiting <- suite
	}
	close(waiting)

	var running sync.WaitGroup
	for _, lane := range lanes {
		running.Go(func() {
			for _, suite := range lane {
				suite.run(ctx, report)
			}
			for suite := range waiting {
				suite.run(ctx, report)
			}
		})
	}

	done := make(chan struct{})
	go func() {
		running.Wait()
		close(done)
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
