package plan_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/contents/contentstest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
	"bcm/internal/test/testenv"
)

// contentGrid is a grid with three copies, whose storages follow the real rules on a model of their blobs.
type contentGrid struct {
	*bucketGrid
	*contentstest.Model
	blobs    map[string]*contentstest.Store
	reported map[string]fsm.UsageReport
	alsoGone []string               // the next prune deletes them, needed or not
	jobs     []string               // the finished ones, as "kind@node"
	failures map[string]fsm.Outcome // of each copy to a storage
}

var threeStorages = []string{"s1", "s2", "s3"}

func newContentGrid(t *testing.T, r *rand.Rand) *contentGrid {
	g := &contentGrid{bucketGrid: newBucketGrid(t, 3), Model: contentstest.New(r)}
	g.blobs, g.reported = map[string]*contentstest.Store{}, map[string]fsm.UsageReport{}
	g.node("b2", fsm.RoleBackupManager)

	for _, id := range threeStorages {
		g.add(id, id, "")
		g.blobs[id] = new(contentstest.Store)
	}

	g.primary().Put(blob.KeyName, false)
	g.backUp()

	return g
}

func (g *contentGrid) primary() *contentstest.Store { return g.blobs[g.repository().Primary()] }

func (g *contentGrid) expected() (all []string) {
	for b := range g.view().BackupsIn("repo-c1") {
		if !b.GivenUp {
			all = append(all, b.Snapshot)
		}
	}

	return all
}

func (g *contentGrid) backUp() {
	g.queueOf(fmt.Sprint("backup-", g.index), "c1")
	g.settle()
}

func (g *contentGrid) prune(alsoGone ...string) {
	g.alsoGone = alsoGone
	g.do("user:admin", &command.CreateJob{ID: fmt.Sprint("prune-", g.index), Kind: fsm.PruneJob, Repository: "repo-c1"})
}

// step lets the storages report, the plans decide, and the nodes do their work.
func (g *contentGrid) step() (worked bool) {
	for _, id := range threeStorages {
		s := g.blobs[id]
		r := fsm.UsageReport{Repository: "repo-c1", Contents: blob.Digest(*s)}
		r.Blobs, r.Lost = int64(len(s.Names(false))), int64(len(s.Names(true)))
		if r != g.reported[id] && g.repository().HasData {
			g.reported[id] = r
			g.do("node:"+id, &command.ReportUsage{Reports: []fsm.UsageReport{r}})
		}
	}

	g.checkWhole()
	g.decide()

	for _, b := range g.view().Backups.Walk("active", false, nil) {
		out := goodOutcome(g.BackUp(g.blobs[b.Storages[0]]))
		g.do("node:"+b.Node, &command.FinishBackup{ID: b.ID, Attempt: b.Attempt, Outcome: out})
		worked = true
	}
	for _, j := range g.view().Jobs.Walk("active", false, nil) {
		g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: g.carryOut(j)})
		g.jobs, worked = append(g.jobs, string(j.Kind)+"@"+j.Node), true
	}

	return worked
}

func (g *contentGrid) checkWhole() {
	g.t.Helper()
	isSettled := len(g.expected()) > 0 && len(g.primary().Names(true)) == 0
	for _, c := range g.view().Copies(g.repository()) {
		if isSettled && c.State() == fsm.CopyWhole && !g.blobs[c.Storage].Has(g.primary().Names(false)...) {
			g.t.Fatalf("the copy %+v is whole with %v, want %v; after %v",
				*c.RepositoryCopy, g.blobs[c.Storage].Names(false), g.primary().Names(false), g.jobs)
		}
	}
}

