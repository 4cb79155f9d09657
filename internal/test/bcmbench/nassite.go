package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/test/bcmbench/process"
	"bcm/internal/test/bcmbench/rival"
	"bcm/internal/test/testenv/slowfs"
)

const (
	// operationsPerReader is how many operations a reader has in flight at most.
	operationsPerReader = 64
	// cacheInDelays is how long the kernel keeps names, in delays: three seconds by default.
	cacheInDelays = 50
)

// nasShape describes a site. A limit of 0 means none.
type nasShape struct {
	backupManagers int
	serverLimit    int // operations at once of all mounts together
}

// nasSite is a slow file server and a grid whose backup managers have mounted it.
//
// The server is a FUSE file system that delays lookups, stats, opening and listings, so it needs root. Each
// backup manager has a mount of its own at the same path, as it would on a machine of its own. The
// source is the limit, not the CPU, so more readers are faster even on one small machine.
type nasSite struct {
	*bench
	dir    string
	server *slowfs.Server
	mounts []*slowfs.Mount // one for each backup manager
	grid   *backupGrid
}

// export returns the folder on the local disk that the file server shows.
func (s *nasSite) export() string { return filepath.Join(s.dir, "export") }

// mountPoint returns the folder in which each backup manager sees its own mount.
func (s *nasSite) mountPoint() string { return filepath.Join(s.dir, "nas") }

// startSite starts a site that runs until the part ends.
func (b *bench) startSite(ctx context.Context, shape nasShape) (s *nasSite, err error) {
	s = &nasSite{bench: b}
	if s.dir, err = b.tempDir(""); err != nil {
		return nil, err
	}
	if err := s.mountAll(shape); err != nil {
		return nil, err
	}
	if s.grid, err = b.startBackupGrid(ctx, shape.backupManagers, 1); err != nil {
		return nil, err
	}

	return s, s.giveMounts(ctx)
}

// mountAll starts the file server and makes a mount for each backup manager.
func (s *nasSite) mountAll(shape nasShape) error {
	if err := errors.Join(os.Mkdir(s.export(), 0o755), os.Mkdir(s.mountPoint(), 0o755)); err != nil {
		return err
	}

	server, err := slowfs.Start(shape.serverLimit)
	if err != nil {
		return err
	}

	s.server = server
	s.atEnd(server.Close)

	for i := range shape.backupManagers {
		at := filepath.Join(s.dir, fmt.Sprint("mount-", i))
		if err := os.Mkdir(at, 0o755); err != nil {
			return err
		}

		m, err := server.Mount(s.export(), at, slowfs.Options{
			Delay:        s.nasDelay,
			Cache:        cacheInDelays * s.nasDelay,
			OnlyMetadata: true,
		})
		if err != nil {
			return err
		}

		s.mounts = append(s.mounts, m)
	}

	return nil
}

// giveMounts restarts each backup manager with its own mount at the mount point, and waits until
// all of them have made a backup.
func (s *nasSite) giveMounts(ctx context.Context) error {
	nodes := s.grid.BackupManagers()
	for i, n := range nodes {
		if err := n.Kill(ctx); err != nil {
			return err
		}
		if err := n.StartWithMount(s.mounts[i].Dir, s.mountPoint()); err != nil {
			return err
		}
	}

	for _, n := range nodes {
		if _, _, err := s.grid.addClient(ctx, n.Name); err != nil {
			return fmt.Errorf("first backup on %s: %w", n.Name, err)
		}
	}

	return nil
}

// setDelay sets the delay of all mounts.
func (s *nasSite) setDelay(delay time.Duration) (err error) {
	for _, m := range s.mounts {
		err = errors.Join(err, m.SetDelay(delay))
	}

	return err
}

// taskOptions are the options of a task that the measurements vary.
type taskOptions struct {
	Readers int `json:"readers"`
}

// nasCost is the cost of one backup. Its CPU time is that of all processes of the grid.
type nasCost struct {
	rival.Cost
	serial   float64 // seconds in which one node cuts or joins
	inFlight float64 // operations at the server, on average
}

// firstBackup measures a backup of a tree into a new repository.
func (s *nasSite) firstBackup(ctx context.Context, t nasTree, with taskOptions) (nasCost, error) {
	task, err := s.grid.addTask(ctx, t.path)
	if err != nil {
		return nasCost{}, err
	}

	return s.backUp(ctx, task, t, with)
}

// backUp measures a backup and checks that it has all files of the tree.
func (s *nasSite) backUp(ctx context.Context, task string, t nasTree, with taskOptions) (cost nasCost, err error) {
	if err := s.grid.Call(ctx, http.MethodPatch, "/v1/tasks/"+task, with, nil); err != nil {
		return cost, err
	}

	if err := backoff.Sleep(ctx, cacheInDelays*s.nasDelay); err != nil { // so that the caches are empty
		return cost, err
	}

	served, servedErr := s.server.Counters()
	before, err := s.cpu()
	if err := errors.Join(err, servedErr); err != nil {
		return cost, err
	}

	backup, err := s.grid.backUp(ctx, task)
	if err != nil {
		return cost, err
	}

	total, totalErr := s.server.Counters()
	after, err := s.cpu()
	if err := errors.Join(err, totalErr); err != nil {
		return cost, err
	}

	got := backup.Stats
	if got.Files != t.files || got.Bytes != t.bytes || got.Warnings > 0 {
		return cost, fmt.Errorf("backup %s has %d files, %d bytes and %d warnings, want %d, %d and none",
			backup.ID, got.Files, got.Bytes, got.Warnings, t.files, t.bytes)
	}

	cost.Cost = rival.Cost{CPU: after - before, Wall: backup.FinishedAt.Sub(backup.CreatedAt)}
	cost.inFlight = float64(total.Total-served.Total) / float64(max(total.Busy-served.Busy, 1))
	if with.Readers > 1 {
		cost.serial, err = s.checkDivision(ctx, backup.ID, with.Readers)
	}

	return cost, err
}

// checkDivision checks that all readers took part in a backup. It returns the seconds in which one
// node worked alone.
func (s *nasSite) checkDivision(ctx context.Context, backup string, readers int) (float64, error) {
	var d struct {
		Reason  string
		Failed  int `json:"parts_failed"`
		Readers []struct{}
		Times   struct {
			Serial float64 `json:"serial_seconds"`
		}
	}
	if err := s.grid.Call(ctx, http.MethodGet, "/v1/backups/"+backup+"/division", nil, &d); err != nil {
		return 0, err
	}
	if len(d.Readers) != readers {
		return 0, fmt.Errorf("backup %s had %d readers, want %d: %s", backup, len(d.Readers), readers, d.Reason)
	}

	if d.Failed > 0 {
		s.note("%d readers did not complete %d parts of a backup, so its round is uncertain", readers, d.Failed)
	}

	return d.Times.Serial, nil
}

// cpu returns the CPU time of the manager, the backup managers and the storage.
func (s *nasSite) cpu() (time.Duration, error) {
	manager, managerErr := s.grid.CPU()
	nodes, err := process.CPU(s.grid.Nodes...)

	return manager + nodes, errors.Join(managerErr, err)
}
