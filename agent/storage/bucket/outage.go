package bucket

import (
	"context"
	"errors"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

const (
	// probeEvery is how often the store probes a bucket that has failed.
	probeEvery = 2 * time.Second
	// minOutage is how long a bucket must have failed before the cluster is told, because the cluster then
	// holds back backups and restores.
	minOutage = 7 * time.Second
)

// refusal says since when and why a bucket refuses downloads, although it may serve other requests.
type refusal struct {
	since  time.Time
	reason error
}

// watchOutages probes the bucket during an outage to notice its end, and logs both start and end. The cluster
// holds back backups meanwhile, so there may be no other requests.
func (s *Store) watchOutages(ctx context.Context) {
	for down := false; backoff.Sleep(ctx, probeEvery) == nil; {
		if _, reason := s.failure(); reason != nil {
			s.probe(ctx)
		}

		switch outage := s.outage(); {
		case outage.Since != 0 && !down:
			down = true
			s.log.Error("bucket unavailable", "reason", outage.Reason)
		case outage.Since == 0 && down:
			down = false
			s.log.Info("bucket available again")
		}
	}
}

// probe downloads the store's object. The client records outages itself, but it can't tell whether a refusal
// concerns one object or all. HEAD would not do: it still works after the bucket's encryption key is revoked.
func (s *Store) probe(ctx context.Context) {
	once := s3.WithPatience(ctx, s3.Patience{RetryFor: s3.NoRetry, Stall: minOutage})
	_, _, err := s.client.ReadAll(once, storeKey, "", maxStoreSize)
	if isRefusal(err) { // somebody may have put an unreadable version on top
		if oldest, _ := s.oldestVersion(once, storeKey); oldest != "" {
			_, _, err = s.client.ReadAll(once, storeKey, oldest, maxStoreSize)
		}
	}

	switch {
	case isRefusal(err):
		s.refusal.CompareAndSwap(nil, &refusal{time.Now(), err})
	case !s3.IsOutage(err):
		s.refusal.Store(nil)
	}
}

func isRefusal(err error) bool {
	return errors.Is(err, s3.ErrDenied) || errors.Is(err, s3.ErrRefused) || errors.Is(err, s3.ErrCapped)
}

// failure returns since when and why the bucket can't be used. The reason is nil if it can.
func (s *Store) failure() (since time.Time, reason error) {
	if r := s.refusal.Load(); r != nil {
		return r.since, r.reason
	}

	return s.client.Outage()
}

func (s *Store) outage() fsm.BucketOutage {
	since, reason := s.failure()
	if reason == nil || time.Since(since) < minOutage {
		return fsm.BucketOutage{}
	}

	// The text omits the request's operation and key, because each change of the text is reported to the
	// cluster.
	text := reason.Error()
	if failure, ok := errors.AsType[*s3.Error](reason); ok {
		text = failure.Kind.Error() + ": " + failure.Detail()
	}

	return fsm.BucketOutage{Since: table.At(since), Reason: text}
}