func (g *contentGrid) carryOut(j *fsm.Job) fsm.Outcome {
	o, out := dispatch.JobOrder(g.view(), j), fsm.Outcome{Status: fsm.Succeeded, ReadBack: j.IsCheck}
	out.Coverage = fsmtest.CoverageOf(g.view(), j)
	own, read := g.blobs[j.Node], g.blobs[o.Repository.Storages[0].ID]

	failure, ok := g.failures[j.Node]
	if ok && j.Kind == fsm.CopyJob {
		return failure
	}

	switch j.Kind {
	case fsm.CopyJob:
		o.Repository.HasBackups = false // the model has no directories
		report, fetched, err := g.Copy(&o, own, read, g.expected())
		if err != nil {
			g.t.Fatalf("%v on %s, after %v", err, j.Node, g.jobs)
		}
		out.Copy, out.Stats.Files = &report, fetched
		delete(g.reported, j.Node)
	case fsm.ScrubJob:
		if o.GiveUp {
			g.Delete(own, own.Names(true)...)
		}
		out.Copy = &fsm.CopyReport{Lost: int64(len(own.Names(true)))}
	case fsm.PruneJob:
		if !o.Repair {
			g.Prune(read)
			g.Delete(read, g.alsoGone...)
		}
	case fsm.VerifyJob:
		out.DamagedSnapshots = slices.DeleteFunc(g.Verify(read, g.expected()), func(s string) bool {
			return slices.Contains(o.Binned, s) || o.Snapshot != "" && o.Snapshot != s
		})
		if len(out.DamagedSnapshots) > 0 {
			out.Status, out.Cause = fsm.Failed, fsm.CauseDamage
		}
	}

	return out
}

func (g *contentGrid) settle() {
	g.t.Helper()
	for rounds := 0; g.step(); rounds++ {
		if rounds == 50 {
			g.t.Fatalf("the work doesn't end: %v", g.jobs)
		}
	}
}

func (g *contentGrid) wait(d time.Duration) {
	g.now = g.now.Add(d)
	g.settle()
}

func (g *contentGrid) repair(giveUp string) *fsm.Repair {
	g.t.Helper()
	g.do("user:admin", &command.RepairRepository{Repository: "repo-c1", ID: fmt.Sprint(g.index), GiveUp: giveUp})
	g.settle()

	for range 5 {
		if g.repository().Repair.IsRunning() {
			g.wait(2 * time.Minute)
		}
	}

	return g.repository().Repair
}

func (g *contentGrid) wantEqualCopies() {
	g.t.Helper()
	for _, c := range g.view().Copies(g.repository())[1:] {
		if c.State() != fsm.CopyWhole || !slices.Equal(*g.blobs[c.Storage], *g.primary()) {
			g.t.Fatalf("got the %s copy %+v with %v, want %v; repair: %+v", c.State(), *c.RepositoryCopy,
				g.blobs[c.Storage].Names(false), g.primary().Names(false), g.repository().Repair)
		}
	}

	for _, b := range g.expected() {
		if !g.primary().Has(g.Needs[b]...) {
			g.t.Errorf("backup %s is damaged", b)
		}
	}
}

func TestAnotherNodeConfirmsALargePrune(t *testing.T) {
	g := newContentGrid(t, rand.New(rand.NewPCG(1, 0)))
	for range 20 {
		g.Abandon(g.primary())
	}

	g.wait(time.Hour)
	g.jobs = nil
	g.prune()
	g.settle()

	g.wantEqualCopies()
	got := slices.DeleteFunc(g.jobs, func(job string) bool { return strings.HasPrefix(job, "copy") })
	if want := []string{"prune@b1", "verify@b2"}; !slices.Equal(got, want) {
		t.Errorf("got the jobs %v, want %v", got, want)
	}
}

func TestRepairUndoesAMaliciousPrune(t *testing.T) {
	g := newContentGrid(t, rand.New(rand.NewPCG(1, 0)))
	g.prune(g.Needs[g.expected()[0]]...)
	g.settle()
	g.wait(30 * fsm.Day)

	got := g.repair("")
	if !got.Intact || got.Fetched != 2 {
		t.Errorf("got %+v, want both blobs back", got)
	}

	g.wantEqualCopies()
}

func TestFailedPruneDoesNotBlockATakeover(t *testing.T) {
	g := newContentGrid(t, rand.New(rand.NewPCG(1, 0)))
	dead := g.repository().Primary()
	g.prune()
	g.decide()
	g.mark(dead, fsm.Offline)
	for j := range g.view().Jobs.By("lease", "repo-c1") {
		g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
	}

	if g.wait(30 * time.Minute); g.repository().Primary() == dead {
		t.Error("the primary was not replaced")
	}
}

