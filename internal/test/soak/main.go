package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"time"

	"bcm/internal/test/soak/simulation"
	"bcm/internal/test/soak/world"
)

// options are the flags.
type options struct {
	program, logs, steps   string
	seed                   uint64
	seeds, rounds, workers int
	length, shrink         time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.program, "bcm", filepath.Join(filepath.Dir(os.Args[0]), "bcm"), "the simulation's build of bcm")
	flag.StringVar(&o.logs, "logs", ".stamps/soak", "directory for the logs")
	flag.StringVar(&o.steps, "steps", "", "take these steps instead of those of a seed")
	flag.Uint64Var(&o.seed, "seed", uint64(time.Now().Unix()), "the first seed")
	flag.IntVar(&o.seeds, "seeds", 1, "number of seeds")
	flag.IntVar(&o.rounds, "rounds", 2, "rounds of each seed; after each, the grid must heal")
	flag.IntVar(&o.workers, "parallel", runtime.NumCPU(), "number of grids at once")
	flag.DurationVar(&o.length, "time", 0, "begin new seeds for so long, instead of a number of them")
	flag.DurationVar(&o.shrink, "shrink", 5*time.Minute, "time for shortening the steps of each finding")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := o.run(ctx)
	stop()

	if err != nil {
		fmt.Fprintln(os.Stderr, "soak:", err)
		os.Exit(1)
	}
}

// insideVariable tells the program that it runs in the namespaces of a world.
const insideVariable = "BCM_SOAK_INSIDE"

func (o options) run(ctx context.Context) error {
	steps, err := simulation.ParseSteps(o.steps)
	switch {
	case err != nil:
		return err
	case os.Getenv(insideVariable) != "":
		return o.simulate(steps)
	case min(o.seeds, o.rounds, o.workers) < 1:
		return errors.New("-seeds, -rounds and -parallel must be at least 1")
	case os.Geteuid() != 0:
		return errors.New("the simulation needs root, for its networks and disks")
	}

	var total summary
	var workers sync.WaitGroup
	seeds := make(chan uint64)
	for n := range o.workers {
		workers.Go(func() {
			if o.workers == runtime.NumCPU() {
				_ = world.KeepToCore(n) // it only saves time
			}

			for seed := range seeds {
				if r, err := o.trySeed(ctx, seed, steps); ctx.Err() == nil {
					total.add(r, err)
				}
			}
		})
	}

	end := time.Now().Add(o.length)
	for i := 0; ctx.Err() == nil && (i < o.seeds || time.Now().Before(end)); i++ {
		seeds <- o.seed + uint64(i)
	}

	close(seeds)
	workers.Wait()

	return total.print()
}

// simulate is the work of the process inside a world.
func (o options) simulate(steps []simulation.Step) error {
	program, err := filepath.Abs(o.program) // each machine runs in a folder of its own
	if err != nil {
		return err
	}

	w, err := world.New(program, o.logs)
	if err != nil {
		return err
	}

	result, err := simulation.Run(w, steps, os.Stderr)
	if err != nil {
		return err
	}

	return json.NewEncoder(os.Stdout).Encode(result)
}

// runLimit ends a run that hangs.
const runLimit = 30 * time.Minute

// take takes steps in a new world. It keeps the logs, unless a seed went well.
func (o options) take(ctx context.Context, name string, steps []simulation.Step) (r simulation.Result, err error) {
	dir, err := filepath.Abs(filepath.Join(o.logs, name))
	if err != nil {
		return r, err
	}
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
		return r, err
	}

	log, err := os.Create(filepath.Join(dir, "steps.log"))
	if err != nil {
		return r, err
	}
	defer log.Close()

	ctx, cancel := context.WithTimeout(ctx, runLimit)
	defer cancel()

	args := []string{"-bcm", o.program, "-logs", dir, "-steps", simulation.FormatSteps(steps)}
	cmd := exec.CommandContext(ctx, os.Args[0], args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), insideVariable+"=1"), log
	world.Isolate(cmd)

	out, err := cmd.Output()
	if err = errors.Join(err, json.Unmarshal(out, &r)); err != nil {
		return r, fmt.Errorf("the run is invalid; see %s: %w", log.Name(), err)
	}
	if r.Finding != nil || o.steps != "" {
		return r, nil
	}

	return r, os.RemoveAll(dir)
}
