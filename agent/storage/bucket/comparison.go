package bucket

import "time"

// comparisonKey identifies the calls that can share a comparison.
type comparisonKey struct {
	ns    string
	proof bool
}

// comparison is a running check of a namespace's index against the bucket.
type comparison struct {
	done chan struct{}
	err  error // set before done is closed
}

// compareInTime makes the worker confirm a namespace. Listing a large one takes longer than a call may wait,
// so it goes on in the background, and the client's next call joins it.
func (s *Store) compareInTime(ns string, proof bool) error {
	s.mu.Lock()
	key := comparisonKey{ns, proof && time.Now().After(s.provedUntil[ns])}
	c, running := s.comparisons[key]
	if !running {
		c = &comparison{done: make(chan struct{})}
		s.comparisons[key] = c
	}
	s.mu.Unlock()

	if !running {
		s.startTransfer(func() { s.compare(key, c) })
	}

	select {
	case <-c.done:
		return c.err
	case <-time.After(s.opt.Patience):
	}

	if _, reason := s.client.Outage(); reason != nil {
		return s.tooSlow()
	}

	return s.tryAgain("the objects of %s are still being listed", ns)
}

// compare runs a comparison. A slow proof counts for as long as it took, because it may end between two calls
// of its client.
func (s *Store) compare(key comparisonKey, c *comparison) {
	defer close(c.done)

	began := time.Now()
	c.err = s.worker.Confirm(s.requestContext(s.lifetime, key.ns), key.ns, key.proof)
	took := time.Since(began)

	s.mu.Lock()
	defer s.mu.Unlock()

	delete(s.comparisons, key)
	if key.proof && c.err == nil && took >= s.opt.Patience {
		s.provedUntil[key.ns] = time.Now().Add(took)
	}
}
