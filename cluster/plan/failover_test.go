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

// newLaggingGrid returns a grid in which only s1 has backup-2, and s2 has backup-1 too.
func newLaggingGrid(t *testing.T) *volumeGrid {
	g := newVolumeGrid(t)
	g.failOverAfter(time.Hour)
	g.copyToS2()
	g.begin()
	g.work(nil)

	return g
}

func (g *volumeGrid) failOverAfter(after time.Duration) {
	g.plans["failover"] = plan.Failover(after, func() fsm.NewRepository {
		return fsm.NewRepository{ID: fmt.Sprint("next-", g.view().Index), Password: []byte("sealed")}
	})
}

func (g *volumeGrid) settleAfter(d time.Duration) {
	g.t.Helper()
	g.now = g.now.Add(d)
	g.settle()
}

func (g *volumeGrid) backupRow(id string) *fsm.Backup {
	b, _ := g.view().Backups.Get(id)
	return b
}

func TestFailoverKeepsWhatOnlyThePrimaryHas(t *testing.T) {
	g := newLaggingGrid(t)
	g.do("user:admin", &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 1}})
	g.do("user:admin", &command.CreateClient{ID: "c2", Name: "c2", SharedRepository: "c1"})
	g.mark("s1", fsm.Offline)
	waiting := g.begin()
	g.settleAfter(55 * time.Minute)
	wantText(t, "before its time", g.backupRow(waiting.ID).Status, "queued")

	g.settleAfter(5 * time.Minute)
	wantText(t, "after an hour", g.backupRow(waiting.ID).IsStored(), "true")
	if n := g.view().CountWriters(g.repository("c1").ID); n != 2 {
		t.Errorf("%d clients share the new repository, want 2", n)
	}

	for range 33 { // the first backup in a new repository stays for a month
		g.now = g.now.Add(fsm.Day)
		b := g.begin()
		full := fsm.Outcome{Status: fsm.Succeeded, Snapshot: b.ID, Stats: fsm.Stats{Files: 20, Bytes: 2000}}
		g.do("node:"+b.Node, &command.FinishBackup{ID: b.ID, Attempt: b.Attempt, Outcome: full})
		g.settle()
	}

	wantText(t, "an expired backup", g.backupRow(waiting.ID).Status, "deleted")
	wantText(t, "the backup on s1", g.view().Condition(g.backupRow("backup-2")).Flags, fsm.FlagStranded)

	g.do("user:admin", &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 40}}) // or it expires now
	g.mark("s1", fsm.Online)
	g.settle()
	g.settle()

	former := g.repository("c1-old")
	if !g.view().Condition(g.backupRow("backup-2")).Usable || !g.view().HasCompleteCopy(former, former.Storages[1]) {
		t.Errorf("backup-2 is %s, and not usable or not copied to %v", g.backupRow("backup-2").Status, former.Storages)
	}
}

func TestNoNeedlessFailover(t *testing.T) {
	for name, prepare := range map[string]func(*volumeGrid){
		"the copy is complete": (*volumeGrid).settle,
		"switched off":         func(g *volumeGrid) { g.failOverAfter(0) },
		"maintenance":          func(g *volumeGrid) { g.mode("s1", fsm.Maintenance) },
		"no room":              func(g *volumeGrid) { g.fill(96, "s2", "s3", "s4") },
		"one copy":             func(g *volumeGrid) { g.constrain(1, fsm.PlacementChange{}) },
		"too little room": func(g *volumeGrid) {
			g.backupRow("backup-2").Stats.Bytes = 70 << 30
			g.reportSize("s1", "repo-c1", 70<<30)
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newLaggingGrid(t)
			prepare(g)
			g.mark("s1", fsm.Offline)
			g.begin()
			g.settleAfter(fsm.Day)
			wantText(t, "the repository", g.repository("c1").ID, "repo-c1")
		})
	}
}

func TestRemovalLosesOnlyStrandedBackups(t *testing.T) {
	g := newLaggingGrid(t)
	g.mark("s1", fsm.Offline)
	g.begin()
	g.settleAfter(time.Hour)
	g.do("user:admin", &command.RemoveNode{ID: "s1", Force: true})
	g.runPlans()

	wantText(t, "the new primary", g.repository("c1-old").Primary(), "s2")
	for id, want := range map[string]string{"backup-1": "true", "backup-2": "false", "backup-3": "true"} {
		wantText(t, id+" is restorable", g.view().Integrity(g.backupRow(id)).IsRestorable(), want)
	}
}

