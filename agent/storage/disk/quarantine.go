package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"bcm/internal/filename"
)

// shardName also matches the shards that [Store.renewFolder] builds or has set aside.
var shardName = regexp.MustCompile(`^[0-9a-f]{2}(~new|~[0-9]+)?$`)

// quarantineStrays moves files and folders that aren't blobs to the quarantine.
func (sc *scrubRun) quarantineStrays() error {
	s := sc.store
	shards, err := s.readDir(filepath.Join(s.blobsDir(), sc.ns))
	if err != nil {
		return err
	}

	for _, shard := range shards {
		dir := filepath.Join(s.blobsDir(), sc.ns, shard.Name())
		if !shardName.MatchString(shard.Name()) {
			sc.quarantineIfStray(dir)
			continue
		}
		if strings.Contains(shard.Name(), "~") {
			continue
		}

		files, err := s.readDir(dir)
		if err != nil {
			return err
		}

		for _, file := range files {
			sc.quarantineIfStray(filepath.Join(dir, file.Name()))
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if sp := s.namespaces[sc.ns]; sp != nil {
		sp.damagedFiles = 0
	}

	return nil
}

// quarantineIfStray moves a file to the quarantine unless it is a known blob.
func (sc *scrubRun) quarantineIfStray(path string) {
	s, name := sc.store, filepath.Base(path)
	lock := s.commitLock(sc.ns, name)
	lock.Lock()
	defer lock.Unlock()

	if s.expects(sc.ns, name) && s.path(sc.ns, name) == path {
		return
	}
	if _, err := os.Lstat(path); errors.Is(err, os.ErrNotExist) {
		return
	}

	sc.Report.StrayFiles++
	sc.Report.AddProblem(name, "is not a blob")
	s.quarantine(sc.ns, path)
}

// quarantine moves a file to the quarantine directory, where it can be examined. It logs a failure.
func (s *Store) quarantine(ns, path string) (moved bool) {
	dir := filepath.Join(s.quarantineDir(), ns)
	to := filepath.Join(dir, filepath.Base(path)+"~"+strconv.FormatInt(s.now().UnixNano(), 10))
	err := errors.Join(s.ensureDir(dir), os.Rename(path, to), syncDir(dir), syncDir(filepath.Dir(path)))
	if err != nil {
		s.log.Error("could not move a file to the quarantine", "file", path, "error", err)
	}

	return err == nil
}

// dropHealed removes the files in the quarantine whose blobs it finds intact.
func (s *Store) dropHealed() error {
	return filepath.WalkDir(s.quarantineDir(), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return ignoreMissing(err)
		}

		ns, name := filepath.Base(filepath.Dir(path)), entry.Name()[:max(0, strings.LastIndex(entry.Name(), "~"))]
		if _, stored := s.lookup(ns, name); !stored {
			return nil
		}
		if _, isIntact := s.readIntact(s.path(ns, name)); !isIntact {
			return nil
		}

		return os.Remove(path)
	})
}

// remainsOf returns the files in the quarantine of a blob that is lost.
func (s *Store) remainsOf(ns, name string) []string {
	_, stored := s.lookup(ns, name)
	if stored || !s.expects(ns, name) {
		return nil
	}

	paths, _ := filename.Glob(filepath.Join(s.quarantineDir(), ns), name+"~*") // unreadable ones stay
	return paths
}
