package plan

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// incrementalAssign returns [Assign] as a plan that only considers the clients that have changed
// since its last run, as long as the nodes are the same. Comparing all clients with all nodes
// would be too expensive for every change of the state. Its decisions are the same, but it may notice
// free space a minute later. Its first run considers all clients.
func incrementalAssign() Func {
	var mu sync.Mutex // members in the same process may share their plans
	var last *assignState
	return func(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
		mu.Lock()
		defer mu.Unlock()

		this := newAssignState(v)
		clients, known := last.changedClients(v)
		known = known && (last.recheck.IsZero() || now.Before(last.recheck))
		if known {
			this.recheck = last.recheck
		}

		sameNodes := known && this.nodesVersion == last.nodesVersion && v.Buckets.Same(last.view.Buckets)
		same := sameNodes && (last.next.IsZero() || now.Before(last.next))
		if same && len(clients) == 0 {
			this.fingerprint, this.next = last.fingerprint, last.next
			last = this
			return nil, earlier(this.next, this.recheck)
		}

		a := newAssignPass(v, now)
		this.next = a.chooser.NextChange()
		if same {
			this.fingerprint = last.fingerprint
		} else {
			this.fingerprint = a.chooser.Fingerprint()
		}

		all := v.Clients.All()
		if known && this.fingerprint == last.fingerprint {
			all = rowsByID(v.Clients, clients)
		}

		for c := range all {
			if cmd := a.assign(c); cmd != nil {
				cmds = append(cmds, cmd)
				this.withCommands[c.ID] = true
			}
		}

		last, this.recheck = this, earlier(this.recheck, a.chooser.NextRecheck())
		return cmds, earlier(this.next, this.recheck)
	}
}

// assignState is what the plan remembers of its last run, to find out what has changed.
type assignState struct {
	view         *fsm.View
	nodesVersion [2]uint64       // number of nodes, and index of their last change
	withCommands map[string]bool // clients for which there were commands
	fingerprint  uint64
	next         time.Time
	recheck      time.Time // when to consider all clients again, because room was short
}

func newAssignState(v *fsm.View) *assignState {
	return &assignState{
		view:         v,
		withCommands: make(map[string]bool),
		nodesVersion: [2]uint64{uint64(v.Nodes.Len()), v.Nodes.LastIndex()},
	}
}

// changedClients returns the ids of the clients that have changed since the plan's last run. It
// returns false if it cannot tell. The receiver may be nil.
func (l *assignState) changedClients(v *fsm.View) (map[string]bool, bool) {
	if l == nil || v.Index < l.view.Index {
		return nil, false
	}

	ids, shared := l.withCommands, make(map[string]bool)
	ok := eachChange(l.view.Clients, v.Clients, func(before, after *fsm.Client) {
		for c := range rowVersions(before, after) { // a client's constraints apply to its whole repository
			for _, id := range c.Repositories() {
				shared[id] = true
			}
		}
	}) &&
		eachChange(l.view.Repositories, v.Repositories, func(before, after *fsm.Repository) {
			shared[cmp.Or(after, before).ID] = true
		}) &&
		eachChange(l.view.RepositoryCopies, v.RepositoryCopies, func(before, after *fsm.RepositoryCopy) {
			shared[cmp.Or(after, before).Repository] = true
		}) &&
		eachChange(l.view.Usages, v.Usages, func(before, after *fsm.RepositoryUsage) {
			shared[cmp.Or(after, before).Repository] = true
		}) &&
		eachChange(l.view.Assignments, v.Assignments, func(before, after *fsm.Assignment) {
			ids[cmp.Or(after, before).ID] = true
		}) &&
		eachChange(l.view.Tasks, v.Tasks, func(before, after *fsm.Task) {
			ids[cmp.Or(after, before).Client] = true
		}) &&
		eachChange(l.view.Backups, v.Backups, func(before, after *fsm.Backup) {
			ids[cmp.Or(after, before).Client] = true
		}) &&
		eachChange(l.view.Jobs, v.Jobs, func(before, after *fsm.Job) {
			shared[cmp.Or(after, before).Repository] = true
		})

	for repository := range shared {
		for c := range v.Clients.By("repository", repository) {
			ids[c.ID] = true
		}
	}

	return ids, ok
}

// rowsByID returns the existing rows with the given ids, in order.
func rowsByID[T any](t table.Table[T], ids map[string]bool) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for _, id := range slices.Sorted(maps.Keys(ids)) {
			row, ok := t.Get(id)
			if ok && !yield(row) {
				return
			}
		}
	}
}
