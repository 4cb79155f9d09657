package disk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// parallelLoads is the number of directories read in parallel at start.
const parallelLoads = 8

// load reads the headers of all blobs into memory and finds missing blobs.
func (s *Store) load() error {
	names, keys, err := readLedger(s.ledgerPath())
	if err != nil {
		return err
	}

	for ns, sum := range keys {
		s.ensureNamespace(ns).key = sum
	}

	if err := s.loadBlobs(); err != nil {
		return err
	}

	for k := range names {
		sp := s.ensureNamespace(k.ns)
		_, exists := sp.blobs[k.name]
		if !exists && sp.lost[k.name] == "" {
			s.log.Error("blob missing", "namespace", k.ns, "blob", k.name)
			sp.lost[k.name] = reasonMissing
		}
	}

	clear(names)
	for ns, sp := range s.namespaces {
		for name := range sp.blobs {
			if !blob.IsSessionMarker(name) {
				names[blobKey{ns, name}] = true
			}
		}

		for name := range sp.lost {
			names[blobKey{ns, name}] = true
		}

		if sp.key != [32]byte{} {
			keys[ns] = sp.key
		}
	}

	s.ledger, err = newLedger(s.ledgerPath(), names, keys)
	return err
}

func (s *Store) ledgerPath() string { return filepath.Join(s.dir, "ledger") }

func (s *Store) loadBlobs() error {
	names, err := os.ReadDir(s.blobsDir())
	if err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	var group errgroup.Group
	group.SetLimit(parallelLoads)

	for _, ns := range names {
		if blob.CheckNamespace(ns.Name()) != nil || !ns.IsDir() {
			s.log.Warn("ignoring a file that is not a namespace", "name", ns.Name())
			continue
		}
		s.ensureNamespace(ns.Name())
	}

	for name := range s.namespaces {
		shards, err := os.ReadDir(filepath.Join(s.blobsDir(), name))
		if ignoreMissing(err) != nil {
			return fmt.Errorf("storage: %w", err)
		}

		for _, shard := range shards {
			group.Go(func() error { return s.loadShard(name, filepath.Join(s.blobsDir(), name, shard.Name())) })
		}
	}

	return group.Wait()
}

func (s *Store) loadShard(ns, dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	for _, file := range files {
		path := filepath.Join(dir, file.Name())
		h, err := s.loadHeader(ns, path)
		if errors.Is(err, backend.ErrCorrupt) {
			s.log.Error("ignoring a file that is not a complete blob", "file", path, "error", err)
		} else if err != nil {
			return fmt.Errorf("storage: %s: %w", path, err)
		}

		s.mu.Lock()
		if err != nil {
			s.namespaces[ns].damagedFiles++
			if !errors.Is(err, errMisplaced) && !blob.IsSessionMarker(file.Name()) {
				s.namespaces[ns].lost[file.Name()] = reasonDamagedInPlace
			}
		} else {
			s.namespaces[ns].add(file.Name(), h)
		}

		s.mu.Unlock()
	}

	return nil
}

// reasonDamagedInPlace is the reason of a lost blob whose damaged file is still at its path.
const reasonDamagedInPlace = "damaged"

// removeDamagedFile updates the count of damaged files when one leaves its path. The caller holds
// the store's lock.
func (sp *namespace) removeDamagedFile(name string) {
	if sp.lost[name] == reasonDamagedInPlace {
		sp.damagedFiles = max(0, sp.damagedFiles-1)
	}
}

// errMisplaced means that a file is not at the path that its name requires.
var errMisplaced = fmt.Errorf("%w: no blob of this name belongs here", backend.ErrCorrupt)

// loadHeader reads the header of a file and refuses one at the wrong path.
func (s *Store) loadHeader(ns, path string) (h header, err error) {
	name := filepath.Base(path)
	if blob.CheckName(name) != nil || s.path(ns, name) != path {
		return header{}, errMisplaced
	}
	return s.headerAt(path)
}

// headerAt reads the header of a file.
func (s *Store) headerAt(path string) (h header, err error) {
	f, err := os.Open(path)
	if err != nil {
		return header{}, cmp.Or(s.checkDir(), err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return s.headerOf(f)
}

// add adds a blob. The caller holds the store's lock.
func (sp *namespace) add(name string, h header) {
	sp.used += h.size - sp.blobs[name].size
	sp.blobs[name] = entry{size: h.size, created: h.created.UnixNano()}
	sp.removeDamagedFile(name)
	delete(sp.lost, name)

	if name == blob.KeyName {
		sp.key = h.sum
	}
}

// remove removes a blob. The caller holds the store's lock.
func (sp *namespace) remove(name string) {
	sp.used -= sp.blobs[name].size
	delete(sp.blobs, name)
}
