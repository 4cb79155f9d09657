package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/report"
	"bcm/internal/bcmbench/rival"
	"bcm/internal/testenv/s3server"
)

// measureBucket compares bcm, restic and kopia, each with a bucket on the same S3 server.
func (b *bench) measureBucket(ctx context.Context) (err error) {
	server, err := s3server.Start(s3server.MinIO)
	if errors.Is(err, s3server.ErrNotInstalled) {
		b.report.Note("SKIPPED the comparison on a bucket: " + err.Error())
		return nil
	}
	if err != nil {
		return err
	}
	defer server.Close()

	restic, err := b.resticPath(ctx)
	kopia, kopiaErr := b.kopiaPath(ctx)
	if err := errors.Join(err, kopiaErr); err != nil {
		b.report.Note("SKIPPED the comparison on a bucket: " + err.Error())
		return nil
	}

	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	t, err := generateTree(filepath.Join(dir, "tree"), b.files, b.mib<<20)
	if err != nil {
		return err
	}

	buckets, err := createBuckets(ctx, server, 3)
	if err != nil {
		return err
	}

	s, err := b.startBucketGrid(ctx, buckets[0])
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()

	b.report.Note(fmt.Sprintf(
		"%d files of %d MiB; %s; kopia %s; buckets on one MinIO with TLS, which counts the requests; "+
			"only bcm locks its objects; bcm's CPU seconds are those of the agent and of the storage",
		len(t.files), t.bytes>>20, rival.VersionOf(ctx, restic, "version"), rival.VersionOf(ctx, kopia, "--version")))

	return b.compareContenders(ctx, t, []contender{
		inBucket{&bcmContender{backupGrid: s, sources: [][]string{{t.dir}}}, buckets[0]},
		inBucket{&rival.Restic{
			Binary: restic,
			Bucket: buckets[1],
			Dir:    dir,
			Tree:   t.dir,
		}, buckets[1]},
		inBucket{&rival.Kopia{
			Binary: kopia,
			Bucket: buckets[2],
			Dir:    dir,
			Tree:   t.dir,
		}, buckets[2]},
	})
}

// createBuckets creates buckets with object lock.
func createBuckets(ctx context.Context, server *s3server.Server, count int) ([]*s3server.Bucket, error) {
	var buckets []*s3server.Bucket
	for range count {
		bucket, err := server.CreateBucket(ctx, s3server.Locking)
		if err != nil {
			return nil, err
		}

		buckets = append(buckets, &bucket)
	}

	return buckets, nil
}

// startBucketGrid starts a grid whose only storage is in a bucket.
func (b *bench) startBucketGrid(ctx context.Context, bucket *s3server.Bucket) (*backupGrid, error) {
	s, err := b.startBackupGridOf(ctx, benchgrid.Shape{Managers: 1, BackupManagers: 1})
	if err != nil {
		return nil, err
	}

	if err := s.AddStorage(ctx, "bucket", bucket.YAML("lock: compliance")); err != nil {
		return nil, errors.Join(err, s.Stop())
	}

	return s, nil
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

// reportRequests reports the requests of one step, and bcm's as a multiple of restic's.
func (b *bench) reportRequests(step string, contenders []contender, costs [][]rival.Cost) {
	requests := make([][]float64, len(contenders))
	for i, c := range contenders {
		for _, cost := range costs[i] {
			requests[i] = append(requests[i], float64(cost.Requests))
		}

		b.report.Add(fmt.Sprintf("%s, requests of %s", step, c.Name()), "", report.Goal{}, requests[i]...)
	}

	var goal report.Goal
	if step == stepUnchanged {
		goal.Max = 0.5
	}

	b.report.Add(fmt.Sprintf("  requests of %s / of %s", contenders[0].Name(), contenders[1].Name()),
		"x", goal, report.Ratios(requests[0], requests[1])...)
}