func TestNothingIsGivenUpUnseen(t *testing.T) {
	g := newContentGrid(t, rand.New(rand.NewPCG(1, 0)))
	for _, s := range g.blobs {
		s.Put(g.Needs[g.expected()[0]][1], true)
	}

	wantRefusal := func(repair, reason string) {
		t.Helper()
		err := g.try("user:admin", &command.RepairRepository{Repository: "repo-c1", ID: "early", GiveUp: repair})
		if err == nil || !strings.Contains(err.Error(), reason) {
			t.Fatalf("got %v, want a refusal because of %q", err, reason)
		}
	}

	g.settle()
	wantRefusal("none", "no repair has tried")

	away := g.repository().Storages[2]
	g.mark(away, fsm.Offline)
	first := g.repair("")
	wantRefusal(first.ID, away+" is not available")

	g.mark(away, fsm.Online)
	second := g.repair("")
	wantRefusal(first.ID, "its last repair is")

	reworded, repair := *g.repository(), *g.repository().Repair
	reworded.Repair, repair.Losses = &repair, "the words of another version"
	wantText(t, "the refusal after a change of wording", g.view().WhyNoGiveUp(&reworded), "")

	repair.Losses, repair.LossDigest = second.Losses, fsm.Losses{Blobs: 1, Backups: []*fsm.Backup{{}}}.Digest()
	wantText(t, "the refusal for as many other losses", g.view().WhyNoGiveUp(&reworded),
		"no repair has tried to heal the present losses")

	repair.LossDigest = ""
	wantText(t, "the refusal for a repair of version 14", g.view().WhyNoGiveUp(&reworded), "")

	got := g.repair(second.ID)
	if second.Losses != "1 lost blob and 1 damaged backup" || !got.Intact {
		t.Errorf("got %+v after giving up %q, want an intact repository", got, second.Losses)
	}

	g.wantEqualCopies()
}

// disturb takes a random step. The storages notice only losses, not that they went back in time.
func (g *contentGrid) disturb(r *rand.Rand, images map[string]contentstest.Store) {
	id := threeStorages[r.IntN(3)]
	s := g.blobs[id]
	victim := slices.DeleteFunc([]string{(*s)[r.IntN(len(*s))].Name}, func(n string) bool { return n == blob.KeyName })

	switch r.IntN(12) {
	case 0, 1:
		g.queueOf(fmt.Sprint("backup-", g.index), "c1")
	case 2:
		g.Abandon(g.primary())
	case 3:
		g.prune()
	case 4:
		g.prune(victim...)
	case 5:
		for _, name := range victim {
			s.Put(name, true)
		}
	case 6:
		s.Remove(victim...)
	case 7:
		if images[id] == nil {
			images[id] = slices.Clone(*s)
		}
		*s = slices.Clone(images[id])
		delete(g.reported, id)
	case 8: // refused unless the copy is complete
		_ = g.try("plan:assign", &command.PromoteCopy{Repository: "repo-c1", From: g.repository().Index, Storage: id})
	case 9:
		g.do("system:recover", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: fmt.Append(nil, g.index)})
	default:
		g.now = g.now.Add(2 * time.Hour)
	}
}

func TestCopiesBecomeEqualAfterRandomFaults(t *testing.T) {
	for seed := range testenv.Seeds(60, 600) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			g, images := newContentGrid(t, r), map[string]contentstest.Store{}
			for range 30 {
				g.disturb(r, images)
				g.step()
			}

			g.alsoGone = nil
			for range 3 {
				g.wait(7 * time.Hour)
			}

			union := contentstest.Store(blob.Sorted(slices.Concat(*g.blobs["s1"], *g.blobs["s2"], *g.blobs["s3"])))
			result := g.repair("")
			for _, b := range g.view().DamagedBackups("repo-c1") {
				if union.Has(g.Needs[b.Snapshot]...) {
					t.Errorf("backup %s is damaged after %+v, although the copies had it", b.ID, result)
				}
			}
			if result.Losses != "" {
				result = g.repair(result.ID)
			}
			if !result.Intact {
				t.Errorf("got %+v, want an intact repository", result)
			}

			g.wait(7 * time.Hour)
			g.wantEqualCopies()
		})
	}
}
