package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// bucketGrid is a grid in which all plans run, and whose nodes carry out their orders. It knows which
// backups each disk and bucket really has, whatever the state says.
type bucketGrid struct {
	*testGrid
	plans    map[string]plan.Func
	stores   map[string]string          // the disk or bucket, by node
	content  map[string]map[string]bool // the backups, by disk or bucket
	copies   []string                   // the finished copy jobs, as "from>to"
	refusing string                     // the storage whose data the primary refuses to merge
	backups  int
}

// newBucketGrid creates a grid without storages, and a client that wants a number of copies.
func newBucketGrid(t *testing.T, copies int) *bucketGrid {
	g := &bucketGrid{
		testGrid: newEmptyGrid(t),
		plans:    plan.All(),
		stores:   make(map[string]string),
		content:  make(map[string]map[string]bool),
	}

	g.node("b1", fsm.RoleBackupManager)
	g.client("c1")
	g.task("t1", "c1")
	g.do("user:admin", &command.UpdateClient{ID: "c1", Copies: &copies})

	never := time.Duration(0)
	g.do("user:admin", &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{
		PruneEvery:  &never,
		VerifyEvery: &never,
		DrillEvery:  &never,
		ScrubEvery:  &never,
	}})

	return g
}

// tryJoin admits a storage under a name.
func (g *bucketGrid) tryJoin(id, name string) error {
	roles := []string{fsm.RoleStorage}
	token := &command.CreateToken{
		ID:    fmt.Sprint("token-", g.index),
		Kind:  fsm.JoinToken,
		Hash:  fmt.Append(nil, g.index),
		Roles: roles,
		Uses:  1,
		TTL:   time.Hour,
	}
	g.do("system:test", token)

	return g.try("system:join", &command.JoinNode{
		Token:       token.ID,
		Secret:      token.Hash,
		Key:         []byte(id),
		Node:        fsm.NewNode{ID: id, Name: name, Roles: roles},
		Certificate: fsm.Certificate{ID: "cert-" + id},
	})
}

// add starts a new storage on a bucket, or on a disk if the bucket is "".
func (g *bucketGrid) add(id, name, store string) {
	g.t.Helper()
	if err := g.tryJoin(id, name); err != nil {
		g.t.Fatal(err)
	}

	g.settle()
	g.start(id, store)
}

// start lets a storage report as its process does at the start.
func (g *bucketGrid) start(id, store string) {
	g.t.Helper()
	g.stores[id] = store
	capacity := fsm.PendingBucket
	if store == "" {
		g.stores[id] = "disk of " + id
		capacity = fsm.Capacity{Total: 1 << 40, Free: 1 << 39}
		capacity.Began, capacity.Mark = table.At(g.now), table.At(g.now)
	}

	if g.content[g.stores[id]] == nil {
		g.content[g.stores[id]] = make(map[string]bool)
	}

	g.do("node:"+id, &command.ReportNode{
		ID:          id,
		Addresses:   fsm.Addresses{Storage: id + ":7446"},
		Understands: fsm.Version,
		Capacity:    capacity,
	})

	g.mark(id, fsm.Online)
	if store != "" {
		g.report(id, func(*fsm.BucketReport) {})
	}

	g.settle()
}

func (g *bucketGrid) report(id string, change func(*fsm.BucketReport)) {
	g.t.Helper()
	r := fsm.BucketReport{StoreID: g.stores[id], Location: fsm.BucketLocation{Name: g.stores[id]}}
	change(&r)
	g.do("node:"+id, &command.ReportBucket{Report: r})
}

func (g *bucketGrid) remove(id string) {
	g.t.Helper()
	g.do("user:admin", &command.RemoveNode{ID: id, Force: true})
	g.settle()
}

// wait lets time pass.
func (g *bucketGrid) wait(d time.Duration) {
	g.t.Helper()
	g.settle()
	g.now = g.now.Add(d)
	g.settle()
}

// backUp starts a backup, which finishes if it can, and returns its id.
func (g *bucketGrid) backUp() string {
	g.t.Helper()
	g.backups++
	id := fmt.Sprint("backup-", g.backups)
	g.queueOf(id, "c1")
	g.settle()

	return id
}

// decide lets a second pass and runs the plans.
func (g *bucketGrid) decide() {
	g.t.Helper()
	g.now = g.now.Add(time.Second)
	runPlans(g.testGrid, g.plans)
}

