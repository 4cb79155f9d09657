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
//
// The timestamp stays as it was found until the cluster has accepted a report of it. Otherwise a start
// that reaches no manager, or is refused beside a clone, would make an old directory look new.
type Mark struct {
	BeforeOpen time.Time // found in the file when the store was opened; zero without a file
	AtOpen     time.Time // tells this start from others
	Latest     time.Time // now in the file; written after the uploads that [Store.Mark] has counted
}

// maxMarkLead is how far the mark may be ahead of the last accepted report. A machine that was suspended or
// cut off must not overtake the clone that has replaced it.
const maxMarkLead = 15 * time.Second

// markState holds a store's timestamps and decides when the next one is due.
type markState struct {
	mu            sync.Mutex
	mark          Mark
	acceptedAt    time.Time // when the cluster last accepted a report; zero before the first
	uploadsAtMark uint64    // number of uploads when the file was last written
	needsAnother  bool      // a write is due even without a further upload
}

func (s *Store) markPath() string { return filepath.Join(s.dir, "mark") }

// loadMark reads the timestamp in the mark file.
func (s *Store) loadMark() error {
	data, err := os.ReadFile(s.markPath())
	if ignoreMissing(err) != nil {
		return fmt.Errorf("storage: %w", err)
	}

	found, parseErr := strconv.ParseInt(strings.TrimSpace(string(data)), 10, 64)
	if err == nil && (parseErr != nil || found <= 0) {
		s.log.Warn("the storage's mark file is unreadable and will be replaced", "file", s.markPath())
		found = s.now().UnixNano()
	}

	if found > 0 {
		s.markState.mark.BeforeOpen = time.Unix(0, found)
		s.markState.mark.Latest = s.markState.mark.BeforeOpen
	}

	s.markState.mark.AtOpen, s.markState.needsAnother = s.now(), true
	return nil
}

// raiseMark writes a timestamp to the mark file, or a later one if the mark wouldn't increase. The caller
// holds s.markState.mu.
func (s *Store) raiseMark(next time.Time) error {
	if err := s.checkDir(); err != nil {
		return err
	}

	if last := s.markState.mark.Latest; !next.After(last) {
		next = last.Add(1)
	}
	if err := agent.WriteFile(s.markPath(), fmt.Appendf(nil, "%d\n", next.UnixNano()), 0o600); err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	s.markState.mark.Latest = next
	return nil
}

// MarkAccepted tells the store that the cluster has applied a report of its capacity.
func (s *Store) MarkAccepted() {
	s.markState.mu.Lock()
	defer s.markState.mu.Unlock()

	s.markState.acceptedAt = s.now()
}

// Mark returns the store's timestamps. It first writes a later one after the first accepted report, and
// from then on if blobs were uploaded since the previous call. The following call writes another, to cover
// overlapping uploads.
func (s *Store) Mark() (Mark, error) {
	m := &s.markState
	m.mu.Lock()
	defer m.mu.Unlock()

	var err error
	uploads := s.uploadCount.Load()
	if !m.acceptedAt.IsZero() && (uploads != m.uploadsAtMark || m.needsAnother) {
		lead := min(s.now().Sub(m.acceptedAt), maxMarkLead)
		if err = s.raiseMark(m.acceptedAt.Add(lead)); err == nil {
			m.uploadsAtMark, m.needsAnother = uploads, uploads != m.uploadsAtMark
		}
	}

	return m.mark, err
}

// closeMark records until when the directory is known to be up to date. That is not the present time,
// because a clone may have taken over since the last accepted report.
func (s *Store) closeMark() error {
	mark, err := s.Mark()

	s.markState.mu.Lock()
	defer s.markState.mu.Unlock()

	if !s.markState.acceptedAt.After(mark.Latest) {
		return err
	}

	return s.raiseMark(s.markState.acceptedAt)
}
