package plan_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/placement"
)

func TestVolumeIsAddedForAFullStorage(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(g *volumeGrid)
		want    string
	}{
		"84 % is not full": {func(g *volumeGrid) { g.fill(84, "s1") }, "s1"},
		"85 % is full":     {func(g *volumeGrid) { g.fill(85, "s1", "s2", "s3") }, "s1 + s4"},
		"no storage has room": {func(g *volumeGrid) {
			g.fill(90, "s1")
			g.fill(81, "s2", "s3", "s4")
		}, "s1"},
		"the same site comes first": {func(g *volumeGrid) {
			g.fill(90, "s1")
			g.fill(0, "s2", "s4")
			for _, id := range []string{"s1", "s3"} {
				g.do("user:admin", &command.UpdateNode{ID: id, Site: new("here")})
			}
			g.do("user:admin", &command.UpdateNode{ID: "b1", Site: new("without-disks")})
		}, "s1 + s3"},
		"the client may use no other storage": {func(g *volumeGrid) {
			g.do("user:admin", &command.UpdateNode{ID: "s1", Site: new("here")})
			g.constrain(1, fsm.PlacementChange{Storages: fsm.ConstraintChange{Sites: &[]string{"here"}}})
			g.fill(90, "s1")
		}, "s1"},
		"off for the repository": {func(g *volumeGrid) {
			g.fill(90, "s1")
			g.do("user:admin", &command.UpdateRepository{ID: "repo-c1", NoAutoExtend: new(true)})
		}, "s1"},
		"off for all": {func(g *volumeGrid) {
			g.fill(90, "s1")
			g.do("user:admin", &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{NoAutoExtend: new(true)}})
		}, "s1"},
		"the quota is used up": {func(g *volumeGrid) {
			g.fill(90, "s1")
			g.do("user:admin", &command.UpdateRepository{ID: "repo-c1", Quota: new(int64(100))})
			g.reportSize("s1", "repo-c1", 100)
		}, "s1"},
		"a copy would be missing": {func(g *volumeGrid) {
			g.copyToS2()
			g.fill(90, "s1", "s3", "s4")
		}, "s1,s2"},
		"the storage of the copy is full": {func(g *volumeGrid) {
			g.copyToS2()
			g.fill(90, "s2", "s4")
			g.do("user:admin", &command.UpdateNode{ID: "s3", Site: new("elsewhere")})
		}, "s1,s2 + s1,s3"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newVolumeGrid(t)
			c.prepare(g)
			g.settle()
			if r := g.repository("c1"); len(r.Volumes) > 0 {
				t.Errorf("an idle repository got the volumes %v, want none", r.Volumes)
			}

			g.backUp()
			g.wantLayout(c.want)
		})
	}
}

// The capacity of a storage may not show that it is full.
func TestVolumeIsAddedAtTheRequestOfABackup(t *testing.T) {
	g := newVolumeGrid(t)
	g.fill(90, "s3", "s4")
	b := g.begin()

	request := &command.RequestVolume{Backup: b.ID, Full: "repo-c1"}
	wantText(t, "a request of another node", g.try("node:s2", request), "does not run on this node")
	wantText(t, "the check of the request", placement.CheckVolumeRequest(g.view(), b.ID, "repo-c1"), "")

	for range 2 { // the second request is about a volume that has a successor
		g.do("node:"+b.Node, request)
		g.runPlans()
		g.wantLayout("s1 + s2")
	}

	volume := g.repository("c1.vol2")
	inOrder := dispatch.BackupOrder(g.view(), b).Repository.Volumes
	wantText(t, "the running backup's order", inOrder, volume.ID+" {s2 s2:7446} false")
	wantText(t, "its grant", g.granted("s2", b.Node, volume.ID).May, "[read write]")

	// s1 still claims to have room.
	err := placement.CheckVolumeRequest(g.view(), b.ID, volume.ID)
	wantText(t, "a request when all storages are full", err, "too few suitable storages have room")
}

