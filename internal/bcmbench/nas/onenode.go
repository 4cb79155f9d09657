package nas

import (
	"context"
	"fmt"
	"path/filepath"

	"bcm/internal/bcmbench/report"
	"bcm/internal/bcmbench/rival"
)

const (
	fewReads, manyReads = 2, 32
	manyReadsGoal       = 12 // throughput, relative to few reads
	resticGoal          = 2  // throughput, relative to restic

	// These trees are smaller by a divisor, because their slowest variant makes only two operations
	// at once.
	maxReadsDivisor = 6
	resticDivisor   = 30
)

// MeasureMaxReads compares first backups by one node with 2 and with 32 reads at once, on a mount
// without a limit.
func MeasureMaxReads(ctx context.Context, o Options, r *report.Report) error {
	files := max(o.Files/maxReadsDivisor, 1)
	layouts := []struct {
		name     string
		folderOf layout
	}{
		{"many folders", evenFolders},
		{"one folder", flatFolder},
	}

	return withSite(ctx, o, shape{backupManagers: 1}, func(s *site) error {
		r.Note(fmt.Sprintf("reads at once: %v for each operation, no limit; %d files", o.Delay, files))

		for _, l := range layouts {
			t, err := s.addTree(l.name, files, l.folderOf)
			if err != nil {
				return err
			}

			withReads := func(n int) variant {
				return func() (sample, error) { return s.firstBackup(ctx, t, settings{Readers: 1, MaxReads: n}) }
			}

			all, err := inTurns(o.Rounds, withReads(fewReads), withReads(manyReads))
			if err != nil {
				return err
			}

			few, many := all[0].wall(), all[1].wall()
			r.Add(fmt.Sprintf("%s, %d reads at once", l.name, fewReads), "s", report.Goal{}, few...)
			r.Add(fmt.Sprintf("%s, %d reads at once", l.name, manyReads), "s", report.Goal{}, many...)
			r.Add("  relative throughput", "x", report.Goal{Min: manyReadsGoal}, report.Ratios(few, many)...)
		}

		return nil
	})
}

// MeasureRestic compares first backups by one node and by the program restic, on the same mount.
// Restic runs with its default of two files at once, and with 32.
func MeasureRestic(ctx context.Context, o Options, restic string, r *report.Report) error {
	files := max(o.Files/resticDivisor, 1)
	raised := fmt.Sprintf("--read-concurrency=%d", manyReads)

	return withSite(ctx, o, shape{backupManagers: 1, mountLimit: operationsPerMount}, func(s *site) error {
		r.Note(fmt.Sprintf("slow source: %v for each operation, %d at once; %d files; %s",
			o.Delay, operationsPerMount, files, rival.VersionOf(ctx, restic, "version")))

		const name = "files"
		t, err := s.addTree(name, files, evenFolders)
		if err != nil {
			return err
		}

		// The kernel caches no names here, so relative paths save restic a lookup for each
		// operation.
		other := &rival.Restic{
			Binary:  restic,
			Dir:     s.dir,
			Tree:    ".",
			WorkDir: filepath.Join(s.mounts[0].Dir, name),
		}

		own := func() (sample, error) { return s.firstBackup(ctx, t, settings{Readers: 1}) }
		all, err := inTurns(o.Rounds, own, firstByRestic(ctx, other), firstByRestic(ctx, other, raised))
		if err != nil {
			return err
		}

		r.Add("slow source, bcm", "s", report.Goal{}, all[0].wall()...)
		for i, variant := range []string{"restic", "restic " + raised} {
			times := all[i+1].wall()
			r.Add("slow source, "+variant, "s", report.Goal{}, times...)
			r.Add("  throughput of bcm, relative", "x", report.Goal{Min: resticGoal},
				report.Ratios(times, all[0].wall())...)
		}

		return nil
	})
}

// firstByRestic returns the variant in which restic backs up into an empty repository.
func firstByRestic(ctx context.Context, restic *rival.Restic, flags ...string) variant {
	return func() (sample, error) {
		if err := restic.Reset(ctx, 0); err != nil {
			return sample{}, err
		}

		restic.BackupFlags = flags
		took, err := restic.Backup(ctx)

		return sample{took.Wall.Seconds(), took.CPU.Seconds()}, err
	}
}
