package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/rival"
)

// backupGrid is a grid for real backups, with one manager, some backup managers and one storage,
// all in separate processes.
type backupGrid struct {
	*benchgrid.Grid
	leader *benchgrid.Manager
}

const operationTimeout = 30 * time.Minute // for one backup, restore or verification

func (b *bench) startBackupGrid(ctx context.Context, backupManagers int) (*backupGrid, error) {
	return b.startBackupGridOf(ctx, benchgrid.Shape{
		Managers:       1,
		BackupManagers: backupManagers,
		Storages:       1,
	})
}

func (b *bench) startBackupGridOf(ctx context.Context, shape benchgrid.Shape) (*backupGrid, error) {
	g, err := benchgrid.Start(ctx, b.bcm, shape)
	if err != nil {
		return nil, err
	}

	s := &backupGrid{Grid: g}
	if s.leader, err = g.Leader(ctx, false); err != nil {
		return nil, errors.Join(err, g.Stop())
	}

	return s, nil
}

// cpuTimes returns the CPU time of the nodes that move data, and that of the manager.
func (s *backupGrid) cpuTimes() (data, manager time.Duration, err error) {
	for _, n := range s.Nodes {
		one, err := n.CPU()
		if err != nil {
			return 0, 0, err
		}
		data += one
	}

	manager, err = s.CPU()
	return data, manager, err
}

// operation is a backup or a job.
type operation struct {
	ID, Node, Error string
	benchgrid.BackupTimes
}

// submit requests a backup or a job.
func (s *backupGrid) submit(ctx context.Context, path string, in any) (operation, error) {
	var w operation
	return w, s.leader.Call(ctx, http.MethodPost, path, in, &w)
}

// awaitSuccess waits until a backup or job has succeeded.
func (s *backupGrid) awaitSuccess(ctx context.Context, kind, id string) (operation, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	for {
		var w operation
		if err := s.leader.Call(ctx, http.MethodGet, "/v1/"+kind+"/"+id, nil, &w); err != nil {
			return w, err
		}
		if w.FinishedAt != nil && w.Status != "succeeded" {
			return w, fmt.Errorf("%s %s: %s: %s", kind, id, w.Status, w.Error)
		}
		if w.FinishedAt != nil && w.StartedAt != nil {
			return w, nil
		}
		if err := backoff.Sleep(ctx, 50*time.Millisecond); err != nil {
			return w, err
		}
	}
}

// bcmContender is bcm as a contender. It has one client, whose sources are backed up in parallel by
// one task each.
type bcmContender struct {
	*backupGrid
	sources       [][]string
	pinToNodes    bool // each source has its own backup manager; otherwise the cluster chooses
	tasks         []string
	latestBackups []operation // newest backup of each task
	managerCPU    time.Duration
}

func (o *bcmContender) Name() string { return "bcm" }

// Reset creates a new client. A small backup then makes its repository, as the programs to compare
// with also begin with an empty one.
func (o *bcmContender) Reset(ctx context.Context, round int) error {
	client := fmt.Sprintf("round-%d", round)
	if err := o.leader.Call(ctx, http.MethodPost, "/v1/clients", map[string]any{"name": client}, nil); err != nil {
		return err
	}

	small := map[string]any{
		"name":   client,
		"client": client,
		"source": map[string]any{"command": []string{"seq", "1000"}, "name": "numbers"},
	}
	if err := o.leader.Call(ctx, http.MethodPost, "/v1/tasks", small, nil); err != nil {
		return err
	}

	first, err := o.submit(ctx, "/v1/backups", map[string]any{"task": client})
	if err != nil {
		return err
	}
	if _, err := o.awaitSuccess(ctx, "backups", first.ID); err != nil {
		return err
	}

	o.tasks = nil
	for i, paths := range o.sources {
		task := fmt.Sprintf("%s-%d", client, i)
		o.tasks = append(o.tasks, task)
		in := map[string]any{"name": task, "client": client, "source": map[string]any{"paths": paths}}
		if o.pinToNodes {
			in["nodes"] = []string{fmt.Sprintf("backup-%d", i+1)}
		}
		if err := o.leader.Call(ctx, http.MethodPost, "/v1/tasks", in, nil); err != nil {
			return err
		}
	}

	return nil
}

// measure returns the cost of some work, from the first request to the end of the last item.
func (o *bcmContender) measure(
	ctx context.Context,
	kind string,
	begin func() ([]operation, error),
) (rival.Cost, []operation, error) {
	before, manager, err := o.cpuTimes()
	if err != nil {
		return rival.Cost{}, nil, err
	}

	begun, err := begin()
	if err != nil {
		return rival.Cost{}, nil, err
	}

	var first, last time.Time
	for i, w := range begun {
		if begun[i], err = o.awaitSuccess(ctx, kind, w.ID); err != nil {
			return rival.Cost{}, nil, err
		}

		w = begun[i]
		if i == 0 || w.CreatedAt.Before(first) {
			first = w.CreatedAt
		}
		if w.FinishedAt.After(last) {
			last = *w.FinishedAt
		}
	}

	if err := backoff.Sleep(ctx, time.Second); err != nil { // include the work that follows a backup
		return rival.Cost{}, nil, err
	}

	after, managerAfter, err := o.cpuTimes()
	o.managerCPU = managerAfter - manager
	return rival.Cost{CPU: after - before, Wall: last.Sub(first)}, begun, err
}

func (o *bcmContender) Backup(ctx context.Context) (rival.Cost, error) {
	took, done, err := o.measure(ctx, "backups", func() (all []operation, err error) {
		for _, task := range o.tasks {
			w, err := o.submit(ctx, "/v1/backups", map[string]any{"task": task})
			if err != nil {
				return nil, err
			}
			all = append(all, w)
		}

		return all, nil
	})

	o.latestBackups = done
	return took, err
}

func (o *bcmContender) Restore(ctx context.Context, dir string) (rival.Cost, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return rival.Cost{}, err
	}

	return o.runJobs(ctx, "restores", "restore", map[string]any{
		"path":   "/",
		"node":   o.latestBackups[0].Node,
		"target": dir,
	})
}

func (o *bcmContender) Verify(ctx context.Context) (rival.Cost, error) {
	return o.runJobs(ctx, "verifications", "verify", map[string]any{})
}

// runJobs runs a job for each of the newest backups.
func (o *bcmContender) runJobs(ctx context.Context, kind, verb string, in map[string]any) (rival.Cost, error) {
	took, _, err := o.measure(ctx, kind, func() (all []operation, err error) {
		for _, b := range o.latestBackups {
			w, err := o.submit(ctx, "/v1/backups/"+b.ID+"/"+verb, in)
			if err != nil {
				return nil, err
			}
			all = append(all, w)
		}

		return all, nil
	})

	return took, err
}

// nodesUsed returns the number of nodes that made the newest backups.
func (o *bcmContender) nodesUsed() int {
	var nodes []string
	for _, w := range o.latestBackups {
		nodes = append(nodes, w.Node)
	}

	slices.Sort(nodes)
	return len(slices.Compact(nodes))
}
