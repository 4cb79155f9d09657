package bucket

import (
	"context"
	"errors"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// The cluster elects the owner of a bucket, and a fence identifies that election. Before a new owner
// serves blobs, it brings its index up to date with what earlier owners have stored. Store.indexSynced is
// the election for which it has done that.

// maxSkew is the difference between the clocks at which a bucket refuses all requests.
const maxSkew = 15 * time.Minute

var errReadOnly = errors.New("storage.bucket.read_only is set, so the storage only serves restores; " +
	"remove the setting unless this is a test of the recovery")

// savedFence is the form in which the index stores a fence.
type savedFence struct {
	Epoch uint64 `json:"epoch"`
	Index uint64 `json:"index"`
}

func (f savedFence) fence() *fsm.Fence { return &fsm.Fence{Epoch: f.Epoch, Index: f.Index} }

// SetOwnership implements [backend.Bucket]. It ignores the ownership of another store.
func (s *Store) SetOwnership(o *fsm.BucketOwnership) {
	if o == nil || o.StoreID != s.identity.ID {
		s.owner.Set(nil)
		return
	}

	s.owner.Set(new(o.Fence))
}

// beforeClaim runs before the node writes its fence to the bucket.
func (s *Store) beforeClaim(ctx context.Context, election fsm.Fence) error {
	if err := s.verifyStore(s.requestContext(ctx, "")); err != nil {
		return err
	}

	// The claim can fail: the access keys may not allow writing, or the bucket may have a forged fence. So the
	// index is updated first. Restores then work anyway, and see all that other owners have stored.
	claimMayFail := s.opt.S3.ReadOnly || len(s.lastCheck.Load().Problems) > 0 || s.owner.Failure() != nil
	if claimMayFail && *s.indexSynced.Load() != election {
		if err := s.worker.Rebuild(ctx); err != nil {
			return err
		}
		if err := s.markIndexSynced(election); err != nil {
			return err
		}
	}

	if s.opt.S3.ReadOnly {
		return errReadOnly
	}

	return nil
}

// takeOver runs after the node has written its fence to the bucket.
func (s *Store) takeOver(ctx context.Context, election fsm.Fence) error {
	if err := s.worker.TakeOver(ctx); err != nil {
		return err
	}

	s.sampleUse()

	return s.markIndexSynced(election)
}

func (s *Store) markIndexSynced(election fsm.Fence) error {
	if *s.indexSynced.Swap(&election) == election {
		return nil
	}

	return s.index.SetValue(indexSyncedValue, savedFence{Epoch: election.Epoch, Index: election.Index})
}

// waitReadable waits until the index has what other owners stored before this node's election.
func (s *Store) waitReadable() error {
	isCurrent := func() bool {
		election, elected := s.owner.Election()
		return !elected || election == *s.indexSynced.Load()
	}
	if isCurrent() {
		return nil
	}

	s.wait(isCurrent)
	if isCurrent() {
		return nil
	}

	if s.opt.S3.ReadOnly {
		return s.tryAgain("%w", s.owner.Check())
	}

	return s.checkOwner()
}

// waitOwner waits a little for the right to change the bucket, because a request may arrive just
// before the election.
func (s *Store) waitOwner() error {
	s.wait(func() bool { return s.opt.S3.ReadOnly })

	return s.checkOwner()
}

// wait waits until the node owns the bucket, done returns true, or a quarter of the patience has passed.
func (s *Store) wait(done func() bool) {
	ctx, cancel := context.WithTimeout(s.lifetime, s.opt.Patience/4)
	defer cancel()

	s.owner.Wait(ctx, done)
}

// checkOwner returns an error unless the node may store and delete blobs now.
func (s *Store) checkOwner() error {
	if s.opt.S3.ReadOnly {
		return s.refuse("%w", errReadOnly)
	}
	if err := s.owner.Check(); err != nil {
		if refusal := s.permanentOutage(); refusal != nil {
			return refusal
		}

		return s.tryAgain("%w", err)
	}

	// The bucket rejects requests from a wrong clock. But a deletion only changes the index and sends no
	// request, so the clock is checked here.
	if skew := s.client.Skew(); skew.Abs() > maxSkew {
		return s.refuse("its clock and that of the storage node differ by %v; set the node's clock",
			skew.Abs().Round(time.Second))
	}

	return nil
}

// permanentOutage returns the error for an outage that waiting can't end, such as wrong keys.
func (s *Store) permanentOutage() error {
	_, reason := s.client.Outage()
	if reason == nil || errors.Is(reason, s3.ErrUnavailable) {
		return nil
	}

	return s.classify(reason)
}
