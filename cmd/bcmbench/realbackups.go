package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"time"

	"bcm/backoff"
	"bcm/cmd/bcmbench/benchgrid"
	"bcm/cmd/bcmbench/rival"
)

// service is a grid for real backups, with one manager, some backup managers and one storage,
// all in separate processes.
type service struct {
	*benchgrid.Grid
	leader *benchgrid.Manager
}

const workLimit = 30 * time.Minute // for one backup, restore or verification

func (b *bench) newService(ctx context.Context, backupManagers int) (*service, error) {
	g, err := benchgrid.Start(ctx, b.bcm, benchgrid.Shape{
		Managers:       1,
		BackupManagers: backupManagers,
		Storages:       1,
	})
	if err != nil {
		return nil, err
	}

	s := &service{Grid: g}
	if s.leader, err = g.Leader(ctx, false); err != nil {
		return nil, errors.Join(err, g.Stop())
	}

	return s, nil
}

// cpuTimes returns the CPU time of the nodes that move data, and that of the manager.
func (s *service) cpuTimes() (data, manager time.Duration, err error) {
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

// work is a backup or a job.
type work struct {
	ID, Node, Error string
	benchgrid.BackupTimes
}

// begin requests a backup or a job.
func (s *service) begin(ctx context.Context, path string, in any) (work, error) {
	var w work
	return w, s.leader.Call(ctx, http.MethodPost, path, in, &w)
}

// ended waits until a backup or job has succeeded.
func (s *service) ended(ctx context.Context, kind, id string) (work, error) {
	ctx, cancel := context.WithTimeout(ctx, workLimit)
	defer cancel()
	for {
		var w work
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

// ours is bcm as a contender. It has one client, whose sources are backed up in parallel by one
// task each.
type ours struct {
	*service
	sources [][]string
	spread  bool // each source has its own backup manager; otherwise the cluster chooses
	tasks   []string
	last    []work // newest backup of each task
	manager time.Duration
}

func (o *ours) Name() string { return "bcm" }

// Reset creates a new client. A small backup then makes its repository, as the programs to compare
// with also begin with an empty one.
func (o *ours) Reset(ctx context.Context, round int) error {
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

	first, err := o.begin(ctx, "/v1/backups", map[string]any{"task": client})
	if err != nil {
		return err
	}
	if _, err := o.ended(ctx, "backups", first.ID); err != nil {
		return err
	}

	o.tasks = nil
	for i, paths := range o.sources {
		task := fmt.Sprintf("%s-%d", client, i)
		o.tasks = append(o.tasks, task)
		in := map[string]any{"name": task, "client": client, "source": map[string]any{"paths": paths}}
		if o.spread {
			in["nodes"] = []string{fmt.Sprintf("backup-%d", i+1)}
		}
		if err := o.leader.Call(ctx, http.MethodPost, "/v1/tasks", in, nil); err != nil {
			return err
		}
	}

	return nil
}

// measured returns the cost of some work, from the first request to the end of the last item.
func (o *ours) measured(ctx context.Context, kind string, begin func() ([]work, error)) (rival.Cost, []work, error) {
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
		if begun[i], err = o.ended(ctx, kind, w.ID); err != nil {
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
	o.manager = managerAfter - manager
	return rival.Cost{CPU: after - before, Wall: last.Sub(first)}, begun, err
}

func (o *ours) Backup(ctx context.Context) (rival.Cost, error) {
	took, done, err := o.measured(ctx, "backups", func() (all []work, err error) {
		for _, task := range o.tasks {
			w, err := o.begin(ctx, "/v1/backups", map[string]any{"task": task})
			if err != nil {
				return nil, err
			}
			all = append(all, w)
		}

		return all, nil
	})

	o.last = done
	return took, err
}

func (o *ours) Restore(ctx context.Context, dir string) (rival.Cost, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return rival.Cost{}, err
	}
	return o.job(ctx, "restores", "restore", map[string]any{"path": "/", "node": o.last[0].Node, "target": dir})
}

func (o *ours) Verify(ctx context.Context) (rival.Cost, error) {
	return o.job(ctx, "verifications", "verify", map[string]any{})
}

// job runs a job for each of the newest backups.
func (o *ours) job(ctx context.Context, kind, verb string, in map[string]any) (rival.Cost, error) {
	took, _, err := o.measured(ctx, kind, func() (all []work, err error) {
		for _, b := range o.last {
			w, err := o.begin(ctx, "/v1/backups/"+b.ID+"/"+verb, in)
			if err != nil {
				return nil, err
			}
			all = append(all, w)
		}

		return all, nil
	})

	return took, err
}

// used returns the number of nodes that made the newest backups.
func (o *ours) used() int {
	var nodes []string
	for _, w := range o.last {
		nodes = append(nodes, w.Node)
	}

	slices.Sort(nodes)
	return len(slices.Compact(nodes))
}
