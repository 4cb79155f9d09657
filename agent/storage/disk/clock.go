package disk

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage/backend"
)

const (
	// maxClockDrift is the difference between the host's clock and the elapsed time from which the
	// clock counts as changed.
	maxClockDrift = time.Minute
	// maxTrustedDowntime is how long a store may have been closed before its time is no longer
	// trusted. An open store records the time every hour.
	maxTrustedDowntime = 2 * backend.SampleEvery
	// maxPeriods is how many periods between jumps of the clock are kept: enough for a storage that
	// is switched off every night for a year.
	maxPeriods = 366
)

// clock provides the time by which blobs age. It follows the host's clock when that is
// corrected or the host was suspended. Such a jump makes no blob older: only the periods
// between jumps count.
type clock struct {
	hostNow func() time.Time     // the host's clock
	elapsed func() time.Duration // since the start of the process, independent of changes to the clock
	path    string               // of the file with the state below
	log     hclog.Logger

	countsDowntime bool // see [Options.IsRemovable]

	mu               sync.Mutex
	began            time.Time // estimated time at which elapsed returned 0
	lastJump         int64     // time of the last jump; 0 if there was none
	latestBeforeJump int64     // latest time used before the last jump
	earlier          []period  // the periods before the last jump, oldest first
}

// period is a time without a jump, by the clock as it was then. All times are in nanoseconds
// since 1970.
type period struct{ from, to int64 }

// hostClock is the source of a store's time.
type hostClock struct {
	began   time.Time            // the host's time when elapsed was 0
	now     func() time.Time     // the wall clock, which may jump at any time
	elapsed func() time.Duration // independent of changes to the clock
}

// newHostClock returns the host's clock, or one that follows a test's replacement for it.
//
// Both clocks start from one reading. With two, a busy host would shift all times of the store by
// the pause between them.
func newHostClock(now func() time.Time) hostClock {
	if now == nil {
		now = time.Now // its values include a monotonic reading until they are rounded
	}
	start := now()

	return hostClock{
		began:   start.Round(0),
		now:     now,
		elapsed: func() time.Duration { return now().Sub(start) },
	}
}

// newClock returns the clock of the store in dir.
func newClock(dir string, host hostClock, log hclog.Logger) *clock {
	return &clock{
		hostNow: host.now,
		elapsed: host.elapsed,
		path:    filepath.Join(dir, "clock"),
		log:     log,
		began:   host.began,
	}
}

// open compares the host's clock with the last recorded time, or with that of the newest blob
// (zero if there is none), because the clock may have been changed while the store was closed.
func (c *clock) open(newest time.Time) error {
	data, err := os.ReadFile(c.path)
	if ignoreMissing(err) != nil {
		return fmt.Errorf("storage: %w", err)
	}

	last := newest
	var lastJump, latestBeforeJump, savedAt int64
	text := bytes.NewReader(data)
	if _, scanErr := fmt.Fscan(text, &lastJump, &latestBeforeJump, &savedAt); scanErr == nil {
		last = time.Unix(0, savedAt)
		c.lastJump = lastJump
		c.latestBeforeJump = latestBeforeJump
		for {
			var p period
			if _, end := fmt.Fscan(text, &p.from, &p.to); end != nil {
				break
			}
			c.earlier = append(c.earlier, p)
		}
	}

	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()

	downtime := now.Sub(last)
	wasOffForLong := downtime > maxTrustedDowntime && !c.countsDowntime
	if !last.IsZero() && (downtime < -maxClockDrift || wasOffForLong) {
		c.log.Info(
			"the storage was off for long or this host's clock was changed: blobs don't age by the difference",
			"difference", downtime)
		c.recordJump(now, last)
	}

	return nil
}

// now returns the current time.
func (c *clock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()

	now := c.began.Add(c.elapsed())
	hostNow := c.hostNow().Round(0)
	if off := hostNow.Sub(now); off.Abs() > maxClockDrift {
		c.began = c.began.Add(off)
		c.log.Warn("this host's clock was changed: blobs don't age by the difference", "difference", off)
		c.recordJump(hostNow, now)
		return hostNow
	}

	return now
}

// recordJump records a jump of the time. The caller holds the lock.
func (c *clock) recordJump(now, before time.Time) {
	c.earlier = append(c.earlier, period{c.lastJump, before.UnixNano()})
	c.earlier = c.earlier[max(0, len(c.earlier)-maxPeriods):]
	c.lastJump = now.UnixNano()
	c.latestBeforeJump = max(c.latestBeforeJump, before.UnixNano())
	if err := c.write(now); err != nil {
		c.log.Error("could not record the change of the host's clock", "error", err)
	}
}

// saveTime records the current time for the next process.
func (c *clock) saveTime() error {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.write(now)
}

func (c *clock) write(now time.Time) error {
	text := fmt.Appendf(nil, "%d %d %d\n", c.lastJump, c.latestBeforeJump, now.UnixNano())
	for _, p := range c.earlier {
		text = fmt.Appendf(text, "%d %d\n", p.from, p.to)
	}

	// the directory may have been removed, as at the end of a test
	return ignoreMissing(agent.WriteFile(c.path, text, 0o600))
}

// age returns the least time that can have passed since at.
func (c *clock) age(now time.Time, at int64) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()

	end := now.UnixNano()
	if at >= c.lastJump && (at <= end || at > c.latestBeforeJump) {
		return time.Duration(end - at)
	}

	age := end - c.lastJump
	for _, p := range slices.Backward(c.earlier) {
		if at >= p.from { // the time may be later than p.to, as a crashed process didn't record its end
			return time.Duration(age + max(0, p.to-at))
		}
		age += p.to - p.from
	}

	return time.Duration(age)
}

// openClock opens the clock once the store's blobs are loaded.
func (s *Store) openClock() error {
	var newest time.Time
	for _, sp := range s.namespaces {
		for _, e := range sp.blobs {
			if at := time.Unix(0, e.created); at.After(newest) {
				newest = at
			}
		}
	}

	if err := s.clock.open(newest); err != nil {
		return err
	}
	if err := s.clock.saveTime(); !isFull(err) { // an older record only makes blobs count as younger
		return err
	}

	return nil
}
