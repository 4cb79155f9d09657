package sesam

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/internal/backoff"
)

// Intervals of a watch.
const (
	readInterval = 5 * time.Second
	minRetry     = 2 * time.Second  // pause after the first failure; doubled after each further one
	maxRetry     = 15 * time.Second // longest pause, so that a server that is back is noticed soon
)

// watch monitors one server.
type watch struct {
	*rest.Client
	cfg           Config
	readRequests  chan chan<- error // requests a read; the channel received gets its result
	done          chan struct{}
	order         atomic.Pointer[fsm.ServerAccess] // like Access, with the current mode and monitor
	orderChanged  chan struct{}
	background    sync.WaitGroup
	wasChanged    atomic.Bool   // the next read must take all lists, however long they are
	redefinitions atomic.Int64  // counts the reports of changed events, schedules and access lists
	denialTrial   chan struct{} // held by the change that uses the server's test list

	// Used only by the watch's own goroutine:
	state   *serverState
	reads   map[string]lastRead // by capability
	results results
	trials  seenTrials
	reports
	monitor   string // of the order at the last read
	version   int    // likewise
	modeErr   error  // why the cluster mode could not be set
	modeSetAt time.Time

	definitionsAt time.Time // when the reported clients and tasks were read
	wantedRead    uint64    // of the order when the last read began
}

func newWatch(access fsm.ServerAccess, cfg Config) *watch {
	w := &watch{
		Client:       rest.NewClient(access, nil),
		cfg:          cfg,
		readRequests: make(chan chan<- error),
		done:         make(chan struct{}),
		orderChanged: make(chan struct{}, 1),
		denialTrial:  make(chan struct{}, 1),
		trials:       make(seenTrials),
	}
	if cfg.Transport != nil {
		w.HTTP.Transport = cfg.Transport
	}

	w.order.Store(&access)
	w.forget()

	return w
}

// follow takes a newer order with the same login.
func (w *watch) follow(order fsm.ServerAccess) {
	old := w.order.Swap(&order)
	isOtherJob := old.Mode != order.Mode || old.Monitor != order.Monitor || old.Version != order.Version
	if isOtherJob || order.WantedRead > old.WantedRead {
		select {
		case w.orderChanged <- struct{}{}:
		default:
		}
	}
}

// standsBy reports whether another manager has taken the server over. This one then reports only whether
// it reaches the server again.
func (w *watch) standsBy() bool { return w.monitor != "" && w.monitor != w.cfg.Node }

var errNotMonitored = errors.New("this node no longer monitors the server")

// forget makes the watch read and report everything again.
func (w *watch) forget() {
	w.state = newServerState()
	w.reads = make(map[string]lastRead)
	w.results = results{}
	w.reports = newReports()
}

// read reads what is due, and corrects the server's cluster mode. urgent means that the server has probably changed.
func (w *watch) read(ctx context.Context, urgent bool) error {
	order := w.order.Load()
	if order.Monitor != w.monitor || order.Version != w.version {
		w.monitor = order.Monitor
		w.version = order.Version
		w.forget() // the cluster may have the reports of another manager, or of an older version
	}

	w.wantedRead = order.WantedRead
	if w.wantedRead != 0 {
		delete(w.reads, fsm.CanUsers)
	}

	err := w.state.readInfo(ctx, w.Client)
	if err == nil {
		err = w.readLists(ctx, urgent)
	} else {
		w.expireLists() // it may come back as a new installation
	}

	if err != nil || w.standsBy() {
		return err
	}

	w.pollResults(ctx, urgent)
	w.keepMode(ctx, w.state, order.Mode)
	return nil
}

// run reads the server's state repeatedly until ctx ends.
func (w *watch) run(ctx context.Context) {
	defer close(w.done)
	defer w.Close(context.WithoutCancel(ctx))
	defer w.background.Wait()

	failures, urgent := 0, true
	var asked []chan<- error
	for {
		err := w.read(ctx, urgent)
		if ctx.Err() != nil {
			return
		}

		if err = w.report(ctx, err); err != nil {
			failures++
		} else {
			failures = 0
		}

		for _, result := range asked {
			result <- err
		}

		w.state.pack()
		pause := w.cfg.ReadInterval
		switch {
		case errors.Is(err, rest.ErrLogin):
			pause = rest.LoginRetryAfter
		case failures > 0:
			pause = backoff.Delay(minRetry, maxRetry, failures)
		}

		asked, urgent = nil, true
		select {
		case <-time.After(pause):
			urgent = failures > 0
		case <-w.orderChanged:
		case first := <-w.readRequests:
			asked = w.waitingRequests(first)
		case <-ctx.Done():
			return
		}
	}
}

// waitingRequests adds the other requests for a read, so that one read serves them all.
func (w *watch) waitingRequests(all ...chan<- error) []chan<- error {
	for {
		select {
		case next := <-w.readRequests:
			all = append(all, next)
		default:
			return all
		}
	}
}

// refresh triggers another read. It returns nil once the cluster has the result.
func (w *watch) refresh(ctx context.Context) error {
	result := make(chan error, 1)
	for requests := w.readRequests; ; requests = nil {
		select {
		case requests <- result:
		case err := <-result:
			return err
		case <-w.done:
			return errNotMonitored
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
