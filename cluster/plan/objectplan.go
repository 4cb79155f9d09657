package plan

import (
	"cmp"
	"container/heap"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// objectPlan is a plan that decides about each object separately. [objectPlan.incremental] only considers
// those that have changed or whose time has come, and decides as if it had considered all.
type objectPlan struct {
	// objectIDs returns the ids of the objects that the plan may have to consider.
	objectIDs func(v *fsm.View, now time.Time) iter.Seq[string]
	// reportChanged calls touch for each object that has changed between two views. It returns
	// false if any object may have changed.
	reportChanged func(old, v *fsm.View, touch func(id string)) bool
	// newDecider returns a function that decides about one object of a view. That function also
	// returns when its decision may change although the state does not. Zero means never.
	newDecider func(v *fsm.View, now time.Time) decideFunc
}

// decideFunc returns the commands for the object with an id, and when to decide about it again.
type decideFunc = func(id string) (cmds []fsm.Command, next time.Time)

// incremental returns a plan that remembers its decisions. It begins with all objects.
func (o *objectPlan) incremental() Func {
	var mu sync.Mutex // two terms of one manager may overlap
	memory := &incrementalState{}
	return func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		mu.Lock()
		defer mu.Unlock()
		return memory.decide(o, v, now)
	}
}

// incrementalState is what an incremental plan remembers of its last run.
type incrementalState struct {
	view         *fsm.View
	now          time.Time
	revisitAt    dueTimes        // when to decide about objects again
	withCommands map[string]bool // objects for which there were commands
}

func (d *incrementalState) decide(o *objectPlan, v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	ids := d.withCommands
	known := d.view != nil && v.Index >= d.view.Index && !now.Before(d.now) &&
		o.reportChanged(d.view, v, func(id string) { ids[id] = true })
	if known {
		d.revisitAt.popDue(now, func(id string) { ids[id] = true })
	} else {
		ids = maps.Collect(asSet(o.objectIDs(v, now)))
		d.revisitAt = dueTimes{}
	}

	d.view = v
	d.now = now
	d.withCommands = make(map[string]bool)
	if len(ids) == 0 {
		return nil, d.revisitAt.earliest()
	}

	decide := o.newDecider(v, now)
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		objectCmds, at := decide(id)
		if len(objectCmds) > 0 {
			cmds = append(cmds, objectCmds...)
			d.withCommands[id] = true
		}

		d.revisitAt.set(id, at)
	}

	return cmds, d.revisitAt.earliest()
}

func asSet(ids iter.Seq[string]) iter.Seq2[string, bool] {
	return func(yield func(string, bool) bool) {
		for id := range ids {
			if !yield(id, true) {
				return
			}
		}
	}
}

// dueTimes stores at most one time per object, and finds the earliest one quickly.
type dueTimes struct {
	byID  map[string]time.Time
	queue dueQueue // also contains outdated times, which are skipped when they come up
}

type dueTime struct {
	at time.Time
	id string
}

// set replaces the time of an object, or deletes it if at is zero.
func (a *dueTimes) set(id string, at time.Time) {
	if at.IsZero() {
		delete(a.byID, id)
		return
	}

	if a.byID == nil {
		a.byID = make(map[string]time.Time)
	}

	before, ok := a.byID[id]
	if ok && before.Equal(at) {
		return
	}

	a.byID[id] = at
	heap.Push(&a.queue, dueTime{at, id})
	if len(a.queue) > 2*len(a.byID)+64 {
		a.queue = slices.DeleteFunc(a.queue, func(x dueTime) bool { return !a.isCurrent(x) })
		heap.Init(&a.queue)
	}
}

func (a *dueTimes) isCurrent(x dueTime) bool {
	at, ok := a.byID[x.id]
	return ok && at.Equal(x.at)
}

// earliest returns the earliest time, or zero if there is none.
func (a *dueTimes) earliest() time.Time {
	for len(a.queue) > 0 && !a.isCurrent(a.queue[0]) {
		heap.Pop(&a.queue)
	}

	if len(a.queue) == 0 {
		return time.Time{}
	}

	return a.queue[0].at
}

// popDue removes the objects whose time has come, and reports them.
func (a *dueTimes) popDue(now time.Time, found func(id string)) {
	for at := a.earliest(); !at.IsZero() && !at.After(now); at = a.earliest() {
		x := heap.Pop(&a.queue).(dueTime)
		delete(a.byID, x.id)
		found(x.id)
	}
}

// dueQueue is a heap of times, the earliest first.
type dueQueue []dueTime

func (q dueQueue) Len() int      { return len(q) }
func (q dueQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q dueQueue) Less(i, j int) bool {
	return cmp.Or(q[i].at.Compare(q[j].at), cmp.Compare(q[i].id, q[j].id)) < 0
}

// Push implements [heap.Interface].
func (q *dueQueue) Push(x any) { *q = append(*q, x.(dueTime)) }

// Pop implements [heap.Interface].
func (q *dueQueue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}

// eachChange calls visit for each row that differs between two tables, with its old and its new
// version; see [fsm.Table.Changes]. It returns false if the changes are unknown.
func eachChange[T any](old, t table.Table[T], visit func(before, after *T)) bool {
	all, ok := t.Changes(old)
	if ok {
		for before, after := range all {
			visit(before, after)
		}
	}

	return ok
}

// rowVersions yields the old and the new version of a row, skipping nil ones.
func rowVersions[T any](before, after *T) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		if before != nil && !yield(before) {
			return
		}
		if after != nil {
			yield(after)
		}
	}
}

// combine returns a plan that runs two plans.
func combine(a, b Func) Func {
	return func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		cmds, next := a(v, now)
		more, later := b(v, now)
		return append(cmds, more...), earlier(next, later)
	}
}
