package plan_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

func TestDisksComeFirstAndBucketsSecond(t *testing.T) {
	g := newBucketGrid(t, 1)
	g.add("k1", "cloud", "A")
	g.add("s1", "s1", "")
	g.add("s2", "s2", "")

	for i := range 30 {
		name, copies := fmt.Sprint("d", i), 1+i%3
		g.client(name)
		g.task(name, name)
		g.do("user:admin", &command.UpdateClient{ID: name, Copies: &copies})
		g.apply(plan.Assign)

		a, _ := g.view().Assignments.Get(name)
		want := []int{-1, 1, 1}[i%3]
		if slices.Index(a.Storages, "k1") != want || len(a.Storages) != copies {
			t.Errorf("got %v for %d copies, want the bucket at position %d", a.Storages, copies, want)
		}
	}
}

func TestNewCopyIsReadFromDisk(t *testing.T) {
	g := newBucketPrimary(t, "s1", "s2")
	if want := []string{"k1>s1", "s1>s2"}; !slices.Equal(g.copies, want) {
		t.Errorf("got copies %v, want %v", g.copies, want)
	}

	// The disk falls behind while the job waits.
	g = newBucketPrimary(t, "s1")
	g.add("s2", "s2", "")
	g.do("user:admin", &command.UpdateClient{ID: "c1", Copies: new(3)})
	g.apply(plan.Assign)
	g.expect(plan.Copy, "job.create copy repo-c1 on s2 from s1")

	g.mode("s2", fsm.Maintenance)
	g.queue("late", "t1")
	g.decide()
	g.work()
	g.mode("s2", fsm.Active)
	g.now = g.now.Add(time.Second)
	g.apply(plan.Place)
	g.work()
	g.settle()
	g.wantIntact("s2", "k1", "s1")
}

func TestJobsSpareBuckets(t *testing.T) {
	restore := command.CreateJob{
		Kind:    fsm.RestoreJob,
		Backup:  "backup-1",
		Node:    "b1",
		Restore: fsm.Restore{Target: "/r"},
	}

	fromBucket := restore
	fromBucket.Storage = "k1"
	verify := command.CreateJob{Kind: fsm.VerifyJob, Repository: "repo-c1", Percent: 50}
	drill := command.CreateJob{Kind: fsm.DrillJob, Backup: "backup-1"}
	prune := command.CreateJob{Kind: fsm.PruneJob, Repository: "repo-c1"}

	for name, c := range map[string]struct {
		by           string
		job          command.CreateJob
		want, behind string // the source and the percentage, with a complete and an older copy on the disk
	}{
		"restore":                {"user:admin", restore, "s1 0", "k1 0"},
		"restore from a storage": {"user:admin", fromBucket, "k1 0", "k1 0"},
		"drill":                  {"plan:maintain", drill, "s1 0", "k1 0"},
		"scheduled verification": {"plan:maintain", verify, "s1 50", "k1 1"},
		"user's verification":    {"user:admin", verify, "k1 50", "k1 50"},
		"prune":                  {"plan:maintain", prune, "k1 0", "k1 0"},
	} {
		g := newBucketPrimary(t, "s1")
		for i, want := range []string{c.want, c.behind} {
			c.job.ID = fmt.Sprint("job-", i)
			g.do(c.by, &c.job)

			j, _ := g.view().Jobs.Get(c.job.ID)
			o := dispatch.JobOrder(g.view(), j)
			if got := fmt.Sprint(o.Repository.Storages[0].ID, " ", o.Percent); got != want {
				t.Errorf("%s, step %d: got %q, want %q", name, i, got, want)
			}

			g.mode("s1", fsm.Maintenance)
			g.backUp()
			g.mode("s1", fsm.Active)
		}
	}
}

func TestScheduledVerificationOfBucketReadsSample(t *testing.T) {
	g := newBucketPrimary(t)
	g.do("user:admin", &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{VerifyEvery: new(time.Hour)}})
	g.wait(time.Hour)

	var got []int
	for j := range g.view().Jobs.By("kind", string(fsm.VerifyJob)) {
		got = append(got, j.Percent)
	}

	if !slices.Equal(got, []int{1}) {
		t.Errorf("got verifications of %v percent, want one of 1", got)
	}
}
