package sesam

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// A long list is read less often, so that each costs its server about the same. The pauses count in intervals of the
// watch, which are five seconds.
const (
	bytesPerInterval = 50_000
	callsPerInterval = 5
	hurry            = 3 // speeds up the tasks, and the results after the state of a task has changed

	quietIntervals   = 3   // at least, for lists that seldom change
	failureIntervals = 12  // within which the tasks should show a failure
	maxIntervals     = 660 // less than half of [fsm.MaxResultsAge]
)

// lastRead says when a list was read, and what that has cost.
type lastRead struct {
	at   time.Time
	cost float64 // in intervals
}

func (w *watch) noteRead(l list, m *rest.Meter) {
	w.reads[l.capability] = lastRead{time.Now(), costOf(m)}
}

func costOf(m *rest.Meter) float64 {
	return max(float64(m.Bytes)/bytesPerInterval, float64(m.Calls)/callsPerInterval)
}

// isDue reports whether a list should be read now. urgent means that the server has probably changed.
func (w *watch) isDue(l list, urgent bool) bool {
	last := w.reads[l.capability]
	pause := last.cost

	switch {
	case l.givesAccess && (urgent || w.order.Load().Mode == fsm.Managed):
		return true
	case l.kind == fsm.ServerTask:
		pause = max(min(pause, failureIntervals), pause/hurry)
	case l.kind == fsm.ServerResult && w.results.outdated:
		pause /= hurry
	case !urgent && l.kind != fsm.ServerClient && l.kind != fsm.ServerUser && l.kind != fsm.ServerGroup:
		pause = max(pause, quietIntervals)
	}

	return pause < 1 || time.Since(last.at) >= time.Duration(min(pause, maxIntervals)*float64(w.cfg.ReadInterval))
}

// readLists reads the lists that are due, except for the results. It fails if the server can't be used at all, or if
// it is unknown who has access.
func (w *watch) readLists(ctx context.Context, urgent bool) error {
	if w.wasChanged.Swap(false) {
		w.expireLists()
	}

	hasSkipped := false
	for _, l := range lists {
		if l.kind == fsm.ServerResult || !w.isDue(l, urgent) {
			hasSkipped = hasSkipped || l.kind == fsm.ServerClient || l.kind == fsm.ServerTask
			continue
		}

		var meter rest.Meter
		before, size := w.state.objectsOf(l.kind), w.state.size(l.kind)
		err := w.readList(meter.Watch(ctx), l)

		isDown := isUnusable(err) && !errors.Is(err, rest.ErrProtocol)
		if isDown || err != nil && l.givesAccess && !isLack(err) {
			return fmt.Errorf("%s: %w", l.capability, err)
		}

		if err == nil {
			w.doubtShortList(ctx, l, before)
		}

		if l.kind == fsm.ServerACL {
			w.state.extendLists(ctx, w.Client)
		} else if !slices.EqualFunc(before, w.state.objectsOf(l.kind), isSameToLists) {
			delete(w.reads, fsm.CanACLs) // or a new or renamed object would escape its denials for a while
			w.state.reach = listReach{}
		}

		w.noteRead(l, &meter)
		w.unreported[l.kind] = true

		switch l.capability {
		case fsm.CanClients:
			if !slices.EqualFunc(before, w.state.objectsOf(l.kind), isSameToLists) {
				urgent = true                 // for new locations
				delete(w.reads, fsm.CanTasks) // they tell a renamed client from a new one
			}
		case fsm.CanTasks:
			urgent = w.followTasks(before, w.state.objectsOf(l.kind)) || urgent
		case fsm.CanEvents:
			w.unreported[fsm.ServerTask] = true
		}

		// They may have gone with a client or a task, and the cluster must learn of that first. If most have
		// gone, the answer may be wrong, or the server may have been replaced since the first list.
		left := w.state.size(l.kind)
		if hasSkipped && left < size || 2*left < size {
			w.expireLists()
			return w.readLists(ctx, true)
		}
	}

	return nil
}

// readList asks twice before it believes a first answer without access lists: the cluster would forget all denials.
func (w *watch) readList(ctx context.Context, l list) error {
	isFirst := !w.state.hasRead(l.kind)
	err := w.state.read(ctx, w.Client, l)
	if err == nil && isFirst && l.kind == fsm.ServerACL && w.state.size(l.kind) == 0 {
		return w.state.read(ctx, w.Client, l)
	}

	return err
}

// expireLists makes all lists due, except for the results.
func (w *watch) expireLists() {
	maps.DeleteFunc(w.reads, func(list string, _ lastRead) bool { return list != fsm.CanResults })
}

// size returns the number of objects of a kind. That of the events includes the tasks that get some through a group.
func (s *serverState) size(kind fsm.RemoteKind) int {
	if kind != fsm.ServerEvent {
		return len(s.objectsOf(kind))
	}

	s.unpack(fsm.ServerTask)
	return len(s.objectsOf(kind)) + len(s.events.groups)
}
