package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

func init() {
	addGoldenStep("unknown repositories", func(l *testEnv) {
		l.join("s-found", "backup-storage")
		l.reportData("s-found", 100, "found", "found-v7", "alien")
		l.describe("found", "found")
		l.mustApply("system:adopt",
			&command.DescribeRepository{ID: "alien", Obstacle: fsm.ForeignRepository},
			&command.AdoptRepository{ID: "found"})
		l.mustApply("user:root", &command.RemoveRepository{ID: "alien"})
		l.mustApply("node:s-found", &command.ReportRewind{Seen: l.view().Witness()})
	})
}

// reportData reports that a storage has some bytes in namespaces.
func (l *testEnv) reportData(storage string, bytes int64, namespaces ...string) {
	l.t.Helper()
	cmd := &command.ReportUsage{}
	for _, namespace := range namespaces {
		cmd.Reports = append(cmd.Reports, fsm.UsageReport{Repository: namespace, Blobs: min(bytes, 5), Bytes: bytes})
	}

	l.mustApply("node:"+storage, cmd)
}

// describe records the description of a repository whose client had two copies.
func (l *testEnv) describe(id, name string) {
	l.t.Helper()
	l.mustApply("system:adopt", &command.DescribeRepository{ID: id, Description: fsm.RepositoryDescription{
		Name:     name,
		Password: []byte("sealed " + id),
		Clients:  []string{name},
		Copies:   2,
	}})
}

// wantVolumes compares the storages of a repository with a text such as "s1,s2 + s2<s1", in which "<"
// names the source of a refill.
func (l *testEnv) wantVolumes(ref, want string) {
	l.t.Helper()
	v := l.view()
	r, ok := v.Repositories.Find(ref)
	if !ok || !r.HasData {
		l.t.Fatalf("repository %s is missing or empty", ref)
	}

	var all []string
	for _, id := range append([]string{r.ID}, r.Volumes...) {
		volume, _ := v.Repositories.Get(id)
		text := strings.Join(volume.Storages, ",")
		if source := v.RefillFrom(volume, volume.Storages[0]); source != "" {
			text += "<" + source
		}
		all = append(all, text)
	}

	if got := strings.Join(all, " + "); got != want {
		l.t.Errorf("repository %s is on %q, want %q", ref, got, want)
	}
}

func (l *testEnv) wantConflict(by string, cmd fsm.Command, text string) {
	l.t.Helper()
	_, err := l.try(by, cmd)
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), text) {
		l.t.Errorf("%T by %s: %v, want a conflict with %q", cmd, by, err, text)
	}
}

func upgradedEnv(t *testing.T) *testEnv {
	l := populatedEnv(t)
	l.upgrade()
	return l
}

func TestAdoptionFindsAllCopiesAndVolumes(t *testing.T) {
	l := upgradedEnv(t)
	l.reportData("s1", 70, "x-v2")
	l.reportData("s1", 100, "x", "x-v1")
	l.reportData("s2", 100, "x-v1")
	l.reportData("s2", 90, "x-v2")
	l.describe("x", "mail")
	l.mustApply("system:adopt", &command.AdoptRepository{ID: "x"})
	l.wantVolumes("mail", "s1 + s1,s2 + s2,s1<s1")

	l.reportData("s2", 120, "x") // it was offline, and has a newer backup
	l.wantVolumes("mail", "s1,s2<s2 + s1,s2 + s2,s1<s1")

	a := dispatch.RepositoryAccess(l.view(), "x", "")
	if string(a.Sealed) != "sealed x" || !a.HasBackups {
		t.Errorf("a node gets %+v, which must neither lack the password nor allow a new key", a)
	}

	l.mustApply("user:op", &command.CreateClient{
		ID:         "c9",
		Name:       "mail",
		Repository: fsm.NewRepository{ID: "unused", Password: []byte("other")},
	})
	c, _ := l.view().Clients.Get("c9")
	if c.Repository != "x" || c.Copies != 2 {
		t.Errorf("the client that was added again: %+v", c)
	}

	checkInvariants(l)
}

