package sesam

import (
	"context"
	"maps"
	"slices"

	"bcm/fsm"
)

// A server may cap a list, or hide rows from the account. Such a list must not make the cluster forget objects.

// doubtShortList gives the server a lack, and keeps the objects from before, if a new list is too short to be true.
func (w *watch) doubtShortList(ctx context.Context, l list, before []fsm.Observed) {
	s, why := w.state, ""
	switch {
	case l.kind == fsm.ServerTask && w.lacksStartedTasks(ctx):
		why = "events start tasks that the server doesn't list; give the account all rights, or delete those events"
	case l.kind == fsm.ServerDatastore && len(before) > 0 && len(s.objectsOf(l.kind)) == 0:
		why = "all datastores have vanished; if that is right, disable and enable the server"
	default:
		return
	}

	s.missingCapabilities[l.capability] = why
	s.setObjects(l.kind, uniqueByName(append(s.objectsOf(l.kind), before...)))
}

// lacksStartedTasks reports whether the events name a task that is not listed. The known events are older than the
// list, so fresh ones must agree. Unreadable events are a lack of their own.
func (w *watch) lacksStartedTasks(ctx context.Context) bool {
	s, fresh := w.state, newServerState()
	listed := indexByID(s, fsm.ServerTask)
	if s.events.byObject != nil && !s.events.startsOthers(listed) {
		return false
	}

	return fresh.read(ctx, w.Client, list{reader: readEvents}) == nil && fresh.events.startsOthers(listed)
}

func (e *events) startsOthers(listed namesByID) bool {
	started := slices.Collect(maps.Keys(e.groups))
	for object := range e.byObject {
		if !e.isGroup[object] {
			started = append(started, object)
		}
	}

	return slices.ContainsFunc(started, func(task string) bool { return listed[task] == "" })
}
