package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"bcm/backoff"
	"bcm/cmd/bcmbench/process"
	"bcm/cmd/bcmbench/report"
	"bcm/cmd/bcmbench/rival"
	"bcm/fsm/grid"
)

// measureIdle measures the resident memory and the CPU usage of idle managers.
func (b *bench) measureIdle(ctx context.Context) error {
	g, err := b.started(ctx)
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

	b.report.Add("resident memory of an idle manager", "MiB", report.Goal{Most: 40}, sizes...)
	b.report.Add("CPU of an idle manager", "% of a core",
		report.Goal{}, 100*float64(after-before)/float64(watch)/float64(len(g.Managers)))

	return nil
}

// measureUnchanged compares bcm and restic on repeated backups of many unchanged files.
func (b *bench) measureUnchanged(ctx context.Context) (err error) {
	restic, err := b.builtRestic(ctx)
	if err != nil {
		b.report.Note("SKIPPED the comparison with restic: " + err.Error())
		return nil
	}

	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	t, err := growTree(filepath.Join(dir, "tree"), b.many, 1<<20)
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

	b.compare(fmt.Sprintf("%d files, unchanged", b.many), all, took)
	return s.reportPeak(&b.report, fmt.Sprintf("  memory of the agent, %d files", b.many), report.Goal{})
}

// reportPeak adds the peak memory of the backup manager since the last call to the report.
func (s *service) reportPeak(r *report.Report, what string, g report.Goal) error {
	for _, n := range s.Nodes {
		if n.Role != grid.RoleBackupManager {
			continue
		}

		most, err := n.Peak()
		if err != nil {
			return err
		}

		r.Add(what, "MiB", g, most)
		if err := n.ResetPeak(); err != nil {
			return err
		}
	}

	return nil
}

const (
	inOneFolder = 200_000
	browsed     = 100 // repositories
)

// measureMemory measures the peak memory when a large folder is backed up and when many
// repositories are browsed.
func (b *bench) measureMemory(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	for i := range inOneFolder {
		err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("file-%06d", i)), fmt.Appendf(nil, "content %d", i), 0o600)
		if err != nil {
			return err
		}
	}

	s, err := b.newService(ctx, 1)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()

	o := &ours{service: s, sources: [][]string{{dir}}}
	if err := o.Reset(ctx, 0); err != nil {
		return err
	}

	for _, when := range []string{"first backup", "unchanged"} {
		if _, err := o.Backup(ctx); err != nil {
			return err
		}

		err := s.reportPeak(
			&b.report,
			fmt.Sprintf("memory of an agent, a folder of %d files, %s", inOneFolder, when),
			report.Goal{Most: 250},
		)
		if err != nil {
			return err
		}
	}

	return b.measureBrowsing(ctx, s)
}

// measureBrowsing lists a folder in each of many repositories.
func (b *bench) measureBrowsing(ctx context.Context, s *service) error {
	small, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(small)) }()

	if err := os.WriteFile(filepath.Join(small, "file"), []byte("content"), 0o600); err != nil {
		return err
	}

	var backups []string
	for i := range browsed {
		o := &ours{service: s, sources: [][]string{{small}}}
		if err := o.Reset(ctx, i+1); err != nil {
			return err
		}

		w, err := s.begin(ctx, "/v1/backups", map[string]any{"task": o.tasks[0]})
		if err != nil {
			return err
		}

		backups = append(backups, w.ID)
	}

	for _, id := range backups {
		if _, err := s.ended(ctx, "backups", id); err != nil {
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

	err = process.Each(len(backups), func(i int) error {
		return process.Until(ctx, time.Minute, func() error {
			return s.leader.Call(ctx, http.MethodGet, "/v1/backups/"+backups[i]+"/files?path=/", nil, nil)
		})
	})
	if err != nil {
		return err
	}

	most, err := s.leader.Peak()
	b.report.Add(
		fmt.Sprintf("memory of a manager, growth by browsing %d repositories", browsed),
		"MiB",
		report.Goal{Most: 200},
		most-before,
	)

	return err
}