func TestRepositoryThatTheStateTakesForEmptyIsAdopted(t *testing.T) {
	l := upgradedEnv(t)
	l.mustApply("plan:assign", &command.PutAssignment{Client: "c2", Storages: []string{"s1"}})
	l.reportData("s2", 100, "r2-v1", "r2")
	l.wantVolumes("db", "s2 + s2")
}

func TestAmbiguousRepositoriesWaitForAUser(t *testing.T) {
	for why, prepare := range map[string]func(l *testEnv){
		"another repository has the name web": func(l *testEnv) { l.describe("x", "web") },
		"several unknown repositories": func(l *testEnv) {
			l.reportData("s2", 1, "y")
			l.describe("x", "mail")
			l.describe("y", "mail")
		},
		"a user has removed it": func(l *testEnv) {
			l.describe("x", "mail")
			l.mustApply("user:root", &command.RemoveRepository{ID: "x"})
		},
	} {
		t.Run(why, func(t *testing.T) {
			l := upgradedEnv(t)
			l.reportData("s1", 100, "x")
			prepare(l)

			l.wantConflict("system:adopt", &command.AdoptRepository{ID: "x"}, why)
			l.wantConflict("user:op", &command.AdoptRepository{ID: "x", Name: "db"}, "--name")
			l.mustApply("user:op", &command.AdoptRepository{ID: "x", Name: "rescued"})
			l.wantVolumes("rescued", "s1")

			if releases := dispatch.Releases(l.view(), "s1"); len(releases) > 0 {
				t.Errorf("the storage may still delete %v", releases)
			}
		})
	}
}

func TestForeignRepositoryIsOnlyDeletedOnRequest(t *testing.T) {
	l := upgradedEnv(t)
	l.reportData("s1", 100, "x", "x-v1")
	l.mustApply("system:adopt", &command.DescribeRepository{ID: "x", Obstacle: fsm.ForeignRepository})
	l.wantConflict("user:root", &command.AdoptRepository{ID: "x", Name: "mine"}, "another cluster")
	if releases := dispatch.Releases(l.view(), "s1"); len(releases) > 0 {
		t.Fatalf("the storage may delete %v", releases)
	}

	l.mustApply("user:root", &command.RemoveRepository{ID: "x"})
	releases := dispatch.Releases(l.view(), "s1")
	if len(releases) != 2 || releases[0].Delete {
		t.Fatalf("releases before the storage has waited: %v", releases)
	}

	for _, r := range releases {
		l.mustApply("node:s1", &command.ReportUsage{Reports: []fsm.UsageReport{
			{Repository: r.Repository, Blobs: 5, Countdown: fsm.ReleaseCountdown{Release: r.Fence, Due: true}},
		}})
		l.mustApply("node:s1", &command.PurgeCopy{Repository: r.Repository, Release: r.Fence})
		l.reportData("s1", 0, r.Repository)
	}

	if left := slices.Collect(l.view().UnknownRepositories()); len(left) > 0 {
		t.Errorf("still listed: %+v", left[0])
	}
}

func TestOnlyUnusedRepositoriesAreRemoved(t *testing.T) {
	l := upgradedEnv(t)
	remove := &command.RemoveRepository{ID: "r1"}
	l.wantConflict("user:root", remove, "--new-repository")
	l.mustApply("user:root", newRepository("c1", "fresh"))
	l.wantConflict("user:root", remove, "still has backups")

	l.reportData("s1", 100, "x")
	l.describe("x", "mail")
	l.mustApply("system:adopt", &command.AdoptRepository{ID: "x"})
	l.mustApply("user:root", &command.ChangeSettings{Approval: new(true)})
	if _, err := l.try("user:root", &command.RemoveRepository{ID: "x"}); err == nil {
		t.Error("one user has removed a repository, although approvals are required")
	}
}

