package disk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"bcm/agent"
	"bcm/agent/storage/backend"
	"bcm/internal/remove"
)

// AddLost implements [backend.Backend].
func (s *Store) AddLost(ns, name string, remains []byte) error {
	if err := cmp.Or(backend.CheckNames(ns, name), s.checkDir()); err != nil {
		return err
	}

	lock := s.commitLock(ns, name)
	lock.Lock()
	defer lock.Unlock()

	if s.expects(ns, name) {
		return nil
	}

	if len(remains) > 0 {
		if err := s.keepRemains(ns, name, remains); err != nil {
			return backend.WrapDiskFull(err)
		}
	}

	// No file shows this loss after a power cut.
	s.ledger.record('+', ns, name)
	if err := s.ledger.file.Sync(); err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.ensureNamespaceLocked(ns).lost[name] = reasonMissing
	return nil
}

// keepRemains puts the remains of a blob into the quarantine.
func (s *Store) keepRemains(ns, name string, remains []byte) error {
	dir, err := os.MkdirTemp(s.tmpDir(), "put-")
	if err != nil {
		return err
	}

	path := filepath.Join(dir, name)
	err = agent.WriteFile(path, append(make([]byte, headerSize), remains...), 0o600)
	if err == nil && !s.quarantine(ns, path) {
		err = fmt.Errorf("storage: the remains of %s can't be kept; see the storage's log", name)
	}

	return errors.Join(err, remove.Tree(dir))
}
