package disk

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/internal/filename"
)

// checkKey refuses an upload that would give a repository another key than it has had here.
func (s *Store) checkKey(o backend.Upload) error {
	if o.Name != blob.KeyName {
		return nil
	}

	known, err := s.knownKeys(o.Namespace)
	isCopy := !o.Created.IsZero()

	switch {
	case slices.Contains(known, o.Sum):
		return nil
	case err != nil:
		return fmt.Errorf("storage: %w", err)
	case len(known) == 0 && (isCopy || !slices.Contains(s.Lost(o.Namespace), blob.KeyName)):
		return nil
	}

	return &backend.RefusedError{Cause: fmt.Errorf("repository %s has had a key file (%s) on this storage, and "+
		"another one would make its backups unreadable; repair it from a copy, or give the client a new repository",
		o.Namespace, blob.KeyName)}
}

// knownKeys returns the checksum of a namespace's key. Earlier versions recorded none, so it may have
// to come from the files in the quarantine and the trash.
func (s *Store) knownKeys(ns string) (sums [][32]byte, err error) {
	s.mu.RLock()
	sp := s.namespaces[ns]
	if sp != nil && sp.key != [32]byte{} {
		sums = append(sums, sp.key)
	}
	s.mu.RUnlock()

	if len(sums) > 0 {
		return sums, nil
	}

	for _, dir := range []string{s.quarantineDir(), s.trashDir()} {
		paths, unreadable := filename.Glob(filepath.Join(dir, ns), blob.KeyName+"~*")
		err = errors.Join(err, unreadable)

		for _, path := range paths {
			if h, err := s.headerAt(path); err == nil {
				sums = append(sums, h.sum)
			}
		}
	}

	return sums, err
}
