package disk

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	lru "github.com/hashicorp/golang-lru/v2"

	"bcm/agent"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/internal/remove"
)

// Options configure a [Store].
type Options struct {
	// MinAge is the age at which a blob may be deleted; 0 means 1 hour.
	MinAge time.Duration
	// KeepFree is the number of bytes of the disk that blobs may not use, so that other
	// programs on the disk keep working. 0 is allowed.
	KeepFree int64
	// Spare is the largest size of the files that keep a part of KeepFree from other programs; 0 means none.
	Spare int64
	// KeepDeleted is how long a deleted blob can still be read as of an earlier time. Until
	// then, and until the cluster permits its end, it counts as used.
	KeepDeleted time.Duration
	// IsRemovable lets blobs age while the store is closed, which it is most of the time. Otherwise deleted ones
	// would never expire.
	IsRemovable bool
	// Node is the name of the storage, which a request of package giveup must match.
	Node string
	// Clock replaces the host's clock in tests.
	Clock func() time.Time
}

// Store stores blobs in a directory. Its methods are safe for concurrent use.
type Store struct {
	dir    string
	opt    Options
	log    hclog.Logger
	lock   *agent.DirLock
	opened os.FileInfo // identifies the directory
	now    func() time.Time
	clock  *clock // provides now, and the age of blobs
	// wrapWriter wraps the file of an upload; tests use it to simulate errors.
	wrapWriter func(io.Writer) io.Writer
	// inodes returns the inode counts of a file system; tests use it to simulate a shortage.
	inodes func(dir string) (Inodes, error)

	reclaims *backend.Reclaims
	trend    *backend.SpaceTrend
	reserved backend.Reservations
	spare    spareFiles

	evictions *lru.Cache[string, time.Time] // when files last left the kernel's cache, by path

	markState   markState
	uploadCount atomic.Uint64 // blobs stored since the store was opened

	commitLocks [64]sync.Mutex // by name; held while a blob appears or disappears

	healMu sync.Mutex // held by putInPlace

	reapMu  sync.Mutex      // held while a blob leaves the trash
	permits backend.Permits // guarded by reapMu

	mu         sync.RWMutex
	namespaces map[string]*namespace
	ledger     *ledger
	waived     map[blobKey]entry // see [Store.Waive]
}

var _ backend.Store = (*Store)(nil)

// namespace is what the store holds in memory about the blobs of one repository.
type namespace struct {
	lastCheck    lastCheck // has a lock of its own
	blobs        map[string]entry
	trash        map[string][]deletedBlob // deleted blobs that are still kept, oldest first
	lost         map[string]string        // blobs that should exist but can't be served, with the reason
	used         int64                    // bytes of the blobs without headers
	digest       uint64                   // of the blobs
	deletedBytes int64                    // bytes of the deleted blobs that are still kept
	lastDeleted  int64                    // when the newest of these was deleted
	damagedFiles int                      // files that aren't complete blobs
	key          [32]byte                 // checksum of the key blob, even if it is gone; zero if unknown
}

// entry is the part of a blob's metadata that is held in memory.
type entry struct {
	size    int64
	created int64 // nanoseconds since 1970
	shard   byte  // see [shardOf]
}

func (e entry) info(name string) blob.Info {
	return blob.Info{Name: name, Size: e.size, Created: time.Unix(0, e.created)}
}

// Open opens the store in dir, creating it if needed. It reads the header of every blob and
// removes interrupted uploads. A store written by a newer version is refused and left
// unchanged. Files that aren't complete blobs are logged, counted in [Usage.Damaged] and not
// listed; they stay in place until a scrub. The error wraps [agent.ErrLocked] if another
// process uses the directory.
func Open(dir string, opt Options, log hclog.Logger) (*Store, error) {
	if opt.MinAge == 0 {
		opt.MinAge = time.Hour
	}

	s := &Store{
		dir:        dir,
		opt:        opt,
		log:        log,
		wrapWriter: func(w io.Writer) io.Writer { return w },
		inodes:     inodesOf,
		namespaces: map[string]*namespace{},
	}

	s.evictions, _ = lru.New[string, time.Time](maxEvictions) // it fails only for a size below 1
	s.clock = newClock(dir, newHostClock(opt.Clock), log)
	s.clock.countsDowntime = opt.IsRemovable
	s.now = s.clock.now
	var err error
	if s.lock, err = agent.LockDir(dir); err != nil {
		return nil, fmt.Errorf("storage: %w", err)
	}

	steps := []func() error{
		s.renewRecords, s.makeDirs, s.noteDir, s.loadSpare, s.loadTrash, s.load, s.loadReclaims,
		s.loadSamples, s.openClock, s.removeUploads, s.loadMark,
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return nil, errors.Join(err, s.lock.Unlock())
		}
	}

	s.refillSpare()
	return s, nil
}

// makeDirs creates the store's directories unless a newer version wrote the store.
func (s *Store) makeDirs() error {
	if err := checkFormat(s.dir); err != nil {
		return err
	}

	if _, err := os.ReadDir(s.tmpDir()); isDamage(err) {
		if err := s.setAside(s.tmpDir(), err); err != nil {
			return fmt.Errorf("storage: %w", err)
		}
	}

	for _, d := range []string{s.tmpDir(), s.blobsDir(), s.trashDir()} {
		if err := s.ensureDir(d); err != nil {
			return fmt.Errorf("storage: %w", err)
		}
	}

	return nil
}

