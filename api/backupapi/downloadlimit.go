package backupapi

import (
	"net/http"
	"sync"
	"time"

	"bcm/api/rest"
	"bcm/fsm"
)

const (
	// maxDownloads limits the memory of a manager: each download holds about 5 MiB, also while its client doesn't read.
	maxDownloads = 128
	// stalledAfter is how long a client may read nothing before its download gives way to a new one. Without new
	// ones it may pause for any time, because an archive can't be resumed.
	stalledAfter = 30 * time.Second
)

// downloadSlots has the downloads that a manager serves.
type downloadSlots struct {
	mu    sync.Mutex
	taken map[*downloadSlot]bool
}

// downloadSlot is the place of one download, and the writer of its response.
type downloadSlot struct {
	http.ResponseWriter
	slots        *downloadSlots
	writingSince time.Time // zero between writes; guarded by the mutex of slots
}

func newDownloadSlots() *downloadSlots { return &downloadSlots{taken: map[*downloadSlot]bool{}} }

// take returns a slot, which the caller must release. If all are taken, it ends the download that has stalled for
// the longest time, or fails if none has stalled.
func (s *downloadSlots) take(w http.ResponseWriter) (*downloadSlot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if len(s.taken) >= maxDownloads && !s.endStalled() {
		return nil, fsm.Errorf(fsm.Exhausted,
			"this manager already serves %d downloads; try again in a moment, or use another manager", maxDownloads)
	}

	slot := &downloadSlot{ResponseWriter: w, slots: s}
	s.taken[slot] = true

	return slot, nil
}

// endStalled reports whether it has freed a slot. The caller holds the mutex, so that the write can't end meanwhile
// and leave the connection to another request.
func (s *downloadSlots) endStalled() bool {
	var longest *downloadSlot
	since := time.Now().Add(-stalledAfter)
	for slot := range s.taken {
		if !slot.writingSince.IsZero() && slot.writingSince.Before(since) {
			longest, since = slot, slot.writingSince
		}
	}
	if longest == nil {
		return false
	}

	_ = http.NewResponseController(longest.ResponseWriter).SetWriteDeadline(since) // only tests have no deadlines
	delete(s.taken, longest)

	return true
}

func (s *downloadSlot) Write(p []byte) (int, error) {
	s.setWritingSince(time.Now())
	defer s.setWritingSince(time.Time{})

	return s.ResponseWriter.Write(p)
}

func (s *downloadSlot) setWritingSince(at time.Time) {
	s.slots.mu.Lock()
	defer s.slots.mu.Unlock()

	s.writingSince = at
}

// Unwrap lets an [http.ResponseController] flush the response.
func (s *downloadSlot) Unwrap() http.ResponseWriter { return s.ResponseWriter }

func (s *downloadSlot) release() {
	s.slots.mu.Lock()
	defer s.slots.mu.Unlock()

	delete(s.slots.taken, s)
}

// limit returns a handler that serves a download in a slot.
func (s *downloadSlots) limit(send func(*rest.Call) error) func(*rest.Call) error {
	return func(c *rest.Call) error {
		slot, err := s.take(c.Writer)
		if err != nil {
			return err
		}
		defer slot.release()

		c.Writer = slot
		defer func() { c.Writer = slot.ResponseWriter }()

		return send(c)
	}
}
