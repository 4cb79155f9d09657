package bucket

import (
	"context"
	"errors"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/fsm/bucket"
)

// maxSkew is the difference between the clocks at which a bucket refuses all requests.
const maxSkew = 15 * time.Minute

// savedFence is a fence in the index.
type savedFence struct {
	Epoch uint64 `json:"epoch"`
	Index uint64 `json:"index"`
}

func (f savedFence) fence() *fsm.Fence { return &fsm.Fence{Epoch: f.Epoch, Index: f.Index} }

// SetOwnership implements [backend.Bucket]. It ignores the ownership of another store.
func (s *Store) SetOwnership(o *bucket.Ownership) {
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

	mayFail := len(s.lastCheck.Load().Problems) > 0 || s.owner.Failure() != nil
	if !mayFail || *s.caughtUp.Load() == election {
		return nil
	}

	// The keys may be unable to write the fence, or a forged one may be in the way. Restores must work
	// anyway, and must see all that other owners have stored.
	if err := s.worker.Rebuild(ctx); err != nil {
		return err
	}

	return s.setCaughtUp(election)
}

// takeOver runs after the node has written its fence to the bucket.
func (s *Store) takeOver(ctx context.Context, election fsm.Fence) error {
	if err := s.worker.TakeOver(ctx); err != nil {
		return err
	}

	s.sampleUse()

	return s.setCaughtUp(election)
}

func (s *Store) setCaughtUp(election fsm.Fence) error {
	if *s.caughtUp.Swap(&election) == election {
		return nil
	}

	return s.index.SetValue(caughtUpValue, savedFence{Epoch: election.Epoch, Index: election.Index})
}

// waitReadable waits until the index has what other owners stored before this node's election.
func (s *Store) waitReadable() error {
	isCurrent := func() bool {
		election, elected := s.owner.Election()
		return !elected || election == *s.caughtUp.Load()
	}
	if isCurrent() {
		return nil
	}

	err := s.waitOwner()
	if isCurrent() {
		return nil
	}

	return err
}

// waitOwner waits a little for the right to change the bucket, because a request may arrive just
// before the election.
func (s *Store) waitOwner() error {
	ctx, cancel := context.WithTimeout(s.lifetime, s.opt.Patience/4)
	defer cancel()

	_ = s.owner.Wait(ctx) // checkOwner finds the same reason

	return s.checkOwner()
}

// checkOwner returns an error unless the node may store and delete blobs now.
func (s *Store) checkOwner() error {
	if err := s.owner.Check(); err != nil {
		if refusal := s.finalOutage(); refusal != nil {
			return refusal
		}

		return s.tryAgain("%w", err)
	}

	// Deletions and countdowns send no request that the bucket could refuse.
	if skew := s.client.Skew(); skew.Abs() > maxSkew {
		return s.refuse("its clock and that of the storage node differ by %v; set the node's clock",
			skew.Abs().Round(time.Second))
	}

	return nil
}

// finalOutage returns the error for an outage that waiting can't end, such as wrong keys.
func (s *Store) finalOutage() error {
	_, reason := s.client.Outage()
	if reason == nil || errors.Is(reason, s3.ErrUnavailable) {
		return nil
	}

	return s.explain(reason)
}
