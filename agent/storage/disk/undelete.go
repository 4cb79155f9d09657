package disk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// Undelete implements [backend.Undeleter]. It moves the blob's file out of the trash.
func (s *Store) Undelete(ns string, wanted blob.Info) (bool, error) {
	if err := backend.CheckNames(ns, wanted.Name); err != nil {
		return false, err
	}

	s.reapMu.Lock()
	defer s.reapMu.Unlock()

	old, found := s.findDeleted(ns, wanted)
	if !found {
		return false, nil
	}

	path := s.trashPath(ns, wanted.Name, old.deletedAt)
	h, isIntact := s.readIntact(path)
	if !isIntact {
		return false, nil
	}

	s.ensureRoom(0) // for its folder

	_, err := s.publish(backend.Upload{
		Namespace: ns,
		Name:      wanted.Name,
		Sum:       h.sum,
		Created:   h.created,
	}, h, path)
	if _, stays := os.Lstat(path); errors.Is(stays, os.ErrNotExist) {
		s.removeDeleted(blobKey{ns, wanted.Name}, old)
	}
	if err != nil && !errors.Is(err, blob.ErrExists) {
		return false, fmt.Errorf("undelete %s: %w", wanted.Name, backend.WrapDiskFull(err))
	}

	return true, nil
}

func (s *Store) findDeleted(ns string, wanted blob.Info) (deletedBlob, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	sp := s.namespaces[ns]
	if sp == nil {
		return deletedBlob{}, false
	}

	versions := sp.trash[wanted.Name]
	i := slices.IndexFunc(versions, func(old deletedBlob) bool {
		return old.size == wanted.Size && old.created == wanted.Created.UnixNano()
	})
	if i < 0 {
		return deletedBlob{}, false
	}

	return versions[i], true
}

// readIntact reads a blob's file, and reports whether it matches its checksum.
func (s *Store) readIntact(path string) (header, bool) {
	f, err := openRegular(path)
	if err != nil {
		return header{}, false
	}
	defer f.Close()

	h, err := s.headerOnDisk(f)

	return h, err == nil && backend.CopyChecked(io.Discard, f, h.size, h.sum) == nil
}
