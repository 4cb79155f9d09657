package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/internal/bcmbench/process"
	"bcm/internal/bcmbench/report"
	"bcm/internal/bcmbench/rival"
)

// measureIdle measures the resident memory and the CPU usage of idle managers.
func (b *bench) measureIdle(ctx context.Context) error {
	g, err := b.sharedGrid(ctx)
	if err != nil {
		return err
	}
	if _, err := g.Leader(ctx, true); err != nil {
		return err
	}

	const watch = 10 * time.Second
	before, err := g.CPU()
	if err != nil {
		return err
	}
	if err := backoff.Sleep(ctx, watch); err != nil {
		return err
	}

	after, err := g.CPU()
	if err != nil {
		return err
	}

	var sizes []float64
	for _, m := range g.Managers {
		size, err := m.Resident()
		if err != nil {
			return err
		}
		sizes = append(sizes, size)
	}

	b.report.Add("resident memory of an idle manager", "MiB", report.Goal{Max: 40}, sizes...)
	b.report.Add("CPU of an idle manager", "% of a core",
		report.Goal{}, 100*float64(after-before)/float64(watch)/float64(len(g.Managers)))

	return nil
}

// measureUnchanged compares bcm and restic on repeated backups of many unchanged files.
func (b *bench) measureUnchanged(ctx context.Context) (err error) {
	restic, err := b.resticPath(ctx)
	if err != nil {
		b.report.Note("SKIPPED the comparison with restic: " + err.Error())
		return nil
	}

	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	t, err := generateTree(filepath.Join(dir, "tree"), b.unchangedFiles, 1<<20)
	if err != nil {
		return err
	}

	s, err := b.startBackupGrid(ctx, 1)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()

	all := []contender{
		&bcmContender{backupGrid: s, sources: [][]string{{t.dir}}},
		&rival.Restic{
			Binary: restic,
			Dir:    dir,
			Tree:   t.dir,
		},
	}

	took := make([][]rival.Cost, len(all))
	for _, c := range all {
		if err := c.Reset(ctx, 0); err != nil {
			return fmt.Errorf("%s: %w", c.Name(), err)
		}
		if _, err := c.Backup(ctx); err != nil {
			return fmt.Errorf("%s, first backup: %w", c.Name(), err)
		}
	}

	for round := range b.rounds {
		for k := range all {
			at := (k + round) % len(all)
			one, err := all[at].Backup(ctx)
			if err != nil {
				return fmt.Errorf("%s, unchanged: %w", all[at].Name(), err)
			}

			took[at] = append(took[at], one)
		}
	}

	b.reportCosts(fmt.Sprintf("%d files, unchanged", b.unchangedFiles), all, took)
	return s.reportPeak(&b.report, fmt.Sprintf("  memory of the agent, %d files", b.unchangedFiles), report.Goal{})
}

// reportPeak adds the peak memory of the backup manager since the last call to the report.
func (s *backupGrid) reportPeak(r *report.Report, what string, g report.Goal) error {
	for _, n := range s.Nodes {
		if n.Role != fsm.RoleBackupManager {
			continue
		}

		peak, err := n.PeakResident()
		if err != nil {
			return err
		}

		r.Add(what, "MiB", g, peak)
		if err := n.ResetPeak(); err != nil {
			return err
		}
	}

	return nil
}

const (
	largeFolderFiles    = 200_000
	browsedRepositories = 100
)

// measureMemory measures the peak memory when a large folder is backed up and when many
// repositories are browsed.
func (b *bench) measureMemory(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	for i := range largeFolderFiles {
		err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("file-%06d", i)), fmt.Appendf(nil, "content %d", i), 0o600)
		if err != nil {
			return err
		}
	}

	s, err := b.startBackupGrid(ctx, 1)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()

	o := &bcmContender{backupGrid: s, sources: [][]string{{dir}}}
	if err := o.Reset(ctx, 0); err != nil {
		return err
	}

	for _, when := range []string{"first backup", "unchanged"} {
		if _, err := o.Backup(ctx); err != nil {
			return err
		}

		err := s.reportPeak(
			&b.report,
			fmt.Sprintf("memory of an agent, a folder of %d files, %s", largeFolderFiles, when),
			report.Goal{Max: 250},
		)
		if err != nil {
			return err
		}
	}

	return b.measureBrowsing(ctx, s)
}

// measureBrowsing lists a folder in each of many repositories.
func (b *bench) measureBrowsing(ctx context.Context, s *backupGrid) error {
	small, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(small)) }()

	if err := os.WriteFile(filepath.Join(small, "file"), []byte("content"), 0o600); err != nil {
		return err
	}

	var backups []string
	for i := range browsedRepositories {
		o := &bcmContender{backupGrid: s, sources: [][]string{{small}}}
		if err := o.Reset(ctx, i+1); err != nil {
			return err
		}

		w, err := s.submit(ctx, "/v1/backups", map[string]any{"task": o.tasks[0]})
		if err != nil {
			return err
		}

		backups = append(backups, w.ID)
	}

	for _, id := range backups {
		if _, err := s.awaitSuccess(ctx, "backups", id); err != nil {
			return err
		}
	}

	before, err := s.leader.Resident()
	if err != nil {
		return err
	}
	if err := s.leader.ResetPeak(); err != nil {
		return err
	}

	err = process.ForEachParallel(len(backups), func(i int) error {
		return process.RetryUntilSuccess(ctx, time.Minute, func() error {
			return s.leader.Call(ctx, http.MethodGet, "/v1/backups/"+backups[i]+"/files?path=/", nil, nil)
		})
	})
	if err != nil {
		return err
	}

	peak, err := s.leader.PeakResident()
	b.report.Add(
		fmt.Sprintf("memory of a manager, growth by browsing %d repositories", browsedRepositories),
		"MiB",
		report.Goal{Max: 200},
		peak-before,
	)

	return err
}