func TestRestoredSnapshotKeepsNewerRepositories(t *testing.T) {
	l := upgradedEnv(t)
	l.reportData("s1", 100, "gone")
	l.describe("gone", "gone")
	older := l.view()

	l.mustApply("user:root",
		&command.RemoveRepository{ID: "gone"},
		&command.PutACL{Noun: "clients", Object: "web", Users: []string{"bu"}},
		newRepository("c1", "fresh"))
	l.assignStorage("c1", "s1")
	l.run("newer", "t1")
	l.mustApply("user:root", &command.ExtendRepository{ID: "fresh", Storages: []string{"s2"}})

	l.join("later", "backup-storage")
	l.reportData("later", 100, "r2")
	l.reportData("later", 100, "x")
	l.describe("x", "mail")
	l.mustApply("system:adopt", &command.AdoptRepository{ID: "x"})

	l.restoreView(older)
	v := l.view()
	l.wantVolumes("web", "s1")
	l.wantVolumes("web-2", "s1 + s2")

	kept, _ := v.Repositories.Get("fresh")
	outsider, _ := v.Users.Named("op")
	if string(kept.Password) != "new" || v.BlockingACL(outsider, v.GuardsOf(kept)...) == nil {
		t.Errorf("the repository has lost its password or its protection: %+v", kept)
	}

	l.wantConflict("system:adopt", &command.AdoptRepository{ID: "gone"}, "removed")

	l.join("again", "backup-storage") // the snapshot lacks this storage, so it joins again
	l.reportData("again", 100, "x", "r2")
	l.mustApply("system:adopt", &command.AdoptRepository{ID: "x"})
	l.wantVolumes("mail", "again")
	l.wantVolumes("db", "again")
	checkInvariants(l)
}

func TestStateThatWentBackBeginsAnEpoch(t *testing.T) {
	change := func(l *testEnv, times int) {
		for i := range times {
			l.mustApply("user:root", &command.UpdateClient{ID: "c1", Address: new(fmt.Sprint(i))})
		}
	}

	for _, changesSince := range []int{0, 3, 9} {
		lost, reverted := upgradedEnv(t), upgradedEnv(t)
		change(lost, 3)
		report := &command.ReportRewind{Seen: lost.view().Witness()}

		change(lost, changesSince)
		lost.mustApply("node:s1", report)
		if lost.view().Epoch() != 0 || !IsReported(lost.view(), "s1", report) {
			t.Errorf("after %d changes, a state that only went on counts as gone back", changesSince)
		}

		reverted.now = reverted.now.Add(time.Hour)
		change(reverted, changesSince)
		if _, err := reverted.try("node:b1", report); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("the report of a backup manager: %v", err)
		}

		reverted.mustApply("node:s1", report, report)
		noticed, _ := reverted.view().LastRewind()
		epoch := reverted.view().Epoch()
		if epoch != 1 || noticed == 0 {
			t.Errorf("after %d changes: epoch %d, noticed at %v", changesSince, epoch, noticed)
		}

		checkInvariants(reverted)
	}
}

func TestFirstBackupOfARepositoryMakesACopyOfTheStateDue(t *testing.T) {
	l := upgradedEnv(t)
	l.copyState()
	dueIn := func() time.Duration {
		s := l.view().StateCopies()
		at, _ := s.CopyDueAt()
		return at.Sub(l.now)
	}

	finish := func(id string) {
		l.run(id, "t1")
		l.mustApply("node:b1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: id, Stats: fsm.Stats{Files: 3}},
		})
	}

	finish("second")
	usual := dueIn()

	l.mustApply("user:root", newRepository("c1", "fresh"))
	l.assignStorage("c1", "s1")
	finish("first")
	soon := dueIn()
	if usual < 5*time.Minute || soon > time.Minute {
		t.Errorf("a copy is due in %v after an ordinary backup, and in %v after a first one", usual, soon)
	}
}

// restoreView replaces the state by an older one, as the restore of a snapshot does.
func (l *testEnv) restoreView(v *fsm.View) {
	l.t.Helper()
	pieces, sum := snapshotPieces(l.t, v, 16<<10)
	l.stage("older", pieces)
	l.mustApply("system:restore", &command.ReplaceState{Upload: "older", Sum: sum})
}
