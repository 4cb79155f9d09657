package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"bcm/agent"
)

// Mark has the timestamps with which the cluster detects that a store has lost recent uploads. The
// store keeps one timestamp, its high-water mark, in a file. The timestamp only increases, and is
// written before the cluster is told. If the file has an older timestamp than the cluster knows,
// the directory was restored from an older image or replaced.
type Mark struct {
	BeforeOpen time.Time // found in the file when the store was opened; zero without a file
	AtOpen     time.Time // written to the file when the store was opened
	Latest     time.Time // now in the file; written after the uploads that [Store.Mark] has counted
}

// markState holds a store's timestamps and decides when the next one is due.
type markState struct {
	mu            sync.Mutex
	mark          Mark
	uploadsAtMark uint64 // number of uploads when the file was last written
	needsAnother  bool   // an upload may have overlapped with that write, so another one is due
}

func (s *Store) markPath() string { return filepath.Join(s.dir, "mark") }

// loadMark reads the timestamp in the mark file and replaces it with a later one.
func (s *Store) loadMark() error {
	data, err := os.ReadFile(s.markPath())
	if ignoreMissing(err) != nil {
		return fmt.Errorf("storage: %w", err)
	}

	found, parseErr := strconv.ParseInt(strings.TrimSpace(string(data)), 10, 64)
	if err == nil && (parseErr != nil || found <= 0) {
		s.log.Warn("the storage's mark file is unreadable and was replaced", "file", s.markPath())
		found = s.now().UnixNano()
	}

	if found > 0 {
		s.markState.mark.BeforeOpen = time.Unix(0, found)
		s.markState.mark.Latest = s.markState.mark.BeforeOpen
	}

	s.markState.mark.AtOpen, err = s.nextMark()
	return err
}

// nextMark writes a later timestamp to the mark file and returns it. The caller holds
// s.markState.mu, except at start.
func (s *Store) nextMark() (time.Time, error) {
	if err := s.checkDir(); err != nil {
		return time.Time{}, err
	}

	next := s.now()
	if last := s.markState.mark.Latest; !next.After(last) {
		next = last.Add(1)
	}
	if err := agent.WriteFile(s.markPath(), fmt.Appendf(nil, "%d\n", next.UnixNano()), 0o600); err != nil {
		return time.Time{}, fmt.Errorf("storage: %w", err)
	}

	s.markState.mark.Latest = next
	return next, nil
}

// Mark returns the store's timestamps. If blobs were uploaded since the previous call, it first
// writes a later timestamp. The following call writes another, to cover overlapping uploads.
func (s *Store) Mark() (Mark, error) {
	s.markState.mu.Lock()
	defer s.markState.mu.Unlock()

	var err error
	uploads := s.uploadCount.Load()
	if uploads != s.markState.uploadsAtMark || s.markState.needsAnother {
		if _, err = s.nextMark(); err == nil {
			s.markState.uploadsAtMark, s.markState.needsAnother = uploads, uploads != s.markState.uploadsAtMark
		}
	}

	return s.markState.mark, err
}

// closeMark writes a last timestamp to the mark file when the store is closed.
func (s *Store) closeMark() error {
	s.markState.mu.Lock()
	defer s.markState.mu.Unlock()

	_, err := s.nextMark()
	return err
}
