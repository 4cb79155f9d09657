package s3

import (
	"net/http"
	"sync"
	"time"
)

const (
	// dateResolution is the smallest skew that can be measured: the Date header has whole seconds, and an
	// answer takes time to arrive.
	dateResolution = 2 * time.Second
	// maxSkew is the greatest difference between the clocks at which servers accept a signature.
	maxSkew = 15 * time.Minute
)

// clock follows the Date header of the bucket's answers.
type clock struct {
	mutex    sync.Mutex
	date     time.Time
	received time.Time
}

func (c *clock) observe(header http.Header) {
	date, err := http.ParseTime(header.Get("Date"))
	if err != nil {
		return
	}

	c.mutex.Lock()
	defer c.mutex.Unlock()

	c.date, c.received = date, time.Now()
}

// Skew returns how far the bucket's clock is ahead of this host's. It is 0 before the first
// answer, and if the difference is too small to measure.
func (c *Client) Skew() time.Duration {
	c.clock.mutex.Lock()
	defer c.clock.mutex.Unlock()

	if c.clock.date.IsZero() {
		return 0
	}

	// The elapsed time is monotonic, so the result is right even after this host's clock was set.
	skew := time.Until(c.clock.date.Add(time.Since(c.clock.received)))
	if skew.Abs() <= dateResolution {
		return 0
	}

	return skew
}

// Now returns the bucket's time, for the dates of object locks. It differs from this host's by at most 15
// minutes, so that one wrong Date header can't lock data for years.
func (c *Client) Now() time.Time {
	return time.Now().Add(min(max(c.Skew(), -maxSkew), maxSkew))
}
