package agent

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/stall"
	"bcm/fsm"
	"bcm/internal/backoff"
)

const (
	progressEvery   = 500 * time.Millisecond
	progressTimeout = 3 * time.Second
	repeatWaitEvery = 10 * time.Second // managers forget progress that isn't repeated
	maxWaitNotes    = 10
	maxETA          = 30 * 24 * time.Hour // upper limit of the ETA, as a stalled run would have none
)

// progressReporter sends the latest progress of each run, at most twice a second.
type progressReporter struct {
	cluster Cluster
	node    string
	log     hclog.Logger
	wake    chan struct{} // has an entry if there may be a run

	mu   sync.Mutex
	runs map[string]*runProgress
}

// runProgress is the latest progress of a run with its speed.
type runProgress struct {
	fsm.Progress
	unsent       bool // the managers lack this progress
	sentAt       time.Time
	measuredAt   time.Time
	files, bytes rateMeter

	monitor *stall.Monitor
	wait    stall.Wait
	notes   []string // about earlier waits, for the log of the run
}

// rateMeter measures how fast a counter grows.
type rateMeter struct {
	done int64   // at the last measurement
	rate float64 // per second, smoothed
}

func newProgressReporter(c Cluster, node string, log hclog.Logger) *progressReporter {
	return &progressReporter{
		cluster: c,
		node:    node,
		log:     log,
		wake:    make(chan struct{}, 1),
		runs:    make(map[string]*runProgress),
	}
}

// begin registers an attempt.
func (b *progressReporter) begin(id string, attempt int32, m *stall.Monitor) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(id, &runProgress{Progress: fsm.Progress{Run: id, Node: b.node, Attempt: attempt}, monitor: m})
}

func (b *progressReporter) add(id string, r *runProgress) {
	b.runs[id] = r
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// awaitRun lets an idle node sleep.
func (b *progressReporter) awaitRun(ctx context.Context) {
	b.mu.Lock()
	isIdle := len(b.runs) == 0
	b.mu.Unlock()

	if isIdle {
		select {
		case <-b.wake:
		case <-ctx.Done():
		}
	}
}

// update stores the latest progress of a run.
func (b *progressReporter) update(p fsm.Progress) {
	p.Node = b.node
	now := time.Now()
	b.mu.Lock()
	defer b.mu.Unlock()

	r := b.runs[p.Run]
	if r == nil || r.Attempt != p.Attempt {
		r = new(runProgress)
		b.add(p.Run, r)
	}
	if r.measuredAt.IsZero() {
		r.measuredAt = now
		r.files.done, r.bytes.done = p.Files, p.Bytes
	}

	if passed := now.Sub(r.measuredAt); passed >= progressEvery { // longer intervals smooth out bursts
		r.measuredAt = now
		r.files.measure(p.Files, passed)
		r.bytes.measure(p.Bytes, passed)
	}

	p.Rate = int64(r.bytes.rate)

	// Small files are limited by the time per file, large ones by the time per byte.
	p.ETA = max(r.files.secondsLeft(p.TotalFiles-p.Files), r.bytes.secondsLeft(p.TotalBytes-p.Bytes))
	if p.Files > r.Files || p.Bytes > r.Bytes || p.Errors > r.Errors {
		r.monitor.Moved()
	}

	r.Progress = p
	r.unsent = true
}

// measure updates the rate, averaged over about five seconds.
func (f *rateMeter) measure(done int64, passed time.Duration) {
	speed := max(float64(done-f.done)/passed.Seconds(), 0)
	if f.rate == 0 {
		f.rate = speed
	}

	f.rate += min(passed.Seconds()/5, 1) * (speed - f.rate)
	f.done = done
}

// secondsLeft estimates the remaining seconds; 0 if nothing is left or the rate is unknown.
func (f *rateMeter) secondsLeft(rest int64) int64 {
	if rest <= 0 || f.rate == 0 {
		return 0
	}
	return int64(math.Ceil(min(float64(rest)/f.rate, maxETA.Seconds())))
}

// drop removes a run that has ended, and returns what it has had to wait for.
func (b *progressReporter) drop(run string) (notes []string) {
	b.mu.Lock()
	defer b.mu.Unlock()

	r := b.runs[run]
	if r == nil {
		return nil
	}

	delete(b.runs, run)
	b.setWait(r, stall.Wait{})

	return r.notes
}

// setWait records what a run waits for now.
func (b *progressReporter) setWait(r *runProgress, w stall.Wait) {
	last := r.wait
	r.wait = w

	isNew := w.Text != last.Text
	r.unsent = r.unsent || isNew || w.Text != "" && time.Since(r.sentAt) >= repeatWaitEvery

	if w.For >= stall.After && (isNew || last.For < stall.After) && !w.Planned {
		b.log.Warn("a run makes no progress", "run", r.Run, "cause", w.Text)
	}
	if last.For >= stall.After && w.For < last.For && !last.Planned && len(r.notes) < maxWaitNotes {
		r.notes = append(r.notes, fmt.Sprintf("no progress for %v: %s", last.For.Round(time.Second), last.Text))
	}
}

// shown returns the progress as people should see it.
func (r *runProgress) shown() fsm.Progress {
	p := r.Progress
	if r.wait.Text == "" {
		return p
	}

	p.Phase = fsm.WaitingPhase
	p.Item, p.Storage = r.wait.Text, r.wait.Storage
	p.Rate, p.ETA = 0, 0
	if !r.wait.Planned {
		p.Stalled = r.wait.For.Truncate(time.Second)
	}

	return p
}

// takeUnsent returns the progress that hasn't been sent yet.
func (b *progressReporter) takeUnsent() []fsm.Progress {
	b.mu.Lock()
	defer b.mu.Unlock()

	var list []fsm.Progress
	for _, r := range b.runs {
		b.setWait(r, r.monitor.Wait())
		if r.unsent {
			r.unsent, r.sentAt = false, time.Now()
			list = append(list, r.shown())
		}
	}

	return list
}

// run sends progress until ctx ends. Failed messages aren't repeated, as newer ones follow.
func (b *progressReporter) run(ctx context.Context) error {
	for ; backoff.Sleep(ctx, progressEvery) == nil; b.awaitRun(ctx) {
		list := b.takeUnsent()
		if len(list) == 0 {
			continue
		}

		callCtx, cancel := context.WithTimeout(ctx, progressTimeout)
		err := b.cluster.Progress(callCtx, b.node, list)
		cancel()

		if err != nil {
			b.log.Debug("could not send progress", "error", err)
		}
	}

	return nil
}
