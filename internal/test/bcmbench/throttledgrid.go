package main

import (
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"bcm/fsm"
	"bcm/internal/test/bcmbench/process"
	"bcm/internal/test/bcmbench/throttle"
)

const (
	mebibyte  = 1 << 20
	nearDelay = 2 * time.Millisecond
	blockSize = 4096
)

// throttledGrid is a grid whose storages are behind throttles. It does no work of its own accord.
type throttledGrid struct {
	*backupGrid
	throttles []*throttle.Throttle
}

func (b *bench) startThrottledGrid(ctx context.Context, backupManagers, storages int) (*throttledGrid, error) {
	plain, err := b.startBackupGrid(ctx, 0, 0)
	for i := 0; i < backupManagers && err == nil; i++ {
		err = plain.AddNode(ctx, fmt.Sprint("reader-", i+1), fsm.RoleBackupManager, "slots: 4\n")
	}
	if err != nil {
		return nil, err
	}

	off := fields{"auto_balance": false}
	for _, work := range []string{"prune", "verify", "drill", "scrub"} {
		off[work+"_every"] = "0s"
	}

	g := &throttledGrid{backupGrid: plain}
	return g, cmp.Or(g.Call(ctx, http.MethodPatch, "/v1/settings", fields{"maintenance": off}, nil),
		g.grow(ctx, storages))
}

// grow adds storages until there are so many.
func (g *throttledGrid) grow(ctx context.Context, storages int) error {
	for len(g.throttles) < storages {
		address, err := process.ReserveAddress(ctx)
		if err != nil {
			return err
		}

		l, err := throttle.Start(ctx, address)
		if err != nil {
			return err
		}

		g.throttles = append(g.throttles, l)
		err = g.AddNode(ctx, fmt.Sprint("storage-", len(g.throttles)), fsm.RoleStorage, "",
			"--listen-storage", address, "--advertise-storage", l.Address)
		if err != nil {
			return err
		}
	}

	return nil
}

// limit sets the MiB per second, 0 for any number, and the round trip of all throttles.
func (g *throttledGrid) limit(rate int, roundTrip time.Duration) {
	for _, l := range g.throttles {
		l.Limit(float64(rate*mebibyte), roundTrip)
	}
}

// sent returns the bytes that all storages have sent.
func (g *throttledGrid) sent() (sum float64) {
	for _, l := range g.throttles {
		sum += float64(l.Out.Bytes.Load())
	}
	return sum
}

// addSource adds a client and a task with the name of a folder.
func (g *throttledGrid) addSource(ctx context.Context, folder string, stripes int) error {
	name := filepath.Base(folder)
	task := taskOf(name, name, folder)
	return cmp.Or(os.MkdirAll(folder, 0o700),
		g.Call(ctx, http.MethodPost, "/v1/clients", fields{"name": name, "stripes": stripes}, nil),
		g.Call(ctx, http.MethodPost, "/v1/tasks", task, nil))
}

// setCopies changes the copies of a client, and waits until they are whole.
func (g *throttledGrid) setCopies(ctx context.Context, client string, copies int) error {
	if err := g.Call(ctx, http.MethodPatch, "/v1/clients/"+client, fields{"copies": copies}, nil); err != nil {
		return err
	}

	return process.Retry(ctx, runTimeout, 50*time.Millisecond, func() error {
		var r struct{ Copies []struct{ State string } }
		err := g.Call(ctx, http.MethodGet, "/v1/repositories/"+client, nil, &r)
		if len(r.Copies) != copies || copies > 1 && r.Copies[copies-1].State != "whole" {
			return errors.Join(err, fmt.Errorf("the copies are %v", r.Copies))
		}
		return nil
	})
}

// writeImage writes a file of new random data.
func writeImage(path string, size int64) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}

	_, err = io.CopyN(f, cryptorand.Reader, size)
	return errors.Join(err, f.Sync(), f.Close())
}

// scatter changes some blocks of an image.
func scatter(path string, size int64, blocks int) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	for i := 0; i < blocks && err == nil; i++ {
		_, err = io.CopyN(io.NewOffsetWriter(f, rand.Int64N(size-blockSize)), cryptorand.Reader, blockSize)
	}

	return errors.Join(err, f.Close())
}

// repeat returns the seconds of each round.
func (b *bench) repeat(measure func() (time.Duration, error)) (seconds []float64, err error) {
	for range b.rounds {
		took, err := measure()
		if err != nil {
			return nil, err
		}
		seconds = append(seconds, took.Seconds())
	}

	return seconds, nil
}

func scaled(values []float64, factor float64) []float64 {
	return column(values, func(v float64) float64 { return v * factor })
}
