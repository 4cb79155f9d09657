package nas

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"bcm/fsm"
	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/testenv/slowfs"
)

// operationsPerMount is how many operations a mount serves at once, like the client of a real
// server.
const operationsPerMount = 8

// Options are the settings of all measurements.
type Options struct {
	Bcm    string // the program
	Host   string // loopback address of the grids
	Rounds int
	Files  int           // of a first backup by several readers; the other trees are in proportion
	Delay  time.Duration // of each operation
}

// shape describes a site. A limit of 0 means none.
type shape struct {
	backupManagers int
	mountLimit     int // operations at once of each mount
	serverLimit    int // operations at once of all mounts together
}

// site is a slow file server and a grid whose backup managers have mounted it.
type site struct {
	Options
	dir    string
	server *slowfs.Server
	mounts []*slowfs.Mount // one for each backup manager
	grid   *benchgrid.Grid
	tasks  int // number of tasks so far
}

// export returns the folder on the local disk that the file server shows.
func (s *site) export() string { return filepath.Join(s.dir, "export") }

// mountPoint returns the folder in which each backup manager sees its own mount.
func (s *site) mountPoint() string { return filepath.Join(s.dir, "nas") }

// withSite starts a site, calls measure, and removes the site.
func withSite(ctx context.Context, o Options, sh shape, measure func(*site) error) (err error) {
	s := &site{Options: o}
	if s.dir, err = os.MkdirTemp("", "bcmbench-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.dir)) }()

	if s.server, err = slowfs.Start(sh.serverLimit); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.server.Close()) }()

	if err := s.mountAll(sh); err != nil {
		return err
	}

	s.grid, err = benchgrid.Start(ctx, o.Bcm, benchgrid.Shape{
		Managers:       1,
		BackupManagers: sh.backupManagers,
		Storages:       1,
		Host:           o.Host,
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.grid.Stop()) }()

	if err := s.giveMounts(ctx); err != nil {
		return err
	}

	return measure(s)
}

// mountAll makes a mount for each backup manager.
func (s *site) mountAll(sh shape) error {
	if err := errors.Join(os.Mkdir(s.export(), 0o755), os.Mkdir(s.mountPoint(), 0o755)); err != nil {
		return err
	}

	for i := range sh.backupManagers {
		at := filepath.Join(s.dir, fmt.Sprintf("mount-%d", i+1))
		if err := os.Mkdir(at, 0o755); err != nil {
			return err
		}

		m, err := s.server.Mount(s.export(), at, slowfs.Options{Delay: s.Delay, Limit: sh.mountLimit})
		if err != nil {
			return err
		}

		s.mounts = append(s.mounts, m)
	}

	return nil
}

// giveMounts restarts each backup manager with its own mount at the mount point, and waits until
// all of them have made a backup.
func (s *site) giveMounts(ctx context.Context) error {
	var names []string
	for _, n := range s.grid.Nodes {
		if n.Role != fsm.RoleBackupManager {
			continue
		}

		if err := n.Kill(ctx); err != nil {
			return err
		}
		if err := n.StartWithMount(s.mounts[len(names)].Dir, s.mountPoint()); err != nil {
			return err
		}

		names = append(names, n.Name)
	}

	for _, name := range names {
		if _, err := s.addClient(ctx, name); err != nil {
			return fmt.Errorf("first backup on %s: %w", name, err)
		}
	}

	return nil
}

// setDelay sets the delay of all mounts.
func (s *site) setDelay(delay time.Duration) error {
	for _, m := range s.mounts {
		if err := m.SetDelay(delay); err != nil {
			return err
		}
	}

	return nil
}

// cpu returns the CPU time of the manager, the backup managers and the storage.
func (s *site) cpu() (time.Duration, error) {
	sum, err := s.grid.CPU()
	for _, n := range s.grid.Nodes {
		one, nodeErr := n.CPU()
		sum, err = sum+one, errors.Join(err, nodeErr)
	}

	return sum, err
}
