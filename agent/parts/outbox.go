package parts

import (
	"context"
	"sync"
	"time"

	"bcm/agent"
	"bcm/fsm"
)

// flushGrace is how long an attempt that ends waits for its last reports.
const flushGrace = 3 * time.Second

// outbox sends reports (commands for the managers) in the background, one after the other.
type outbox struct {
	messenger agent.Messenger
	refused   func(error) // is called for each report that the managers refuse
	ctx       context.Context
	cancel    context.CancelFunc

	mu   sync.Mutex
	last chan struct{} // closed when the last report was answered or abandoned
}

// newOutbox returns an outbox that works until it is closed, even after ctx has ended.
func newOutbox(ctx context.Context, messenger agent.Messenger, refused func(error)) *outbox {
	b := &outbox{messenger: messenger, refused: refused, last: make(chan struct{})}
	b.ctx, b.cancel = context.WithCancel(context.WithoutCancel(ctx))
	close(b.last)

	return b
}

func (b *outbox) send(cmd fsm.Command) {
	b.mu.Lock()
	defer b.mu.Unlock()

	previous, done := b.last, make(chan struct{})
	b.last = done

	go func() {
		defer close(done)
		<-previous

		err := b.messenger.Report(b.ctx, cmd)
		if err != nil && b.ctx.Err() == nil {
			b.refused(err)
		}
	}()
}

// close waits briefly for the open reports, and abandons the rest.
func (b *outbox) close() {
	b.mu.Lock()
	last := b.last
	b.mu.Unlock()

	limit := time.AfterFunc(flushGrace, b.cancel)
	defer limit.Stop()

	<-last
	b.cancel()
}
