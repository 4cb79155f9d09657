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
)

// objects is a plan that decides about each object separately. [objects.decideAll] considers all
// objects. [objects.incremental] only considers those that have changed or whose time has come,
// and makes the same decisions.
type objects struct {
	// all returns the ids of the objects that the plan may have to consider.
	all func(v *fsm.View, now time.Time) iter.Seq[string]
	// touched reports the objects that have changed between two views. It returns false if any
	// object may have changed.
	touched func(old, v *fsm.View, touch func(id string)) bool
	// decider returns a function that decides about one object of a view. That function also
	// returns when its decision may change although the state does not. Zero means never.
	decider func(v *fsm.View, now time.Time) decision
}

type decision = func(id string) (do []fsm.Command, next time.Time)

// decideAll decides about all objects.
func (o *objects) decideAll(v *fsm.View, now time.Time) (do []fsm.Command, next time.Time) {
	decide := o.decider(v, now)
	for _, id := range slices.Sorted(o.all(v, now)) {
		some, again := decide(id)
		do, next = append(do, some...), earlier(next, again)
	}

	return do, next
}

// incremental returns a plan that remembers its decisions. It begins with all objects.
func (o *objects) incremental() Func {
	var mu sync.Mutex // two terms of one manager may overlap
	memory := &passState{}
	return func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		mu.Lock()
		defer mu.Unlock()
		return memory.decide(o, v, now)
	}
}

// passState is what an incremental plan remembers of its last run.
type passState struct {
	view  *fsm.View
	now   time.Time
	again dueTimes        // when to decide about objects again
	open  map[string]bool // objects for which there were commands
}

func (d *passState) decide(o *objects, v *fsm.View, now time.Time) (do []fsm.Command, next time.Time) {
	ids := d.open
	known := d.view != nil && v.Index >= d.view.Index && !now.Before(d.now) &&
		o.touched(d.view, v, func(id string) { ids[id] = true })
	if known {
		d.again.due(now, func(id string) { ids[id] = true })
	} else {
		ids = maps.Collect(each(o.all(v, now)))
		d.again = dueTimes{}
	}

	d.view = v
	d.now = now
	d.open = make(map[string]bool)
	if len(ids) == 0 {
		return nil, d.again.first()
	}

	decide := o.decider(v, now)
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		some, at := decide(id)
		if len(some) > 0 {
			do, d.open[id] = append(do, some...), true
		}
		d.again.set(id, at)
	}

	return do, d.again.first()
}

func each(ids iter.Seq[string]) iter.Seq2[string, bool] {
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
	of    map[string]time.Time
	queue dueQueue // also contains outdated times, which are skipped when they come up
}

type dueTime struct {
	at time.Time
	id string
}

// set replaces the time of an object, or deletes it if at is zero.
func (a *dueTimes) set(id string, at time.Time) {
	if at.IsZero() {
		delete(a.of, id)
		return
	}

	if a.of == nil {
		a.of = make(map[string]time.Time)
	}

	was, ok := a.of[id]
	if ok && was.Equal(at) {
		return
	}

	a.of[id] = at
	heap.Push(&a.queue, dueTime{at, id})
	if len(a.queue) > 2*len(a.of)+64 {
		a.queue = slices.DeleteFunc(a.queue, func(x dueTime) bool { return !a.holds(x) })
		heap.Init(&a.queue)
	}
}

func (a *dueTimes) holds(x dueTime) bool {
	at, ok := a.of[x.id]
	return ok && at.Equal(x.at)
}

// first returns the earliest time, or zero if there is none.
func (a *dueTimes) first() time.Time {
	for len(a.queue) > 0 && !a.holds(a.queue[0]) {
		heap.Pop(&a.queue)
	}

	if len(a.queue) == 0 {
		return time.Time{}
	}

	return a.queue[0].at
}

// due removes the objects whose time has come, and reports them.
func (a *dueTimes) due(now time.Time, found func(id string)) {
	for at := a.first(); !at.IsZero() && !at.After(now); at = a.first() {
		x := heap.Pop(&a.queue).(dueTime)
		delete(a.of, x.id)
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

// eachChange calls tell for each row that differs between two tables, with its old and its new
// version; see [fsm.Table.Changes]. It returns false if the changes are unknown.
func eachChange[T any](old, t fsm.Table[T], tell func(was, is *T)) bool {
	all, ok := t.Changes(old)
	if ok {
		for was, is := range all {
			tell(was, is)
		}
	}

	return ok
}

// versions returns the old and the new version of a row, as far as they exist.
func versions[T any](was, is *T) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		if was != nil && !yield(was) || is == nil {
			return
		}
		yield(is)
	}
}

// combine returns a plan that runs two plans.
func combine(a, b Func) Func {
	return func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		do, next := a(v, now)
		more, later := b(v, now)
		return append(do, more...), earlier(next, later)
	}
}
