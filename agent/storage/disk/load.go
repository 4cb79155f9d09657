package disk

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// parallelLoads is the number of directories read in parallel at start.
const parallelLoads = 8

// load reads the headers of all blobs into memory and finds missing blobs.
func (s *Store) load() error {
	known, err := s.readLedger()
	if err != nil {
		return err
	}

	names, keys := known.names, known.keys
	for ns, sum := range keys {
		s.ensureNamespace(ns).key = sum
	}

	if err := s.loadBlobs(known); err != nil {
		return err
	}

	// A folder that can't be listed may still have files that can be opened.
	for k := range names {
		s.ensureNamespace(k.ns)
		if !s.expects(k.ns, k.name) {
			if err := s.loadFile(known, k.ns, s.path(k.ns, k.name)); err != nil {
				return err
			}
		}
	}

	if !known.intact || len(s.unreadableBlobs()) > 0 {
		if err := probeDisk(s.tmpDir()); err != nil {
			return err
		}
	}

	clear(names)
	for ns, sp := range s.namespaces {
		for name := range sp.blobs {
			if !blob.IsSessionMarker(name) {
				names[blobKey{ns, name}] = true
			}
		}

		for name, why := range sp.lost {
			names[blobKey{ns, name}] = why != reasonUnreadable
		}

		if sp.key != [32]byte{} {
			keys[ns] = sp.key
		}
	}

	s.ledger, err = newLedger(s.ledgerPath(), names, keys)
	if isFull(err) {
		s.log.Warn("the disk has no room for a new ledger; continuing the old one")
		s.ledger, err = continueLedger(s.ledgerPath(), known.intact)
	}

	return err
}

func (s *Store) ledgerPath() string { return filepath.Join(s.dir, "ledger") }

func (s *Store) loadBlobs(known ledgerContent) error {
	names, err := s.readDir(s.blobsDir())
	if err != nil {
		return err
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
		shards, err := s.readDir(filepath.Join(s.blobsDir(), name))
		if err != nil {
			return errors.Join(err, group.Wait())
		}

		for _, shard := range shards {
			group.Go(func() error { return s.loadShard(known, name, filepath.Join(s.blobsDir(), name, shard.Name())) })
		}
	}

	return group.Wait()
}

func (s *Store) loadShard(known ledgerContent, ns, dir string) error {
	files, err := s.readDir(dir)
	for _, file := range files {
		if err := s.loadFile(known, ns, filepath.Join(dir, file.Name())); err != nil {
			return err
		}
	}

	return err
}

// loadFile adds the blob at a path as stored or lost, or counts a stray file.
func (s *Store) loadFile(known ledgerContent, ns, path string) error {
	name := filepath.Base(path)
	readable, inLedger := known.names[blobKey{ns, name}]
	h, err := s.loadHeader(ns, path)
	why := reasonOf(err)
	if why == "" && err != nil {
		return fmt.Errorf("storage: %s: %w", path, err)
	}
	if why == "" && inLedger && !readable {
		why = reasonUnreadable // a good header says nothing about the rest
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	switch sp := s.namespaces[ns]; {
	case why == "":
		sp.add(name, h)
	case errors.Is(err, errMisplaced), blob.IsSessionMarker(name), known.intact && !inLedger:
		s.log.Warn("ignoring a file that is not a complete blob", "file", path, "error", err)
		sp.damagedFiles++
	case why == reasonMissing && !known.intact && len(sp.trash[name]) > 0:
		// The ledger has lost the line of the deletion.
	default:
		s.log.Error("blob lost", "namespace", ns, "blob", name, "reason", why, "error", err)
		sp.setLost(name, why)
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
	f, err := openRegular(path)
	if err != nil {
		return header{}, cmp.Or(s.checkDir(), err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return s.headerOf(f)
}

// add adds a blob. The caller holds the store's lock.
func (sp *namespace) add(name string, h header) {
	sp.remove(name)
	sp.used += h.size
	sp.blobs[name] = entry{size: h.size, created: h.created.UnixNano(), shard: shardOf(name)}
	sp.digest += sp.blobs[name].info(name).Hash()
	sp.removeDamagedFile(name)
	delete(sp.lost, name)

	if name == blob.KeyName {
		sp.key = h.sum
	}
}

// remove removes a blob. The caller holds the store's lock.
func (sp *namespace) remove(name string) {
	if e, ok := sp.blobs[name]; ok {
		sp.used -= e.size
		sp.digest -= e.info(name).Hash()
		delete(sp.blobs, name)
	}
}
