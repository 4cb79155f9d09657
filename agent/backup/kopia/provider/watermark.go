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
type watermarkClock struct {
	mu           sync.Mutex
	mark, seenAt time.Time
}

func (c *watermarkClock) note(name string) {
	digits, ok := strings.CutPrefix(name, WatermarkPrefix)
	if !ok {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	seconds, err := strconv.ParseInt(digits, 10, 64)
	if err == nil && seconds > c.mark.Unix() {
		c.mark, c.seenAt = time.Unix(seconds, 0), time.Now()
	}
}

// Clock returns a clock for kopia that is never behind the watermark; a nil host means [time.Now]. The newest
// index entry of a content wins. So if a node with a slow clock stored a dropped content again, it would stay dropped.
func (v *View) Clock(host func() time.Time) func() time.Time {
	if host == nil {
		host = time.Now
	}

	return func() time.Time {
		c, now := &v.watermark, host().Round(0)
		c.mu.Lock()
		defer c.mu.Unlock()

		earliest := c.mark.Add(time.Since(c.seenAt)) // it must go on, because times also order the manifests
		if earliest.After(now) && earliest.Sub(now) < maxClockLag {
			return earliest
		}

		return now
	}
}

// Settle waits until the storage of the indexes knows the caller's lease, and has no upload in progress.
func (s *Namespace) Settle(ctx context.Context) error { return Classify(s.client.Settle(ctx)) }
