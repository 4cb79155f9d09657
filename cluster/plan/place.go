package plan

import (
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// placeWaiting assigns queued and interrupted runs to backup managers with free slots. Restores come
// first, since people wait for them, then the logs of databases, then backups by priority and load, then everything
// else. Equal runs keep their order of creation. A run waits while its storage is down, while another backup of
// its task is running, while its client or its storage has reached its limit of parallel backups,
// and for a while after an interruption.
//
// If nothing waits, placeWaiting reads nothing else. It reads other parts of the state only as far as a
// waiting run needs them, and keeps the least busy nodes in a heap.
func placeWaiting(v *fsm.View, now time.Time, maxPause time.Duration) (cmds []fsm.Command, next time.Time) {
	p := newPlacePass(v)
	p.starting, next = countStarting(v, now)
	for w := range p.waitingRuns() {
		if at := w.retryAt(maxPause); at.After(now) {
			next = earlier(next, at)
			continue
		}

		if w.windowPassed(now) {
			continue // [Fail] ends the run
		}
		if cmd := p.place(w); cmd != nil {
			cmds = append(cmds, cmd)
		}
	}

	return cmds, next
}

// countStarting also returns when the count sinks by itself, if it has reached [placement.MaxStarting].
func countStarting(v *fsm.View, now time.Time) (n int, sinksAt time.Time) {
	for b := range v.Backups.By("status", string(fsm.Assigned)) {
		if end := b.UpdatedAt.Time().Add(placement.StartTime); end.After(now) {
			n, sinksAt = n+1, earlier(sinksAt, end)
		}
	}

	if n < placement.MaxStarting {
		return n, time.Time{}
	}
	return n, sinksAt
}

// incrementalPlace returns [placeWaiting] as a plan that only runs again if something relevant has
// changed, or if it had commands the last time.
func incrementalPlace(maxPause time.Duration) Func {
	var mu sync.Mutex // two terms of one manager may overlap
	var last *fsm.View
	var next time.Time

	return func(v *fsm.View, now time.Time) (cmds []fsm.Command, _ time.Time) {
		mu.Lock()
		defer mu.Unlock()

		due := !next.IsZero() && !now.Before(next)
		if last != nil && !due && samePlacementInput(last, v) {
			return nil, next
		}

		if cmds, next = placeWaiting(v, now, maxPause); len(cmds) == 0 {
			last = v
		} else {
			last = nil
		}

		return cmds, next
	}
}

// samePlacementInput reports whether nothing has changed between two views that could let a
// waiting run start.
func samePlacementInput(last, v *fsm.View) bool {
	return v.Backups.Same(last.Backups) &&
		v.Jobs.Same(last.Jobs) &&
		v.Nodes.Same(last.Nodes) &&
		v.Repositories.Same(last.Repositories) &&
		v.RepositoryCopies.Same(last.RepositoryCopies) &&
		v.Usages.Same(last.Usages) &&
		v.Assignments.Same(last.Assignments) &&
		onlyAdded(last.Clients, v.Clients) &&
		onlyAdded(last.Tasks, v.Tasks)
}

// onlyAdded reports whether t contains all rows of an older version of the table unchanged.
func onlyAdded[T any](old, t table.Table[T]) bool {
	same := true
	return eachChange(old, t, func(before, _ *T) { same = same && before == nil }) && same
}

// placePass is the state of the grid during one run of [placeWaiting]. It counts each decision at once,
// and caches what it has read.
type placePass struct {
	v        *fsm.View
	workers  map[string]*worker // by node; nil for nodes that accept no work
	draining map[string]*worker // storages that accept only some jobs
	byLoad   *workerHeap        // backup managers by load; nil until it is needed
	allFull  bool               // no backup manager has a free slot
	// hasClientAgents is true if some clients have their own agent, and so need no backup manager.
	hasClientAgents bool
	starting        int             // see [placement.MaxStarting]
	startedTasks    map[string]bool // those with a backup from this pass
	leased          map[string]bool // whether a maintenance job of the repository is running
	ordered         map[string]bool // whether a job of the repository has taken its turn
	begun           map[string]bool // repositories with a run from this pass; true if it is exclusive
	backupsByClient map[string]int  // running backups by client
	// backup managers that may process the data, by client with a placement constraint
	managersByClient map[string][]string
	backupsByStorage map[string]int      // running backups by the primary of their first volume
	receiving        map[string]int      // by the storages of their new data; nil until it is needed
	receiversOf      map[string][]string // those storages, by repository
}

func newPlacePass(v *fsm.View) *placePass {
	return &placePass{
		v:                v,
		hasClientAgents:  v.Nodes.Count("role", fsm.RoleClient) > 0,
		workers:          make(map[string]*worker),
		draining:         make(map[string]*worker),
		startedTasks:     make(map[string]bool),
		leased:           make(map[string]bool),
		ordered:          make(map[string]bool),
		begun:            make(map[string]bool),
		backupsByClient:  make(map[string]int),
		managersByClient: make(map[string][]string),
		backupsByStorage: make(map[string]int),
		receiversOf:      make(map[string][]string),
	}
}

func (p *placePass) placeBackup(b *fsm.Backup) fsm.Command {
	if p.waitsForCrowd(b) {
		return nil
	}

	a, ok := p.v.Assignments.Get(b.Client)
	if !ok || len(a.Storages) == 0 {
		return nil
	}
	if p.waitsForOwnTask(b) || !storageWritable(p.v, a.Storages[0]) {
		return nil
	}

	isLog := b.Part == fsm.LogPart
	if !isLog && (!p.storageHasCapacity(a.Storages[0]) || !p.clientHasCapacity(b.Client)) {
		return nil
	}
	if placement.RefillWait(p.v, b.Repository).Text != "" || p.v.WhyLocked(b.Repository) != "" {
		return nil
	}
	if placement.VolumeWait(p.v, b.Repository, fsm.VolumesChanged).Text != "" {
		return nil
	}

	choose := p.workerForBackup
	if isLog {
		choose = p.workerForLog
	}

	w := choose(b, a)
	if w == nil {
		return nil
	}
	if isLog {
		w.newLogs++
	}

	p.occupySlot(w)
	p.starting++
	p.startedTasks[b.Task] = true
	p.backupsByClient[b.Client]++
	p.backupsByStorage[a.Storages[0]]++
	p.countReceivers(b)

	return &command.AssignBackup{
		ID:       b.ID,
		From:     b.Status,
		Attempt:  b.Attempt,
		Node:     w.node.ID,
		Storages: a.Storages[:1],
	}
}

func (p *placePass) waitsForCrowd(b *fsm.Backup) bool {
	c, ok := p.v.Clients.Get(b.Client)
	return ok && c.Node != "" && p.starting >= placement.MaxStarting
}

func (p *placePass) waitsForOwnTask(b *fsm.Backup) bool {
	return b.Task != "" && (p.startedTasks[b.Task] || p.v.WaitsForOwnTask(b))
}

// clientHasCapacity reports whether the client is below its limit of parallel backups.
func (p *placePass) clientHasCapacity(client string) bool {
	n := cached(p.backupsByClient, client, func() int { return p.v.Backups.Count("busy", client) })
	c, ok := p.v.Clients.Get(client)
	return ok && (c.Parallel == 0 || n < c.Parallel)
}

// storageHasCapacity reports whether the storage accepts another parallel backup.
func (p *placePass) storageHasCapacity(storage string) bool {
	n := cached(p.backupsByStorage, storage, func() int { return p.v.Backups.Count("writing", storage) })
	s, ok := p.v.Nodes.Get(storage)
	return ok && (s.Parallel == 0 || n < s.Parallel)
}

// cached returns the value of a key, and computes it first if it is missing.
func cached[T any](known map[string]T, key string, find func() T) T {
	value, ok := known[key]
	if !ok {
		value = find()
		known[key] = value
	}

	return value
}

// workerForBackup returns a node for a backup. This is the client's own agent, if it has one.
// Otherwise, it is one of the managers assigned to the client, the preferred one first. If they are
// full, it is the least busy of the other managers on which the task may run and that may process
// the client's data.
func (p *placePass) workerForBackup(b *fsm.Backup, a *fsm.Assignment) *worker {
	c, ok := p.v.Clients.Get(b.Client)
	if !ok {
		return nil
	}

	if c.Node != "" {
		w := p.worker(c.Node)
		if w != nil && !w.full() {
			return w
		}
		return nil
	}

	if p.allFull {
		return nil
	}

	var allowedNodes []string
	if runners := placement.RunnersOfBackup(p.v, b); runners.IsLimited() {
		if allowedNodes = runners.IDs(); len(allowedNodes) == 0 {
			return nil
		}
	}

	if b.Why() == fsm.CauseStall {
		if others := otherReaders(p.v, b, allowedNodes); len(others) > 0 {
			allowedNodes = others
		}
	}

	for _, id := range a.Managers {
		w := p.worker(id)
		if w.acceptsBackup() && nodeAllowed(allowedNodes, id) && w.node.WhyUnfit(&c.Placement.Managers) == "" {
			return w
		}
	}

	if p.leastBusy(nil) == nil { // it notes that all are full, which spares the other runs their search
		return nil
	}
	if c.Placement.Managers.Empty() {
		return p.leastBusy(allowedNodes)
	}

	fit := cached(p.managersByClient, c.ID, func() []string { return p.matchingManagers(&c.Placement.Managers) })
	if len(allowedNodes) > 0 {
		fit = slices.DeleteFunc(slices.Clone(fit), func(id string) bool { return !slices.Contains(allowedNodes, id) })
	}
	if len(fit) == 0 {
		return nil
	}

	return p.leastBusy(fit)
}

// otherReaders returns the nodes that could take over a backup whose source hangs on its last node.
func otherReaders(v *fsm.View, b *fsm.Backup, allowedNodes []string) (ids []string) {
	d, divided := v.Divisions.Get(b.ID)
	for _, n := range fsm.ReadersOfRun(v.Tables, b.ID) {
		if n.ID != b.Node && nodeAllowed(allowedNodes, n.ID) && !(divided && d.IsRefused(n.ID)) {
			ids = append(ids, n.ID)
		}
	}

	return ids
}

// matchingManagers returns the backup managers that meet a constraint.
func (p *placePass) matchingManagers(c *fsm.Constraint) (ids []string) {
	for n := range p.v.Nodes.By("role", fsm.RoleBackupManager) {
		if n.WhyUnfit(c) == "" {
			ids = append(ids, n.ID)
		}
	}

	return ids
}

func nodeAllowed(allowedNodes []string, id string) bool {
	return len(allowedNodes) == 0 || slices.Contains(allowedNodes, id)
}
