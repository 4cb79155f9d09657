package agent

import (
	"context"
	"math"
	"sync"
	"time"

	"bcm/backoff"
	"bcm/fsm"
	"bcm/fsm/run"

	"github.com/hashicorp/go-hclog"
)

const (
	progressEvery   = 500 * time.Millisecond
	progressTimeout = 3 * time.Second
	maxETA          = 30 * 24 * time.Hour // upper limit of the ETA, as a stalled run would have none
)

// progressReporter sends the latest progress of each run, at most twice a second.
type progressReporter struct {
	cluster Cluster
	node    string
	log     hclog.Logger

	mu    sync.Mutex
	runs  map[string]*runProgress
	dirty bool
}

// runProgress is the latest progress of a run with its speed.
type runProgress struct {
	fsm.Progress
	unsent       bool   // the managers lack this progress
	waitsFor     string // why the run is stalled; "" if it is not
	measuredAt   time.Time
	files, bytes rateMeter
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
		runs:    make(map[string]*runProgress),
	}
}

// begin registers an attempt. It returns the function that reports what the attempt waits for.
func (b *progressReporter) begin(id string, attempt int32) func(reason string) {
	r := &runProgress{Progress: fsm.Progress{Run: id, Node: b.node, Attempt: attempt}}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.runs[id] = r

	return func(reason string) {
		b.mu.Lock()
		defer b.mu.Unlock()

		r.waitsFor = reason
		r.unsent, b.dirty = true, true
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
		b.runs[p.Run] = r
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
	r.Progress = p
	r.unsent = true
	b.dirty = true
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

// drop removes a run that has ended.
func (b *progressReporter) drop(run string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.runs, run)
}

// shown returns the progress as people should see it.
func (r *runProgress) shown() fsm.Progress {
	p := r.Progress
	if r.waitsFor != "" {
		p.Phase, p.Item = run.WaitingPhase, r.waitsFor
		p.Rate, p.ETA = 0, 0
	}

	return p
}

// takeUnsent returns the progress that hasn't been sent yet.
func (b *progressReporter) takeUnsent() []fsm.Progress {
	b.mu.Lock()
	defer b.mu.Unlock()

	if !b.dirty {
		return nil
	}

	b.dirty = false
	var list []fsm.Progress
	for _, r := range b.runs {
		if r.unsent {
			r.unsent = false
			list = append(list, r.shown())
		}
	}

	return list
}

// run sends progress until ctx ends. Failed messages aren't repeated, as newer ones follow.
func (b *progressReporter) run(ctx context.Context) error {
	for backoff.Sleep(ctx, progressEvery) == nil {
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
