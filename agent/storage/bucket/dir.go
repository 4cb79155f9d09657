package bucket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/index"
	"bcm/fsm"
	"bcm/internal/remove"
)

// temporaryNames matches the files that any version creates in tmpDir.
var temporaryNames = regexp.MustCompile(`^(get|put|index-snapshot|index-copy)-\d+$`)

func (s *Store) tmpDir() string    { return filepath.Join(s.dir, "tmp") }
func (s *Store) indexPath() string { return filepath.Join(s.dir, "index.db") }

// openDir opens everything that the store keeps in its directory.
func (s *Store) openDir(context.Context) (err error) {
	if err := backend.CheckDirForBucket(s.dir, s.opt.Node); err != nil {
		return err
	}
	if err := s.openIndex(); err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	_, err = remove.Leftovers(s.tmpDir(), temporaryNames)
	if err := errors.Join(err, os.MkdirAll(s.tmpDir(), 0o700)); err != nil {
		return fmt.Errorf("storage: %w", err)
	}
	if s.cache, err = openBlobCache(filepath.Join(s.dir, "cache"), s.opt.CacheSize); err != nil {
		return fmt.Errorf("storage: %w", err)
	}
	if s.trend, err = backend.OpenSpaceTrend(filepath.Join(s.dir, "growth"), s.now()); err != nil {
		return err
	}

	s.reclaims, err = backend.OpenReclaims(backend.ReclaimsConfig{
		Dir:         s.dir,
		KeepDeleted: s.opt.KeepDeleted,
		MinAge:      s.opt.MinAge,
		Now:         s.now,
		Age:         func(now time.Time, at int64) time.Duration { return now.Sub(time.Unix(0, at)) },
		Log:         s.log,
	})

	return err
}

// openIndex opens the index. It sets a damaged index aside and starts an empty one, which is then rebuilt from
// the bucket.
func (s *Store) openIndex() error {
	err := s.loadIndex()
	if !errors.Is(err, index.ErrDamaged) {
		return err
	}

	s.log.Error("the index is damaged and will be rebuilt from the bucket", "error", err)
	if err := s.setIndexAside(); err != nil {
		return err
	}

	return s.loadIndex()
}

func (s *Store) loadIndex() (err error) {
	if s.index, err = index.Open(s.indexPath()); err != nil {
		return err
	}

	if err = s.loadState(); err != nil {
		err = errors.Join(err, s.index.Close())
		s.index, s.identity = nil, identity{}
	}

	return err
}

func (s *Store) setIndexAside() error { return os.Rename(s.indexPath(), s.indexPath()+".damaged") }

// Names of the values that the store keeps in the index.
const (
	identityValue    = "store"
	checkValue       = "check"
	locksValue       = "locks"
	useValue         = "use"
	indexSyncedValue = "caught-up"
)

// loadState reads the values that an earlier process has left in the index.
func (s *Store) loadState() error {
	var (
		checked  checkResult
		election savedFence
	)

	_, errIdentity := s.index.Value(identityValue, &s.identity)
	_, errCheck := s.index.Value(checkValue, &checked)
	_, errUse := s.index.Value(useValue, &s.meter)
	_, errElection := s.index.Value(indexSyncedValue, &election)

	s.lastCheck.Store(&checked)
	s.client.SetCapabilities(checked.Capabilities)
	if s.opt.S3.ReadOnly { // another node owns the bucket and may have changed it since
		election = savedFence{}
	}

	s.indexSynced.Store(election.fence())

	return errors.Join(errIdentity, errCheck, errUse, errElection)
}

// warnOfWeakerLocks logs a warning if the configured object locks are weaker than at the last start. The
// cluster raises the alert, because it also remembers the settings of a node that was replaced.
func (s *Store) warnOfWeakerLocks(context.Context) error {
	var before fsm.BucketLocks
	if _, err := s.index.Value(locksValue, &before); err != nil {
		return err
	}

	now := s.worker.Locks()
	if now.IsWeakerThan(before) {
		s.log.Warn("the locks of the bucket were weakened", "before", before.Settings(), "now", now.Settings())
	}

	return s.index.SetValue(locksValue, fsm.BucketLocks{Mode: now.Mode, Period: now.Period})
}

// markDir marks the directory as that of a bucket, so that no version of bcm opens it as a disk storage.
func (s *Store) markDir() error {
	return agent.WriteFile(filepath.Join(s.dir, "format"), []byte(backend.BucketFormat+"\n"), 0o600)
}

// freeOnDisk returns how many bytes can be written to the directory while [Options.KeepFree] bytes stay free.
func (s *Store) freeOnDisk() (int64, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(s.dir, &st); err != nil {
		return 0, fmt.Errorf("storage: %w", err)
	}

	return int64(st.Bavail)*st.Bsize - s.opt.KeepFree, nil
}

// removeTemporary closes and removes a temporary file, unless it has moved to the cache.
func (s *Store) removeTemporary(f *os.File) {
	_ = f.Close() // its content was verified, or isn't needed

	err := os.Remove(f.Name())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("could not remove a temporary file", "error", err)
	}
}
