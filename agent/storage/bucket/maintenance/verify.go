package maintenance

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// These functions check single objects against the bucket, by their metadata or by a download, and record the
// result in the index. Here "lock" means an S3 object lock.

// The reasons why a blob is lost.
const (
	missing   = index.Missing
	damaged   = "the content does not match the checksum"
	inArchive = "it is in an archive class"
)

// maxDownloads limits the downloads of a blob that arrives with different wrong content each time.
const maxDownloads = 4

// noThrottle is for downloads that are no part of a scrub.
var noThrottle backend.Throttle

// describe asks the bucket for the storing time, checksum and lock of an object. If the error is
// [errNoMetadata], the result has the lock, but no storing time and no checksum.
func (w *Worker) describe(ctx context.Context, o index.Object) (index.Object, error) {
	head, err := w.client.Head(ctx, o.Key(), w.versionID(o))
	if err != nil {
		return o, err
	}

	// Some servers show the lock only on request. If it stays unknown, the next renewal sets one.
	if head.Lock.Mode == fsm.NoLock && w.cfg.Mode != fsm.NoLock && index.NeedsLock(o.Name) {
		if head.Lock, err = w.client.GetLock(ctx, o.Key(), w.versionID(o)); isTemporary(ctx, err) {
			return o, err
		}
	}

	// The values of HEAD replace those of the listing, which may have been damaged in transit. Only the
	// listing's time is kept, because it is more precise.
	o = withLock(o, head.Lock)
	o.Size, o.ETag = head.Size, head.ETag

	// HEAD's time is used only if it is clearly earlier, or the only one. Older versions of Ceph advance it
	// with each renewal of the lock.
	arrived := arrivalOf(head)
	if !arrived.IsZero() && (o.Arrived.IsZero() || o.Arrived.Sub(arrived) > clockTolerance) {
		o.Arrived = arrived
	}

	created, sum, ok := index.ParseMetadata(head.Metadata)
	if !ok {
		return o, errNoMetadata
	}

	o.Created, o.Sum = notAfter(created, o.Arrived), sum
	o.Unverified = false

	return o, nil
}

// notAfter limits a claimed storing time by the object's arrival. A blob from the future could never
// be deleted. The margin covers the difference between the clocks of node and bucket.
func notAfter(created, arrived time.Time) time.Time {
	if !arrived.IsZero() && created.Sub(arrived) > time.Hour {
		return arrived
	}

	return created
}

func withLock(o index.Object, lock s3.Lock) index.Object {
	o.Mode, o.LockedUntil = lock.Mode, lock.Until

	return o
}

// Verify replaces what an index snapshot says about an object with the bucket's own metadata. The
// error wraps [blob.ErrMissing] if the object is gone.
func (w *Worker) Verify(ctx context.Context, o index.Object) (index.Object, error) {
	unlock, err := w.index.Lock(ctx, o.Namespace, o.Name)
	if err != nil {
		return o, err
	}
	defer unlock()

	current, found, err := w.index.Find(o.Namespace, o.Name, o.Version)
	if err != nil {
		return o, err
	}
	if !found {
		return o, fmt.Errorf("%w: %s", blob.ErrMissing, o.Name)
	}

	return w.VerifyHoldingName(ctx, current)
}

// VerifyHoldingName is like [Worker.Verify], for callers that hold the mutex of the name ([index.Index.Lock]).
func (w *Worker) VerifyHoldingName(ctx context.Context, o index.Object) (index.Object, error) {
	if !o.Unverified {
		return o, nil
	}

	verified, err := w.describe(s3.WithAccount(ctx, o.Namespace), o)
	gone := fmt.Errorf("%w: %s", blob.ErrMissing, o.Name)

	switch {
	case errors.Is(err, s3.ErrMissing):
		return o, errors.Join(gone, w.setMissing(ctx, o))
	case errors.Is(err, errNoMetadata):
		verified.Unverified = false // each read compares the content with the checksum of the index snapshot
	case err != nil:
		return o, err
	case verified.Sum != o.Sum:
		w.Tampered(snapshotKey, forged)
	}

	return verified, w.index.Put(verified)
}

// verifyDue verifies the objects that were taken from an index snapshot, spread over an eighth of
// the lock period.
func (w *Worker) verifyDue(ctx context.Context) error {
	since := w.readState().UnverifiedSince
	if since.IsZero() {
		return nil
	}

	elapsed, pending := w.client.Now().Sub(since), false
	verifications := w.newRequestGroup(ctx)

	for o, err := range w.index.All("", "") {
		if err != nil {
			return errors.Join(err, verifications.wait())
		}
		if !o.Unverified || !o.InUse() {
			continue
		}

		pending = true
		if spread(w.cfg.Period/8, fingerprintOf(o), 0) > elapsed {
			continue
		}

		started := verifications.start(func(ctx context.Context) error {
			if _, err := w.Verify(ctx, o); !errors.Is(err, blob.ErrMissing) {
				return err
			}

			return nil
		})
		if !started {
			break
		}
	}

	err := verifications.wait()
	if err != nil || pending {
		return err
	}

	return w.changeState(func(s *state) {
		if s.UnverifiedSince.Equal(since) {
			s.UnverifiedSince = time.Time{}
		}
	})
}

