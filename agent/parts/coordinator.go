package parts

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/fsm"
	"bcm/fsm/command"
)

const (
	// partsPerReport keeps a report below the size that managers accept, even with the largest parts.
	partsPerReport = 128
	// bytesPerReport ends a report once the specs of its parts add up to this size.
	bytesPerReport = 256 << 10
	// collectAfter is how many results the coordinator confirms together.
	collectAfter = fsm.MaxResultsInOrder / 4
	// stopGrace is how long a run that ends waits for its readers to stop.
	stopGrace = 30 * time.Second
)

// ErrLost means that the cluster no longer knows the parts of the run.
var ErrLost = errors.New("the state of the cluster was restored, and the parts of this run were lost")

// partState is how far a part is, as the coordinator knows it.
type partState int

const (
	unknown  partState = iota
	adding             // the managers may or may not have it
	pending            // they have it
	returned           // Next has returned its result
)

// Coordinator passes the parts of one attempt to the cluster. It is safe for concurrent use.
type Coordinator struct {
	messenger agent.Messenger
	outbox    *outbox
	log       hclog.Logger
	add       command.AddParts // the template of each AddParts command

	mu          sync.Mutex
	parts       map[int]partState // by number
	uncollected []int             // parts that Next has returned, but whose results are still in the order
}

// NewCoordinator returns the coordinator for an order that has a division and a storage. The caller
// must close it.
func NewCoordinator(ctx context.Context, messenger agent.Messenger, o fsm.Order, log hclog.Logger) *Coordinator {
	return &Coordinator{
		messenger: messenger,
		outbox:    newOutbox(ctx, messenger, func(err error) { log.Info("report refused", "reason", err) }),
		log:       log,
		parts:     make(map[int]partState),
		add: command.AddParts{
			Coordinator: command.Coordinator{Run: o.ID, Attempt: o.Attempt, Session: rand.Text()},
			Replaces:    o.Division.Session,
			Epoch:       o.Division.Epoch,
			Storage:     o.Repository.Storages[0].ID,
		},
	}
}

// Explain records why the run is divided, or why it isn't. It returns at once.
func (c *Coordinator) Explain(reason string) {
	c.log.Info("division decided", "reason", reason)
	c.outbox.send(&command.ExplainDivision{Coordinator: c.add.Coordinator, Text: reason})
}

// Add returns when the cluster has queued the parts. It waits while the cluster has no leader.
func (c *Coordinator) Add(ctx context.Context, parts []fsm.PartWork) error {
	if err := c.reserve(parts); err != nil {
		return err
	}

	for len(parts) > 0 {
		cmd := c.add
		cmd.Parts = firstReport(parts)
		parts = parts[len(cmd.Parts):]

		if err := c.messenger.Report(ctx, &cmd); err != nil {
			return fmt.Errorf("adding parts: %w", err)
		}

		c.confirm(cmd.Parts)
	}

	return nil
}

// reserve validates new parts and records their numbers. It refuses a number that is used twice: the cluster
// would ignore the second part as a repeated report, and it would never run.
func (c *Coordinator) reserve(parts []fsm.PartWork) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	numbers := make(map[int]bool)
	for _, p := range parts {
		switch {
		case p.Number < 1 || p.Number > fsm.MaxParts:
			return fmt.Errorf("part %d: a run can have at most %d parts", p.Number, fsm.MaxParts)
		case len(p.Spec) > fsm.MaxPartData:
			return fmt.Errorf("part %d is described in more than %d bytes", p.Number, fsm.MaxPartData)
		case numbers[p.Number] || c.parts[p.Number] != unknown:
			return fmt.Errorf("part %d exists already", p.Number)
		}

		numbers[p.Number] = true
	}

	for number := range numbers {
		c.parts[number] = adding
	}

	return nil
}

// confirm notes that the managers have some parts, unless their results have arrived already.
func (c *Coordinator) confirm(parts []fsm.PartWork) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, p := range parts {
		c.parts[p.Number] = max(c.parts[p.Number], pending)
	}
}

// firstReport returns as many of the first parts as fit into one report.
func firstReport(parts []fsm.PartWork) []fsm.PartWork {
	count, size := 0, 0
	for count < min(len(parts), partsPerReport) && size < bytesPerReport {
		size += len(parts[count].Spec)
		count++
	}

	return parts[:count]
}

// Stop asks for parts to end early.
func (c *Coordinator) Stop(ctx context.Context, numbers ...int) error {
	return c.messenger.Report(ctx, &command.StopParts{Coordinator: c.add.Coordinator, Numbers: numbers})
}

// Next waits until another part has ended. It returns each part once.
func (c *Coordinator) Next(ctx context.Context) (fsm.EndedPart, error) {
	for {
		o, changed := c.messenger.Order()
		if o.Division == nil || o.Division.Epoch != c.add.Epoch {
			return fsm.EndedPart{}, ErrLost
		}
		if ended, ok := c.take(o.Division); ok {
			return ended, nil
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return fsm.EndedPart{}, ctx.Err()
		}
	}
}

// take returns a result of the order that was not returned before.
func (c *Coordinator) take(d *fsm.Coordination) (fsm.EndedPart, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	i := slices.IndexFunc(d.Results, func(p fsm.EndedPart) bool { return c.parts[p.Number] != returned })
	if i < 0 || d.Session != c.add.Session {
		return fsm.EndedPart{}, false
	}

	ended := d.Results[i]
	c.parts[ended.Number] = returned

	c.uncollected = append(c.uncollected, ended.Number)
	if len(c.uncollected) >= collectAfter {
		c.outbox.send(&command.CollectParts{Coordinator: c.add.Coordinator, Numbers: c.uncollected})
		c.uncollected = nil
	}

	return ended, true
}

// numbers returns the parts that are in one of the states.
func (c *Coordinator) numbers(states ...partState) (numbers []int) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for number, state := range c.parts {
		if slices.Contains(states, state) {
			numbers = append(numbers, number)
		}
	}

	slices.Sort(numbers)
	return numbers
}

// Close stops the parts that have not ended, and waits a limited time for their readers. They lose
// their access to the storage when the run ends, and could then not keep what they have done. ctx is
// that of the attempt, and may have ended.
func (c *Coordinator) Close(ctx context.Context) {
	defer c.outbox.close()

	cause := context.Cause(ctx)
	getsNoOrders := errors.Is(cause, agent.ErrWithdrawn) || errors.Is(cause, agent.ErrStopping)
	open := c.numbers(adding, pending)
	if len(open) == 0 || getsNoOrders {
		return
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopGrace)
	defer cancel()

	err := c.Stop(ctx, open...)
	for err == nil && len(c.numbers(pending)) > 0 {
		_, err = c.Next(ctx)
	}

	if err != nil {
		c.log.Warn("ending without waiting for all readers", "error", err)
	}
}
