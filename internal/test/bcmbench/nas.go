package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"bcm/internal/test/bcmbench/rival"
)

const (
	manyReads  = 32  // at once; restic's default is 2
	goalOfFour = 3.4 // the speed of four readers, compared with one
)

// series are the costs of one variant of a backup, one for each round.
type series []nasCost

func (s series) wall() []float64 {
	return column(s, func(c nasCost) float64 { return c.Wall.Seconds() })
}

func (s series) cpu() []float64 {
	return column(s, func(c nasCost) float64 { return c.CPU.Seconds() })
}

// inTurns measures each variant of a backup once in each round, and returns a series for each.
func inTurns[V any](rounds int, variants []V, backUp func(V) (nasCost, error)) ([]series, error) {
	all := make([]series, len(variants))
	for range rounds {
		for i, v := range variants {
			cost, err := backUp(v)
			if err != nil {
				return nil, err
			}

			all[i] = append(all[i], cost)
		}
	}

	return all, nil
}

// measureReaders compares one reader with half of all readers and with all, for a first backup and for an
// unchanged tree.
func (b *bench) measureReaders(ctx context.Context) error {
	s, err := b.startSite(ctx, nasShape{backupManagers: b.readers})
	if err != nil {
		return err
	}

	t, err := s.addTree("files", b.nasFiles, evenFolders)
	if err != nil {
		return err
	}

	var task string
	counts := slices.Compact([]int{1, b.readers / 2, b.readers})
	first, err := inTurns(b.rounds, counts, func(n int) (cost nasCost, err error) {
		if task, err = s.grid.addTask(ctx, t.path); err != nil {
			return cost, err
		}
		return s.backUp(ctx, task, t, taskOptions{Readers: n})
	})
	if err != nil {
		return err
	}

	// A file needs a lookup and opening, a folder also a listing.
	least := float64(2*t.files+3*t.folders) * b.nasDelay.Seconds() / operationsPerReader
	b.reportReaders("first backup", counts, first, map[int]float64{4: goalOfFour})
	possible := slices.Repeat([]float64{least}, b.rounds)
	b.addRatio("one reader, share of the possible speed", possible, first[0].wall())

	unchanged, err := inTurns(b.rounds, counts, func(n int) (nasCost, error) {
		return s.backUp(ctx, task, t, taskOptions{Readers: n})
	})
	if err == nil {
		b.reportReaders("nothing changed", counts, unchanged, nil)
	}

	return err
}

// reportReaders adds the figures for each number of readers. goals has the speeds by that number.
func (b *bench) reportReaders(what string, counts []int, all []series, goals map[int]float64) {
	one := all[0]
	b.add(what+", 1 reader", "s", one.wall()...)

	for i := 1; i < len(all); i++ {
		b.add(fmt.Sprintf("%s, %d readers", what, counts[i]), "s", all[i].wall()...)
		b.addRatio("  speed, compared with one", one.wall(), all[i].wall()).atLeast(goals[counts[i]])
		b.addRatio("  CPU of the grid, compared with one", all[i].cpu(), one.cpu())
		b.add("  cutting and joining", "s", column(all[i], func(c nasCost) float64 { return c.serial })...)
	}
}

// measureBusyServer compares first backups by few and by many readers, from a server that the few
// saturate.
func (b *bench) measureBusyServer(ctx context.Context) error {
	few := max(b.readers/4, 1)
	s, err := b.startSite(ctx, nasShape{backupManagers: b.readers, serverLimit: few * operationsPerReader / 4})
	if err != nil {
		return err
	}

	t, err := s.addTree("files", b.nasFiles/2, evenFolders)
	if err != nil {
		return err
	}

	all, err := inTurns(b.rounds, []int{few, b.readers}, func(n int) (nasCost, error) {
		return s.firstBackup(ctx, t, taskOptions{Readers: n})
	})
	if err != nil {
		return err
	}

	b.add(fmt.Sprintf("busy server, readers: %d", few), "s", all[0].wall()...)
	b.add(fmt.Sprintf("busy server, readers: %d", b.readers), "s", all[1].wall()...)
	b.addRatio("  compared with fewer", all[1].wall(), all[0].wall())
	b.add("  operations at the server, on average", "",
		column(all[1], func(c nasCost) float64 { return c.inFlight })...)

	return nil
}