// downloadResult is what the download of a whole object has shown.
type downloadResult struct {
	damage string // empty if the object is intact
	etag   string
}

// download compares an object with its checksum. A mismatch is reported as damage only if a second download
// has the same bytes, because the damage may have happened on the way.
func (w *Worker) download(ctx context.Context, o index.Object, t backend.Throttle) (downloadResult, error) {
	var wrong [][32]byte

	for range maxDownloads {
		sum, head, err := w.hashObject(s3.WithAccount(ctx, o.Namespace), o, t)

		_, claimed, ok := index.ParseMetadata(head.Metadata)
		if ok && o.Unverified {
			o.Sum = claimed
		}

		switch {
		case errors.Is(err, s3.ErrMissing):
			return downloadResult{damage: missing}, nil
		case errors.Is(err, s3.ErrArchived):
			return downloadResult{damage: inArchive}, nil
		case w.IsUnreadable(ctx, o, err):
			return downloadResult{damage: index.Unreadable}, nil
		case err != nil:
			return downloadResult{}, err
		case sum == o.Sum:
			return downloadResult{etag: head.ETag}, nil
		case slices.Contains(wrong, sum):
			return downloadResult{damage: damaged, etag: head.ETag}, nil
		}

		wrong = append(wrong, sum)
	}

	return downloadResult{}, fmt.Errorf("%s: each of %d downloads had other bytes; check the network and any proxy "+
		"between this node and the bucket", o.Key(), maxDownloads)
}

func (w *Worker) hashObject(ctx context.Context, o index.Object, t backend.Throttle) ([32]byte, s3.Object, error) {
	body, head, err := w.client.Get(ctx, o.Key(), w.versionID(o), 0, s3.ToEnd)
	if err != nil {
		return [32]byte{}, head, err
	}
	defer body.Close()

	hash := sha256.New()
	_, err = io.Copy(hash, t.Reader(ctx, io.LimitReader(body, o.Size+1)))

	return [32]byte(hash.Sum(nil)), head, err
}

// record stores the result of a download in the index. The caller holds the mutex of the name.
func (w *Worker) record(ctx context.Context, o index.Object, result downloadResult) (index.Object, error) {
	before := o
	if result.etag != "" {
		o.ETag = result.etag
	}
	if !o.IsDeleted() || o.Lost == "" {
		o.Lost = result.damage
	}

	switch {
	case o.Lost == before.Lost && o.ETag == before.ETag:
		return o, nil
	case o.Lost == missing:
		return o, w.setMissing(ctx, before)
	case o.Lost != "" && o.Lost != before.Lost:
		return o, w.setLost(o, o.Lost)
	case o.Lost == "" && before.Lost != "":
		w.log.Info("a lost blob is back", "namespace", o.Namespace, "blob", o.Name)
	}

	return o, w.index.Put(o)
}

// MarkLost records that a read found the version of an object gone or damaged.
func (w *Worker) MarkLost(ctx context.Context, o index.Object, why string) error {
	return w.update(ctx, o, func(o index.Object) error {
		if why == missing {
			return w.setMissing(ctx, o)
		}

		return w.setLost(o, why)
	})
}

// setMissing records that the bucket has reported an object as missing. A deleted object, or one that needs no
// lock, is dropped from the index; any other becomes lost. Dropping it, or reporting tampering, requires that
// a listing lacks it too. The caller holds the mutex of the name.
func (w *Worker) setMissing(ctx context.Context, o index.Object) error {
	h, err := w.historyOf(ctx, o.Key())
	_, listed := h.find(o)
	gone := err == nil && !listed

	switch isExpendable := o.IsDeleted() || !index.NeedsLock(o.Name); {
	case isExpendable && gone:
		return w.index.Remove(o)
	case isExpendable:
		return nil
	case gone && len(h.versions) == 0 && o.Lost == "" && w.mayChange(): // only the owner's index is current
		w.findings.add(o.Key(), removed)
	}

	return w.setLost(o, missing)
}

// setLost records that an object can't be served. The caller holds the mutex of the name.
func (w *Worker) setLost(o index.Object, why string) error {
	w.log.Error("blob lost", "namespace", o.Namespace, "blob", o.Name, "reason", why)
	o.Lost = why
	defer w.doubts.noteLoss(o.Namespace)

	return w.index.Put(o)
}
