package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
	"bcm/internal/test/bcmbench/rival"
	"bcm/internal/test/testenv/slowfs"
)

const randomReads = 100

// measureMount reads an image in new mounts of bcm and restic.
func (b *bench) measureMount(ctx context.Context) error {
	s, err := b.newFarSite(ctx, true)
	if err != nil {
		return err
	}

	err = s.startDisks(ctx)
	for _, c := range s.contenders() {
		if err = cmp.Or(err, c.Reset(ctx, 0)); err == nil {
			_, err = c.Backup(ctx)
		}
	}

	for _, delay := range []time.Duration{0, farDelay} {
		s.limit(farRate*int(delay/farDelay), delay)
		err = cmp.Or(err, s.compareMounts(ctx, fmt.Sprint("random 4 KiB, ", delay), readRandomly(s.tree.bytes, 1)),
			s.compareMounts(ctx, fmt.Sprint("in order, ", delay), readInOrder))
	}

	return cmp.Or(err, s.compareSizes(ctx))
}

func (s *farSite) compareMounts(ctx context.Context, name string, read func(*os.File) error) error {
	var seconds [2][]float64
	for range s.bench.rounds {
		for i, c := range s.contenders() {
			command, file := s.mountCommand(s.bcm.latest.ID), "disk.img"
			if restic, ok := c.(*rival.Restic); ok {
				command, file = restic.MountCommand, "snapshots/latest"+s.tree.files[0]
			}

			took, err := inMount(ctx, command, file, read)
			if err != nil {
				return err
			}
			seconds[i] = append(seconds[i], took.Seconds())
		}
	}

	s.bench.add(name, "s", seconds[0]...)
	if s.restic != nil {
		s.bench.addRatio("  time, bcm / restic", seconds[0], seconds[1])
	}
	return nil
}

// compareSizes spreads the same data over an image with 1,024 times the size.
func (s *farSite) compareSizes(ctx context.Context) error {
	const stretch = 1024
	s.limit(0, 0)

	small, errSmall := os.Open(s.tree.files[0])
	large, err := os.Create(s.tree.dir + "/large.img")
	for at := int64(0); at < s.tree.bytes && err == nil; at += islandSize {
		_, err = io.Copy(io.NewOffsetWriter(large, at*stretch), io.LimitReader(small, islandSize))
	}

	err = errors.Join(err, errSmall, large.Truncate(s.tree.bytes*stretch), small.Close(), large.Close())
	if err != nil {
		return err
	}
	if _, err := s.bcm.Backup(ctx); err != nil {
		return err
	}

	measure := func(file string, stretch int64) ([]float64, error) {
		return s.bench.repeat(func() (time.Duration, error) {
			return inMount(ctx, s.mountCommand(s.bcm.latest.ID), file, readRandomly(s.tree.bytes, stretch))
		})
	}

	inSmall, errSmall := measure("disk.img", 1)
	inLarge, err := measure("large.img", stretch)
	if err = cmp.Or(err, errSmall); err == nil {
		s.bench.addRatio("random 4 KiB, 1,024 times the size", inLarge, inSmall)
	}
	return err
}

// measureManyMounts reads an image and a file with large chunks in each of many repositories, all at once.
func (b *bench) measureManyMounts(ctx context.Context) error {
	plain, err := b.startGrid(ctx, benchgrid.Shape{Managers: 3, BackupManagers: 1, Storages: 1})
	dir, dirErr := b.tempDir("")
	size := int64(b.imageMiB) * mebibyte / 16
	if err := cmp.Or(err, dirErr, writeImage(dir+"/disk.img", size), writeImage(dir+"/film", size+1)); err != nil {
		return err
	}

	var backups []string
	c := &bcmContender{grid: &backupGrid{Grid: plain}, folder: dir}
	for i := 0; i < min(b.repositories, 20) && err == nil; i++ {
		if err = c.Reset(ctx, i); err == nil {
			_, err = c.Backup(ctx)
		}
		backups = append(backups, c.latest.ID)
	}

	var before, after struct{ Term float64 }
	manager := plain.Managers[0]
	err = cmp.Or(err, manager.ResetPeak(), plain.Call(ctx, http.MethodGet, "/v1/cluster", nil, &before))
	idle, idleErr := manager.PeakResident()

	var readers errgroup.Group
	for _, id := range backups {
		readers.Go(func() error {
			_, first := inMount(ctx, c.grid.mountCommand(id), "disk.img", readInOrder)
			_, second := inMount(ctx, c.grid.mountCommand(id), "film", readInOrder)
			return cmp.Or(first, second)
		})
	}

	err = cmp.Or(err, idleErr, readers.Wait(), plain.Call(ctx, http.MethodGet, "/v1/cluster", nil, &after))
	peak, peakErr := manager.PeakResident()
	b.add(fmt.Sprintf("memory of the manager for %d mounts", len(backups)), "MiB", peak-idle)
	b.note("the leader's term was %v before the mounts, and %v after them", before.Term, after.Term)

	return cmp.Or(err, peakErr)
}

func (g *backupGrid) mountCommand(backup string) func(dir string) []string {
	return func(dir string) []string { return g.Command("backup", "mount", backup, dir) }
}

// inMount returns how long read takes with a file that is open in a new mount.
func inMount(
	ctx context.Context, command func(dir string) []string, file string, read func(*os.File) error,
) (took time.Duration, err error) {
	if err := syscall.Access("/dev/fuse", syscall.O_RDWR); err != nil {
		return 0, fmt.Errorf("%w: %w", slowfs.ErrUnavailable, err)
	}

	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	point := filepath.Join(dir, "mount")
	dirErr := os.Mkdir(point, 0o700)
	p, err := process.Launch(dir, command(point)...)
	if err := cmp.Or(dirErr, err); err != nil {
		return 0, err
	}
	defer func() {
		err = errors.Join(err, p.Stop())
		_ = syscall.Unmount(point, syscall.MNT_DETACH) // older versions of restic leave it
	}()

	var f *os.File
	err = p.AwaitReady(ctx, func() (err error) {
		f, err = os.Open(filepath.Join(point, file))
		return err
	})
	if err != nil {
		return 0, err
	}
	defer f.Close()

	_, err = f.Read(make([]byte, 1))
	began := time.Now()
	err = cmp.Or(err, read(f))
	return time.Since(began), err
}

func readInOrder(f *os.File) error {
	_, err := io.CopyBuffer(struct{ io.Writer }{io.Discard}, struct{ io.Reader }{f}, make([]byte, mebibyte))
	return err
}

// islandSize is the size of the ranges with data in a stretched image.
const islandSize = 16 * mebibyte

func readRandomly(size, stretch int64) func(*os.File) error {
	return func(f *os.File) (err error) {
		for i := 0; i < randomReads && err == nil; i++ {
			at := rand.Int64N(size/blockSize) * blockSize
			_, err = f.ReadAt(make([]byte, blockSize), at/islandSize*islandSize*stretch+at%islandSize)
		}
		return err
	}
}
