package sesam

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/table"
	"bcm/internal/panics"
)

// The results of years take minutes to read. That happens beside the watch, so that neither a withdrawn right nor a
// failure has to wait for it.
const (
	resultsTimeout = 30 * time.Minute
	resultsWait    = 500 * time.Millisecond // for which the watch waits, to report a small server in one piece
	maxTurn        = 10 * time.Second       // for which a slow server holds up the others
)

// results is what a watch knows of the results of its server.
type results struct {
	reading  chan *resultsRead // nil unless a read is under way
	outdated bool              // a task has changed since the last read began
	accepted map[string]table.Time

	readAt time.Time // when the last complete read began
	months []fsm.ClientMonth
}

// resultsRead is the outcome of one read.
type resultsRead struct {
	*serverState
	meter rest.Meter
	begun time.Time
	err   error
}

// followTasks updates the summaries from the states of tasks, and reports whether any has changed.
func (w *watch) followTasks(before, now []fsm.Observed) (changed bool) {
	s, r := w.state, &w.results
	states := make(map[string]string, len(before))
	for i := range before {
		states[before[i].Name] = before[i].State
	}

	for i := range now {
		task := &now[i]
		state, known := states[task.Name]
		if known && state == task.State {
			continue
		}

		changed, r.outdated = true, true
		if !r.readAt.IsZero() && s.summaries != nil && s.summaries[task.Name] == nil && task.State == "" {
			s.summaries[task.Name] = &fsm.RunSummary{Chain: &fsm.Chain{}} // it is new
		}
		if sum := s.summaries[task.Name]; sum != nil {
			followState(sum, fsm.Status(task.State))
		}
	}

	return changed
}

// pollResults starts a read of the results if one is due, and takes the outcome of one that has ended.
func (w *watch) pollResults(ctx context.Context, urgent bool) {
	r := &w.results
	l := listOf(fsm.ServerResult)
	order := w.order.Load()
	if !maps.Equal(r.accepted, order.Accepted) {
		r.accepted, r.outdated = order.Accepted, true
	}

	if r.reading == nil && w.isDue(l, urgent) {
		outcome := make(chan *resultsRead, 1)
		r.reading, r.outdated = outcome, false
		disabled := make(map[string]bool)
		for _, task := range w.state.objectsOf(fsm.ServerTask) {
			if !task.Facts.Enabled {
				disabled[task.Name] = true
			}
		}

		w.background.Go(func() { outcome <- w.readResultsInTurn(ctx, disabled) })
	} else if len(r.reading) == 0 {
		return
	}

	select {
	case read := <-r.reading:
		r.reading = nil
		w.noteRead(l, &read.meter)
		w.takeResults(read, order)
	case <-time.After(resultsWait):
	}
}

// readResultsInTurn lets the servers of a node take turns, or their first reads would use all its cores for minutes.
func (w *watch) readResultsInTurn(ctx context.Context, disabled map[string]bool) (read *resultsRead) {
	read = &resultsRead{serverState: newServerState(), meter: rest.Meter{Timeout: resultsTimeout}}
	read.isDisabled = disabled
	defer panics.Recover(func(err error) { read.err = err })

	select {
	case w.cfg.turns <- struct{}{}:
		endTurn := sync.OnceFunc(func() { <-w.cfg.turns })
		defer time.AfterFunc(maxTurn, endTurn).Stop()
		defer endTurn()
	case <-ctx.Done():
	}

	read.begun = time.Now()
	read.err = read.read(read.meter.Watch(ctx), w.Client, listOf(fsm.ServerResult))
	return read
}

func (w *watch) takeResults(read *resultsRead, order *fsm.ServerAccess) {
	s, r := w.state, &w.results
	tasks := s.objectsOf(fsm.ServerTask)
	hasSucceeded := func(task fsm.Observed) bool { return isGood(fsm.Status(task.State)) }
	if read.err == nil && read.meter.Rows == 0 && slices.ContainsFunc(tasks, hasSucceeded) {
		read.err = errors.New("the server lists no result, although its tasks have succeeded")
	}
	if read.err != nil {
		s.missingCapabilities[fsm.CanResults] = read.err.Error()
		r.outdated = true

		return
	}

	delete(s.missingCapabilities, fsm.CanResults)
	s.setObjects(fsm.ServerResult, read.objects[fsm.ServerResult])
	w.unreported[fsm.ServerResult] = true

	if !s.hasRead(fsm.ServerTask) || order.Zone == nil {
		return
	}

	r.readAt = read.begun
	pools := retentionsOf(s.objectsOf(fsm.ServerPool))
	zone, err := calendar.ZoneNamed(s.zone)
	if err != nil {
		zone = time.UTC
	}

	s.summaries, r.months = summarise(order, tasks, indexByID(s, fsm.ServerClient), pools, zone, read.runs)

	// A task's state may be newer than the results, or these may be cut short. The worse of the two counts.
	for i := range tasks {
		sum, state := s.summaries[tasks[i].Name], fsm.Status(tasks[i].State)
		if isFailure(state) && sum.Failure.Status == "" {
			sum.Failure.Status = state
		}
	}
}
