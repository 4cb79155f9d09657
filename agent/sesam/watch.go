package sesam

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"sync/atomic"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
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
	cfg          Config
	readRequests chan chan<- error // requests a read; the channel received gets its result
	done         chan struct{}
	order        atomic.Pointer[fsm.ServerAccess] // like Access, with the current mode and monitor
	orderChanged chan struct{}

	// Used only by the watch's own goroutine:
	reported  *command.ObserveServer                      // last reported state; nil before the first report
	objects   map[fsm.RemoteKind]map[string]*fsm.Observed // objects as last reported
	confirmed time.Time                                   // when a read was last confirmed
	monitor   string                                      // of the order at the last read
	modeErr   error                                       // why the cluster mode could not be set
	modeSetAt time.Time
}

func newWatch(access fsm.ServerAccess, cfg Config) *watch {
	w := &watch{
		Client:       rest.NewClient(access, nil),
		cfg:          cfg,
		readRequests: make(chan chan<- error),
		done:         make(chan struct{}),
		objects:      make(map[fsm.RemoteKind]map[string]*fsm.Observed),
		orderChanged: make(chan struct{}, 1),
	}
	w.order.Store(&access)

	return w
}

// follow takes a newer order with the same login.
func (w *watch) follow(order fsm.ServerAccess) {
	old := w.order.Swap(&order)
	if old.Mode != order.Mode || old.Monitor != order.Monitor {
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

// read reads the server's state, and corrects its cluster mode.
func (w *watch) read(ctx context.Context) (*serverState, error) {
	order := w.order.Load()
	if order.Monitor != w.monitor { // the cluster may have the reports of another manager
		w.monitor, w.reported = order.Monitor, nil
		clear(w.objects)
	}

	s, err := readState(ctx, w.Client)
	if err == nil && !w.standsBy() {
		w.keepMode(ctx, s, order.Mode)
	}

	return s, err
}

// run reads the server's state repeatedly until ctx ends.
func (w *watch) run(ctx context.Context) {
	defer close(w.done)
	defer w.Close(context.WithoutCancel(ctx))

	failures := 0
	var asked chan<- error
	for {
		s, err := w.read(ctx)
		if ctx.Err() != nil {
			return
		}

		if err = w.report(ctx, s, err); err != nil {
			failures++
		} else {
			failures = 0
		}

		if asked != nil {
			asked <- err
		}

		pause := w.cfg.ReadInterval
		switch {
		case errors.Is(err, rest.ErrLogin):
			pause = rest.LoginRetryAfter
		case failures > 0:
			pause = backoff.Delay(minRetry, maxRetry, failures)
		}

		t := time.NewTimer(pause)
		select {
		case <-t.C:
			asked = nil
		case <-w.orderChanged:
			asked = nil
			t.Stop()
		case asked = <-w.readRequests:
			t.Stop()
		case <-ctx.Done():
			t.Stop()
			return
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

// report reports what has changed since the last report. It returns the error of the read or of
// the report. After a failed report everything is reported again.
func (w *watch) report(ctx context.Context, s *serverState, failure error) error {
	state := &command.ObserveServer{ID: w.Access.ID}
	if failure != nil {
		state.Error = failure.Error()
		// A wrong certificate may be that of a firewall, or of another host with the same address.
		noRoute := errors.Is(failure, rest.ErrUnreachable) || errors.Is(failure, rest.ErrFingerprint)
		state.NoRoute = noRoute && w.monitor != ""
	} else if !w.standsBy() {
		state.Release, state.MissingCapabilities = s.release, s.missingCapabilities
		if why := w.cfg.Host.whyCannotInstall(); why != "" {
			state.MissingCapabilities[fsm.CanCertificates] = why
		}

		if err := w.reportObjects(ctx, s); err != nil {
			w.resetReported(err)
			return err
		}
	}

	if w.differsFromReported(state, failure != nil) {
		if err := w.cfg.Report(ctx, state); err != nil {
			w.resetReported(err)
			return err
		}
		w.reported, w.confirmed = state, time.Time{}
	}

	if failure == nil && w.standsBy() {
		return errNotMonitored
	}
	if failure == nil && time.Since(w.confirmed) >= fsm.ConfirmInterval {
		w.confirmRead(ctx)
	}

	return failure
}

// confirmRead tells the cluster that its knowledge of the server is current. Older managers refuse
// that, so other errors are ignored.
func (w *watch) confirmRead(ctx context.Context) {
	err := w.cfg.Report(ctx, &command.ConfirmRead{ID: w.Access.ID})
	if fsm.CodeOf(err) == fsm.Conflict { // the cluster has given the server up meanwhile
		w.reported = nil
	}

	w.confirmed = time.Now()
}

// resetReported makes the next report complete, as it is uncertain what the cluster has received.
func (w *watch) resetReported(err error) {
	w.cfg.Log.Warn("could not report the state of a server", "server", w.Access.Name, "error", err)
	w.reported = nil
	w.objects = make(map[fsm.RemoteKind]map[string]*fsm.Observed)
}

// Limits of one report in bytes. An entry of the replicated log may have 2 MiB.
const (
	maxObjectBytes   = 384 << 10  // for objects and the names of removed objects
	maxKeptNameBytes = 1536 << 10 // for the names of objects in later parts
)

func (w *watch) reportObjects(ctx context.Context, s *serverState) error {
	for _, k := range fsm.RemoteKinds() {
		found, ok := s.objects[k]
		if !ok {
			continue
		}

		previous, first := w.objects[k], w.objects[k] == nil
		current := make(map[string]*fsm.Observed, len(found))
		cmd := command.ObserveObjects{Server: w.Access.ID, Kind: k}
		for i := range found {
			o := &found[i]
			current[o.Name] = o
			if first || previous[o.Name] == nil || !sameObject(previous[o.Name], o) {
				cmd.Objects = append(cmd.Objects, *o)
			}
		}

		for name := range previous {
			if current[name] == nil {
				cmd.Gone = append(cmd.Gone, name)
			}
		}

		if err := w.sendChanges(ctx, cmd, first); err != nil {
			return err
		}

		w.objects[k] = current
	}

	return nil
}

// sendChanges reports changes in parts. The first part of a complete report lists the names of all
// objects, so that the cluster drops all others. Names that don't fit are dropped as well,
// until their own part arrives.
func (w *watch) sendChanges(ctx context.Context, cmd command.ObserveObjects, first bool) error {
	if !first && len(cmd.Objects)+len(cmd.Gone) == 0 {
		return nil
	}

	for objects, gone := cmd.Objects, cmd.Gone; ; cmd.Complete, cmd.Keep = false, nil {
		cmd.Objects, objects = takeFitting(objects, maxObjectBytes)
		cmd.Gone, gone = takeFitting(gone, maxObjectBytes)
		if first {
			cmd.Complete, first = true, false
			names := make([]string, len(objects))
			for i := range objects {
				names[i] = objects[i].Name
			}

			cmd.Keep, _ = takeFitting(names, maxKeptNameBytes)
		}

		part := cmd
		err := w.cfg.Report(ctx, &part)
		if err != nil || len(objects)+len(gone) == 0 {
			return err
		}
	}
}

// takeFitting takes items from the front of a list that together fit into room bytes. An item that
// is too large by itself is skipped, because it would block all others.
func takeFitting[T any](all []T, room int) (part, rest []T) {
	left := room
	for i := range all {
		data, err := table.Encode(&all[i])
		if err != nil || len(data) > room {
			continue
		}
		if left -= len(data); left < 0 {
			return part, all[i:]
		}

		part = append(part, all[i])
	}

	return part, nil
}

func sameObject(a, b *fsm.Observed) bool {
	x, errX := table.Encode(a)
	y, errY := table.Encode(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// differsFromReported reports whether the cluster must learn of the state. After a failed read only
// the error counts.
func (w *watch) differsFromReported(state *command.ObserveServer, readFailed bool) bool {
	if w.reported == nil || w.reported.Error != state.Error {
		return true
	}
	if readFailed {
		return false
	}

	return w.reported.Release != state.Release || !maps.Equal(w.reported.MissingCapabilities, state.MissingCapabilities)
}
