package main

import (
	"context"

	"bcm/fsm"
	"bcm/internal/test/bcmbench/rival"
	"bcm/internal/test/testenv/s3server"
)

// measureBucket compares bcm, restic and kopia, each with a bucket on the same MinIO. Only bcm locks
// its objects.
func (b *bench) measureBucket(ctx context.Context) error {
	server, err := b.startMinIO()
	if err != nil {
		return err
	}

	t, err := b.newTree(b.files, b.mib)
	if err != nil {
		return err
	}

	g, err := b.startBackupGrid(ctx, 1, 0)
	if err != nil {
		return err
	}

	own, err := server.CreateBucket(ctx, s3server.Locking)
	if err != nil {
		return err
	}
	if err := g.AddNode(ctx, "bucket", fsm.RoleStorage, own.YAML("lock: compliance")); err != nil {
		return err
	}

	contenders := []contender{inBucket{b.newContender(g, t.dir), &own}}
	for _, name := range []string{"restic", "kopia"} {
		bucket, err := server.CreateBucket(ctx, s3server.Locking)
		if err != nil {
			return err
		}
		if c := b.newRival(ctx, name, t, &bucket); c != nil {
			contenders = append(contenders, inBucket{c, &bucket})
		}
	}

	return b.compareContenders(ctx, t, contenders)
}

// startMinIO starts a server that runs until the part ends.
func (b *bench) startMinIO() (*s3server.Server, error) {
	server, err := s3server.Start(s3server.MinIO)
	if err == nil {
		b.atEnd(func() error {
			server.Close()
			return nil
		})
	}

	return server, err
}

// inBucket adds the requests to a bucket to the costs of a contender.
type inBucket struct {
	contender
	bucket *s3server.Bucket
}

func (c inBucket) Name() string { return c.contender.Name() + " on S3" }

func (c inBucket) Backup(ctx context.Context) (rival.Cost, error) {
	return c.count(ctx, c.contender.Backup)
}

func (c inBucket) Restore(ctx context.Context, dir string) (rival.Cost, error) {
	return c.count(ctx, func(ctx context.Context) (rival.Cost, error) { return c.contender.Restore(ctx, dir) })
}

func (c inBucket) Verify(ctx context.Context) (rival.Cost, error) {
	return c.count(ctx, c.contender.Verify)
}

// count runs an operation and returns its cost with the number of requests.
func (c inBucket) count(ctx context.Context, run func(context.Context) (rival.Cost, error)) (rival.Cost, error) {
	before, err := c.bucket.Requests(ctx)
	if err != nil {
		return rival.Cost{}, err
	}

	cost, err := run(ctx)
	if err != nil {
		return rival.Cost{}, err
	}

	after, err := c.bucket.Requests(ctx)
	cost.Requests = after - before

	return cost, err
}
