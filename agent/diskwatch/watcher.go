package diskwatch

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/internal/backoff"
)

const (
	tick        = time.Second
	remindEvery = 10 * time.Minute // in the log
)

// Watcher watches the disks of a node. All exported fields are required.
type Watcher struct {
	Dirs     []string
	Every    time.Duration          // pause between two rounds of probes
	Patience time.Duration          // a disk hangs if a probe takes so long
	Probe    func(dir string) error // usually [Probe]
	Log      hclog.Logger

	// Report gets the fault every second while there is one, and "" when it has ended. It also gets ""
	// every second while a probe is slow, as a sign of life: the node's other work may be stuck already.
	Report func(ctx context.Context, fault string)

	mu    sync.Mutex
	fault string
	slow  bool // the current probe has taken a tick
}

// Run watches until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	w.watch(ctx, func(string) bool { return false })
}

// Await watches until all disks work or ctx ends. It reports whether they had a fault.
func (w *Watcher) Await(ctx context.Context) (hadFault bool) {
	w.watch(ctx, func(fault string) bool {
		hadFault = hadFault || fault != ""
		return fault == ""
	})

	return hadFault
}

// watch probes the disks until done accepts the result of a round.
func (w *Watcher) watch(ctx context.Context, done func(fault string) bool) {
	var reporting sync.WaitGroup
	defer reporting.Wait()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	reporting.Go(func() { w.keepReporting(ctx) })

	for failedBefore := false; ctx.Err() == nil; {
		fault := w.probeAll(ctx)
		if fault == "" || failedBefore { // a single error may pass
			w.set(fault, false)
		}
		if done(fault) {
			return
		}

		failedBefore = fault != ""
		_ = backoff.Sleep(ctx, w.Every)
	}
}

// probeAll returns the first fault of a disk, "" if all work.
func (w *Watcher) probeAll(ctx context.Context) string {
	for _, dir := range w.Dirs {
		if fault := w.probe(ctx, dir); fault != "" {
			return fault
		}
	}

	return ""
}

// probe waits for one probe. It counts ticks instead of reading the clock, so that a process that was
// suspended doesn't blame the disk.
func (w *Watcher) probe(ctx context.Context, dir string) (fault string) {
	result := make(chan error, 1)
	go func() { result <- w.Probe(dir) }() // nothing can interrupt it

	for waited := tick; ; waited += tick {
		select {
		case err := <-result:
			return describe(dir, err)
		case <-ctx.Done():
			return ""
		case <-time.After(tick):
		}

		fault, _ = w.state()
		if waited >= w.Patience {
			fault = fmt.Sprintf("the disk of %s hangs: a write has not ended within %v", dir, w.Patience)
		}

		w.set(fault, true)
	}
}

func (w *Watcher) set(fault string, slow bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fault, w.slow = fault, slow
}

func (w *Watcher) state() (fault string, slow bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.fault, w.slow
}

// keepReporting tells the cluster and the log about faults until ctx ends.
func (w *Watcher) keepReporting(ctx context.Context) {
	var logging sync.Mutex // the log may be on the disk that hangs, and must not hold up the reports
	var reported string
	var loggedAt time.Time

	for backoff.Sleep(ctx, tick) == nil {
		fault, slow := w.state()
		isNews := fault != reported
		if (isNews || fault != "" && time.Since(loggedAt) >= remindEvery) && logging.TryLock() {
			loggedAt = time.Now()
			go func() {
				defer logging.Unlock()
				w.log(fault)
			}()
		}

		if isNews || slow || fault != "" {
			w.Report(ctx, fault)
		}

		reported = fault
	}
}

func (w *Watcher) log(fault string) {
	if fault == "" {
		w.Log.Info("the disk works again")
	} else {
		w.Log.Error("this node does no work until its disk is repaired", "cause", fault)
	}
}
