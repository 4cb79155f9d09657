package plan_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Machines come and go at random, but no disk or bucket loses data. Once all have a working node
// again, each storage of the repository must have every backup.
func TestNoBackupIsLostWithBucketNodes(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(seed, 26))
			g := newBucketPrimary(t)
			g.add("k2", "k2", "B")
			g.add("s1", "s1", "")

			for step := range 40 {
				g.randomBucketEvent(rnd, fmt.Sprint("n", step))
				g.wait([]time.Duration{time.Second, 5 * time.Minute, 2 * time.Hour}[rnd.IntN(3)])
			}

			for _, n := range slices.Collect(g.view().Nodes.By("role", fsm.RoleStorage)) {
				g.mode(n.ID, fsm.Active)
				g.mark(n.ID, fsm.Online)

				if n.InBucket() {
					g.report(n.ID, func(*fsm.BucketReport) {})
				}
			}

			g.add("last-a", "last-a", "A")
			g.add("last-b", "last-b", "B")
			g.backUp()
			g.wantIntact(g.repository().Storages...)

			if got, want := len(g.repository().Storages), g.view().WantedCopies("repo-c1"); got != want {
				t.Errorf("got %d copies, want %d", got, want)
			}
		})
	}
}

// randomBucketEvent lets something happen to a storage. A new node gets the given id.
func (g *bucketGrid) randomBucketEvent(rnd *rand.Rand, id string) {
	storages := slices.Collect(g.view().Nodes.By("role", fsm.RoleStorage))
	n := storages[rnd.IntN(len(storages))]

	switch event := rnd.IntN(10); {
	case event == 0:
		g.add(id, id, []string{"A", "B"}[rnd.IntN(2)])
	case event == 1:
		g.mark(n.ID, []fsm.NodeStatus{fsm.Online, fsm.Offline}[rnd.IntN(2)])
	case event == 2:
		g.mode(n.ID, []fsm.NodeMode{fsm.Active, fsm.Draining, fsm.Maintenance}[rnd.IntN(3)])
	case event == 3:
		g.do("user:admin", &command.UpdateClient{ID: "c1", Copies: new(1 + rnd.IntN(3))})
	case event == 4 && n.InBucket():
		g.remove(n.ID)
	case event == 5 && n.InBucket():
		g.mark(n.ID, fsm.Offline)
		g.add(id, n.Name, g.stores[n.ID])
	case event == 6 && n.InBucket() && n.Up():
		g.report(n.ID, func(r *fsm.BucketReport) { r.Outage.Since = table.At(g.now) * table.Time(rnd.IntN(2)) })
	default:
		g.backUp()
	}
}
