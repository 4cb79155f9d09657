package nas

import (
	"context"
	"errors"
	"fmt"
	"time"

	"bcm/internal/bcmbench/report"
)

const (
	// busyServerLimit is how many operations a server at its limit serves at once. Two mounts reach
	// it.
	busyServerLimit = 2 * operationsPerMount

	unevenReaders = 4
	slowFactor    = 4   // of the delay of the slow reader
	unevenGoal    = 1.3 // time, relative to an even tree and equal readers
)

// MeasureBusyServer compares first backups by 2 and by 8 readers from a server that 2 readers
// saturate.
func MeasureBusyServer(ctx context.Context, o Options, r *report.Report) error {
	const few, many = 2, 8
	sh := shape{
		backupManagers: many,
		mountLimit:     operationsPerMount,
		serverLimit:    busyServerLimit,
	}

	return withSite(ctx, o, sh, func(s *site) error {
		r.Note(fmt.Sprintf("busy server: %v for each operation, %d at once for all mounts; %d files",
			o.Delay, busyServerLimit, o.Files))

		t, err := s.addTree("files", o.Files, evenFolders)
		if err != nil {
			return err
		}

		first := func(with settings) (sample, error) { return s.firstBackup(ctx, t, with) }
		all, err := s.byReaders([]int{few, many}, first)
		if err != nil {
			return err
		}

		r.Add(fmt.Sprintf("busy server, readers: %d", few), "s", report.Goal{}, all[0].wall()...)
		r.Add(fmt.Sprintf("busy server, readers: %d", many), "s", report.Goal{}, all[1].wall()...)
		r.Add("  relative time", "x", report.Goal{Max: 1}, report.Ratios(all[1].wall(), all[0].wall())...)

		return nil
	})
}

// MeasureUneven measures first backups of a tree with most files in one folder, by readers of which
// one is slow. It compares them with an even tree and equal readers of the same total speed.
func MeasureUneven(ctx context.Context, o Options, r *report.Report) error {
	const totalSpeed = unevenReaders - 1 + 1.0/slowFactor // in fast readers
	equalDelay := time.Duration(float64(o.Delay) * unevenReaders / totalSpeed)
	with := settings{Readers: unevenReaders}

	return withSite(ctx, o, shape{backupManagers: unevenReaders, mountLimit: operationsPerMount}, func(s *site) error {
		r.Note(fmt.Sprintf("uneven: %d readers, %v for each operation, one with %v; %d files, 60 %% in one folder",
			unevenReaders, o.Delay, slowFactor*o.Delay, o.Files))

		even, evenErr := s.addTree("even", o.Files, evenFolders)
		uneven, unevenErr := s.addTree("uneven", o.Files, unevenFolders)
		if err := errors.Join(evenErr, unevenErr); err != nil {
			return err
		}

		withDelays := func(t tree, others, last time.Duration) variant {
			return func() (sample, error) {
				if err := errors.Join(s.setDelay(others), s.mounts[unevenReaders-1].SetDelay(last)); err != nil {
					return sample{}, err
				}
				return s.firstBackup(ctx, t, with)
			}
		}

		all, err := inTurns(o.Rounds,
			withDelays(even, equalDelay, equalDelay), withDelays(uneven, o.Delay, slowFactor*o.Delay))
		if err != nil {
			return err
		}

		r.Add("even tree, equal readers", "s", report.Goal{}, all[0].wall()...)
		r.Add("uneven tree, one slow reader", "s", report.Goal{}, all[1].wall()...)
		r.Add("  relative time", "x", report.Goal{Max: unevenGoal}, report.Ratios(all[1].wall(), all[0].wall())...)

		return nil
	})
}
