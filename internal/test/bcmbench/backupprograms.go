package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/rival"
	"bcm/internal/test/testenv/s3server"
)

// contender is a backup program to compare.
type contender interface {
	Name() string
	Reset(ctx context.Context, round int) error // starts with an empty repository
	Backup(ctx context.Context) (rival.Cost, error)
	Restore(ctx context.Context, dir string) (rival.Cost, error)
	Verify(ctx context.Context) (rival.Cost, error)
}

// step is one operation. All contenders complete it before the next one begins.
type step struct {
	name     string
	prepare  func() error // may be nil
	run      func(context.Context, contender) (rival.Cost, error)
	cpuGoal  float64                    // beside restic; 0 for none
	timeGoal float64                    // beside kopia; 0 for none
	costs    map[contender][]rival.Cost // of each round
}

func backUp(ctx context.Context, c contender) (rival.Cost, error) { return c.Backup(ctx) }

func verify(ctx context.Context, c contender) (rival.Cost, error) { return c.Verify(ctx) }

// measureRestic compares bcm, restic and kopia: all back up, restore and verify the same tree.
func (b *bench) measureRestic(ctx context.Context) error {
	t, contenders, err := b.startOnDisk(ctx, b.files, b.mib, "restic", "kopia")
	if err != nil {
		return err
	}

	return errors.Join(b.compareContenders(ctx, t, contenders), b.addAgentMemory(contenders))
}

// measureUnchanged compares bcm and restic on repeated backups of many unchanged files.
func (b *bench) measureUnchanged(ctx context.Context) error {
	_, contenders, err := b.startOnDisk(ctx, b.unchangedFiles, 1, "restic")
	if err != nil {
		return err
	}

	s := &step{name: fmt.Sprintf("%d unchanged files", b.unchangedFiles), run: backUp}
	if err := b.repeatAfterBackup(ctx, s, contenders); err != nil {
		return err
	}

	return b.addAgentMemory(contenders)
}

// addAgentMemory reports the peak memory of the agent of each bcm.
func (b *bench) addAgentMemory(contenders []contender) error {
	for _, c := range contenders {
		if own, ok := c.(*bcmContender); ok {
			peak, err := own.grid.BackupManagers()[0].PeakResident()
			if err != nil {
				return err
			}

			b.add("memory of the agent, "+c.Name(), "MiB", peak)
		}
	}

	return nil
}

// measureRestore compares bcm and restic on restores of small files to a disk. Only bcm flushes them.
func (b *bench) measureRestore(ctx context.Context) error {
	const mib = 31 // too little for a large file

	t, contenders, err := b.startOnDisk(ctx, b.files, min(b.mib, mib), "restic")
	if err != nil {
		return err
	}

	restore := func(ctx context.Context, c contender) (rival.Cost, error) {
		dir, err := b.tempDir("") // it stays, because creating files gets slower after many deletions
		if err != nil {
			return rival.Cost{}, err
		}

		syscall.Sync() // otherwise bcm would flush restic's files, too

		target := filepath.Join(dir, "restored")
		cost, err := c.Restore(ctx, target)
		if err != nil {
			return cost, err
		}

		return cost, t.checkRestored(target)
	}

	return b.repeatAfterBackup(ctx, &step{name: "restore to a disk", run: restore}, contenders)
}

// repeatAfterBackup makes a first backup with each contender, runs a step in each round and reports it.
func (b *bench) repeatAfterBackup(ctx context.Context, s *step, contenders []contender) error {
	for _, c := range contenders {
		if err := c.Reset(ctx, 0); err != nil {
			return fmt.Errorf("%s: %w", c.Name(), err)
		}
		if _, err := c.Backup(ctx); err != nil {
			return fmt.Errorf("%s, first backup: %w", c.Name(), err)
		}
	}

	for round := range b.rounds {
		if err := s.runRound(ctx, contenders, round); err != nil {
			return err
		}
	}

	s.addTo(&b.report, contenders)
	return nil
}

// startOnDisk creates a tree and returns its contenders: bcm, and those of the rivals that exist.
func (b *bench) startOnDisk(ctx context.Context, files, mib int, rivals ...string) (*tree, []contender, error) {
	t, err := b.newTree(files, mib)
	if err != nil {
		return nil, nil, err
	}

	g, err := b.startBackupGrid(ctx, 1, 1)
	if err != nil {
		return nil, nil, err
	}

	contenders := []contender{b.newContender(g, t.dir)}
	if b.earlier != "" {
		c, err := b.startEarlier(ctx, t.dir)
		if err != nil {
			return nil, nil, err
		}

		contenders = append(contenders, c)
	}

	for _, name := range rivals {
		if c := b.newRival(ctx, name, t, nil); c != nil {
			contenders = append(contenders, c)
		}
	}

	return t, contenders, nil
}

