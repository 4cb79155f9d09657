package clock

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

const (
	keepReadingsFor = 3 * time.Minute  // after the node has last told its time
	shareEvery      = time.Minute      // how often other managers get a reading that has not moved
	minMove         = 30 * time.Second // smaller differences between readings may be delays
	maxNews         = 1 << 14

	// A verdict reads all clocks. In a large grid, it doesn't follow each node that appears.
	keepVerdictFor = 5 * time.Second
	manyClocks     = 100
)

// Witnesses has the recent readings of all clocks that a manager knows. It is safe for concurrent
// use.
type Witnesses struct {
	self    string
	machine string
	now     func() time.Time
	began   time.Time // only for its monotonic reading

	mu       sync.Mutex
	clocks   map[string]*witness
	news     map[string]bool // nodes whose readings the other managers should get
	verdict  Verdict
	judgedAt time.Time // zero if the verdict is outdated
}

// witness is the clock of a node. It runs on between readings, whatever this manager's clock does.
type witness struct {
	node, machine    string
	origin           table.Time // what it showed when the [Witnesses] began
	readAt, sharedAt time.Time
}

// NewWitnesses returns the witnesses of the manager self, whose clock is now.
func NewWitnesses(self, machine string, now func() time.Time) *Witnesses {
	return &Witnesses{
		self:    self,
		machine: machine,
		now:     now,
		began:   time.Now(),
		clocks:  map[string]*witness{},
		news:    map[string]bool{},
	}
}

// Own returns a reading of this manager's clock.
func (w *Witnesses) Own() Reading { return Reading{w.self, table.At(w.now()), w.machine} }

// Record stores a reading that was just taken. If share is true, [Witnesses.News] passes it on.
func (w *Witnesses) Record(r Reading, share bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	now := time.Now()
	origin := r.Time.Add(-now.Sub(w.began))
	c, known := w.clocks[r.Node]
	if !known {
		c = &witness{node: r.Node}
		w.clocks[r.Node] = c
	}

	moved := origin.Sub(c.origin).Abs() > minMove
	if moved && (known || len(w.clocks) < manyClocks) {
		w.judgedAt = time.Time{}
	}
	if share && (moved || now.Sub(c.sharedAt) > shareEvery) {
		w.news[r.Node], c.sharedAt = true, now
	}

	c.origin, c.machine = origin, r.Machine
	c.readAt = now
}

// News returns the readings for the other managers: the own one, and those that are due.
func (w *Witnesses) News() []Reading {
	all := []Reading{w.Own()}
	w.mu.Lock()
	defer w.mu.Unlock()

	for node := range w.news {
		c, ok := w.clocks[node]
		if ok && len(all) < maxNews {
			all = append(all, Reading{node, c.origin.Add(time.Since(w.began)), c.machine})
		}
	}

	clear(w.news)
	return all
}

// Verdict says which time is right, and which clocks show another.
type Verdict struct {
	// Witnessed is true if several machines agree on the time: most managers, or most machines.
	Witnessed bool
	// Wrong says how far the clocks that disagree are ahead, by node id. It must not be modified.
	Wrong map[string]time.Duration
}

// Verdict compares the clocks of the nodes in a state.
func (w *Witnesses) Verdict(v *fsm.View) Verdict {
	w.Record(w.Own(), false)
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.judgedAt.IsZero() || time.Since(w.judgedAt) > keepVerdictFor {
		w.verdict, w.judgedAt = w.judge(v), time.Now()
	}

	return w.verdict
}

// judge chooses the best supported time among the first, the median, the last and the managers'.
func (w *Witnesses) judge(v *fsm.View) Verdict {
	maps.DeleteFunc(w.clocks, func(node string, c *witness) bool {
		return node != w.self && time.Since(c.readAt) > keepReadingsFor // the process may just have been suspended
	})

	all := slices.SortedFunc(maps.Values(w.clocks), func(a, b *witness) int { return cmp.Compare(a.origin, b.origin) })
	candidates := []table.Time{all[0].origin, all[len(all)/2].origin, all[len(all)-1].origin}
	managers := make(map[string]bool)
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		managers[m.ID] = true
		if c, ok := w.clocks[m.ID]; ok {
			candidates = append(candidates, c.origin)
		}
	}

	if !Differs(all[len(all)-1].origin.Sub(all[0].origin)) {
		return Verdict{Witnessed: onSeveralMachines(all)} // the usual case
	}

	sure := v.At.Add(-v.Clock().Skipped - time.Since(w.began))
	var best group
	for _, origin := range append(candidates, w.clocks[w.self].origin) {
		if g := groupAround(origin, all, managers, sure); slices.Compare(g.support, best.support) > 0 {
			best = g
		}
	}

	verdict := Verdict{Witnessed: best.witnessed, Wrong: map[string]time.Duration{}}
	for _, c := range all {
		if offset := c.origin.Sub(best.origin); Differs(offset) {
			verdict.Wrong[c.node] = offset
		}
	}

	return verdict
}

func onSeveralMachines(all []*witness) bool {
	i := slices.IndexFunc(all, func(c *witness) bool { return c.machine != "" })

	return i >= 0 && slices.ContainsFunc(all, func(c *witness) bool {
		return c.machine != "" && c.machine != all[i].machine
	})
}

// group is a set of clocks that agree.
type group struct {
	origin    table.Time // of its median
	witnessed bool
	support   []int64 // compared in this order
}

// groupAround returns the clocks near origin. all is sorted. Between groups of equal size, the
// distance from sure decides, which is the origin of the cluster's time without its steps.
func groupAround(origin table.Time, all []*witness, managers map[string]bool, sure table.Time) group {
	var members []*witness
	inside, outside := map[string]bool{}, map[string]bool{}
	agreeingManagers := 0
	for _, c := range all {
		if Differs(c.origin.Sub(origin)) {
			outside[c.machine] = true
			continue
		}

		members = append(members, c)
		inside[c.machine] = true
		if managers[c.node] {
			agreeingManagers++
		}
	}

	delete(inside, "")
	g := group{origin: members[len(members)/2].origin}
	var majority int64
	if len(inside) > 1 && agreeingManagers > 1 && 2*agreeingManagers > len(managers) {
		majority = 1
	}

	g.witnessed = majority == 1 || len(inside) > max(1, len(outside))
	g.support = []int64{majority, int64(len(inside)), int64(len(members)), -int64(g.origin.Sub(sure).Abs())}
	return g
}
