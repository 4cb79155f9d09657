package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/report"
	"bcm/internal/bcmbench/rival"
)

// contender is a backup program to compare.
type contender interface {
	Name() string
	Reset(ctx context.Context, round int) error // starts with an empty repository
	Backup(ctx context.Context) (rival.Cost, error)
	Restore(ctx context.Context, dir string) (rival.Cost, error)
	Verify(ctx context.Context) (rival.Cost, error)
}

// Names of steps.
const (
	stepUnchanged = "unchanged"
	stepChanged   = "1 % changed" // the files are changed before it
)

// step is one operation. All contenders complete it before the next one begins.
type step struct {
	name string
	run  func(ctx context.Context, c contender) (rival.Cost, error)
}

// resticPath returns the path of restic. It builds restic unless a flag names it.
func (b *bench) resticPath(ctx context.Context) (string, error) {
	if b.restic != "" {
		return b.restic, nil
	}
	return rival.BuildRestic(ctx)
}

// kopiaPath returns the path of kopia's own program. It builds kopia unless a flag names it.
func (b *bench) kopiaPath(ctx context.Context) (string, error) {
	if b.kopia != "" {
		return b.kopia, nil
	}
	return rival.BuildKopia(ctx, b.bcm)
}

// measureRestic compares bcm, restic and kopia: all back up, restore and verify the same tree.
func (b *bench) measureRestic(ctx context.Context) (err error) {
	restic, err := b.resticPath(ctx)
	kopia, kopiaErr := b.kopiaPath(ctx)
	if err := errors.Join(err, kopiaErr); err != nil {
		b.report.Note("SKIPPED the comparison with restic and kopia: " + err.Error())
		return nil
	}

	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	t, err := generateTree(filepath.Join(dir, "tree"), b.files, b.mib<<20)
	if err != nil {
		return err
	}

	s, err := b.startBackupGrid(ctx, 1)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()

	contenders := []contender{
		&bcmContender{backupGrid: s, sources: [][]string{{t.dir}}},
		&rival.Restic{
			Binary: restic,
			Dir:    dir,
			Tree:   t.dir,
		},
		&rival.Kopia{
			Binary: kopia,
			Dir:    dir,
			Tree:   t.dir,
		},
	}

	if server, err := exec.LookPath(b.restServer); err == nil {
		contenders = append(contenders, &rival.Restic{
			Binary: restic,
			Server: server,
			Dir:    dir,
			Tree:   t.dir,
		})
	} else {
		b.report.Note(
			"restic with rest-server: SKIPPED, not found: " + err.Error() + "; give its path with -rest-server")
	}

	b.report.Note(fmt.Sprintf(
		"%d files of %d MiB; %s; kopia %s; their repositories are on the same disk, their fastest case; "+
			"bcm's CPU seconds are those of the agent and of the storage",
		len(t.files), t.bytes>>20, rival.VersionOf(ctx, restic, "version"), rival.VersionOf(ctx, kopia, "--version")))

	return b.compareContenders(ctx, t, contenders)
}

// compareContenders runs the rounds and reports the results. Files are restored to memory: on a
// disk's file system, creating files gets slower after many deletions, so the second contender
// would be at a disadvantage.
func (b *bench) compareContenders(ctx context.Context, t *tree, contenders []contender) (err error) {
	dir, err := os.MkdirTemp(benchgrid.MemoryDir(), "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	steps := roundSteps(t, filepath.Join(dir, "restored"))
	costs, err := b.runRounds(ctx, t, contenders, steps)
	if err != nil {
		return err
	}

	for i, s := range steps {
		b.reportCosts(s.name, contenders, costs[i])
		if _, counted := contenders[0].(inBucket); counted {
			b.reportRequests(s.name, contenders, costs[i])
		}
	}

	return nil
}

// roundSteps returns the steps of a round.
func roundSteps(t *tree, to string) []step {
	backup := func(ctx context.Context, c contender) (rival.Cost, error) { return c.Backup(ctx) }
	return []step{
		{"first backup", backup},
		{stepUnchanged, backup},
		{stepChanged, backup},
		{"restore", func(ctx context.Context, c contender) (rival.Cost, error) {
			costs, err := c.Restore(ctx, to)
			if err == nil {
				err = t.checkRestored(to)
			}
			return costs, errors.Join(err, os.RemoveAll(to))
		}},
		{"verify all", func(ctx context.Context, c contender) (rival.Cost, error) { return c.Verify(ctx) }},
	}
}

// runRounds runs the rounds and returns the costs by step, contender and round.
func (b *bench) runRounds(
	ctx context.Context,
	t *tree,
	contenders []contender,
	steps []step,
) ([][][]rival.Cost, error) {
	costs := make([][][]rival.Cost, len(steps))
	for i := range costs {
		costs[i] = make([][]rival.Cost, len(contenders))
	}

	for round := range b.rounds {
		for _, c := range contenders {
			if err := c.Reset(ctx, round); err != nil {
				return nil, fmt.Errorf("%s: %w", c.Name(), err)
			}
		}

		for i, s := range steps {
			if s.name == stepChanged {
				if err := t.modifyFiles(); err != nil {
					return nil, err
				}
			}

			for k := range contenders {
				at := (k + round) % len(contenders) // alternate, because the first one reads from a colder disk cache
				cost, err := s.run(ctx, contenders[at])
				if err != nil {
					return nil, fmt.Errorf("%s, %s: %w", contenders[at].Name(), s.name, err)
				}

				costs[i][at] = append(costs[i][at], cost)
			}
		}
	}

	return costs, nil
}

// reportCosts reports the costs of one step, and bcm's as a multiple of the others'.
func (b *bench) reportCosts(step string, contenders []contender, costs [][]rival.Cost) {
	cpu := func(c rival.Cost) float64 { return c.CPU.Seconds() }
	wall := func(c rival.Cost) float64 { return c.Wall.Seconds() }
	metrics := []struct {
		name    string
		seconds func(rival.Cost) float64
	}{{"CPU", cpu}, {"wall", wall}}

	for _, kind := range metrics {
		for i, c := range contenders {
			var values []float64
			for _, cost := range costs[i] {
				values = append(values, kind.seconds(cost))
			}
			b.report.Add(fmt.Sprintf("%s, %s of %s", step, kind.name, c.Name()), "s", report.Goal{}, values...)
		}

		for i := 1; i < len(contenders); i++ {
			var ratios []float64
			for round, cost := range costs[i] {
				ratios = append(ratios, kind.seconds(costs[0][round])/max(kind.seconds(cost), 1e-3))
			}

			b.report.Add(fmt.Sprintf("  %s of %s / of %s", kind.name, contenders[0].Name(), contenders[i].Name()),
				"x", report.Goal{Max: 1}, ratios...)
		}
	}
}
