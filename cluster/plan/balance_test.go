package plan_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/placement"
)

const gibibyte = 1 << 30

// addData adds a client with data on a storage. Two backups tell its traffic, unless that is 0.
func (g *volumeGrid) addData(name, storage string, size, daily int64) {
	g.t.Helper()
	g.client(name)
	g.do("plan:assign", &command.PutAssignment{Client: name, Managers: []string{"b1"}, Storages: []string{storage}})
	for i := range 2 {
		id := fmt.Sprint(name, "-", i)
		g.queueOf(id, name)
		g.do("plan:place", &command.AssignBackup{
			ID:       id,
			From:     fsm.Queued,
			Node:     "b1",
			Storages: []string{storage},
		})

		out := goodOutcome(id)
		out.Stats.NewBytes = daily
		g.do("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: out})
	}

	report := fsm.UsageReport{Repository: "repo-" + name, Blobs: 1, Bytes: size}
	g.do("node:"+storage, &command.ReportUsage{Reports: []fsm.UsageReport{report}})
}

// newCrowdedGrid has twelve equal clients on s1.
func newCrowdedGrid(t *testing.T) *volumeGrid {
	t.Helper()
	g := newVolumeGrid(t)
	g.reportSize("s1", "repo-c1", gibibyte)
	for i := range 11 {
		g.addData(fmt.Sprint("d", i), "s1", gibibyte, 0)
	}

	return g
}

// rest lets time pass and completes all work. No storage may be left before the others are complete.
func (g *volumeGrid) rest() {
	g.t.Helper()
	for range 40 {
		g.now = g.now.Add(10 * time.Second)
		before := g.view()
		g.runPlans()
		for r := range g.view().Repositories.All() {
			old, ok := before.Repositories.Get(r.ID)
			hasLeft := ok && slices.ContainsFunc(old.Storages, func(s string) bool {
				return !slices.Contains(r.Storages, s)
			})
			for _, id := range r.Storages {
				if hasLeft && id != r.StartedMove().To && !before.HasCompleteCopy(old, id) {
					g.t.Fatalf("%s went from %v to %v before %s was complete", r.Name, old.Storages, r.Storages, id)
				}
				if size := fsm.VolumeSize(g.view().Tables, r); g.view().UsageOf(r.ID, id).Bytes < size {
					g.reportSize(id, r.ID, size)
				}
			}
		}

		g.work(nil)
	}
}

func (g *volumeGrid) wantCopies(want string) {
	g.t.Helper()
	var counts []int
	for n := range g.view().Nodes.By("role", fsm.RoleStorage) {
		counts = append(counts, g.view().Repositories.Count("storage", n.ID))
	}

	wantText(g.t, "the copies on each storage", counts, want)
}

func TestBalance(t *testing.T) {
	site := func(g *volumeGrid, ids ...string) {
		for _, id := range ids {
			g.do("user:admin", &command.UpdateNode{ID: id, Site: new("far")})
		}
	}
	changeAll := func(g *volumeGrid, change command.UpdateClient) {
		for c := range g.view().Clients.All() {
			change.ID = c.ID
			g.do("user:admin", &change)
		}
	}

	for name, c := range map[string]struct {
		prepare func(g *volumeGrid)
		want    string
	}{
		"new storages get their share": {func(*volumeGrid) {}, "[3 3 3 3]"},
		"data stays at its site":       {func(g *volumeGrid) { site(g, "s3", "s4") }, "[6 6 0 0]"},
		"not to a full storage":        {func(g *volumeGrid) { g.fill(80, "s4") }, "[4 4 4 0]"},
		"not to one in maintenance":    {func(g *volumeGrid) { g.mode("s4", fsm.Maintenance) }, "[4 4 4 0]"},
		"not from an offline storage":  {func(g *volumeGrid) { g.mark("s1", fsm.Offline) }, "[12 0 0 0]"},
		"not soon after a recovery": {func(g *volumeGrid) {
			g.do("system:recover", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
		}, "[12 0 0 0]"},
		"within the placement": {func(g *volumeGrid) {
			labels := &map[string]string{"class": "fast"}
			g.do("user:admin", &command.UpdateNode{ID: "s1", Labels: labels})
			g.do("user:admin", &command.UpdateNode{ID: "s3", Labels: labels})
			changeAll(g, command.UpdateClient{
				Placement: fsm.PlacementChange{Storages: fsm.ConstraintChange{Labels: labels}},
			})
		}, "[6 0 6 0]"},
		"both copies": {func(g *volumeGrid) {
			site(g, "s3", "s4")
			g.fill(99, "s4")
			changeAll(g, command.UpdateClient{Copies: new(2)})
			g.rest()
			g.wantCopies("[12 0 12 0]")
			g.fill(50, "s4")
		}, "[6 6 6 6]"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newCrowdedGrid(t)
			g.do("user:admin", &command.ChangeSettings{AutoBalance: new(false)})
			c.prepare(g)
			g.do("user:admin", &command.ChangeSettings{AutoBalance: new(true)})
			g.rest()
			g.wantCopies(c.want)
			wantText(t, "the open moves", g.view().MovingVolumes(), "[]")
			g.expect(plan.Balance)
		})
	}
}

func TestTroubleDuringAMove(t *testing.T) {
	copied := func(g *volumeGrid) {
		g.runPlans()
		g.work(nil)
	}

	for name, c := range map[string]struct {
		disturb func(g *volumeGrid)
		want    string
	}{
		"none":                 {func(*volumeGrid) {}, "s2"},
		"the target drains":    {func(g *volumeGrid) { g.mode("s2", fsm.Draining) }, "s1"},
		"the target fills":     {func(g *volumeGrid) { g.fill(90, "s2") }, "s1"},
		"the target is away":   {func(g *volumeGrid) { copied(g); g.mark("s2", fsm.Offline) }, "s1,s2"},
		"the source drains":    {func(g *volumeGrid) { g.mode("s1", fsm.Draining) }, "s2"},
		"two copies are asked": {func(g *volumeGrid) { g.constrain(2, fsm.PlacementChange{}) }, "s1,s2"},
		"the source dies": {func(g *volumeGrid) {
			copied(g)
			g.mark("s1", fsm.Offline)
			g.now = g.now.Add(2 * time.Hour)
		}, "s2"},
		"the copy meets damage": {func(g *volumeGrid) {
			lost := fsm.UsageReport{Repository: "repo-c1", Blobs: 1, Lost: 1}
			g.do("node:s1", &command.ReportUsage{Reports: []fsm.UsageReport{lost}})
			for j := range g.view().Jobs.By("active", "s2") {
				out := copySucceeded(fsm.CopyReport{Lost: 1})
				g.do("node:s2", &command.FinishJob{ID: j.ID, Attempt: 1, Outcome: out})
			}
		}, "s1"},
		"a user stops it": {func(g *volumeGrid) {
			g.do("user:admin", &command.ChangeSettings{AutoBalance: new(false)})
		}, "s1"},
		"a restore reads the source": {func(g *volumeGrid) {
			job(g.testGrid, "reader", fsm.RestoreJob, "backup-1", "b1")
			g.runPlans()
			for j := range g.view().Jobs.By("active", "s2") {
				g.do("node:s2", &command.FinishJob{ID: j.ID, Attempt: 1, Outcome: copySucceeded(fsm.CopyReport{})})
			}
			g.runPlans()
			g.wantLayout("s1,s2")
			wantText(g.t, "the wait", placement.New(g.view(), g.now).MoveWait(g.repository("c1")), "a restore job uses")
		}, "s2"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newVolumeGrid(t)
			moves := map[string][]fsm.Move{"repo-c1": {{From: "s1", To: "s2"}}}
			g.do("user:admin", command.NewPlanMoves(g.view().Tables, moves))
			g.runPlans()
			g.wantLayout("s1,s2")

			c.disturb(g)
			g.rest()
			g.wantLayout(c.want)
		})
	}
}