// measureUneven measures first backups of a tree with most files in one folder, by readers of which
// one is slow. It compares them with an even tree and equal readers of the same total speed.
func (b *bench) measureUneven(ctx context.Context) error {
	const slowFactor = 4
	readers := max(b.readers/2, 2)
	totalSpeed := float64(readers-1) + 1.0/slowFactor // in fast readers
	equalDelay := time.Duration(float64(b.nasDelay) * float64(readers) / totalSpeed)

	s, err := b.startSite(ctx, nasShape{backupManagers: readers})
	if err != nil {
		return err
	}

	even, evenErr := s.addTree("even", b.nasFiles, evenFolders)
	uneven, unevenErr := s.addTree("uneven", b.nasFiles, unevenFolders)
	if err := errors.Join(evenErr, unevenErr); err != nil {
		return err
	}

	type variant struct {
		tree               nasTree
		delay, delayOfLast time.Duration
	}

	variants := []variant{{even, equalDelay, equalDelay}, {uneven, b.nasDelay, slowFactor * b.nasDelay}}
	all, err := inTurns(b.rounds, variants, func(v variant) (nasCost, error) {
		if err := errors.Join(s.setDelay(v.delay), s.mounts[readers-1].SetDelay(v.delayOfLast)); err != nil {
			return nasCost{}, err
		}
		return s.firstBackup(ctx, v.tree, taskOptions{Readers: readers})
	})
	if err != nil {
		return err
	}

	b.add("even tree, equal readers", "s", all[0].wall()...)
	b.add("uneven tree, one slow reader", "s", all[1].wall()...)
	b.addRatio("  compared with the even case", all[1].wall(), all[0].wall())

	return nil
}

// measureResticOnNAS compares first backups by one node and by restic, on the same mount. Restic runs
// with few reads at once, which is its default, and with many.
func (b *bench) measureResticOnNAS(ctx context.Context) error {
	s, err := b.startSite(ctx, nasShape{backupManagers: 1})
	if err != nil {
		return err
	}

	t, err := s.addTree("files", b.nasFiles/50, evenFolders) // smaller, since restic is slow here
	if err != nil {
		return err
	}

	variants := map[string]func() (nasCost, error){
		"bcm": func() (nasCost, error) { return s.firstBackup(ctx, t, taskOptions{Readers: 1}) },
	}

	restic := rival.Restic{Setup: rival.Setup{
		Binary:  b.findRival(ctx, "restic"),
		Tree:    ".", // relative paths save lookups
		WorkDir: filepath.Join(s.mounts[0].Dir, "files"),
		Dir:     filepath.Join(s.dir, "restic"),
	}}
	if restic.Binary != "" {
		variants["restic"] = firstByRestic(ctx, restic)
		restic.Reads = manyReads

		if restic.CanSetReads(ctx) {
			variants[fmt.Sprintf("restic with %d reads at once", manyReads)] = firstByRestic(ctx, restic)
		} else {
			b.note("SKIPPED restic with %d reads at once: this version is too old", manyReads)
		}
	}

	names := slices.Sorted(maps.Keys(variants)) // bcm is the first
	all, err := inTurns(b.rounds, names, func(name string) (nasCost, error) { return variants[name]() })
	if err != nil {
		return err
	}

	for i, name := range names {
		b.add("slow file server, "+name, "s", all[i].wall()...)
		if i > 0 {
			b.addRatio("  time, restic / bcm", all[i].wall(), all[0].wall())
		}
	}

	return nil
}

// firstByRestic returns the variant in which restic backs up into an empty repository.
func firstByRestic(ctx context.Context, restic rival.Restic) func() (nasCost, error) {
	return func() (nasCost, error) {
		if err := restic.Reset(ctx, 0); err != nil {
			return nasCost{}, err
		}

		cost, err := restic.Backup(ctx)
		return nasCost{Cost: cost}, err
	}
}
