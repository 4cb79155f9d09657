package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// The runner keeps its files in the folder of the Makefile's stamps.
const (
	logFile    = ".stamps/failures.log" // the whole output of all failed tests
	timesDir   = ".stamps/times"
	recordsDir = ".stamps/passed"
	sweepFile  = ".stamps/sweep.json"
)

// errFailed ends a run that has printed its failures already.
var errFailed = errors.New("tests have failed")

func main() {
	err := run(os.Args[1:])
	if err != nil && !errors.Is(err, errFailed) {
		fmt.Fprintln(os.Stderr, "running the tests:", err)
	}
	if err != nil {
		os.Exit(1)
	}
}

func run(args []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	log, err := os.Create(logFile)
	if err != nil {
		return err
	}
	defer log.Close()

	args = append(args, "", "")
	return session{os.Stdout, log}.run(ctx, args[0], args[1])
}

// session is a run of the program.
type session struct {
	out io.Writer
	log io.Writer // gets failures at their full length
}

func (s session) run(ctx context.Context, target, value string) error {
	all, err := listPackages(ctx)
	if err != nil {
		return err
	}

	switch target {
	case "test":
		_, err = s.runPlan(ctx, target, quickPlan())
	case "test-heavy":
		_, err = s.runPlan(ctx, target, heavyPlan(all))
	case "test-release":
		err = s.runParts(ctx, releaseParts(all), value)
	case "test-systems":
		err = s.runParts(ctx, systemParts(), value)
	case "sweep":
		err = s.sweep(ctx, all, value)
	default:
		err = fmt.Errorf("unknown target %q; name test, test-heavy, test-release, test-systems or sweep", target)
	}

	return err
}

// runPlan runs the suites of a plan, and stores the times of their tests under a name.
func (s session) runPlan(ctx context.Context, name string, p plan) (*report, error) {
	report := newReport(s.out, s.log)
	p.run(ctx, report)
	report.printSummary()

	return report, finish(report, name)
}

// finish stores the times of a run under a name, and returns [errFailed] if a test has failed.
func finish(report *report, name string) error {
	err := report.storeTimes(name)
	if report.failed > 0 {
		err = errors.Join(err, errFailed)
	}

	return err
}
