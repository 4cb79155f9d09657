package disk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"bcm/agent"
	"bcm/agent/storage/backend"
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
		tmp := filepath.Join(s.tmpDir(), name)
		err := agent.WriteFile(tmp, append(make([]byte, headerSize), remains...), 0o600)
		if err == nil && !s.quarantine(ns, tmp) {
			err = fmt.Errorf("storage: the remains of %s can't be kept; see the storage's log", name)
		}
		if err != nil {
			return backend.WrapDiskFull(errors.Join(err, ignoreMissing(os.Remove(tmp))))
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
