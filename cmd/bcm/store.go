package main

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	bucketstore "bcm/agent/storage/bucket"
	"bcm/agent/storage/bucket/s3"
	"bcm/agent/storage/disk"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/service"
	"bcm/fsm/bucket"
)

// openStore opens the place where a storage node keeps its blobs.
func openStore(ctx context.Context, c config.Config, id *agent.Identity, log hclog.Logger) (backend.Store, error) {
	dir := cmp.Or(c.Storage.Dir, filepath.Join(c.DataDir, "storage"))
	b := c.Storage.Bucket
	if !b.Enabled() {
		return disk.Open(dir, disk.Options{
			MinAge:      c.Storage.MinAge,
			KeepFree:    c.Storage.Reserve,
			KeepDeleted: c.Storage.KeepDeleted,
		}, log)
	}

	client, err := b.ClientConfig()
	if err != nil {
		return nil, service.Permanent(err)
	}

	store, err := bucketstore.Open(ctx, dir, bucketstore.Options{
		S3:          client,
		Cluster:     id.Cluster(),
		Node:        id.Name(),
		Lock:        b.LockMode(),
		LockFor:     b.LockPeriod(),
		Capacity:    b.Capacity,
		Prices:      bucket.Prices(b.Prices),
		MinAge:      c.Storage.MinAge,
		KeepFree:    c.Storage.Reserve,
		KeepDeleted: c.Storage.KeepDeleted,
	}, log)

	switch {
	case err == nil:
		return store, nil
	case errors.Is(err, blob.ErrUnavailable), errors.Is(err, s3.ErrUnavailable), ctx.Err() != nil:
		return nil, err
	default:
		return nil, service.Permanent(err)
	}
}
