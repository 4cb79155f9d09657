package plan

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/catalog"
)

// incrementalAssign returns [Assign] as a plan that only considers the clients that have changed
// since its last run, as long as the nodes are the same. Comparing all clients with all nodes
// would be too expensive for every change of the state. Its decisions are the same, and its first
// run considers all clients.
func incrementalAssign() Func {
	var mu sync.Mutex // members in the same process may share their plans
	var last *assignState
	return func(v *fsm.View, now time.Time) (do []fsm.Command, next time.Time) {
		mu.Lock()
		defer mu.Unlock()

		this := newAssignState(v)
		clients, some := last.changed(v)
		same := some && this.nodes == last.nodes && (last.next.IsZero() || now.Before(last.next))
		if same && len(clients) == 0 {
			this.grid, this.next = last.grid, last.next
			last = this
			return nil, this.next
		}

		a := newAssignPass(v, now)
		if this.next = a.choosing.Next(); same {
			this.grid = last.grid
		} else {
			this.grid = a.choosing.Grid()
		}

		all := v.Clients.All()
		if some && this.grid == last.grid {
			all = rows(v.Clients, clients)
		}

		for c := range all {
			if cmd := a.assign(c); cmd != nil {
				do = append(do, cmd)
				this.open[c.ID] = true
			}
		}

		last = this
		return do, this.next
	}
}

// assignState is what the plan remembers of its last run, to find out what has changed.
type assignState struct {
	view  *fsm.View
	nodes [2]uint64       // number of nodes, and index of their last change
	open  map[string]bool // clients for which there were commands
	grid  uint64
	next  time.Time
}

func newAssignState(v *fsm.View) *assignState {
	return &assignState{
		view:  v,
		open:  make(map[string]bool),
		nodes: [2]uint64{uint64(v.Nodes.Len()), v.Nodes.LastIndex()},
	}
}

// changed returns the ids of the clients that have changed since l, which may be nil. It returns
// false if it cannot tell.
func (l *assignState) changed(v *fsm.View) (map[string]bool, bool) {
	if l == nil || v.Index < l.view.Index {
		return nil, false
	}

	ids, shared := l.open, make(map[string]bool)
	ok := eachChange(l.view.Clients, v.Clients, func(was, is *catalog.Client) {
		for c := range versions(was, is) { // its constraints apply to all clients with the same repository
			shared[c.Repository] = true
		}
	}) &&
		eachChange(l.view.Repositories, v.Repositories, func(was, is *catalog.Repository) {
			shared[cmp.Or(is, was).ID] = true
		}) &&
		eachChange(l.view.RepositoryCopies, v.RepositoryCopies, func(was, is *catalog.RepositoryCopy) {
			shared[cmp.Or(is, was).Repository] = true
		}) &&
		eachChange(l.view.Usages, v.Usages, func(was, is *catalog.Usage) {
			shared[cmp.Or(is, was).Repository] = true
		}) &&
		eachChange(l.view.Assignments, v.Assignments, func(was, is *catalog.Assignment) {
			ids[cmp.Or(is, was).ID] = true
		}) &&
		eachChange(l.view.Tasks, v.Tasks, func(was, is *catalog.Task) { ids[cmp.Or(is, was).Client] = true }) &&
		eachChange(l.view.Backups, v.Backups, func(was, is *catalog.Backup) { ids[cmp.Or(is, was).Client] = true }) &&
		eachChange(l.view.Jobs, v.Jobs, func(was, is *catalog.Job) { shared[cmp.Or(is, was).Repository] = true })

	for repository := range shared {
		for c := range v.Clients.By("repository", repository) {
			ids[c.ID] = true
		}
	}

	return ids, ok
}

// rows returns the existing rows with the given ids, in order.
func rows[T any](t fsm.Table[T], ids map[string]bool) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for _, id := range slices.Sorted(maps.Keys(ids)) {
			row, ok := t.Get(id)
			if ok && !yield(row) {
				return
			}
		}
	}
}