func TestVolumeCommandsRefuseBadInput(t *testing.T) {
	g := newVolumeGrid(t)
	g.client("empty")
	volume := g.extend("s2")

	g.do("user:admin", &command.UpdateNode{ID: "s4", Site: new("there")})
	for _, id := range []string{"s1", "s2", "s3"} {
		g.do("user:admin", &command.UpdateNode{ID: id, Site: new("here")})
	}

	g.constrain(1, fsm.PlacementChange{Storages: fsm.ConstraintChange{Sites: &[]string{"here"}}})
	extend := func(id, volume string, storages ...string) fsm.Command {
		return &command.ExtendRepository{ID: id, Volume: volume, Storages: storages}
	}

	const onlyAVolume = "c1.vol2 is only a volume of repository c1"
	for _, c := range []struct {
		cmd  fsm.Command
		want string
	}{
		{extend("repo-c1", ""), "one or more different storages"},
		{extend("repo-c1", "", "s3", "s3"), "one or more different storages"},
		{extend("repo-c1", "", "b1"), `no storage "b1"`},
		{extend("repo-c1", "", "s4"), "client c1 may not use s4"},
		{extend("repo-c1", volume.ID, "s3"), "has volume " + volume.ID + " already"},
		{extend("repo-c1", "repo-empty-v1", "s3"), "is not the id of a volume of repository c1"},
		{extend("repo-empty", "", "s3"), "repository empty is empty"},
		{extend(volume.ID, "", "s3"), onlyAVolume},
		{&command.UpdateRepository{ID: volume.ID, Quota: new(int64(1))}, onlyAVolume},
		{&command.CreateClient{ID: "c2", Name: "c2", SharedRepository: volume.Name}, onlyAVolume},
		{&command.CreateJob{ID: "j", Kind: fsm.PruneJob, Repository: volume.Name}, onlyAVolume},
		{&command.PutACL{Noun: "repositories", Object: volume.Name}, "c1.vol2"},
	} {
		wantText(t, fmt.Sprintf("%+v", c.cmd), g.try("user:admin", c.cmd), c.want)
	}

	g.wantLayout("s1 + s2")
	g.do("user:admin", &command.UpdateRepository{ID: "repo-c1", Name: new("nas")})
	wantText(t, "the name after a rename", g.repository(volume.ID).Name, "nas.vol2")
	wantText(t, "the guards", g.view().GuardsOf(volume), fmt.Sprint(g.view().GuardsOf(g.repository("nas"))))
}

func TestVolumesAreCopiedAndTrimmed(t *testing.T) {
	g := newVolumeGrid(t)
	g.copyToS2()

	second := g.extend("s3", "s2")
	b := g.begin()
	third := g.extend("s4", "s2")
	g.runPlans()
	g.work(map[string]bool{b.ID: true})

	incomplete := func() (names []string) {
		for _, volume := range fsm.AllVolumes(g.view().Tables, g.repository("c1")) {
			if !g.view().HasCompleteCopy(volume, "s2") {
				names = append(names, volume.Name)
			}
		}

		return names
	}

	// A later backup builds on the packs of a failed one.
	g.now = g.now.Add(time.Second)
	g.do("node:"+b.Node, &command.FinishBackup{ID: b.ID, Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
	wantText(t, "incomplete after a failed backup", incomplete(), "[c1.vol2 c1.vol3]")

	g.settle()
	g.begin()
	g.work(nil)
	wantText(t, "incomplete after the next backup", incomplete(), "[c1 c1.vol3]")

	g.settle()
	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "c1"})
	g.runPlans()

	node := g.job("prune").Node
	wantText(t, "the prune's grant", g.granted("s3", node, second.ID).May, "[delete read write]")
	wantText(t, "its grant for a copy", g.granted("s2", node, second.ID).May, "[read]")
	wantText(t, "its grant for a copy of the first volume", g.granted("s2", node, repo).May, "[read]")

	g.pruneWithoutLists()
	g.work(nil)
	g.now = g.now.Add(time.Second)
	g.expect(plan.Copy,
		"job.create copy repo-c1 on s2 from s1 trim bounded",
		"job.create copy "+second.ID+" on s2 from s3",
		"job.create copy "+third.ID+" on s2 from s4")

	for range 2 { // the further volumes, then the first
		g.runPlans()
		g.work(nil)
	}

	g.expect(plan.Copy,
		"job.create copy "+second.ID+" on s2 from s3 trim bounded",
		"job.create copy "+third.ID+" on s2 from s4 trim bounded")
}

func TestVolumesShareTheQuota(t *testing.T) {
	g := newVolumeGrid(t)
	volume := g.extend("s2")
	g.do("user:admin", &command.UpdateRepository{ID: "repo-c1", Quota: new(int64(100))})
	b := g.begin()

	for _, c := range []struct{ first, second, wantFirst, wantSecond int64 }{
		{60, 10, 90, 40},
		{60, 40, 60, 40},
		{60, 70, 60, 70}, // over the quota, nothing can be added, but copies and prunes still fit
	} {
		g.reportSize("s1", "repo-c1", c.first)
		g.reportSize("s2", volume.ID, c.second)

		first, second := g.granted("s1", b.Node, "repo-c1").Quota, g.granted("s2", b.Node, volume.ID).Quota
		if first != c.wantFirst || second != c.wantSecond {
			t.Errorf("got the quotas %d and %d, want %+v", first, second, c)
		}
	}
}

func TestVolumeMovesWhenItsStorageIsDrained(t *testing.T) {
	g := newVolumeGrid(t)
	g.extend("s2")
	g.backUp()

	g.fill(90, "s1", "s4")
	b := g.begin()
	g.mode("s2", fsm.Draining)
	for range 4 {
		g.runPlans()
		g.work(map[string]bool{b.ID: true})
	}

	g.wantLayout("s1 + s2,s3") // the backup still writes to s2
	g.settle()
	g.wantLayout("s1 + s3")

	if n, _ := g.view().Nodes.Get("s2"); !n.Drained {
		t.Error("s2 is not drained, want it drained")
	}
}

