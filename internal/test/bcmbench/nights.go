package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"bcm/api/client"
	"bcm/internal/test/bcmbench/process"
)

// company is a grid with clients that all add data each night.
type company struct {
	*throttledGrid
	bench   *bench
	folders []string
	sizes   []int64 // of each client's image, and of what it adds
}

// nightsOf returns a part for some clients, of which the largest is spread times the smallest. Their grid grows
// from one storage to each of the sizes.
func nightsOf(clients int, spread float64, sizes ...int) func(*bench, context.Context) error {
	return func(b *bench, ctx context.Context) error {
		c, err := b.startCompany(ctx, clients, spread, 1)
		if err != nil {
			return err
		}

		one, err := c.nights(ctx)
		if err != nil {
			return err
		}

		b.add(fmt.Sprintf("a night of %d clients, one storage", clients), "s", one...)
		before := one
		for _, storages := range sizes {
			if before, err = c.measureGrowth(ctx, storages, before); err != nil {
				return err
			}
			b.addRatio("  speed after balancing", one, before)
		}

		if c, err = b.startCompany(ctx, clients, spread, 4); err != nil {
			return err
		}

		placed, err := c.nights(ctx)
		if err == nil {
			b.addRatio("speed with four storages from the start", one, placed)
		}
		return err
	}
}

func (b *bench) startCompany(ctx context.Context, clients int, spread float64, storages int) (*company, error) {
	dir, dirErr := b.tempDir("")
	g, err := b.startThrottledGrid(ctx, 4, storages)
	c := &company{throttledGrid: g, bench: b}
	err = cmp.Or(dirErr, err)

	for i := 0; i < clients && err == nil; i++ {
		rank := float64(i*7%clients) / float64(clients-1) // in no order
		size := int64(float64(b.nightMiB*mebibyte) / float64(clients) * (1 + (spread-1)*rank) * 2 / (1 + spread))
		folder := filepath.Join(dir, fmt.Sprint("client-", i+1))
		c.folders, c.sizes = append(c.folders, folder), append(c.sizes, size)
		err = cmp.Or(g.addSource(ctx, folder, 1), writeImage(folder+"/disk.img", size))
		if err == nil {
			_, err = g.backUp(ctx, filepath.Base(folder))
		}
	}

	for i := 1; i < b.history && err == nil; i++ {
		_, err = c.night(ctx, func(folder string, size int64) error {
			return scatter(folder+"/disk.img", size, int(size+rand.Int64N(16*mebibyte))/(16*mebibyte))
		})
	}

	return c, err
}

func addNewData(folder string, size int64) error { return writeImage(folder+"/export", size) }

func (c *company) nights(ctx context.Context) ([]float64, error) {
	c.limit(c.bench.storageRate, nearDelay)
	return c.bench.repeat(func() (time.Duration, error) { return c.night(ctx, addNewData) })
}

// night changes all sources, starts all backups at once, and returns the time until the last has ended.
func (c *company) night(ctx context.Context, change func(folder string, size int64) error) (time.Duration, error) {
	for i, folder := range c.folders {
		if err := change(folder, c.sizes[i]); err != nil {
			return 0, err
		}
	}

	var all errgroup.Group
	began, ends := time.Now(), make([]time.Duration, len(c.folders))
	for i, folder := range c.folders {
		all.Go(func() error {
			run, err := c.backUp(ctx, filepath.Base(folder))
			ends[i] = run.FinishedAt.Sub(began)
			return err
		})
	}

	err := all.Wait()
	return slices.Max(ends), err
}

// measureGrowth adds storages, and has one night while the data moves. It returns the nights after that.
func (c *company) measureGrowth(ctx context.Context, storages int, before []float64) ([]float64, error) {
	b, least := c.bench, 1-float64(len(c.throttles))/float64(storages)
	if err := c.grow(ctx, storages); err != nil {
		return nil, err
	}

	_, err := c.awaitBalance(ctx, func(now client.Balance) bool { return len(now.Storages) == storages })
	c.limit(b.storageRate, nearDelay)

	var plan client.Balance
	if err := cmp.Or(err, c.Call(ctx, http.MethodPost, "/v1/balance", nil, &plan)); err != nil {
		return nil, err
	}

	if plan.Open.Count == 0 {
		return nil, errors.New("the grid moves nothing; the disk must be less than 80 % full")
	}

	during, err := c.night(ctx, addNewData)
	if err != nil {
		return nil, err
	}

	c.limit(0, 0)
	rest, err := c.awaitBalance(ctx, func(now client.Balance) bool { return now.Open.Count == 0 })
	if err != nil {
		return nil, err
	}

	var stored float64
	for _, s := range plan.Storages {
		stored += float64(s.Bytes)
	}

	b.note("%d storages: %d moves, and %d more proposed afterwards", storages, plan.Open.Count, rest.Proposed.Count)
	b.add(fmt.Sprintf("%d storages: moved / least needed", storages), "times", float64(plan.Open.Bytes)/stored/least)
	b.add("  a night during the moves / before", "times", during.Seconds()/percentile(slices.Clone(before), 50))
	return c.nights(ctx)
}

func (c *company) awaitBalance(ctx context.Context, isDone func(client.Balance) bool) (now client.Balance, err error) {
	err = process.Retry(ctx, 10*time.Minute, time.Second/4, func() error {
		err := c.Call(ctx, http.MethodGet, "/v1/balance", nil, &now)
		if err == nil && !isDone(now) {
			err = fmt.Errorf("the balance is %+v", now)
		}
		return err
	})
	return now, err
}
