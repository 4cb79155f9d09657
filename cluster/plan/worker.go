package plan

import (
	"cmp"
	"container/heap"

	"bcm/fsm"
	"bcm/fsm/placement"
)

// worker is a node that accepts work.
type worker struct {
	node      *fsm.Node
	usedSlots int
	newLogs   int // backups of logs that it has got in this pass
	heapIndex int // index in placePass.byLoad, or -1
}

func newWorker(v *fsm.View, n *fsm.Node) *worker {
	return &worker{
		node:      n,
		usedSlots: v.UsedSlots(n.ID),
		heapIndex: -1,
	}
}

func (w *worker) unlessFull() *worker {
	if w.full() {
		return nil
	}

	return w
}

func (w *worker) full() bool { return w.usedSlots >= w.node.Slots }

// acceptsBackup reports whether w, which may be nil, is a ready backup manager with a free slot.
func (w *worker) acceptsBackup() bool {
	return w != nil && w.node.Ready(fsm.RoleBackupManager) && !w.full()
}

// worker returns the node with an id, or nil if it accepts no new work. The caller checks its
// roles.
func (p *placePass) worker(id string) *worker {
	return cached(p.workers, id, func() *worker {
		n, ok := p.v.Nodes.Get(id)
		if !ok || n.Mode != fsm.Active || !n.Works() {
			return nil
		}

		return newWorker(p.v, n)
	})
}

// managersForJob returns the ids of the backup managers that may run a job.
func managersForJob(v *fsm.View, j *fsm.Job) (ids []string) {
	mayRun := placement.MayRun(v, j)
	for n := range v.Nodes.By("role", fsm.RoleBackupManager) {
		if mayRun(n) {
			ids = append(ids, n.ID)
		}
	}

	return ids
}

// occupySlot counts another run of a worker.
func (p *placePass) occupySlot(w *worker) {
	w.usedSlots++
	if p.byLoad != nil && w.heapIndex >= 0 {
		heap.Fix(p.byLoad, w.heapIndex)
	}
}

// leastBusy returns the node with the smallest share of its slots in use, or nil if all are full.
// If allowedNodes is not empty, it chooses among those nodes.
func (p *placePass) leastBusy(allowedNodes []string) *worker {
	if len(allowedNodes) > 0 {
		var best *worker
		for _, id := range allowedNodes {
			w := p.worker(id)
			if w.acceptsBackup() && (best == nil || lessBusy(w, best)) {
				best = w
			}
		}

		return best
	}

	if p.byLoad == nil {
		p.buildLoadHeap()
	}

	if len(*p.byLoad) == 0 || (*p.byLoad)[0].full() {
		p.allFull = true
		return nil
	}

	return (*p.byLoad)[0]
}

// buildLoadHeap determines the load of all backup managers. This is only needed in the rare case
// that all managers assigned to a client are full. It counts the running work, which is cheaper
// than a query for each node.
func (p *placePass) buildLoadHeap() {
	busy := make(map[string]int)
	for _, b := range p.v.Backups.Walk("active", false, nil) {
		busy[b.Node]++
	}

	for _, j := range p.v.Jobs.Walk("active", false, nil) {
		busy[j.Node]++
	}

	p.byLoad = &workerHeap{}
	for n := range p.v.Nodes.By("role", fsm.RoleBackupManager) {
		if !n.Ready(fsm.RoleBackupManager) {
			continue
		}

		w := p.workers[n.ID] // this count already includes the decisions of this pass
		if w == nil {
			w = &worker{node: n, usedSlots: busy[n.ID]}
			p.workers[n.ID] = w
		}

		w.heapIndex = -1
		if !w.full() {
			w.heapIndex = len(*p.byLoad)
			*p.byLoad = append(*p.byLoad, w)
		}
	}

	heap.Init(p.byLoad)
}

// workerHeap is a heap of workers, the least busy first. Full workers sink to the bottom.
type workerHeap []*worker

// lessBusy reports whether a has a smaller share of its slots in use than b.
func lessBusy(a, b *worker) bool {
	return cmp.Or(
		cmp.Compare(a.usedSlots*b.node.Slots, b.usedSlots*a.node.Slots),
		cmp.Compare(a.node.ID, b.node.ID),
	) < 0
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
