package disk

import (
	"context"
	"errors"
	"math"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/giveup"
)

// serveWaivers answers the requests of package giveup until ctx ends.
func (s *Store) serveWaivers(ctx context.Context) {
	mailbox := giveup.Mailbox{Dir: s.dir, Storage: s.opt.Node}
	if err := mailbox.Clear(); err != nil {
		s.log.Warn("can't take requests to give up deleted data", "error", err)
		return
	}

	for backoff.Sleep(ctx, time.Second) == nil {
		if err := mailbox.Serve(s.waiveProtection); ignoreMissing(err) != nil {
			s.log.Error("could not give up deleted data", "error", err)
		}
	}
}

// waiveProtection removes the deleted blobs, and ends the minimum age of the present blobs and the countdowns of
// the released namespaces. Later deletions, blobs and releases are protected as before.
func (s *Store) waiveProtection() error {
	now, waived := s.now(), make(map[blobKey]entry)

	s.mu.Lock()
	for ns, sp := range s.namespaces {
		for name, e := range sp.blobs {
			if s.clock.age(now, e.created) < s.opt.MinAge {
				waived[blobKey{ns, name}] = e
			}
		}
	}

	s.waived = waived
	s.mu.Unlock()

	s.releases.EndCountdowns()
	n, err := s.reap(math.MinInt64)
	s.log.Warn("deleted data given up by a user of this host", "blobs", n)

	return errors.Join(err, s.dropHealed())
}

// isWaived reports whether a blob may be deleted before its minimum age.
func (s *Store) isWaived(ns, name string, e entry) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()

	waived, ok := s.waived[blobKey{ns, name}]
	return ok && waived == e
}
