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
)

// volumeGrid is a grid in which the repository of client c1 has one backup on
// s1. The storages s1 to s4 are half full.
type volumeGrid struct {
	*testGrid
	plans   map[string]plan.Func
	backups int
}

func newVolumeGrid(t *testing.T) *volumeGrid {
	t.Helper()
	g := &volumeGrid{testGrid: newGrid(t), plans: plan.All()}
	for _, id := range []string{"s2", "s3", "s4"} {
		g.node(id, fsm.RoleStorage)
	}

	g.fill(50, "m1", "b1", "b2", "s1", "s2", "s3", "s4")

	never := time.Duration(0)
	g.do("user:admin", &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{
		PruneEvery:  &never,
		VerifyEvery: &never,
		DrillEvery:  &never,
		ScrubEvery:  &never,
	}})

	g.do("plan:assign", &command.PutAssignment{Client: "c1", Managers: []string{"b1"}, Storages: []string{"s1"}})
	g.queue("backup-1", "t1")
	g.run("backup-1", fsm.Succeeded)
	g.backups = 1

	return g
}

// fill sets how many percent of the disks of nodes are used.
func (g *volumeGrid) fill(percent int64, nodes ...string) {
	g.t.Helper()
	for _, id := range nodes {
		g.reportNode(command.ReportNode{
			ID:        id,
			Addresses: fsm.Addresses{Storage: id + ":7446"},
			Capacity:  fsm.Capacity{Total: 100 << 30, Free: (100 - percent) << 30},
		})
	}
}

func (g *volumeGrid) reportSize(storage, namespace string, bytes int64) {
	g.t.Helper()
	g.do("node:"+storage, &command.ReportUsage{Reports: []fsm.UsageReport{
		{Repository: namespace, Blobs: 1, Bytes: bytes},
	}})
}

// runPlans lets a second pass and runs all plans.
func (g *volumeGrid) runPlans() {
	g.t.Helper()
	g.now = g.now.Add(time.Second)
	runPlans(g.testGrid, g.plans)
}

// settle runs the plans and completes their work, long enough for any move.
func (g *volumeGrid) settle() {
	g.t.Helper()
	for range 6 {
		g.runPlans()
		g.work(nil)
	}
}

// begin queues a backup and runs the plans.
func (g *volumeGrid) begin() *fsm.Backup {
	g.t.Helper()
	g.backups++
	id := fmt.Sprint("backup-", g.backups)
	g.queue(id, "t1")
	g.runPlans()

	b, _ := g.view().Backups.Get(id)
	return b
}

func (g *volumeGrid) backUp() {
	g.t.Helper()
	g.begin()
	g.settle()
}

// copyToS2 gives the repository a second copy, on s2.
func (g *volumeGrid) copyToS2() {
	g.t.Helper()
	g.fill(99, "s3", "s4")
	g.constrain(2, fsm.PlacementChange{})
	g.settle()
	g.fill(50, "s3", "s4")
}

// extend adds a volume as a user, and returns it.
func (g *volumeGrid) extend(storages ...string) *fsm.Repository {
	g.t.Helper()
	g.do("user:admin", &command.ExtendRepository{ID: "repo-c1", Storages: storages})

	ids := g.repository("c1").Volumes
	return g.repository(ids[len(ids)-1])
}

func (g *volumeGrid) repository(ref string) *fsm.Repository {
	g.t.Helper()
	r, ok := g.view().Repositories.Find(ref)
	if !ok {
		g.t.Fatalf("no repository %s", ref)
	}

	return r
}

// wantLayout compares the storages of the volumes with a text such as "s1,s2 + s3,s2".
func (g *volumeGrid) wantLayout(want string) {
	g.t.Helper()
	var all []string
	for _, id := range append([]string{"repo-c1"}, g.repository("c1").Volumes...) {
		all = append(all, strings.Join(g.repository(id).Storages, ","))
	}

	if got := strings.Join(all, " + "); got != want {
		g.t.Errorf("the volumes are on %q, want %q", got, want)
	}
}

// granted returns what a storage allows a node in a namespace.
func (g *volumeGrid) granted(storage, node, namespace string) fsm.Grant {
	n, _ := g.view().Nodes.Get(storage)
	all := dispatch.Grants(g.view(), n)
	i := slices.IndexFunc(all, func(one fsm.Grant) bool { return one.Peer == node && one.Namespace == namespace })
	if i < 0 {
		return fsm.Grant{}
	}

	return all[i]
}

func (g *volumeGrid) job(id string) *fsm.Job {
	j, _ := g.view().Jobs.Get(id)
	return j
}

// wantText checks that a text or an error contains want, or is empty if want is.
func wantText(t testing.TB, what string, got any, want string) {
	t.Helper()
	text := ""
	if got != nil {
		text = fmt.Sprint(got)
	}

	if !strings.Contains(text, want) || want == "" && text != "" {
		t.Errorf("%s: got %q, want %q", what, text, want)
	}
}