func TestAMoveThatLosesItsSource(t *testing.T) {
	g := newVolumeGrid(t)
	g.addData("d", "s3", gibibyte, 0)
	moves := map[string][]fsm.Move{"repo-c1": {{From: "s1", To: "s2"}}, "repo-d": {{From: "s3", To: "s2"}}}
	g.do("user:admin", command.NewPlanMoves(g.view().Tables, moves))
	g.runPlans()
	wantText(t, "the second move at first", g.repository("d").Storages, "[s3]")

	g.mark("s1", fsm.Offline)
	g.runPlans()
	wantText(t, "the second move while the first waits", g.repository("d").Storages, "[s3 s2]")

	g.do("user:admin", &command.RemoveNode{ID: "s1", Force: true})
	g.runPlans()
	wantText(t, "the moves that were given up", g.view().NumberSetting(fsm.GivenUpMovesSetting), "1")
}

func TestAStoppedMoveStopsCopying(t *testing.T) {
	g := newVolumeGrid(t)
	moves := map[string][]fsm.Move{"repo-c1": {{From: "s1", To: "s2"}}}
	g.do("user:admin", command.NewPlanMoves(g.view().Tables, moves))
	g.runPlans()
	wantText(t, "whether it gives way", dispatch.Orders(g.view(), "s2").Items[0].IsMove, "true")

	g.do("user:admin", &command.ChangeSettings{AutoBalance: new(false)})
	g.runPlans()
	wantText(t, "whether it is cancelled", dispatch.Orders(g.view(), "s2").Items[0].Cancel, "true")
}

