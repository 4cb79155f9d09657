package check

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

var probeData = []byte("bcm stored this object to check the bucket. You may delete it.\n")

// probe finds the bucket's capabilities by storing, reading and deleting small test objects.
type probe struct {
	*checker

	key    string
	found  fsm.BucketCapabilities
	stored []s3.Object // the unlocked versions, oldest first
}

func (c *checker) probe(ctx context.Context) {
	p := &probe{checker: c, key: Folder + rand.Text()}
	p.found.ObjectLock = c.result.Capabilities.ObjectLock

	steps := []func(context.Context){p.write, p.read, p.tryChecksum, p.tryCreate, p.tryReplace, p.tryLarge}
	for _, step := range steps {
		if len(c.result.Problems) == 0 {
			step(ctx)
		}
	}

	p.removeOwn(ctx)

	if len(c.result.Problems) == 0 && c.options.Lock != fsm.NoLock {
		p.tryLock(ctx)
	}

	if len(c.result.Problems) == 0 {
		p.removeLeftovers(ctx)
		c.result.Capabilities = p.found
	}
}

// put stores a test object using the given features, and remembers it for removal.
func (p *probe) put(ctx context.Context, features fsm.BucketCapabilities, upload s3.Upload) error {
	object, err := p.client.WithCapabilities(features).Put(ctx, upload)
	if err == nil {
		p.stored = append(p.stored, object)
	}

	return err
}

// try is like put, for testing an optional feature. A refusal only shows whether the feature works; any other
// failure is recorded as a problem.
func (p *probe) try(ctx context.Context, features fsm.BucketCapabilities, upload s3.Upload) error {
	err := p.put(ctx, features, upload)
	if err != nil && !isRefusal(err) {
		p.failed(err, ReadOnly, "store objects", "s3:PutObject")
	}

	return err
}

func (p *probe) upload() s3.Upload { return s3.NewUpload(p.key, probeData) }

func (p *probe) write(ctx context.Context) {
	if err := p.put(ctx, fsm.BucketCapabilities{}, p.upload()); err != nil {
		p.failed(err, ReadOnly, "store objects", "s3:PutObject")
		return
	}

	object := p.stored[0]
	p.found.Versions = object.VersionID != "" && object.VersionID != "null"

	if p.found.Versions && p.listDenied != nil {
		p.failed(p.listDenied, Unusable, "list the versions of objects", "s3:ListBucketVersions")
	} else if p.found.Versions && p.isListedWithoutVersion(ctx) {
		p.found.Versions = false
		p.client.IgnoreVersionIDs()
	}

	if object.Expires {
		p.problem(Unsafe, "a lifecycle rule deletes objects in %s, which would destroy backups; %s",
			p.bucketPath(), removeRule)
	}
}

// isListedWithoutVersion reports whether the listing of versions contradicts the ID of the test object.
func (p *probe) isListedWithoutVersion(ctx context.Context) bool {
	listed, _ := firstEntries(p.client.ListVersions(ctx, p.key)) // only a positive answer counts

	return len(listed) == 1 && (listed[0].VersionID == "" || listed[0].VersionID == "null")
}

func (p *probe) read(ctx context.Context) {
	data, object, err := p.client.ReadAll(ctx, p.key, "", int64(len(probeData)))

	switch {
	case err != nil:
		p.failed(err, Unusable, "read objects", "s3:GetObject")
		return
	case !bytes.Equal(data, probeData) || object.SHA256 != p.stored[0].SHA256:
		p.problem(Unsafe, "the server doesn't return objects and their metadata as they were stored; "+
			"check the proxies in front of it")
	case object.Lock.Mode != fsm.NoLock:
		p.defaultRetention()
	}

	if p.found.Versions {
		if _, err := p.client.Head(ctx, p.key, p.stored[0].VersionID); err != nil {
			p.failed(err, Unusable, "read versions of objects", "s3:GetObjectVersion")
		}
	}

	// Amazon answers 404 for a missing object only if the access keys may list the whole bucket, and 403
	// otherwise.
	_, err = p.client.Head(ctx, p.key+"-missing", "")
	if err != nil && !errors.Is(err, s3.ErrMissing) {
		p.failed(err, Unusable, "see that an object is missing", "s3:ListBucket without a condition")
	}
}

