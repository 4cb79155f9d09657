package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// measureStripedReaders backs up and restores a tree of large files with four readers and four stripes. It gives the
// speed in multiples of the rate of one storage.
func (b *bench) measureStripedReaders(ctx context.Context) error {
	const readers, files = 4, 160

	dir, dirErr := b.tempDir("")
	g, err := b.startThrottledGrid(ctx, readers, readers)
	if err := cmp.Or(dirErr, err); err != nil {
		return err
	}

	c := &bcmContender{grid: g.backupGrid, folder: filepath.Join(dir, "striped"), task: "striped"}
	source, _ := generateTree(c.folder, 0, 0) // without files, nothing can fail
	if err := cmp.Or(g.addSource(ctx, c.folder, readers), source.add("first", source.randomText(100))); err != nil {
		return err
	}
	if _, err := c.Backup(ctx); err != nil { // creates the repository
		return err
	}
	if err := g.Call(ctx, http.MethodPatch, "/v1/tasks/"+c.task, taskOptions{Readers: readers}, nil); err != nil {
		return err
	}

	g.limit(b.storageRate, nearDelay)
	size := b.nightMiB * mebibyte * 2 / 3 * readers

	backups, err := b.repeat(func() (time.Duration, error) {
		source.files = source.files[:1]
		for i := range files {
			if err := source.add(fmt.Sprint("folder-", i/4, "/file-", i), source.randomBytes(size/files)); err != nil {
				return 0, err
			}
		}

		cost, err := c.Backup(ctx)
		return cost.Wall, err
	})
	if err != nil {
		return err
	}

	restores, err := b.repeat(func() (time.Duration, error) { return restoreWithReaders(ctx, c, source, readers) })
	if err != nil {
		return err
	}

	inStorageRates := func(seconds float64) float64 { return float64(size) / seconds / float64(b.storageRate*mebibyte) }
	b.add("four readers on four stripes: backup", "links", column(backups, inStorageRates)...).atLeast(goalOfFour)
	b.add("four readers on four stripes: restore", "links", column(restores, inStorageRates)...).atLeast(goalOfFour)

	return nil
}

func restoreWithReaders(ctx context.Context, c *bcmContender, source *tree, readers int) (time.Duration, error) {
	target := source.dir + "-restored"
	if err := os.MkdirAll(target, 0o700); err != nil {
		return 0, err
	}

	in := fields{"path": "/", "node": c.latest.Node, "target": target, "readers": readers}
	cost, _, err := c.measure(ctx, "/v1/backups/"+c.latest.ID+"/restore", in, "/v1/restores/")

	return cost.Wall, cmp.Or(err, source.checkRestored(target), os.RemoveAll(target))
}
