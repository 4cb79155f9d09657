package partstest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"bcm/agent/backup"
	"bcm/fsm"
)

// maxAttempts is how often a part is given to a reader before it fails for good.
const maxAttempts = 3

// Read does a part on a node.
type Read func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error)

// Parts gives parts to readers as a cluster does: one at a time for each reader, in the order of
// their numbers. A reader that returns [backup.ErrOtherFiles] gets no more parts. After another
// error, the part is repeated.
type Parts struct {
	read    Read
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	ended   chan backup.PartResult

	mu      sync.Mutex
	nodes   []string // without the refused ones
	busy    map[string]bool
	rows    []*row
	results []backup.PartResult
	refused []string
}

// row is the state of a part.
type row struct {
	backup.Part
	attempts       int
	stop           context.CancelFunc // nil unless a reader has the part
	stopped, ended bool
}

var _ backup.Parts = (*Parts)(nil)

// New returns parts that the given nodes read. The caller must call Close.
func New(nodes []string, read Read) *Parts {
	p := &Parts{
		read:  read,
		ended: make(chan backup.PartResult, fsm.MaxParts),
		nodes: slices.Clone(nodes),
		busy:  map[string]bool{},
	}

	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// Close cancels the running parts and waits for their readers.
func (p *Parts) Close() {
	p.mu.Lock()
	p.cancel()
	p.mu.Unlock()

	p.running.Wait()
}

// Add implements [backup.Parts].
func (p *Parts) Add(_ context.Context, parts ...backup.Part) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.assign()

	for _, part := range parts {
		switch {
		case part.Number < 1 || p.find(part.Number) != nil:
			return fmt.Errorf("the number %d is invalid or in use", part.Number)
		case len(p.rows) == fsm.MaxParts:
			return fmt.Errorf("more than %d parts", fsm.MaxParts)
		case len(part.Spec) > fsm.MaxPartData:
			return fmt.Errorf("part %d has a spec of %d bytes", part.Number, len(part.Spec))
		}

		p.rows = append(p.rows, &row{Part: part})
	}

	slices.SortFunc(p.rows, func(a, b *row) int { return cmp.Compare(a.Number, b.Number) })
	return nil
}

// Stop implements [backup.Parts].
func (p *Parts) Stop(_ context.Context, number int) error {
	p.mu.Lock()
	defer p.mu.Unlock()

	switch r := p.find(number); {
	case r == nil:
		return fmt.Errorf("there is no part %d", number)
	case r.stop != nil:
		r.stopped = true
		r.stop()
	case !r.ended:
		p.end(r, backup.PartResult{Failure: "stopped"})
	}

	return nil
}

// Next implements [backup.Parts].
func (p *Parts) Next(ctx context.Context) (backup.PartResult, error) {
	select {
	case result := <-p.ended:
		return result, nil
	case <-ctx.Done():
		return backup.PartResult{}, context.Cause(ctx)
	}
}

// Added returns all parts in the order of their numbers.
func (p *Parts) Added() (all []backup.Part) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, r := range p.rows {
		all = append(all, r.Part)
	}

	return all
}

// Results returns the results of the parts in the order in which they have ended.
func (p *Parts) Results() []backup.PartResult {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.results)
}

// Refused returns the nodes that have returned [backup.ErrOtherFiles], sorted.
func (p *Parts) Refused() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(slices.Values(p.refused))
}

func (p *Parts) find(number int) *row {
	if i := slices.IndexFunc(p.rows, func(r *row) bool { return r.Number == number }); i >= 0 {
		return p.rows[i]
	}
	return nil
}

// assign gives waiting parts to free readers. The caller holds the lock.
func (p *Parts) assign() {
	for _, r := range p.rows {
		if r.ended || r.stop != nil || p.ctx.Err() != nil {
			continue
		}

		allowed := slices.DeleteFunc(slices.Clone(p.nodes), func(node string) bool { return node == r.NotOn })
		if len(allowed) == 0 {
			p.end(r, backup.PartResult{Failure: "no reader is left"})
		} else if i := slices.IndexFunc(allowed, func(node string) bool { return !p.busy[node] }); i >= 0 {
			p.start(r, allowed[i])
		}
	}
}

// start lets a node read a part. The caller holds the lock.
func (p *Parts) start(r *row, node string) {
	ctx, cancel := context.WithCancel(p.ctx)
	r.stop = cancel
	p.busy[node] = true

	p.running.Go(func() {
		defer cancel()

		result, err := p.read(ctx, node, r.Part)
		result.Node = node
		p.finish(r, result, err)
	})
}

// finish ends or repeats a part whose reader has returned.
func (p *Parts) finish(r *row, result backup.PartResult, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.assign()

	r.stop = nil
	p.busy[result.Node] = false

	if errors.Is(err, backup.ErrOtherFiles) {
		p.refused = append(p.refused, result.Node)
		p.nodes = slices.DeleteFunc(p.nodes, func(node string) bool { return node == result.Node })
	} else {
		r.attempts++
	}

	if len(result.Data) > fsm.MaxPartData {
		err, result.Data = fmt.Errorf("the result has %d bytes of data", len(result.Data)), nil
	}
	if err != nil {
		result.Failure = err.Error()
	}
	if err == nil || r.stopped || r.attempts == maxAttempts {
		p.end(r, result)
	}
}

// end delivers the result of a part. The caller holds the lock.
func (p *Parts) end(r *row, result backup.PartResult) {
	r.ended = true
	result.Number = r.Number
	p.results = append(p.results, result)
	p.ended <- result
}
