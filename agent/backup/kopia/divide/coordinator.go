package divide

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/source"
	"bcm/fsm"
	"bcm/internal/panics"
)

// maxFailureNotes is how many failed parts the log of the run names.
const maxFailureNotes = 10

// Coordinator gives the parts of a backup to readers and collects their results.
type Coordinator struct {
	Config
	inspector *source.Inspector
	spec      Spec            // the fields that all parts have in common
	stop      <-chan struct{} // closed when the backup has to stop
	cutTime   time.Duration   // that the first cut has taken

	mu    sync.Mutex
	parts []*part // by number, from 1; appended under mu

	queued   []*part // not yet given to the cluster
	running  int     // given to the cluster, and not yet ended
	files    map[string]*hugeFile
	accepted []*part
	totals   backup.PartResult // the sums of the results so far
	failures int
	notes    []string

	firstParts map[string]int // by reader: the number of the first part that it has ended
	firstWave  int            // at most this many parts began at once, one on each reader; see noteReader
	mounts     []string       // the coordinator's mount points when the backup began
	partsLost  bool           // the cluster has failed to run the parts
}

// part is a part with what the coordinator knows about it.
type part struct {
	backup.Part
	spec Spec

	base        *part     // the earlier part whose finished entries this one keeps
	file        *hugeFile // set if the part reads a range of bytes of this file
	filesBefore *int64    // the files of its range in the previous snapshot; nil until they are counted
	isRepeat    bool      // it reads the range of another part again, and is never repeated itself
	canSplit    bool
	splitInto   int // how many parts its unread rest becomes; 0 until it is asked to stop
	ended       bool

	result  backup.PartResult
	report  *Report // nil if the reader has sent no readable report
	problem string  // why the coordinator rejects the report; empty if it doesn't
	denied  bool    // the reader lacks rights that the coordinator has
}

// queue gives a part its number and adds it to the queue. It returns false if the run has reached
// [fsm.MaxParts]; the join then reads the part's range.
func (c *Coordinator) queue(p *part) bool {
	if c.partsLeft() == 0 {
		return false
	}

	for base := p.base; base != nil; base = base.base {
		p.spec.Bases = append(p.spec.Bases, base.report.Snapshot)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.parts, c.queued = append(c.parts, p), append(c.queued, p)
	p.Number = len(c.parts)
	return true
}

// partsLeft returns how many more parts the run may get.
func (c *Coordinator) partsLeft() int { return fsm.MaxParts - len(c.parts) }

// outcome is a part that has ended, or the error that ended the wait for one.
type outcome struct {
	part *part
	err  error
}

// Run waits until all parts have ended. When stop is closed, it asks the readers to save what they have read,
// waits for them for at most grace, and returns [backup.ErrCanceled]. If the cluster fails to run the parts,
// Run returns nil, and the join reads what is missing.
func (c *Coordinator) Run(ctx context.Context, stop <-chan struct{}, grace time.Duration) error {
	c.stop = stop

	ctx, cancel := context.WithCancel(ctx)
	w := &waiter{outcomes: make(chan outcome, fsm.MaxParts)}
	defer w.running.Wait()
	defer cancel()

	err := c.loop(ctx, w, stop)
	_, panicked := errors.AsType[*panics.Error](err)

	switch {
	case err == nil || panicked:
		return err
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, backup.ErrCanceled):
		c.stopAll(ctx, w, grace)
		return err
	}

	c.partsLost = true
	c.notes = append(c.notes, fmt.Sprintf("the remaining parts were lost, so this node read them: %v", err))
	return nil
}

