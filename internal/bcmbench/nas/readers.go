package nas

import (
	"context"
	"fmt"
	"slices"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/report"
)

// Goals for 1, 2, 4 and 8 readers.
var (
	readerCounts   = []int{1, 2, 4, 8}
	firstGoals     = []float64{0, 1.8, 3.3, 5.5} // throughput, relative to one reader
	unchangedGoals = []float64{0, 1.7, 3, 4.5}
)

const (
	maxCPURatio = 1.25 // CPU time of all processes, relative to one reader
	// maxOneReaderLoad is how many cores one reader may keep busy. With more, the measurement shows
	// the CPU instead of the division, and needs a longer delay.
	maxOneReaderLoad = 0.2
	// unchangedFactor makes the unchanged tree larger, because its files need fewer operations.
	unchangedFactor = 1.5
	// idleSample is how long the CPU time of the idle grid is measured.
	idleSample = 5 * time.Second
)

// MeasureReaders compares 1, 2, 4 and 8 readers, for a first backup and for an unchanged tree.
func MeasureReaders(ctx context.Context, o Options, r *report.Report) error {
	sh := shape{backupManagers: slices.Max(readerCounts), mountLimit: operationsPerMount}

	return withSite(ctx, o, sh, func(s *site) error {
		r.Note(fmt.Sprintf("readers: %v for each operation, %d at once for each mount; %d files, %d if unchanged",
			o.Delay, operationsPerMount, o.Files, o.unchangedFiles()))

		first, err := s.measureFirst(ctx)
		if err != nil {
			return err
		}

		idle, err := s.idleLoad(ctx)
		if err != nil {
			return err
		}

		r.Add("CPU of the idle grid", "cores", report.Goal{}, idle)
		reportReaders(r, "first backup", first, firstGoals, idle)

		unchanged, err := s.measureUnchanged(ctx)
		if err != nil {
			return err
		}

		reportReaders(r, "nothing changed", unchanged, unchangedGoals, idle)
		return nil
	})
}

func (o Options) unchangedFiles() int { return int(unchangedFactor * float64(o.Files)) }

func (s *site) measureFirst(ctx context.Context) ([]series, error) {
	t, err := s.addTree("first", s.Files, evenFolders)
	if err != nil {
		return nil, err
	}

	return s.byReaders(readerCounts, func(with settings) (sample, error) { return s.firstBackup(ctx, t, with) })
}

func (s *site) measureUnchanged(ctx context.Context) ([]series, error) {
	t, err := s.addTree("unchanged", s.unchangedFiles(), evenFolders)
	if err != nil {
		return nil, err
	}

	task, err := s.addTask(ctx, t)
	if err != nil {
		return nil, err
	}

	// The first backup isn't measured, so it needs no delay.
	if err := s.setDelay(0); err != nil {
		return nil, err
	}
	if _, err := s.backUp(ctx, task, settings{Readers: slices.Max(readerCounts)}); err != nil {
		return nil, err
	}
	if err := s.setDelay(s.Delay); err != nil {
		return nil, err
	}

	return s.byReaders(readerCounts, func(with settings) (sample, error) { return s.backUp(ctx, task, with) })
}

// byReaders measures a backup with each number of readers, in turns.
func (s *site) byReaders(counts []int, backUp func(settings) (sample, error)) ([]series, error) {
	var variants []variant
	for _, n := range counts {
		variants = append(variants, func() (sample, error) { return backUp(settings{Readers: n}) })
	}

	return inTurns(s.Rounds, variants...)
}

// idleLoad returns how many cores the grid keeps busy without a backup.
func (s *site) idleLoad(ctx context.Context) (float64, error) {
	if err := backoff.Sleep(ctx, time.Second); err != nil { // for the work that follows a backup
		return 0, err
	}

	before, err := s.cpu()
	if err != nil {
		return 0, err
	}
	if err := backoff.Sleep(ctx, idleSample); err != nil {
		return 0, err
	}

	after, err := s.cpu()
	return float64(after-before) / float64(idleSample), err
}

// reportReaders adds the figures for each number of readers. A shorter backup includes less of the
// grid's idle load, so the CPU time is also compared without that.
func reportReaders(r *report.Report, what string, all []series, goals []float64, idle float64) {
	withoutIdle := func(s sample) float64 { return s.cpu - idle*s.wall }
	one := all[0]

	for i, s := range all {
		r.Add(fmt.Sprintf("%s, readers: %d", what, readerCounts[i]), "s", report.Goal{}, s.wall()...)
		if i == 0 {
			r.Add("  CPU of all processes", "s", report.Goal{}, s.cpu()...)
			r.Add("  load", "cores", report.Goal{Max: maxOneReaderLoad}, report.Ratios(s.cpu(), s.wall())...)
			continue
		}

		r.Add("  throughput, relative to one", "x", report.Goal{Min: goals[i]}, report.Ratios(one.wall(), s.wall())...)
		r.Add("  CPU, relative to one", "x", report.Goal{Max: maxCPURatio}, report.Ratios(s.cpu(), one.cpu())...)
		r.Add("  the same without the idle load", "x", report.Goal{},
			report.Ratios(s.values(withoutIdle), one.values(withoutIdle))...)
	}
}
