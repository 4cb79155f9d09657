package disk

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

// host is a machine whose clock may be wrong.
type host struct {
	truth time.Time
	off   time.Duration // how far its clock is ahead
	up    time.Time     // when the process started
	clock *clock
	dir   string
	t     *testing.T
}

func (h *host) start() {
	h.t.Helper()
	h.up = h.truth
	source := hostClock{
		began:   h.truth.Add(h.off),
		now:     func() time.Time { return h.truth.Add(h.off) },
		elapsed: func() time.Duration { return h.truth.Sub(h.up) },
	}

	h.clock = newClock(h.dir, source, hclog.NewNullLogger())
	if err := h.clock.open(time.Time{}); err != nil {
		h.t.Fatal(err)
	}
}

// However the host's clock changes, before a start or later, no blob can be deleted before it
// has reached the minimum age, and every blob can soon after the clock is right again.
func TestClockChanges(t *testing.T) {
	const least = time.Hour
	for seed := range uint64(15) {
		random := rand.New(rand.NewPCG(seed, 1))
		h := &host{truth: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC), dir: t.TempDir(), t: t}
		type stored struct {
			stamp int64
			at    time.Time
		}

		var all []stored
		var did []string
		tell := func(what string, d time.Duration) { did = append(did, fmt.Sprint(what, " ", d.Round(time.Minute))) }
		check := func() {
			t.Helper()
			for _, b := range all {
				truly := h.truth.Sub(b.at)
				if h.clock.age(h.clock.now(), b.stamp) >= least && truly < least {
					t.Fatalf("seed %d: a blob stored %v ago can be deleted after %q", seed, truly, did)
				}
			}
		}

		h.start()
		for range 40 {
			wait := time.Duration(random.Int64N(int64(50 * time.Minute)))
			switch random.IntN(8) {
			case 0:
				h.off = time.Duration(random.Int64N(int64(200*time.Hour))) - 100*time.Hour
				tell("clock ahead by", h.off)
			case 1:
				h.off = 0
				tell("clock right", 0)
			case 2:
				by := time.Duration(random.Int64N(int64(20*time.Hour))) - 10*time.Hour
				if by < 0 || by > maxTrustedDowntime {
					h.off += by // a smaller lead looks the same as having been off
				}

				h.truth = h.truth.Add(wait)
				h.start()
				tell("off for some time, then ahead by", h.off)
			default:
				h.truth = h.truth.Add(wait)
				tell("passed", wait)
			}

			check()
			if err := h.clock.saveTime(); err != nil { // done every hour
				t.Fatal(err)
			}

			now := h.clock.now()
			all = append(all, stored{now.UnixNano(), h.truth})
		}

		h.off = 0
		if off := h.clock.now().Sub(h.truth).Abs(); off > maxClockDrift {
			t.Fatalf("seed %d: %v wrong after %q", seed, off, did)
		}

		old := map[int64]bool{}
		for range 2 { // a blob dated into this period by a wrong clock starts to age only then
			h.truth = h.truth.Add(least + maxClockDrift)
			for _, b := range all {
				old[b.stamp] = old[b.stamp] || h.clock.age(h.clock.now(), b.stamp) >= least
			}
		}

		for _, b := range all {
			if !old[b.stamp] {
				t.Fatalf("seed %d: a blob stored %v ago can't be deleted after %q", seed, h.truth.Sub(b.at), did)
			}
		}
	}
}

// Data becomes old enough to be deleted even if the storage is never on for that long.
func TestStorageIsOffAtNight(t *testing.T) {
	const day, on = 24 * time.Hour, 10 * time.Hour
	h := &host{truth: time.Date(2026, 3, 1, 8, 0, 0, 0, time.UTC), dir: t.TempDir(), t: t}
	h.start()
	stored := h.clock.now().UnixNano()
	for days := time.Duration(1); days <= 10; days++ {
		h.truth = h.truth.Add(on)
		if err := h.clock.saveTime(); err != nil {
			t.Fatal(err)
		}

		last := h.clock.now().Add(time.Minute).UnixNano() // before a crash
		if age := h.clock.age(h.clock.now(), stored); age != days*on {
			t.Errorf("day %d: a blob is %v old after %v", days, age, days*on)
		}

		h.truth = h.truth.Add(day - on)
		h.start()
		if age := h.clock.age(h.clock.now(), last); age != 0 {
			t.Errorf("day %d: the last blob is %v old after the start", days, age)
		}
	}
}

// A busy host pauses a process between any two readings of its clock.
func TestClockIgnoresPausesAtItsStart(t *testing.T) {
	const pause = 50 * time.Millisecond
	hostTime := time.Unix(1_800_000_000, 0)
	step := pause
	read := func() time.Time {
		hostTime = hostTime.Add(step)
		return hostTime
	}

	c := newClock(t.TempDir(), newHostClock(read), hclog.NewNullLogger())

	step = 0
	if got := c.now(); !got.Equal(hostTime) {
		t.Errorf("the store's time is %v, want that of the host: %v", got, hostTime)
	}
}
