package provider

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"time"
)

// WatermarkPrefix begins the names of the blobs with which a prune drops contents from the index. It is followed
// by the time up to which deleted contents are dropped.
const WatermarkPrefix = "xw"

// maxClockLag is how far a watermark may move the time. A later watermark is from a wrong clock.
const maxClockLag = 24 * time.Hour

// watermarkClock follows the newest watermark that a listing has shown.
//
// The newest index entry of a content wins. So a content that is stored again must get a later time than its
// deletion, or it stays deleted. kopia sees to that, unless a watermark hides the deletion from it.
type watermarkClock struct {
	mu           sync.Mutex
	host         func() time.Time // nil means [time.Now]
	mark, seenAt time.Time
}

// admit notes a listed blob, and reports whether kopia may see it. It may not see a watermark from a wrong clock.
func (c *watermarkClock) admit(name string) bool {
	digits, isWatermark := strings.CutPrefix(name, WatermarkPrefix)
	if !isWatermark {
		return true
	}

	seconds, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return true
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	limit := c.hostTime().Add(maxClockLag)
	if c.mark.After(limit) { // the node's own clock was wrong, and has been set back
		c.mark = time.Time{}
	}

	mark := time.Unix(seconds, 0)
	if mark.After(limit) {
		return false
	}
	if mark.After(c.mark) {
		c.mark, c.seenAt = mark, time.Now()
	}

	return true
}

// hostTime returns the time of the node. The caller holds the lock.
func (c *watermarkClock) hostTime() time.Time {
	if c.host == nil {
		return time.Now().Round(0)
	}

	return c.host().Round(0)
}

// Clock returns a clock for kopia that is never behind a watermark that it has seen; a nil host means [time.Now].
func (v *View) Clock(host func() time.Time) func() time.Time {
	c := &v.watermark
	c.mu.Lock()
	defer c.mu.Unlock()

	c.host = host
	return c.now
}

// ClockLead returns how far a watermark has moved [View.Clock] ahead of the node's time.
func (v *View) ClockLead() time.Duration {
	c := &v.watermark
	now := c.now()

	c.mu.Lock()
	defer c.mu.Unlock()

	return now.Sub(c.hostTime())
}

func (c *watermarkClock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()

	now := c.hostTime()
	earliest := c.mark.Add(time.Since(c.seenAt)) // it must go on, because times also order the manifests
	if !c.mark.IsZero() && earliest.After(now) {
		return earliest
	}

	return now
}

// Settle waits until the storage of the indexes knows the caller's lease, and has no upload in progress.
func (s *Namespace) Settle(ctx context.Context) error { return Classify(s.client.Settle(ctx)) }
