package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
	"bcm/internal/test/bcmbench/rival"
)

const runTimeout = time.Hour // for one backup, restore or verification

// backupGrid is a grid for real backups, with one manager.
type backupGrid struct {
	*benchgrid.Grid
	clients int // so far
}

func (b *bench) startBackupGrid(ctx context.Context, backupManagers, storages int) (*backupGrid, error) {
	g, err := b.startGrid(ctx, benchgrid.Shape{Managers: 1, BackupManagers: backupManagers, Storages: storages})
	return &backupGrid{Grid: g}, err
}

// addClient adds a client and returns its name and its first backup. That small backup runs on one of
// the nodes, or on any. It creates the repository, since the other programs also begin with one.
func (g *backupGrid) addClient(ctx context.Context, nodes ...string) (string, benchgrid.Run, error) {
	g.clients++
	name := g.newestClient()
	if err := g.Call(ctx, http.MethodPost, "/v1/clients", fields{"name": name}, nil); err != nil {
		return "", benchgrid.Run{}, err
	}

	small := fields{
		"name":   name,
		"client": name,
		"source": fields{"command": []string{"seq", "1000"}, "name": "numbers"},
		"nodes":  append([]string{}, nodes...),
	}
	if err := g.Call(ctx, http.MethodPost, "/v1/tasks", small, nil); err != nil {
		return "", benchgrid.Run{}, err
	}

	first, err := g.backUp(ctx, name)
	return name, first, err
}

func (g *backupGrid) newestClient() string { return fmt.Sprint("client-", g.clients) }

// addTask adds a task for a folder and returns its name. Its repository has none of the folder's data.
func (g *backupGrid) addTask(ctx context.Context, folder string) (string, error) {
	client, _, err := g.addClient(ctx)
	if err != nil {
		return "", err
	}

	name := client + "-files"

	return name, g.Call(ctx, http.MethodPost, "/v1/tasks", taskOf(name, client, folder), nil)
}

// taskOf describes a task whose folder other clients may back up, too.
func taskOf(name, client, folder string) fields {
	return fields{
		"name":          name,
		"client":        client,
		"source":        fields{"paths": []string{folder}},
		"allow_overlap": true,
	}
}

func (g *backupGrid) backUp(ctx context.Context, task string) (benchgrid.Run, error) {
	return g.run(ctx, "/v1/backups", fields{"task": task}, "/v1/backups/")
}

// run requests a backup or a job at a path, and waits until it has succeeded. It then appears below
// list.
func (g *backupGrid) run(ctx context.Context, path string, in fields, list string) (r benchgrid.Run, err error) {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()

	// The pause grows, because each request adds to the manager's CPU time. The elapsed time comes from
	// the manager.
	err = g.Call(ctx, http.MethodPost, path, in, &r)
	for pause := 20 * time.Millisecond; err == nil && r.FinishedAt.IsZero(); pause = min(pause*5/4, time.Second/2) {
		if err = backoff.Sleep(ctx, pause); err == nil {
			err = g.Call(ctx, http.MethodGet, list+r.ID, nil, &r)
		}
	}

	if err == nil && r.Status != "succeeded" {
		err = fmt.Errorf("%s%s: %s: %s", list, r.ID, r.Status, r.Error)
	}

	return r, err
}

// bcmContender is bcm as a contender. Its CPU time is that of the backup manager and the storage.
type bcmContender struct {
	name      string // if it is not "bcm"
	grid      *backupGrid
	folder    string
	aftermath time.Duration // in which the work that follows an operation counts
	task      string
	latest    benchgrid.Run // backup
}

func (b *bench) newContender(g *backupGrid, folder string) *bcmContender {
	return &bcmContender{grid: g, folder: folder, aftermath: min(b.roundLength, time.Second)}
}

// startEarlier starts a grid of the earlier version, as a contender.
func (b *bench) startEarlier(ctx context.Context, folder string) (*bcmContender, error) {
	g, err := benchgrid.Start(ctx, b.earlier, benchgrid.Shape{Managers: 1, BackupManagers: 1, Storages: 1})
	if err != nil {
		return nil, err
	}

	b.atEnd(g.Stop)
	c := b.newContender(&backupGrid{Grid: g}, folder)
	c.name = "earlier bcm"

	return c, nil
}

func (c *bcmContender) Name() string { return cmp.Or(c.name, "bcm") }

func (c *bcmContender) Reset(ctx context.Context, _ int) (err error) {
	c.task, err = c.grid.addTask(ctx, c.folder)
	return err
}

func (c *bcmContender) Backup(ctx context.Context) (cost rival.Cost, err error) {
	cost, c.latest, err = c.measure(ctx, "/v1/backups", fields{"task": c.task}, "/v1/backups/")
	return cost, err
}

func (c *bcmContender) Restore(ctx context.Context, dir string) (rival.Cost, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return rival.Cost{}, err
	}

	in := fields{"path": "/", "node": c.latest.Node, "target": dir}
	cost, _, err := c.measure(ctx, "/v1/backups/"+c.latest.ID+"/restore", in, "/v1/restores/")

	return cost, err
}

func (c *bcmContender) Verify(ctx context.Context) (rival.Cost, error) {
	cost, _, err := c.measure(ctx, "/v1/backups/"+c.latest.ID+"/verify", fields{}, "/v1/verifications/")
	return cost, err
}

// measure is like [backupGrid.run], and also returns the cost from the request to the end.
func (c *bcmContender) measure(
	ctx context.Context,
	path string,
	in fields,
	list string,
) (cost rival.Cost, r benchgrid.Run, err error) {
	before, err := process.CPU(c.grid.Nodes...)
	if err != nil {
		return cost, r, err
	}
	if r, err = c.grid.run(ctx, path, in, list); err != nil {
		return cost, r, err
	}
	if err := backoff.Sleep(ctx, c.aftermath); err != nil {
		return cost, r, err
	}

	after, err := process.CPU(c.grid.Nodes...)
	return rival.Cost{CPU: after - before, Wall: r.FinishedAt.Sub(r.CreatedAt)}, r, err
}
