package bucket

import (
	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/index"
)

// AddLost implements [backend.Backend]. Only the index gets the name: an object with the remains would be
// locked, and keep the intact blob out.
func (s *Store) AddLost(ns, name string, _ []byte) error {
	if err := backend.CheckNames(ns, name); err != nil {
		return err
	}
	if err := s.waitOwner(); err != nil {
		return err
	}

	ctx, cancel := s.callContext(ns)
	defer cancel()

	unlock, err := s.index.Lock(ctx, ns, name)
	if err != nil {
		return s.classify(err)
	}
	defer unlock()

	// A deleted object keeps its record, or it would never leave the bucket.
	known, err := s.index.Get(ns, name)
	if err != nil || len(known) > 0 {
		return err
	}

	return s.index.Put(index.Object{
		Namespace: ns,
		Name:      name,
		Created:   s.now(),
		Lost:      index.Missing,
	})
}
