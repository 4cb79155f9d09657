package disk

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm/table"
)

// deletedBlob is a deleted blob that can still be read as of an earlier time.
type deletedBlob struct {
	entry
	deletedAt int64 // time of deletion in nanoseconds since 1970
	waived    bool  // it is expired, whatever its age; see [Store.Waive]
}

// existedAt reports whether the blob existed at the given time.
func (old deletedBlob) existedAt(asOf int64) bool {
	return old.created <= asOf && asOf < old.deletedAt || asOf == blob.AnyTime.UnixNano()
}

func (s *Store) trashDir() string { return filepath.Join(s.dir, "trash") }

// trashPath returns the file of a deleted blob. Blob names can't contain "~".
func (s *Store) trashPath(ns, name string, at int64) string {
	return filepath.Join(s.trashDir(), ns, name+"~"+strconv.FormatInt(at, 10))
}

// discard moves a blob's file to the trash. It removes a session marker, on which no backup depends. The caller
// holds the blob's commit lock.
func (s *Store) discard(ns, name string, e entry) error {
	if blob.IsSessionMarker(name) {
		return ignoreMissing(os.Remove(s.path(ns, name)))
	}

	old := deletedBlob{entry: e, deletedAt: s.now().UnixNano()}
	to := s.trashPath(ns, name, old.deletedAt)
	if err := s.ensureDir(filepath.Dir(to)); err != nil {
		return err
	}
	if err := os.Rename(s.path(ns, name), to); err != nil {
		return ignoreMissing(err)
	}
	if err := syncDir(filepath.Dir(to)); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.namespaces[ns].addDeleted(name, old)
	return nil
}

// keepReplaced links a blob that is about to be replaced into the trash, so that the old
// content can be read as of an earlier time and the name exists at every moment. The caller
// holds the blob's commit lock.
func (s *Store) keepReplaced(ns, name string) error {
	e, ok := s.lookup(ns, name)
	if !ok || s.opt.KeepDeleted <= 0 {
		return nil
	}

	old := deletedBlob{entry: e, deletedAt: s.now().UnixNano()}
	to := s.trashPath(ns, name, old.deletedAt)
	if err := s.ensureDir(filepath.Dir(to)); err != nil {
		return err
	}

	err := os.Link(s.path(ns, name), to)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrExist) {
		return nil // the blob is lost, or was replaced twice within a nanosecond
	}
	if err := errors.Join(err, syncDir(filepath.Dir(to))); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.namespaces[ns].addDeleted(name, old)
	return nil
}

// addDeleted records a deleted blob. The caller holds the store's lock.
func (sp *namespace) addDeleted(name string, old deletedBlob) {
	if sp.trash == nil {
		sp.trash = make(map[string][]deletedBlob)
	}
	sp.trash[name] = append(sp.trash[name], old)
	sp.deletedBytes += old.size
	sp.lastDeleted = max(sp.lastDeleted, old.deletedAt)
}

// deletedUntil returns by when the reaper has asked to remove a namespace's deleted blobs, 0 if it has none.
// The caller holds the store's lock.
func (s *Store) deletedUntil(sp *namespace) table.Time {
	if sp.deletedBytes == 0 {
		return 0
	}

	now := s.now()
	left := s.opt.KeepDeleted - s.clock.age(now, sp.lastDeleted) + backend.ScanEvery(s.opt.KeepDeleted)

	return table.At(now.Add(left).Truncate(time.Minute))
}

// loadTrash reads the deleted blobs at start.
func (s *Store) loadTrash() error {
	spaces, err := s.readDir(s.trashDir())
	if err != nil {
		return err
	}

	for _, ns := range spaces {
		files, err := s.readDir(filepath.Join(s.trashDir(), ns.Name()))
		if err != nil {
			return err
		}

		for _, file := range files {
			name, stamp, _ := strings.Cut(file.Name(), "~")
			at, err := strconv.ParseInt(stamp, 10, 64)
			if err != nil || backend.CheckNames(ns.Name(), name) != nil {
				s.log.Warn("ignoring a file in the trash that is not a deleted blob", "namespace",
					ns.Name(), "file", file.Name())
				continue
			}

			h, err := s.headerAt(s.trashPath(ns.Name(), name, at))
			if err != nil {
				s.log.Error("ignoring a damaged file in the trash", "namespace", ns.Name(), "file",
					file.Name(), "error", err)
				continue
			}

			old := deletedBlob{entry: entry{size: h.size, created: h.created.UnixNano()}, deletedAt: at}
			s.ensureNamespace(ns.Name()).addDeleted(name, old)
		}
	}

	return nil
}

// pathAsOf returns the file of a blob as it was at the given time, "" if it didn't exist.
func (s *Store) pathAsOf(ns, name string, asOf time.Time) string {
	s.mu.RLock()
	defer s.mu.RUnlock()

	sp := s.namespaces[ns]
	if sp == nil {
		return ""
	}

	e, ok := sp.blobs[name]
	if ok && (asOf.IsZero() || e.created <= asOf.UnixNano()) {
		return s.path(ns, name)
	}

	if !asOf.IsZero() {
		for _, old := range sp.trash[name] {
			if old.existedAt(asOf.UnixNano()) {
				return s.trashPath(ns, name, old.deletedAt)
			}
		}
	}

	return ""
}

// listDeleted appends the deleted blobs that existed at the given time. The caller holds the
// store's lock.
func (sp *namespace) listDeleted(all []blob.Info, prefix string, asOf int64) []blob.Info {
	for name, deleted := range sp.trash {
		e, ok := sp.blobs[name]
		listed := ok && e.created <= asOf
		if listed || !strings.HasPrefix(name, prefix) {
			continue
		}

		for _, old := range deleted {
			if old.existedAt(asOf) {
				all = append(all, old.info(name))
				break
			}
		}
	}

	return all
}
