package check

import (
	"cmp"
	"context"
	"errors"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/internal/backoff"
)

const (
	lockedSuffix = "-locked"
	probeLock    = time.Minute
	lockRight    = "s3:PutObjectRetention"

	// settleTime is how long after an upload some providers refuse to change its lock.
	settleTime = 1500 * time.Millisecond
)

// tryLock tests S3 object locks: it stores a locked object, extends the lock, and tries to delete the object.
func (p *probe) tryLock(ctx context.Context) {
	if !p.found.Versions {
		p.lacksLock("the bucket keeps no versions")
		return
	}

	start := time.Now().Add(max(p.client.Skew(), 0))
	upload := s3.NewUpload(p.key+lockedSuffix, probeData)
	upload.Lock = s3.Lock{Mode: p.options.Lock, Until: start.Add(min(cmp.Or(p.options.LockFor, probeLock), probeLock))}

	object, err := p.putLocked(ctx, upload)
	if err == nil {
		err = p.extend(ctx, object)
	}

	failure, _ := errors.AsType[*s3.Error](err)

	switch {
	case err == nil:
		p.tryDelete(ctx, object)
	case isRefusal(err) && !errors.Is(err, s3.ErrDenied):
		p.lacksLock(failure.Detail())
	default:
		p.failed(err, Unsafe, "lock objects", lockRight)
	}
}

// putLocked stores a locked object. If the server refuses, it tries again with MD5 instead of SHA-256, because
// some servers demand MD5 for locked objects.
func (p *probe) putLocked(ctx context.Context, upload s3.Upload) (s3.Object, error) {
	object, err := p.client.WithCapabilities(p.found).Put(ctx, upload)
	if errors.Is(err, s3.ErrRefused) && p.found.SHA256 {
		p.found.SHA256 = false
		return p.putLocked(ctx, upload)
	}

	return object, err
}

func (p *probe) extend(ctx context.Context, object s3.Object) error {
	longer := s3.Lock{Mode: object.Lock.Mode, Until: object.Lock.Until.Add(time.Second)}

	err := p.client.ExtendLock(ctx, object.Key, object.VersionID, longer)
	if !isRefusal(err) {
		return err
	}

	if err := backoff.Sleep(ctx, settleTime); err != nil {
		return err
	}

	longer.Until = longer.Until.Add(2 * settleTime)

	return p.client.ExtendLock(ctx, object.Key, object.VersionID, longer)
}

// tryDelete makes sure that the server enforces the lock. Some accept locks and ignore them.
func (p *probe) tryDelete(ctx context.Context, object s3.Object) {
	err := p.client.Delete(ctx, object.Key, object.VersionID)

	switch {
	case err == nil && p.client.Now().Before(object.Lock.Until):
		p.lacksLock("the server deleted a locked object")
	case err != nil && !isRefusal(err):
		p.failed(err, Unsafe, "delete objects", "s3:DeleteObjectVersion")
	default:
		p.found.ObjectLock = true
	}

	_, err = p.client.GetLock(ctx, object.Key, object.VersionID)
	if errors.Is(err, s3.ErrDenied) {
		p.note("the keys may not read locks, so a node that replaces this one renews all of them; " +
			"allow s3:GetObjectRetention")
	}
}

// describeLock adds notes on the consequences of the configured lock, so that users learn them before the
// first backup is locked.
func (c *checker) describeLock() {
	const day = 24 * time.Hour

	period := c.options.LockFor

	switch {
	case c.options.Lock == fsm.NoLock:
	case period < day:
		c.note("lock_for is only %v, which is for trials: the locks end during any longer outage of this node, "+
			"and renewing them takes many requests", period)
	case c.options.Lock == fsm.ComplianceLock:
		c.note("nobody can delete stored data before its lock of %.4g days ends, not even the owner of the account",
			period.Hours()/24)
	}

	if c.options.Lock == fsm.GovernanceLock {
		c.note("accounts with the right s3:BypassGovernanceRetention can delete locked data; " +
			"lock: compliance prevents that")
	}
}