// Close releases the directory. No other call may be in progress.
func (s *Store) Close() error {
	if s.checkDir() != nil {
		return errors.Join(s.ledger.close(), s.lock.Unlock())
	}

	s.ensureRoom(0) // a node that has closed because of a full disk waits for room
	return errors.Join(s.closeMark(), s.clock.saveTime(), s.ledger.close(), s.lock.Unlock())
}

func (s *Store) quarantineDir() string { return filepath.Join(s.dir, "quarantine") }
func (s *Store) tmpDir() string        { return filepath.Join(s.dir, "tmp") }
func (s *Store) blobsDir() string      { return filepath.Join(s.dir, "blobs") }

// shard returns the directory of the blob's file.
func (s *Store) shard(ns, name string) string { return s.shardDir(ns, shardOf(name)) }

func (s *Store) shardDir(ns string, shard byte) string {
	return filepath.Join(s.blobsDir(), ns, hex.EncodeToString([]byte{shard}))
}

func shardOf(name string) byte { return sha256.Sum256([]byte(name))[0] }

func (s *Store) path(ns, name string) string { return filepath.Join(s.shard(ns, name), name) }

// commitLock returns the lock to hold while a blob appears or disappears.
func (s *Store) commitLock(ns, name string) *sync.Mutex {
	sum := sha256.Sum256([]byte(ns + "/" + name))
	return &s.commitLocks[int(sum[0])%len(s.commitLocks)]
}

// temporaryNames matches all that the store creates in tmpDir. Its disk may have had such a folder before.
var temporaryNames = regexp.MustCompile(`^(put|probe)-\d+$`)

// removeUploads removes interrupted uploads, none of which was acknowledged.
func (s *Store) removeUploads() error {
	n, err := remove.Leftovers(s.tmpDir(), temporaryNames)
	if err != nil {
		s.log.Warn("ignoring an entry among the uploads that can't be removed", "error", err)
	}
	if n > 0 {
		s.log.Info("removed interrupted uploads", "files", n)
	}

	return nil
}

// lookup returns the metadata held in memory.
func (s *Store) lookup(ns, name string) (entry, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	space := s.namespaces[ns]
	if space == nil {
		return entry{}, false
	}

	e, ok := space.blobs[name]
	return e, ok
}

// Get opens a blob for reading. The blob stays readable if it is deleted meanwhile. If it
// doesn't exist, the error wraps [blob.ErrMissing]. A blob whose file turns out to be missing or
// damaged becomes lost.
func (s *Store) Get(ns, name string) (*backend.Reader, error) {
	return s.GetAsOf(ns, name, time.Time{})
}

// GetAsOf opens a blob as it was at the given time, or as it is now if asOf is zero. Blobs
// stored later are missing; blobs deleted later are available while deleted blobs are kept.
func (s *Store) GetAsOf(ns, name string, asOf time.Time) (*backend.Reader, error) {
	if err := backend.CheckNames(ns, name); err != nil {
		return nil, err
	}

	r, err := s.open(ns, name, asOf)
	if err == nil || !s.expects(ns, name) {
		return r, err
	}
	if err := s.compareFile(ns, name); err != nil {
		return nil, err
	}

	return s.open(ns, name, asOf)
}

// expects reports whether a blob is stored or lost.
func (s *Store) expects(ns, name string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()

	sp := s.namespaces[ns]
	if sp == nil {
		return false
	}

	_, listed := sp.blobs[name]
	return listed || sp.lost[name] != ""
}

// open is like GetAsOf, but takes no commit lock.
func (s *Store) open(ns, name string, asOf time.Time) (*backend.Reader, error) {
	path := s.pathAsOf(ns, name, asOf)
	if path == "" {
		return nil, fmt.Errorf("%w: %s", blob.ErrMissing, name)
	}

	f, err := openRegular(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s", blob.ErrMissing, name)
	}
	if err != nil {
		return nil, fmt.Errorf("storage: %w", err)
	}

	h, err := s.headerOf(f)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("storage: blob %s: %w", name, err), f.Close())
	}

	return &backend.Reader{
		ReadSeekCloser: s.newBlobFile(ns, name, f, h),
		Info: blob.Info{
			Name:    name,
			Size:    h.size,
			Created: h.created,
			Sum:     h.sum,
		},
	}, nil
}

func (s *Store) headerOf(f *os.File) (header, error) {
	st, err := f.Stat()
	if err != nil {
		return header{}, err
	}
	return readHeader(f, st.Size())
}

// Stat returns a blob's metadata, or an error that wraps [blob.ErrMissing].
func (s *Store) Stat(ns, name string) (blob.Info, error) {
	r, err := s.Get(ns, name)
	if err != nil {
		return blob.Info{}, err
	}
	return r.Info, r.Close()
}

// ensureNamespace returns a namespace, creating it if needed.
func (s *Store) ensureNamespace(ns string) *namespace {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ensureNamespaceLocked(ns)
}

// ensureNamespaceLocked is like ensureNamespace, for callers that hold s.mu.
func (s *Store) ensureNamespaceLocked(ns string) *namespace {
	space := s.namespaces[ns]
	if space == nil {
		space = &namespace{blobs: map[string]entry{}, lost: map[string]string{}}
		s.namespaces[ns] = space
	}

	return space
}