// A prune may move the data of old backups into a further volume.
func TestReplicaOfAVolumeNeedsAnUpdateAfterAPrune(t *testing.T) {
	g := newVolumeGrid(t)
	g.copyToS2()
	volume := g.extend("s3", "s4")
	g.backUp()

	countReplicas := func(name string) int {
		return len(g.view().ReplicasWith(g.repository(name), g.backupRow("backup-2")))
	}
	wantText(t, "replicas of the volume", countReplicas(volume.Name), "2")

	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "c1"})
	g.runPlans()
	g.do("node:"+g.job("prune").Node,
		&command.FinishJob{ID: "prune", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	wantText(t, "replicas of the first volume after the prune", countReplicas("c1"), "2")
	wantText(t, "replicas of the volume after the prune", countReplicas(volume.Name), "1")

	g.settle()
	wantText(t, "replicas of the volume after its update", countReplicas(volume.Name), "2")
}

func TestRestoreReadsOldCopiesOfAllVolumes(t *testing.T) {
	g := newVolumeGrid(t)
	volume := g.extend("s2")
	g.backUp()
	g.reportSize("s1", "repo-c1", 10)
	g.reportSize("s2", volume.ID, 10)
	g.mode("s1", fsm.Draining)
	g.mode("s2", fsm.Draining)
	g.settle()
	g.backUp()
	g.mark("s3", fsm.Offline)
	g.mark("s4", fsm.Offline)

	for _, id := range []string{"backup-2", "backup-3"} {
		restore := &command.CreateJob{ID: id, Kind: fsm.RestoreJob, Backup: id}
		restore.Node, restore.Restore.Target = "b1", "/srv/"+id
		g.do("user:admin", restore)
	}

	g.do("user:admin", &command.CreateJob{ID: "drill", Kind: fsm.DrillJob, Backup: "backup-2"})
	g.runPlans()
	wantText(t, "a backup from after the move", g.job("backup-3").Status, "queued")
	wantText(t, "a drill", g.job("drill").Status, "queued")

	copies := dispatch.JobOrder(g.view(), g.job("backup-2")).Repository.Copies
	for storage, namespace := range map[string]string{"s1": "repo-c1", "s2": volume.ID} {
		own := slices.DeleteFunc(slices.Clone(copies), func(c fsm.CopyAccess) bool { return c.Namespace != namespace })
		if len(own) != 2 || own[1].Storage.ID != storage || own[1].Behind {
			t.Errorf("got the copies %+v, want %s as the second", own, storage)
		}
		if may := g.granted(storage, "b1", namespace).May; !slices.Equal(may, []fsm.Permission{fsm.MayRead}) {
			t.Errorf("%s allows %v, want only reads", storage, may)
		}
	}
}

func TestUpgradeVerifiesEachRepositoryOnce(t *testing.T) {
	g := &volumeGrid{testGrid: newGridAt(t, fsm.Previous), plans: plan.All()}
	g.do("user:admin", &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{VerifyEvery: new(300 * fsm.Day)}})
	g.backUp()
	g.upgrade()

	g.settleAfter(6 * time.Hour)
	first := g.repository("c1").VerifiedAt
	g.settleAfter(fsm.Day)
	last := g.repository("c1").VerifiedAt
	if first == 0 || last != first {
		t.Errorf("verified at %s and at %s, want once", first, last)
	}
}

func TestVerificationWaitsForACopyWithItsBackups(t *testing.T) {
	for backup, want := range map[string]string{"": "queued s1", "backup-2": "queued s1", "backup-1": "assigned s2"} {
		g := newLaggingGrid(t)
		g.mark("s1", fsm.Offline)
		job := &command.CreateJob{ID: "check", Kind: fsm.VerifyJob, Backup: backup}
		if backup == "" {
			job.Repository = "c1"
		}

		g.do("user:admin", job)
		g.runPlans()
		j, _ := g.view().Jobs.Get(job.ID)
		storage := dispatch.JobOrder(g.view(), j).Repository.Storages[0].ID
		wantText(t, "verification of "+backup, string(j.Status)+" "+g.view().NodeName(storage), want)
	}
}

func TestVerificationYieldsToTheSuccessorOfARemovedPrimary(t *testing.T) {
	g := newLaggingGrid(t)
	g.do("user:admin", &command.CreateJob{ID: "check", Kind: fsm.VerifyJob, Repository: "c1"})
	g.runPlans()
	g.mark("s1", fsm.Offline)
	g.do("user:admin", &command.RemoveNode{ID: "s1", Force: true})
	g.runPlans()
	g.runPlans()
	wantText(t, "the primary", g.repository("c1").Primary(), "s2")
}
