package agent

import (
	"context"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/internal/backoff"
)

// MessagingRole is a role whose attempts exchange messages with the managers while they run.
type MessagingRole interface {
	Role
	// DoWithMessenger is like Do, and is called instead of it. The messenger is valid until it returns.
	DoWithMessenger(ctx context.Context, o fsm.Order, progress func(fsm.Progress), m Messenger) (fsm.Outcome, error)
}

// Messenger carries messages between a running attempt and the managers. It is safe for concurrent use.
type Messenger interface {
	// Order returns the newest version of the attempt's order, and a channel that is closed when
	// there may be a newer one.
	Order() (fsm.Order, <-chan struct{})
	// Report submits a command, and repeats it until a manager answers or ctx ends. The command may
	// therefore be applied more than once.
	Report(ctx context.Context, cmd fsm.Command) error
}

// Pauses between the tries of [Messenger.Report]. They are short because other nodes wait for it.
const (
	minMessagePause = 50 * time.Millisecond
	maxMessagePause = time.Second
)

// orderMessenger implements [Messenger].
type orderMessenger struct {
	cluster Cluster
	node    string

	mu      sync.Mutex
	order   fsm.Order
	changed chan struct{}
}

func newOrderMessenger(cluster Cluster, node string, o fsm.Order) *orderMessenger {
	return &orderMessenger{
		cluster: cluster,
		node:    node,
		order:   o,
		changed: make(chan struct{}),
	}
}

// update passes a newer version of the order to the attempt.
func (l *orderMessenger) update(o fsm.Order) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.order = o
	close(l.changed)
	l.changed = make(chan struct{})
}

func (l *orderMessenger) Order() (fsm.Order, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.order, l.changed
}

func (l *orderMessenger) Report(ctx context.Context, cmd fsm.Command) error {
	pauses := backoff.New(minMessagePause, maxMessagePause)
	for {
		callCtx, cancel := context.WithTimeout(ctx, reportTimeout)
		err := l.cluster.Report(callCtx, l.node, cmd)
		cancel()

		if err == nil || IsFinalCode(fsm.CodeOf(err)) {
			return err
		}
		if err := backoff.Sleep(ctx, jitter(pauses.Next())); err != nil {
			return err
		}
	}
}
