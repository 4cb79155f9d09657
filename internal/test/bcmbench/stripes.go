package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"bcm/internal/test/bcmbench/rival"
)

// measureStripes backs up and restores one file with one reader. The file grows with the stripes, so that all
// runs take about as long.
func (b *bench) measureStripes(ctx context.Context) error {
	dir, dirErr := b.tempDir("")
	g, err := b.startThrottledGrid(ctx, 1, 8)
	if err := cmp.Or(dirErr, err); err != nil {
		return err
	}

	one := b.newLargeClient(g, dir, 1)
	backups, restores, err := one.measure(ctx)
	if err != nil {
		return err
	}

	b.add("one stripe: backup", "s", backups...)
	b.add("one stripe: restore", "s", restores...)
	memory, _ := g.Nodes[0].PeakResident()
	b.add("  memory of the agent", "MiB", memory)

	g.limit(0, 0)
	if err := g.setCopies(ctx, one.task, 2); err != nil {
		return err
	}

	fromTwo, err := one.restores(ctx)
	if err != nil {
		return err
	}

	b.addRatio("speed of a restore from two copies", restores, fromTwo)
	for _, stripes := range []int{4, 8} {
		up, down, err := b.newLargeClient(g, dir, stripes).measure(ctx)
		if err != nil {
			return err
		}

		name := fmt.Sprintf("%d stripes: speed of a ", stripes)
		b.addRatio(name+"backup", scaled(backups, float64(stripes)), up)
		b.addRatio(name+"restore", scaled(restores, float64(stripes)), down)
		memory, _ = g.Nodes[0].PeakResident()
		b.add("  memory of the agent", "MiB", memory)
	}

	return nil
}

// largeClient has a large image, which is new in each round, and a small one with a history.
type largeClient struct {
	*bcmContender
	bench     *bench
	throttled *throttledGrid
	stripes   int
}

func (b *bench) newLargeClient(g *throttledGrid, dir string, stripes int) largeClient {
	name := fmt.Sprint("stripes-", stripes)
	return largeClient{&bcmContender{grid: g.backupGrid, folder: filepath.Join(dir, name), task: name}, b, g, stripes}
}

func (c largeClient) measure(ctx context.Context) (backups, restores []float64, err error) {
	size := int64(c.bench.nightMiB*mebibyte) * 2 / 3 * int64(c.stripes)
	c.throttled.limit(0, 0)
	err = cmp.Or(c.throttled.addSource(ctx, c.folder, c.stripes), writeImage(c.folder+"/small.img", size/20))
	for i := 0; i < c.bench.history && err == nil; i++ {
		if err = scatter(c.folder+"/small.img", size/20, c.stripes); err == nil {
			_, err = c.Backup(ctx)
		}
	}
	if err != nil {
		return nil, nil, err
	}

	c.throttled.limit(c.bench.storageRate, nearDelay)
	backups, err = c.bench.repeat(func() (time.Duration, error) {
		written := writeImage(c.folder+"/large.img", size)
		cost, err := c.Backup(ctx)
		return cost.Wall, cmp.Or(written, err)
	})
	if err == nil {
		restores, err = c.restores(ctx)
	}

	return backups, restores, err
}

func (c largeClient) restores(ctx context.Context) ([]float64, error) {
	source := tree{dir: c.folder, files: []string{c.folder + "/small.img", c.folder + "/large.img"}}
	c.throttled.limit(c.bench.storageRate, nearDelay)
	return c.bench.repeat(func() (time.Duration, error) {
		cost, err := restoreAndCheck(ctx, c.bcmContender, &source)
		return cost.Wall, err
	})
}

func restoreAndCheck(ctx context.Context, c contender, t *tree) (rival.Cost, error) {
	target := t.dir + "-restored"
	cost, err := c.Restore(ctx, target)
	return cost, cmp.Or(err, t.checkRestored(target), os.RemoveAll(target))
}
