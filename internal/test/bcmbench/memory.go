package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"

	"bcm/internal/test/bcmbench/process"
)

// measureMemory measures the peak memory when a large folder is backed up and when many
// repositories are browsed.
func (b *bench) measureMemory(ctx context.Context) error {
	dir, err := b.tempDir("")
	if err != nil {
		return err
	}

	for i := range b.folderFiles {
		err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("file-%06d", i)), fmt.Appendf(nil, "content %d", i), 0o600)
		if err != nil {
			return err
		}
	}

	g, err := b.startBackupGrid(ctx, 1, 1)
	if err != nil {
		return err
	}

	task, err := g.addTask(ctx, dir)
	if err != nil {
		return err
	}

	for range 2 { // the second backup finds nothing changed
		if _, err := g.backUp(ctx, task); err != nil {
			return err
		}
	}

	peak, err := g.BackupManagers()[0].PeakResident()
	if err != nil {
		return err
	}

	b.add(fmt.Sprintf("memory of an agent for a folder with %d files", b.folderFiles), "MiB", peak)
	return b.measureBrowsing(ctx, g)
}

// measureBrowsing lists a folder in each of many repositories.
func (b *bench) measureBrowsing(ctx context.Context, g *backupGrid) error {
	var backups []string
	for range b.repositories {
		_, first, err := g.addClient(ctx)
		if err != nil {
			return err
		}

		backups = append(backups, first.ID)
	}

	manager := g.Managers[0]
	before, err := manager.Resident()
	if err := errors.Join(err, manager.ResetPeak()); err != nil {
		return err
	}

	err = process.ForEachParallel(len(backups), func(i int) error {
		return process.Await(ctx, func() error {
			return g.Call(ctx, http.MethodGet, "/v1/backups/"+backups[i]+"/files?path=/", nil, nil)
		})
	})
	if err != nil {
		return err
	}

	peak, err := manager.PeakResident()
	b.add("memory of a manager", "MiB", before)
	b.add(fmt.Sprintf("  its peak while %d repositories are browsed", b.repositories), "MiB", peak)

	return err
}
