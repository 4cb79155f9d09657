package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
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

// discard moves a blob's file to the trash, or removes it if atOnce is set. The caller holds
// the blob's commit lock.
func (s *Store) discard(ns, name string, e entry, atOnce bool) error {
	if atOnce || s.opt.KeepDeleted <= 0 {
		return ignoreMissing(os.Remove(s.path(ns, name)))
	}

	old := deletedBlob{e, s.now().UnixNano()}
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

	old := deletedBlob{e, s.now().UnixNano()}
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

// deletedUntil returns by when the hourly maintenance has removed a namespace's deleted blobs, 0 if it has none.
// The caller holds the store's lock.
func (s *Store) deletedUntil(sp *namespace) table.Time {
	if sp.deletedBytes == 0 {
		return 0
	}

	now := s.now()
	left := s.opt.KeepDeleted - s.clock.age(now, sp.lastDeleted) + backend.SampleEvery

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

			s.ensureNamespace(ns.Name()).addDeleted(name, deletedBlob{entry{h.size, h.created.UnixNano()}, at})
		}
	}

	return nil
}

// Reap removes blobs that were deleted longer than KeepDeleted ago and returns their number. It
// never removes them earlier, even on a full disk: otherwise an attacker could destroy old
// backups by filling the disk.
func (s *Store) Reap() (int, error) { return s.reap(s.opt.KeepDeleted) }

func (s *Store) reap(keep time.Duration) (n int, err error) {
	s.reapMu.Lock()
	defer s.reapMu.Unlock()

	now, due := s.now(), make(map[blobKey][]deletedBlob)
	s.mu.RLock()

	for ns, sp := range s.namespaces {
		for name, all := range sp.trash {
			for _, old := range all {
				if s.clock.age(now, old.deletedAt) >= keep {
					due[blobKey{ns, name}] = append(due[blobKey{ns, name}], old)
				}
			}
		}
	}

	s.mu.RUnlock()
	for k, all := range due {
		for _, old := range all {
			if e := ignoreMissing(os.Remove(s.trashPath(k.ns, k.name, old.deletedAt))); e != nil {
				err = errors.Join(err, fmt.Errorf("storage: %w", e))
				continue
			}

			s.removeDeleted(k, old)
			n++
		}
	}

	return n, err
}

// removeDeleted removes the record of a deleted blob.
func (s *Store) removeDeleted(k blobKey, old deletedBlob) {
	s.mu.Lock()
	defer s.mu.Unlock()

	sp := s.namespaces[k.ns]
	sp.trash[k.name] = slices.DeleteFunc(sp.trash[k.name], func(o deletedBlob) bool {
		return o.deletedAt == old.deletedAt
	})
	if len(sp.trash[k.name]) == 0 {
		delete(sp.trash, k.name)
	}

	sp.deletedBytes -= old.size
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
