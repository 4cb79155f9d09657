package disk

import (
	"context"
	"errors"
	"fmt"
	"os"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// forgetLost gives up a lost blob: the store no longer expects it. A damaged file in its place goes
// to the quarantine. If the blob isn't lost, the error wraps [blob.ErrMissing]. The caller
// holds the blob's commit lock.
func (s *Store) forgetLost(ns, name string) error {
	s.mu.RLock()
	sp := s.namespaces[ns]
	lost := sp != nil && sp.lost[name] != ""
	s.mu.RUnlock()

	if !lost {
		return fmt.Errorf("%w: %s", blob.ErrMissing, name)
	}

	if _, err := os.Lstat(s.path(ns, name)); err == nil {
		if !s.quarantine(ns, s.path(ns, name)) {
			return fmt.Errorf("storage: blob %s can't be moved to the quarantine; see the storage's log", name)
		}
	} else if ignoreMissing(err) != nil && !isDamage(err) {
		return fmt.Errorf("storage: %w", err)
	}

	s.ledger.record('-', ns, name)
	s.mu.Lock()
	defer s.mu.Unlock()

	sp.removeDamagedFile(name)
	delete(sp.lost, name)
	s.log.Warn("gave up a lost blob", "namespace", ns, "blob", name)

	return nil
}

// maxUnreadable is the number of unreadable blobs that one call of [Store.GiveUp] gives up.
const maxUnreadable = 16

// GiveUp implements [backend.Backend]. It first checks whether the files of the blobs were
// restored. After too many read errors it stops: the disk may be failing while the
// files are intact.
func (s *Store) GiveUp(ctx context.Context, ns string, names []string, t backend.Throttle) (n int64, err error) {
	sc := &scrubRun{store: s, ns: ns, throttle: t}
	for _, name := range names {
		if err := sc.check(ctx, name); err != nil {
			return n, err
		}
		if sc.unreadable > maxUnreadable {
			return n, errors.New("storage: too many files are unreadable, the disk may be failing")
		}

		gone, err := s.giveUp(ns, name)
		if err != nil {
			return n, fmt.Errorf("give up blob %s: %w", name, err)
		}
		if gone {
			n++
		}
	}

	return n, nil
}

// giveUp accepts the loss of a blob. It returns false if the blob is stored again.
func (s *Store) giveUp(ns, name string) (bool, error) {
	lock := s.commitLock(ns, name)
	lock.Lock()
	defer lock.Unlock()

	if _, back := s.lookup(ns, name); back {
		return false, nil
	}

	return true, s.forgetLost(ns, name)
}
