package plan

import (
	"cmp"
	"container/heap"

	"bcm/fsm/grid"
)

// worker is a node that accepts work.
type worker struct {
	node      *grid.Node
	busy      int
	heapIndex int // index in the heap of idle nodes, or -1
}

func (w *worker) full() bool { return w.busy >= w.node.Slots }

// acceptsBackup reports whether w, which may be nil, is a ready backup manager with a free slot.
func (w *worker) acceptsBackup() bool {
	return w != nil && w.node.Ready(grid.RoleBackupManager) && !w.full()
}

// worker returns the node with an id, or nil if it accepts no new work. The caller checks its
// roles.
func (p *placePass) worker(id string) *worker {
	return cached(p.workers, id, func() *worker {
		n, ok := p.v.Nodes.Get(id)
		if !ok || n.Mode != grid.Active || !n.Up() {
			return nil
		}

		return &worker{
			node:      n,
			busy:      p.v.Backups.Count("active", id) + p.v.Jobs.Count("active", id),
			heapIndex: -1,
		}
	})
}

// occupySlot counts another run of a worker.
func (p *placePass) occupySlot(w *worker) {
	w.busy++
	if p.idle != nil && w.heapIndex >= 0 {
		heap.Fix(p.idle, w.heapIndex)
	}
}

// leastBusy returns the node with the smallest share of its slots in use, or nil if all are full.
// If only is not empty, it chooses among those nodes.
func (p *placePass) leastBusy(only []string) *worker {
	if len(only) > 0 {
		var best *worker
		for _, id := range only {
			w := p.worker(id)
			if w.acceptsBackup() && (best == nil || lessBusy(w, best)) {
				best = w
			}
		}

		return best
	}

	if p.idle == nil {
		p.fillQueue()
	}

	if len(*p.idle) == 0 || (*p.idle)[0].full() {
		p.full = true
		return nil
	}

	return (*p.idle)[0]
}

// fillQueue determines the load of all backup managers. This is only needed in the rare case that
// all managers assigned to a client are full. It counts the running work, which is cheaper than a
// query for each node.
func (p *placePass) fillQueue() {
	busy := make(map[string]int)
	for _, b := range p.v.Backups.Walk("active", false, nil) {
		busy[b.Node]++
	}

	for _, j := range p.v.Jobs.Walk("active", false, nil) {
		busy[j.Node]++
	}

	p.idle = &workerHeap{}
	for n := range p.v.Nodes.By("role", grid.RoleBackupManager) {
		if !n.Ready(grid.RoleBackupManager) {
			continue
		}

		w := p.workers[n.ID] // it already includes the decisions of this pass
		if w == nil {
			w = &worker{node: n, busy: busy[n.ID]}
			p.workers[n.ID] = w
		}

		w.heapIndex = -1
		if !w.full() {
			w.heapIndex = len(*p.idle)
			*p.idle = append(*p.idle, w)
		}
	}

	heap.Init(p.idle)
}

// workerHeap is a heap of workers, the least busy first. Full workers sink to the bottom.
type workerHeap []*worker

// lessBusy reports whether a has a smaller share of its slots in use than b.
func lessBusy(a, b *worker) bool {
	return cmp.Or(cmp.Compare(a.busy*b.node.Slots, b.busy*a.node.Slots), cmp.Compare(a.node.ID, b.node.ID)) < 0
}

func (q workerHeap) Len() int           { return len(q) }
func (q workerHeap) Less(i, j int) bool { return lessBusy(q[i], q[j]) }

func (q workerHeap) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].heapIndex, q[j].heapIndex = i, j
}

// Push implements [heap.Interface]. It is never called.
func (q *workerHeap) Push(x any) { *q = append(*q, x.(*worker)) }

// Pop implements [heap.Interface]. It is never called.
func (q *workerHeap) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