func TestRunsWaitForAnOfflineVolume(t *testing.T) {
	g := newVolumeGrid(t)
	g.extend("s2")
	g.mark("s2", fsm.Offline)

	const want = "s2, which has volume c1.vol2, is offline"
	wantText(t, "a backup", placement.BackupWait(g.view(), g.begin()).Text, want)

	for _, kind := range []fsm.JobKind{fsm.PruneJob, fsm.VerifyJob} {
		g.do("user:admin", &command.CreateJob{ID: string(kind), Kind: kind, Repository: "c1"})
		wantText(t, string(kind), placement.JobWait(g.view(), g.job(string(kind))).Text, want)
	}

	g.expect(plan.Place)
	wantText(t, "the source for downloads", dispatch.RepositoryAccess(g.view(), "repo-c1", "").Volumes, " { } false")

	s2, _ := g.view().Nodes.Get("s2")
	wantText(t, "the waiting clients", placement.ImpactOf(g.view(), s2).Waiting, "[c1]")

	g.mark("s2", fsm.Online)
	if got := g.apply(plan.Place); len(got) != 2 {
		t.Errorf("the plan decided %v, want the backup and one job to start", got)
	}
}

func TestVolumeIsReadFromACopy(t *testing.T) {
	g := newVolumeGrid(t)
	g.copyToS2()
	g.extend("s3", "s2")
	g.backUp()

	source := func(near string) any { return dispatch.RepositoryAccess(g.view(), "repo-c1", near).Volumes }
	wantText(t, "the usual source", source(""), "{s3 s3:7446} false")
	wantText(t, "the source for a read of s2", source("s2"), "{s2 s2:7446} false")

	g.begin()
	g.work(nil)
	wantText(t, "the source for a read of s2 that is behind", source("s2"), "{s3 s3:7446} false")

	g.mark("s3", fsm.Offline)
	wantText(t, "the last resort", source(""), "{s2 s2:7446} true")
	wantText(t, "a restore", placement.VolumeWait(g.view(), "repo-c1", fsm.VolumesRead).Text, "")
	wantText(t, "a verification", placement.VolumeWait(g.view(), "repo-c1", fsm.VolumesChecked).Text, "is offline")
}

func TestLostVolumeIsReplacedAndVerified(t *testing.T) {
	g := newVolumeGrid(t)
	g.extend("s2")
	g.backUp()
	g.fill(90, "s1", "s4")
	b := g.begin()

	g.mark("s2", fsm.Offline)
	err := g.try("user:admin", &command.RemoveNode{ID: "s2"})
	wantText(t, "the removal", err, "the only complete copy of repository c1.vol2 (of client c1)")

	g.do("user:admin", &command.RemoveNode{ID: "s2", Force: true})
	g.expect(plan.Volumes) // the backup must not go on without its packs
	g.expect(plan.Fail, "backup.interrupt "+b.ID+"/1 storage s2 was removed from the grid")

	g.runPlans()
	g.wantLayout("s1 + s3")
	if n := g.view().Jobs.Count("kind", string(fsm.VerifyJob)); n != 1 {
		t.Errorf("there are %d verifications, want 1", n)
	}
}

func TestForgottenVolumeIsFoundAgain(t *testing.T) {
	g := newVolumeGrid(t)
	g.reportSize("s2", "repo-c1-v7", 10)
	g.wantLayout("s1") // without a restore, a storage can't add volumes

	g.do("system:recover", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("5")})
	g.reportSize("s2", "repo-c1-v7", 10)
	g.reportSize("s3", "repo-c1-v7", 20)
	g.runPlans()

	// s2 may have been an outdated copy, so it first gets the packs of s3.
	g.wantLayout("s1 + s2,s3")
	wantText(t, "a backup", placement.BackupWait(g.view(), g.begin()).Text, "first looked for on s3")

	g.settle()
	g.wantLayout("s1 + s2")
	if b, _ := g.view().Backups.Get("backup-2"); !b.IsStored() {
		t.Errorf("the backup is %s, want it done", b.Status)
	}

	// The first volume had moved, too. The packs of the backups that are only there must stay.
	g.reportSize("s4", "repo-c1", 30)
	g.settle()
	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "c1"})
	g.expect(plan.Place)
	wantText(t, "the prune", placement.JobWait(g.view(), g.job("prune")).Text, "bcm storage reclaim s4")

	g.do("user:admin", &command.ReclaimCopies{Storage: "s4", Repositories: []string{"repo-c1"}})
	g.runPlans()
	wantText(t, "the prune", g.job("prune").Status, "assigned")
}
