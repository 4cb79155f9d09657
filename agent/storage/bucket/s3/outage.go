package s3

import (
	"errors"
	"sync"
	"time"
)

// outage remembers since when all attempts have failed.
type outage struct {
	mutex  sync.Mutex
	since  time.Time
	reason error
}

// observe takes the result of an attempt. An error about a single object shows that the bucket
// works.
func (o *outage) observe(err error) {
	o.mutex.Lock()
	defer o.mutex.Unlock()

	if !IsOutage(err) {
		o.since, o.reason = time.Time{}, nil
		return
	}

	if o.reason == nil {
		o.since = time.Now()
	}

	o.reason = err
}

// Outage returns since when every attempt has failed, and the last error. The error is nil if the
// last attempt reached the bucket.
func (c *Client) Outage() (since time.Time, reason error) {
	c.outage.mutex.Lock()
	defer c.outage.mutex.Unlock()

	return c.outage.since, c.outage.reason
}

// IsOutage reports whether an error concerns every request to the bucket, not a single object or
// right.
func IsOutage(err error) bool {
	for _, kind := range []error{ErrUnavailable, ErrKeys, ErrNoBucket, ErrRegion, ErrClock, ErrEndpoint} {
		if errors.Is(err, kind) {
			return true
		}
	}

	return false
}