func TestNewRepositoriesFollowTheLoad(t *testing.T) {
	g := newVolumeGrid(t)
	g.addData("full", "s1", 20*gibibyte, 1)
	g.addData("busy", "s2", gibibyte, gibibyte)
	for i := range 2 {
		name := fmt.Sprint("new", i)
		g.client(name)
		g.task(name, name)
	}

	g.apply(plan.Assign)
	g.wantCopies("[2 1 1 1]")
}

func TestBackupsToIdleStoragesStartFirst(t *testing.T) {
	g := newVolumeGrid(t)
	storages := strings.Fields("s1 s1 s1 s1 s2 s2 s3")
	for i, storage := range storages {
		g.addData(fmt.Sprint("d", i), storage, 1, 1)
		g.queueOf(fmt.Sprint("night-", i), fmt.Sprint("d", i))
	}

	var started []string // there are four slots
	for _, line := range g.apply(plan.Place) {
		started = append(started, strings.Fields(line)[1])
	}

	wantText(t, "the started backups", started, "[night-0 night-4 night-6 night-1]")
}

// newGrownGrid has clients whose sizes differ by a factor of ten, and their rates of change by one of three. They
// are spread by chance over the first storages.
func newGrownGrid(tb testing.TB, seed uint64, clients, used, storages int) *volumeGrid {
	tb.Helper()
	g, r := &volumeGrid{testGrid: newEmptyGrid(tb)}, rand.New(rand.NewPCG(seed, 0))
	g.node("b1", fsm.RoleBackupManager)
	for i := range storages {
		g.node(fmt.Sprint("s", i+1), fsm.RoleStorage)
		g.fill(10, fmt.Sprint("s", i+1))
	}
	for i := range clients {
		size := 1<<20 + r.Int64N(9<<20)
		g.addData(fmt.Sprint("d", i), fmt.Sprint("s", 1+r.IntN(used)), size, size*(10+r.Int64N(20))/1000)
	}

	return g
}

func TestBalanceIsEvenAndFrugal(t *testing.T) {
	for seed, c := range []struct{ clients, used, storages int }{
		{40, 1, 4}, {100, 4, 8}, {200, 3, 4}, {400, 8, 9}, {1000, 1, 20}, {10_000, 150, 200},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			g := newGrownGrid(t, uint64(seed), c.clients, c.used, c.storages)
			b := placement.New(g.view(), g.now).Balance(0)

			var least, worst float64
			for _, s := range b.Storages {
				least += s.Load.Bytes - s.Load.Bytes/max(s.Shares.Bytes, 1)
				worst = max(worst, math.Abs(s.SharesAfter.Bytes-1), math.Abs(s.SharesAfter.Traffic-1))
			}

			moved := float64(b.Gain.Bytes) / least
			t.Logf("%.1f %% from even, %.2f times the least bytes", 100*worst, moved)
			if worst > 0.1 || moved > 1.3 {
				t.Error("want at most 10 % and 1.3 times")
			}

			g.do("user:admin", command.NewPlanMoves(g.view().Tables, b.Moves))
			wantText(t, "a second plan", placement.New(g.view(), g.now).Balance(0.04).Moves, "map[]")
		})
	}
}

func BenchmarkBalance(b *testing.B) {
	for _, used := range []int{1, 150, 200} {
		g := newGrownGrid(b, 1, 10_000, used, 200)
		b.Run(fmt.Sprint(used, " of 200 storages used"), func(b *testing.B) {
			for b.Loop() {
				placement.New(g.view(), g.now).Balance(0)
			}
		})
	}
}
