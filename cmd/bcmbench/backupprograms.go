package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"bcm/cmd/bcmbench/benchgrid"
	"bcm/cmd/bcmbench/report"
	"bcm/cmd/bcmbench/rival"
)

// contender is a backup program to compare.
type contender interface {
	Name() string
	Reset(ctx context.Context, round int) error // starts with an empty repository
	Backup(ctx context.Context) (rival.Cost, error)
	Restore(ctx context.Context, dir string) (rival.Cost, error)
	Verify(ctx context.Context) (rival.Cost, error)
}

// changed is the name of the step before which 1 % of the files are changed.
const changed = "1 % changed"

// step is one operation. All contenders complete it before the next one begins.
type step struct {
	name string
	do   func(ctx context.Context, c contender) (rival.Cost, error)
}

// builtRestic returns the path of restic. It builds restic unless a flag names it.
func (b *bench) builtRestic(ctx context.Context) (string, error) {
	if b.restic != "" {
		return b.restic, nil
	}
	return rival.BuildRestic(ctx)
}

// builtKopia returns the path of kopia's own program. It builds kopia unless a flag names it.
func (b *bench) builtKopia(ctx context.Context) (string, error) {
	if b.kopia != "" {
		return b.kopia, nil
	}
	return rival.BuildKopia(ctx, b.bcm)
}

// measureRestic compares bcm, restic and kopia: all back up, restore and verify the same tree.
func (b *bench) measureRestic(ctx context.Context) (err error) {
	restic, err := b.builtRestic(ctx)
	kopia, kopiaErr := b.builtKopia(ctx)
	if err := errors.Join(err, kopiaErr); err != nil {
		b.report.Note("SKIPPED the comparison with restic and kopia: " + err.Error())
		return nil
	}

	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	t, err := growTree(filepath.Join(dir, "tree"), b.files, b.mib<<20)
	if err != nil {
		return err
	}

	s, err := b.newService(ctx, 1)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()

	all := []contender{
		&ours{service: s, sources: [][]string{{t.dir}}},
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
		all = append(all, &rival.Restic{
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

	return b.contest(ctx, t, all)
}

// contest runs the rounds and reports the results. Files are restored to memory: on a disk's
// file system, creating files gets slower after many deletions, so the second contender would
// be at a disadvantage.
func (b *bench) contest(ctx context.Context, t *tree, all []contender) (err error) {
	dir, err := os.MkdirTemp(benchgrid.MemoryDir(), "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	steps := stepsOf(t, filepath.Join(dir, "restored"))
	took, err := b.runRounds(ctx, t, all, steps)
	if err != nil {
		return err
	}

	for i, s := range steps {
		b.compare(s.name, all, took[i])
	}

	return nil
}

// stepsOf returns the steps of a round.
func stepsOf(t *tree, to string) []step {
	backup := func(ctx context.Context, c contender) (rival.Cost, error) { return c.Backup(ctx) }
	return []step{
		{"first backup", backup},
		{"unchanged", backup},
		{changed, backup},
		{"restore", func(ctx context.Context, c contender) (rival.Cost, error) {
			took, err := c.Restore(ctx, to)
			if err == nil {
				err = t.restored(to)
			}
			return took, errors.Join(err, os.RemoveAll(to))
		}},
		{"verify all", func(ctx context.Context, c contender) (rival.Cost, error) { return c.Verify(ctx) }},
	}
}

// runRounds runs the rounds and returns the costs by step, contender and round.
func (b *bench) runRounds(ctx context.Context, t *tree, all []contender, steps []step) ([][][]rival.Cost, error) {
	took := make([][][]rival.Cost, len(steps))
	for i := range took {
		took[i] = make([][]rival.Cost, len(all))
	}

	for round := range b.rounds {
		for _, c := range all {
			if err := c.Reset(ctx, round); err != nil {
				return nil, fmt.Errorf("%s: %w", c.Name(), err)
			}
		}

		for i, s := range steps {
			if s.name == changed {
				if err := t.change(); err != nil {
					return nil, err
				}
			}

			for k := range all {
				at := (k + round) % len(all) // alternate, because the first one reads from a colder disk cache
				one, err := s.do(ctx, all[at])
				if err != nil {
					return nil, fmt.Errorf("%s, %s: %w", all[at].Name(), s.name, err)
				}

				took[i][at] = append(took[i][at], one)
			}
		}
	}

	return took, nil
}

// compare reports the costs of one step, and bcm's as a multiple of the others'.
func (b *bench) compare(step string, all []contender, took [][]rival.Cost) {
	cpu := func(c rival.Cost) float64 { return c.CPU.Seconds() }
	wall := func(c rival.Cost) float64 { return c.Wall.Seconds() }
	metrics := []struct {
		name    string
		seconds func(rival.Cost) float64
	}{{"CPU", cpu}, {"wall", wall}}

	for _, kind := range metrics {
		for i, c := range all {
			var values []float64
			for _, one := range took[i] {
				values = append(values, kind.seconds(one))
			}
			b.report.Add(fmt.Sprintf("%s, %s of %s", step, kind.name, c.Name()), "s", report.Goal{}, values...)
		}

		for i := 1; i < len(all); i++ {
			var ratios []float64
			for round, one := range took[i] {
				ratios = append(ratios, kind.seconds(took[0][round])/max(kind.seconds(one), 1e-3))
			}

			b.report.Add(fmt.Sprintf("  %s of %s / of %s", kind.name, all[0].Name(), all[i].Name()),
				"x", report.Goal{Most: 1}, ratios...)
		}
	}
}