// newTree creates a tree that exists until the part ends.
func (b *bench) newTree(files, mib int) (*tree, error) {
	dir, err := b.tempDir("")
	if err != nil {
		return nil, err
	}

	t, err := generateTree(filepath.Join(dir, "tree"), files, int64(mib)<<20)
	if err != nil {
		return nil, err
	}

	if files > 0 {
		b.note("%d files of %d MiB", len(t.files), t.bytes>>20)
	}

	return t, nil
}

// newRival returns restic or kopia, with its files beside the tree; nil if it doesn't exist.
func (b *bench) newRival(ctx context.Context, name string, t *tree, bucket *s3server.Bucket) contender {
	setup := rival.Setup{
		Binary: b.findRival(ctx, name),
		Tree:   t.dir,
		Dir:    t.dir + "-" + name,
		Bucket: bucket,
	}

	switch {
	case setup.Binary == "":
		return nil
	case name == "kopia":
		return &rival.Kopia{Setup: setup}
	}

	return &rival.Restic{Setup: setup}
}

// compareContenders runs all steps in each round and reports the results. bcm is the first contender.
func (b *bench) compareContenders(ctx context.Context, t *tree, contenders []contender) error {
	// Files are restored to memory. On a disk, creating files gets slower after many deletions, so the
	// second contender would be at a disadvantage.
	dir, err := b.tempDir(benchgrid.MemoryDir())
	if err != nil {
		return err
	}

	restore := func(ctx context.Context, c contender) (rival.Cost, error) {
		target := filepath.Join(dir, "restored")
		cost, err := c.Restore(ctx, target)
		if err == nil {
			err = t.checkRestored(target)
		}

		return cost, errors.Join(err, os.RemoveAll(target))
	}

	return b.runSteps(ctx, []*step{
		{name: "first backup", run: backUp, timeGoal: 1},
		{name: "nothing changed", run: backUp},
		{name: "1 % changed", prepare: t.modifyFiles, run: backUp},
		{name: "restore", run: restore},
		{name: "verify", run: verify},
	}, contenders)
}

// runSteps runs all steps in each round, in new repositories, and reports the results.
func (b *bench) runSteps(ctx context.Context, steps []*step, contenders []contender) error {
	for round := range b.rounds {
		for _, c := range contenders {
			if err := c.Reset(ctx, round); err != nil {
				return fmt.Errorf("%s: %w", c.Name(), err)
			}
		}

		for _, s := range steps {
			if err := s.runRound(ctx, contenders, round); err != nil {
				return err
			}
		}
	}

	for _, s := range steps {
		s.addTo(&b.report, contenders)
	}

	return nil
}

// runRound lets each contender do the step once.
func (s *step) runRound(ctx context.Context, contenders []contender, round int) error {
	if s.costs == nil {
		s.costs = make(map[contender][]rival.Cost)
	}

	if s.prepare != nil {
		if err := s.prepare(); err != nil {
			return err
		}
	}

	for i := range contenders {
		c := contenders[(i+round)%len(contenders)] // rotate, because the first one reads from a colder disk cache
		cost, err := s.run(ctx, c)
		if err != nil {
			return fmt.Errorf("%s, %s: %w", c.Name(), s.name, err)
		}

		s.costs[c] = append(s.costs[c], cost)
	}

	return nil
}

// addTo reports the costs of the step, and those of bcm as a multiple of the others.
func (s *step) addTo(r *report, contenders []contender) {
	own := s.costs[contenders[0]]
	for i, c := range contenders {
		costs := s.costs[c]
		r.add(s.name+", "+c.Name(), "s", column(costs, wallSeconds)...)
		r.add("  CPU", "s", column(costs, cpuSeconds)...)

		if _, counted := c.(inBucket); counted {
			r.add("  requests", "", column(costs, func(c rival.Cost) float64 { return float64(c.Requests) })...)
		}

		if i > 0 {
			elapsed := r.addRatio("  time, bcm / "+c.Name(), column(own, wallSeconds), column(costs, wallSeconds))
			cpu := r.addRatio("  CPU, bcm / "+c.Name(), column(own, cpuSeconds), column(costs, cpuSeconds))

			switch c.Name() {
			case "kopia":
				elapsed.atMost(s.timeGoal)
			case "restic":
				cpu.atMost(s.cpuGoal)
			}
		}
	}
}

func wallSeconds(c rival.Cost) float64 { return c.Wall.Seconds() }

func cpuSeconds(c rival.Cost) float64 { return c.CPU.Seconds() }