func (c *Coordinator) loop(ctx context.Context, w *waiter, stop <-chan struct{}) error {
	began := time.Now()
	var split <-chan time.Time

	for {
		err := c.submit(ctx, w)
		if err != nil || c.running == 0 {
			return err
		}

		if c.idleReaders() == 0 {
			split = nil
		} else if split == nil {
			split = time.After(c.splitDelay(time.Since(began)))
		}

		select {
		case o := <-w.outcomes:
			if o.err != nil {
				return o.err
			}
			c.handle(ctx, o.part)
		case <-split:
			split = nil
			c.stopOldest(ctx)
		case <-stop:
			return backup.ErrCanceled
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// submit gives the queued parts to the cluster.
func (c *Coordinator) submit(ctx context.Context, w *waiter) error {
	if len(c.queued) == 0 {
		return nil
	}

	added := make([]backup.Part, len(c.queued))
	for i, p := range c.queued {
		spec, err := cbor.Marshal(p.spec)
		if err != nil {
			return err
		}

		added[i] = p.Part
		added[i].Spec = spec
	}

	c.queued = nil
	if err := c.Division.Parts.Add(ctx, added...); err != nil {
		return err
	}

	for range added {
		c.running++
		w.running.Go(func() {
			p, err := panics.Catch(func() (*part, error) { return c.await(ctx, w) })
			w.outcomes <- outcome{p, err}
		})
	}

	return nil
}

// waiter has a goroutine for each running part, so that results are checked in parallel.
type waiter struct {
	running  sync.WaitGroup
	next     sync.Mutex // held during a call of Next
	outcomes chan outcome
}

// await waits for any part to end, and checks its result.
func (c *Coordinator) await(ctx context.Context, w *waiter) (*part, error) {
	result, err := func() (backup.PartResult, error) {
		w.next.Lock()
		defer w.next.Unlock()

		return c.Division.Parts.Next(ctx)
	}()
	if err != nil {
		return nil, err
	}

	c.mu.Lock()
	parts := c.parts
	c.mu.Unlock()

	if result.Number < 1 || result.Number > len(parts) {
		return nil, fmt.Errorf("there is a result of an unknown part %d", result.Number)
	}

	p := parts[result.Number-1]
	p.result = result
	c.inspect(ctx, p)
	return p, nil
}

// handle accepts, repeats or continues a part that has ended.
func (c *Coordinator) handle(ctx context.Context, p *part) {
	c.running--
	p.ended = true
	c.totals.NewBytes += p.result.NewBytes

	if p.spec.Search != "" {
		return
	}
	if p.report != nil {
		c.noteReader(p)
	}

	switch {
	case p.file != nil:
		c.handleRange(p)
	case p.problem != "" && !p.isRepeat:
		c.repeat(p, p.base, p.problem)
	case p.problem != "":
		c.noteFailure(p, p.problem)
	case p.report == nil && p.splitInto > 0:
		c.split(ctx, p)
	case p.report == nil:
		c.noteFailure(p, p.result.Failure)
	default:
		c.accept(ctx, p)
	}
}

// accept keeps the result of a part for the join. It queues new parts for what the reader has left out: huge
// files, the rest of a stopped range, and files that it had no right to read.
func (c *Coordinator) accept(ctx context.Context, p *part) {
	c.accepted = append(c.accepted, p)
	c.totals.Files += p.result.Files
	c.totals.Bytes += p.result.Bytes
	c.queueHugeFiles(p.report.Huge)

	switch {
	case p.report.Stopped && p.splitInto > 0:
		c.split(ctx, p)
	case p.report.Stopped:
		c.noteFailure(p, p.result.Failure)
	case p.denied && !p.isRepeat:
		c.repeat(p, c.baseAfter(p), "its reader may not read files that the backup's node can read")
	}
}

// repeat gives the range of a part to another reader.
func (c *Coordinator) repeat(p, base *part, why string) {
	again := &part{
		Part:        p.Part,
		spec:        p.spec,
		base:        base,
		filesBefore: p.filesBefore,
		isRepeat:    true,
	}

	again.spec.Bases = nil
	again.Reason = fmt.Sprintf("part %d is repeated: %s", p.Number, why)
	again.NotOn = p.result.Node

	if !c.queue(again) {
		c.noteFailure(p, why)
	}
}

// noteFailure adds a note to the log of the run that a part has failed, so the join reads its range.
func (c *Coordinator) noteFailure(p *part, why string) {
	if c.failures++; c.failures <= maxFailureNotes {
		c.notes = append(c.notes,
			fmt.Sprintf("part %d (%s) was left to the backup's own node: %s", p.Number, p.Name, why))
	}
}

// stopAll asks the running parts to stop and save what they have read, and waits for them.
func (c *Coordinator) stopAll(ctx context.Context, w *waiter, grace time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()

	// Stop the highest numbers first. Those parts are still queued, and would otherwise start on the readers
	// that become free.
	for _, p := range slices.Backward(c.parts) {
		if !p.ended {
			_ = c.Division.Parts.Stop(ctx, p.Number) // parts also end with the attempt
		}
	}

	for range c.running {
		select {
		case <-w.outcomes:
		case <-ctx.Done():
			return
		}
	}
}
