package contents_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/contents/contentstest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// record is what the cluster knows about a secondary copy.
type record struct {
	fsm.Comparison
	confirmed, ahead bool
}

// state is what the cluster knows. It may go back to an older one, like each store.
type state struct {
	primary int
	records [3]record
	backups []string
}

// history applies the rules to three copies, with steps in any order. cluster/plan has the same test with the
// real plans, which is far slower.
type history struct {
	*contentstest.Model
	state
	savedState     state
	stores, images [3]contentstest.Store
	rand           *rand.Rand
	err            error
}

func (h *history) primaryStore() *contentstest.Store { return &h.stores[h.primary] }

func (h *history) copy(o fsm.Order, to, from int) fsm.CopyReport {
	o.Repository = &fsm.RepositoryAccess{}
	report, _, err := h.Copy(&o, &h.stores[to], &h.stores[from], h.backups)
	if err != nil {
		h.err = err
	}

	return report
}

func (h *history) update(i int) {
	r, o := &h.records[i], fsm.Order{Recorded: true, TakeLosses: true}
	if r.confirmed {
		o.Confirmed = r.Pruned
	}

	report := h.copy(o, i, h.primary)
	if r.ahead = report.Ahead; !r.ahead {
		r.confirmed, r.Comparison = r.confirmed && r.Pruned == report.Pruned, report.Comparison
	}
}

func (h *history) fetchBack(i int) {
	o := fsm.Order{ToPrimary: true, Repair: !h.records[i].ahead}
	o.Recorded, o.TakeLosses = !o.Repair, !o.Repair
	h.copy(o, h.primary, i)
	h.forgetPruned()
	h.records[i].ahead = false
}

func (h *history) forgetPruned() {
	for i := range h.records {
		h.records[i].Pruned, h.records[i].confirmed = 0, false
	}
}

func (h *history) verify() {
	passed := len(h.Verify(h.primaryStore(), h.backups)) == 0
	for i := range h.records {
		h.records[i].confirmed = passed
	}
}

func (h *history) isWhole(i int) bool {
	r := h.records[i]
	own, primary := blob.Digest(h.stores[i]), blob.Digest(*h.primaryStore())
	return r.Result != 0 && r.Holds(own) && r.Covers(own, primary) && len(h.stores[i].Names(true)) == 0
}

func (h *history) anyBlob(i int) []string {
	if len(h.stores[i]) == 0 {
		return nil
	}

	return []string{h.stores[i][h.rand.IntN(len(h.stores[i]))].Name}
}

var steps = []struct {
	name   string
	weight int
	do     func(h *history, i int)
}{
	{"backup", 4, func(h *history, _ int) { h.backups = append(slices.Clip(h.backups), h.BackUp(h.primaryStore())) }},
	{"interrupted backup", 1, func(h *history, _ int) { h.Abandon(h.primaryStore()) }},
	{"forget", 2, func(h *history, i int) {
		if i < len(h.backups) {
			delete(h.Needs, h.backups[i])
		}
	}},
	{"prune", 3, func(h *history, _ int) {
		h.Prune(h.primaryStore())
		h.forgetPruned()
	}},
	{"malicious prune", 1, func(h *history, _ int) {
		h.Delete(h.primaryStore(), h.anyBlob(h.primary)...)
		h.forgetPruned()
	}},
	{"update", 12, (*history).update},
	{"fetch", 4, (*history).fetchBack},
	{"verify", 5, func(h *history, _ int) { h.verify() }},
	{"loss", 1, func(h *history, i int) {
		for _, name := range h.anyBlob(i) {
			h.stores[i].Put(name, true)
		}
	}},
	{"unnoticed loss", 1, func(h *history, i int) { h.stores[i].Remove(h.anyBlob(i)...) }},
	{"image", 2, func(h *history, i int) { h.images[i] = slices.Clone(h.stores[i]) }},
	{"older image", 1, func(h *history, i int) {
		h.stores[i] = slices.Clone(h.images[i])
		h.forgetPruned()
	}},
	{"move", 2, func(h *history, i int) {
		if h.isWhole(i) {
			h.primary, h.records = i, [3]record{}
		}
	}},
	{"save state", 1, func(h *history, _ int) { h.savedState = h.state }},
	{"older state", 1, func(h *history, _ int) {
		h.state = h.savedState
		h.forgetPruned()
	}},
}

// heal does what a repair does, and gives up the rest.
func (h *history) heal() {
	for i := range h.stores {
		if len(h.Verify(h.primaryStore(), h.backups)) > 0 {
			h.copy(fsm.Order{ToPrimary: true, Deleted: true}, h.primary, i)
		}
	}

	for range 5 {
		for i := range h.stores {
			h.update(i)
			if h.records[i].ahead || len(h.primaryStore().Names(true)) > 0 {
				h.fetchBack(i)
			}
		}

		damaged := h.Verify(h.primaryStore(), h.backups)
		maps.DeleteFunc(h.Needs, func(backup string, _ []string) bool { return slices.Contains(damaged, backup) })
		h.Delete(h.primaryStore(), h.primaryStore().Names(true)...)
		h.verify()
	}
}

func (h *history) run(choice []int) (log []string) {
	for range 40 {
		step, i := steps[choice[h.rand.IntN(len(choice))]], h.rand.IntN(3)
		step.do(h, i)
		log = append(log, step.name, "012"[i:i+1])

		for i := range h.stores {
			if h.isWhole(i) && !h.stores[i].Has(h.primaryStore().Names(false)...) {
				h.err = fmt.Errorf("copy %d is whole, but lacks a blob", i)
			}
		}
		if h.err != nil {
			return log
		}
	}

	union := contentstest.Store(blob.Sorted(slices.Concat(h.stores[:]...)))
	savable := slices.DeleteFunc(slices.Clone(h.backups), func(b string) bool {
		return h.Needs[b] == nil || !union.Has(h.Needs[b]...)
	})

	h.heal()
	if slices.ContainsFunc(savable, func(b string) bool { return h.Needs[b] == nil }) {
		h.err = fmt.Errorf("one of the backups %v was given up, although the copies had it", savable)
	}
	if !slices.Equal(h.stores[0], h.stores[1]) || !slices.Equal(h.stores[0], h.stores[2]) {
		h.err = fmt.Errorf("the copies differ at the end: %v", h.records)
	}

	return log
}

// No needed blob is deleted, no copy that lacks one is whole, and the copies become equal when the faults end.
func TestRandomHistories(t *testing.T) {
	var choice []int
	for i, step := range steps {
		choice = append(choice, slices.Repeat([]int{i}, step.weight)...)
	}

	for seed := range testenv.Seeds(100_000, 300_000) {
		r := rand.New(rand.NewPCG(seed, 0))
		h := &history{Model: contentstest.New(r), rand: r}
		if log := h.run(choice); h.err != nil {
			t.Fatalf("seed %d: %v, after %q", seed, h.err, log)
		}
	}
}
