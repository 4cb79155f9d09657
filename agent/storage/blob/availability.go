package blob

import (
	"context"
	"sync"
	"time"

	"bcm/agent/stall"
	"bcm/internal/panics"
)

// availability is what a run knows about one storage of its [Copies].
type availability struct {
	outageLog outageLog

	mu          sync.Mutex
	firstFailed time.Time // zero if the last request got an answer
	lastFailed  time.Time
	probe       func(context.Context) error // repeats the request that has failed last
	probing     bool
}

// record notes the result of a request.
func (a *availability) record(err error, probe func(context.Context) error) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if err == nil || !isTemporary(err) {
		a.firstFailed = time.Time{}
		return
	}

	a.lastFailed, a.probe = time.Now(), probe
	if a.firstFailed.IsZero() {
		a.firstFailed = a.lastFailed
	}
}

// isAvoided reports whether the last request has failed. If so, it repeats that request in the
// background, so that the run returns to the storage without ever waiting for it again.
func (a *availability) isAvoided(ctx context.Context) bool {
	a.mu.Lock()
	defer a.mu.Unlock()

	avoided := !a.firstFailed.IsZero()
	if avoided && !a.probing {
		a.probing = true
		go a.runProbe(stall.NewContext(ctx), a.probe) // its waiting is no stall of the run
	}

	return avoided
}

func (a *availability) runProbe(ctx context.Context, probe func(context.Context) error) {
	answered, _ := panics.Catch(func() (bool, error) {
		err := probe(ctx)
		return err == nil || !isTemporary(err), nil
	})

	a.mu.Lock()
	defer a.mu.Unlock()

	a.probing = false
	if answered {
		a.firstFailed = time.Time{}
	}
}

// isGone reports whether requests have failed for longer than grace, and until lately.
func (a *availability) isGone(grace time.Duration) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return !a.firstFailed.IsZero() && a.lastFailed.Sub(a.firstFailed) > grace && time.Since(a.lastFailed) < grace
}