// settle runs the plans and the orders until nothing is left to do.
func (g *bucketGrid) settle() {
	g.t.Helper()
	for range 20 {
		g.decide()
		if !g.work() {
			return
		}
	}

	g.t.Fatal("got more orders after 20 rounds, want none")
}

// work finishes all active runs, and reports whether there were any.
func (g *bucketGrid) work() (worked bool) {
	v := g.view()
	for _, b := range v.Backups.Walk("active", false, nil) {
		g.content[g.stores[b.Storages[0]]][b.ID], worked = true, true
		g.do("node:"+b.Node, &command.FinishBackup{
			ID:      b.ID,
			Attempt: b.Attempt,
			Outcome: goodOutcome(b.ID),
		})
	}

	for _, j := range v.Jobs.Walk("active", false, nil) {
		worked = true
		if j.Kind == fsm.CopyJob && j.Storage == g.refusing {
			failed := fsm.Outcome{Status: fsm.Failed, Error: "both have gone on", AllTried: true}
			g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: failed})
			continue
		}

		if j.Kind == fsm.CopyJob {
			g.copies = append(g.copies, j.Storage+">"+j.Node)
			for backup := range g.content[g.stores[j.Storage]] {
				g.content[g.stores[j.Node]][backup] = true
			}
		}

		outcome := copySucceeded(fsm.CopyReport{})
		outcome.ReadBack, outcome.Coverage = j.IsCheck, fsmtest.CoverageOf(v, j)
		g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: outcome})
	}

	return worked
}

func (g *bucketGrid) repository() *fsm.Repository {
	r, _ := g.view().Repositories.Get("repo-c1")
	return r
}

func (g *bucketGrid) wantStorages(want ...string) {
	g.t.Helper()
	a, _ := g.view().Assignments.Get("c1")
	got := g.repository().Storages
	if !slices.Equal(got, want) || !slices.Equal(a.Storages, want) {
		g.t.Fatalf("got storages %v and assignment %v, want %v", got, a.Storages, want)
	}
}

// wantIntact checks that the repository is on these storages, and that each has all backups, in
// the state and in fact.
func (g *bucketGrid) wantIntact(storages ...string) {
	g.t.Helper()
	g.wantStorages(storages...)

	v := g.view()
	for b := range v.Backups.All() {
		if !b.IsStored() || v.IsBackupLost(b) {
			g.t.Errorf("got %s %s, lost: %v; want a good backup", b.ID, b.Status, v.IsBackupLost(b))
		}

		for _, id := range storages {
			has, complete := g.content[g.stores[id]][b.ID], v.HasCompleteCopy(g.repository(), id)
			if !has || !complete {
				g.t.Errorf("%s has %s: got %v, complete in the state: %v; want both", id, b.ID, has, complete)
			}
		}
	}
}

func (g *bucketGrid) wantWaiting(backup, reason string) {
	g.t.Helper()
	b, _ := g.view().Backups.Get(backup)
	got := placement.BackupWait(g.view(), b).Text
	if !b.Status.Waits() || !strings.Contains(got, reason) {
		g.t.Errorf("got a backup that is %s because %q, want it to wait because %q", b.Status, got, reason)
	}
}

func (g *bucketGrid) wantOwner(store, want string) {
	g.t.Helper()
	got := ""
	for n := range g.view().Nodes.By("bucket", store) {
		for _, o := range dispatch.Orders(g.view(), n.ID).Items {
			if o.Bucket != nil {
				got += n.ID
			}
		}
	}

	if got != want {
		g.t.Errorf("got an ownership of %s for %q, want it for %q", store, got, want)
	}
}

// newBucketPrimary creates a grid whose first backup is in bucket A of k1, and on further disks. These have
// just failed once, so the bucket stays the primary for an hour.
func newBucketPrimary(t *testing.T, disks ...string) *bucketGrid {
	g := newBucketGrid(t, 1+len(disks))
	g.add("k1", "cloud", "A")
	g.backUp()

	for _, id := range disks {
		if err := g.tryJoin(id, id); err != nil {
			t.Fatal(err)
		}

		g.mark(id, fsm.Online)
		g.mark(id, fsm.Offline)
		g.start(id, "")
	}

	g.wantIntact(append([]string{"k1"}, disks...)...)

	return g
}

// newBucketCopy creates a grid whose first backup is on the disk of s1, with a copy in bucket A of k1.
func newBucketCopy(t *testing.T) *bucketGrid {
	g := newBucketGrid(t, 2)
	g.add("k1", "cloud", "A")
	g.add("s1", "s1", "")
	g.backUp()
	g.wantIntact("s1", "k1")

	return g
}
