package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"bcm/agent"
)

// Mark is a high-water mark: a timestamp on disk that tells how recent a store's content is. Each
// mark is later than all before, and is on disk before it is reported. If a directory has an older
// mark than was reported, it was restored from an older image or is another directory.
type Mark struct {
	BeforeOpen time.Time // read when the store was opened; zero if there was none
	AtOpen     time.Time // written when the store was opened
	Latest     time.Time // written after the latest upload at the time of the call to Mark
}

// markState holds the current mark of a store.
type markState struct {
	mu            sync.Mutex
	mark          Mark
	uploadsAtMark uint64 // number of uploads at the last mark
	needsAnother  bool   // another mark is needed: the last upload may have overlapped with this one
}

func (s *Store) markPath() string { return filepath.Join(s.dir, "mark") }

// loadMark reads the directory's mark and writes the next one.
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

// nextMark writes a new mark. The caller holds s.markState.mu, except at start.
func (s *Store) nextMark() (time.Time, error) {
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

// Mark returns the store's mark. It writes a new one if there were uploads since the last, and
// once more on the next call.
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

// closeMark writes the final mark of the store.
func (s *Store) closeMark() error {
	s.markState.mu.Lock()
	defer s.markState.mu.Unlock()

	_, err := s.nextMark()
	if errors.Is(err, os.ErrNotExist) {
		return nil // the directory was removed, as at the end of a test
	}

	return err
}