// tryChecksum tests whether the server verifies SHA-256: it must refuse a wrong checksum and accept the right
// one.
func (p *probe) tryChecksum(ctx context.Context) {
	features := fsm.BucketCapabilities{SHA256: true}

	wrong := p.upload()
	wrong.SHA256[0] ^= 1

	if errors.Is(p.try(ctx, features, wrong), s3.ErrChecksum) {
		p.found.SHA256 = p.try(ctx, features, p.upload()) == nil
	}
}

// tryCreate tests If-None-Match. The test object exists, so the upload must fail.
func (p *probe) tryCreate(ctx context.Context) {
	upload := p.upload()
	upload.IfAbsent = true

	err := p.try(ctx, fsm.BucketCapabilities{ConditionalCreate: true}, upload)
	p.found.ConditionalCreate = errors.Is(err, s3.ErrExists)
}

// tryReplace tests If-Match: a wrong ETag must fail, and the right one must succeed, with or without quotation
// marks.
func (p *probe) tryReplace(ctx context.Context) {
	upload := p.upload()
	upload.IfMatch = strings.Repeat("0", 32)

	features := fsm.BucketCapabilities{ConditionalReplace: true}
	if !errors.Is(p.try(ctx, features, upload), s3.ErrExists) {
		return
	}

	upload.IfMatch = p.stored[len(p.stored)-1].ETag

	for _, unquoted := range []bool{false, true} {
		features.UnquotedETag = unquoted

		if p.try(ctx, features, upload) == nil {
			p.found.ConditionalReplace, p.found.UnquotedETag = true, unquoted
			return
		}
	}
}

// largeUpload is more than a pack of a repository has.
const largeUpload = 32 << 20

func (p *probe) tryLarge(ctx context.Context) {
	if !p.options.TryLargeUpload {
		return
	}

	ctx = s3.WithPatience(ctx, s3.Patience{RetryFor: timeoutsOfLaterRequests.RetryFor, Stall: time.Minute})
	if err := p.put(ctx, p.found, s3.NewUpload(p.key, make([]byte, largeUpload))); err != nil {
		p.failed(err, ReadOnly, "store an object of 32 MiB", "s3:PutObject")
	}
}

func (p *probe) removeOwn(ctx context.Context) {
	if len(p.stored) == 0 || p.result.Has(Unavailable) {
		return
	}

	right := "s3:DeleteObject"
	if p.found.Versions {
		right += " and s3:DeleteObjectVersion"
	} else {
		p.stored = []s3.Object{{Key: p.key}}
	}

	for _, object := range p.stored {
		err := p.client.Delete(ctx, object.Key, object.VersionID)

		switch {
		case err == nil:
			continue
		case errors.Is(err, s3.ErrLocked):
			p.defaultRetention()
		case errors.Is(err, s3.ErrDenied):
			p.note("the keys may not delete, so the space of deleted backups is never freed; allow %s", right)
		default:
			p.failed(err, ReadOnly, "delete objects", right)
		}

		return
	}

	p.found.DeleteVersions = true
}

// abandonedAfter is the age at which a probe can't belong to a check that is still running.
const abandonedAfter = time.Hour

// removeLeftovers deletes the probes of earlier checks. A probe that is still locked stays until a
// later check.
func (p *probe) removeLeftovers(ctx context.Context) {
	if !p.found.DeleteVersions {
		return
	}

	for _, object := range p.leftovers {
		isAbandoned := p.client.Now().Sub(object.Modified) > abandonedAfter
		if !isAbandoned && !strings.HasSuffix(object.Key, lockedSuffix) {
			continue
		}

		if !p.found.Versions && object.VersionID == "null" {
			object.VersionID = ""
		}

		if err := p.client.Delete(ctx, object.Key, object.VersionID); s3.IsOutage(err) {
			return
		}
	}
}
