package sesam

import (
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// A server may cap a list, or hide rows from the account. Such a list must not make the cluster forget objects.

// doubtShortList gives the server a lack, and keeps the objects from before, if a new list is too short to be true.
func (w *watch) doubtShortList(ctx context.Context, l list, before []fsm.Observed) {
	s, why := w.state, ""
	switch {
	case l.kind == fsm.ServerTask && w.lacksStartedTasks(ctx):
		why = "events start tasks that are not listed; the list is capped, the account lacks rights, " +
			"or deleted tasks have left their events"
	case l.kind == fsm.ServerTask && w.hasUnlistedTask(ctx, before):
		why = "the server still has tasks that it no longer lists"
	case l.kind == fsm.ServerDatastore && len(before) > 0 && len(s.objectsOf(l.kind)) == 0:
		why = "their list has become empty; if that is right, disable and enable the server"
	default:
		return
	}

	s.missingCapabilities[l.capability] = why
	s.setObjects(l.kind, uniqueByName(append(s.objectsOf(l.kind), before...)))
}

// lacksStartedTasks reports whether the events name a task that is not listed. The known events are older than the
// list, so fresh ones decide if they can be read.
func (w *watch) lacksStartedTasks(ctx context.Context) bool {
	s, fresh := w.state, newServerState()
	listed := indexByID(s, fsm.ServerTask)
	if s.events.ofTask != nil && !s.events.startsOthers(listed) {
		return false
	}

	if fresh.read(ctx, w.Client, listOf(fsm.ServerEvent)) != nil {
		return s.events.ofTask != nil
	}

	return fresh.events.startsOthers(listed)
}

// hasUnlistedTask asks for some of the tasks that have left the list, and reports whether one still exists.
func (w *watch) hasUnlistedTask(ctx context.Context, before []fsm.Observed) bool {
	listed, callsLeft := indexByID(w.state, fsm.ServerTask), 20
	for _, task := range before {
		if listed[task.Name] != "" || callsLeft == 0 {
			continue
		}

		callsLeft--
		answer, err := w.Get(ctx, rest.PathV2+taskResource+"/"+url.PathEscape(task.Name))
		if err == nil && answer.Object().Text("name") == task.Name || errors.Is(err, rest.ErrUnreachable) {
			return true
		}
	}

	return false
}

func (e *events) startsOthers(listed namesByID) bool {
	started := slices.Collect(maps.Keys(e.groups))
	for object := range e.ofTask {
		if !e.isGroup[object] {
			started = append(started, object)
		}
	}

	return slices.ContainsFunc(started, func(task string) bool { return listed[task] == "" })
}
