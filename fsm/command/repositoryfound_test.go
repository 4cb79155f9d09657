package command_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// wantVolumes compares the storages of a repository with a text such as "s1,s2 + s2<s1", in which "<"
// names the source of a refill.
func wantVolumes(l *fsmtest.Env, ref, want string) {
	l.T.Helper()
	v := l.View()
	r, ok := v.Repositories.Find(ref)
	if !ok || !r.HasData {
		l.T.Fatalf("repository %s is missing or empty", ref)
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
		l.T.Errorf("repository %s is on %q, want %q", ref, got, want)
	}
}

func wantConflict(l *fsmtest.Env, by string, cmd fsm.Command, text string) {
	l.T.Helper()
	_, err := l.Try(by, cmd)
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), text) {
		l.T.Errorf("%T by %s: %v, want a conflict with %q", cmd, by, err, text)
	}
}

func upgradedEnv(t *testing.T) *fsmtest.Env {
	l := fsmtest.Populated(t)
	l.Upgrade()
	return l
}

func TestAdoptionFindsAllCopiesAndVolumes(t *testing.T) {
	l := upgradedEnv(t)
	l.ReportData("s1", 70, "x-v2")
	l.ReportData("s1", 100, "x", "x-v1")
	l.ReportData("s2", 100, "x-v1")
	l.ReportData("s2", 90, "x-v2")
	l.Describe("x", "mail")
	l.MustApply("system:adopt", &command.AdoptRepository{ID: "x"})
	wantVolumes(l, "mail", "s1 + s1,s2 + s2,s1<s1")

	l.ReportData("s2", 120, "x") // it was offline, and has a newer backup
	wantVolumes(l, "mail", "s1,s2<s2 + s1,s2 + s2,s1<s1")

	a := dispatch.RepositoryAccess(l.View(), "x", "")
	if string(a.Sealed) != "sealed x" || !a.HasBackups {
		t.Errorf("a node gets %+v, which must neither lack the password nor allow a new key", a)
	}

	l.MustApply("user:op", &command.CreateClient{
		ID:         "c9",
		Name:       "mail",
		Repository: fsm.NewRepository{ID: "unused", Password: []byte("other")},
	})
	c, _ := l.View().Clients.Get("c9")
	if c.Repository != "x" || c.Copies != 2 {
		t.Errorf("the client that was added again: %+v", c)
	}

	fsmtest.CheckInvariants(l)
}

func TestRepositoryThatTheStateTakesForEmptyIsAdopted(t *testing.T) {
	l := upgradedEnv(t)
	l.MustApply("plan:assign", &command.PutAssignment{Client: "c2", Storages: []string{"s1"}})
	l.ReportData("s2", 100, "r2-v1", "r2")
	wantVolumes(l, "db", "s2 + s2")
}

func TestAmbiguousRepositoriesWaitForAUser(t *testing.T) {
	for why, prepare := range map[string]func(l *fsmtest.Env){
		"another repository has the name web": func(l *fsmtest.Env) { l.Describe("x", "web") },
		"several unknown repositories": func(l *fsmtest.Env) {
			l.ReportData("s2", 1, "y")
			l.Describe("x", "mail")
			l.Describe("y", "mail")
		},
		"a user has removed it": func(l *fsmtest.Env) {
			l.Describe("x", "mail")
			l.MustApply("user:root", &command.RemoveRepository{ID: "x"})
		},
	} {
		t.Run(why, func(t *testing.T) {
			l := upgradedEnv(t)
			l.ReportData("s1", 100, "x")
			prepare(l)

			wantConflict(l, "system:adopt", &command.AdoptRepository{ID: "x"}, why)
			wantConflict(l, "user:op", &command.AdoptRepository{ID: "x", Name: "db"}, "--name")
			l.MustApply("user:op", &command.AdoptRepository{ID: "x", Name: "rescued"})
			wantVolumes(l, "rescued", "s1")

			if releases := dispatch.Releases(l.View(), "s1"); len(releases) > 0 {
				t.Errorf("the storage may still delete %v", releases)
			}
		})
	}
}

func TestForeignRepositoryIsOnlyDeletedOnRequest(t *testing.T) {
	l := upgradedEnv(t)
	l.ReportData("s1", 100, "x", "x-v1")
	l.MustApply("system:adopt", &command.DescribeRepository{ID: "x", Obstacle: fsm.ForeignRepository})
	wantConflict(l, "user:root", &command.AdoptRepository{ID: "x", Name: "mine"}, "another cluster")
	if releases := dispatch.Releases(l.View(), "s1"); len(releases) > 0 {
		t.Fatalf("the storage may delete %v", releases)
	}

	l.MustApply("user:root", &command.RemoveRepository{ID: "x"})
	releases := dispatch.Releases(l.View(), "s1")
	if len(releases) != 2 || releases[0].Delete {
		t.Fatalf("releases before the storage has waited: %v", releases)
	}

	for _, r := range releases {
		l.MustApply("node:s1", &command.ReportUsage{Reports: []fsm.UsageReport{
			{Repository: r.Repository, Blobs: 5, Countdown: fsm.ReleaseCountdown{Release: r.Fence, Due: true}},
		}})
		l.MustApply("node:s1", &command.PurgeCopy{Repository: r.Repository, Release: r.Fence})
		l.ReportData("s1", 0, r.Repository)
	}

	if left := slices.Collect(l.View().UnknownRepositories()); len(left) > 0 {
		t.Errorf("still listed: %+v", left[0])
	}
}

func TestOnlyUnusedRepositoriesAreRemoved(t *testing.T) {
	l := upgradedEnv(t)
	remove := &command.RemoveRepository{ID: "r1"}
	wantConflict(l, "user:root", remove, "--new-repository")
	l.MustApply("user:root", fsmtest.NewRepository("c1", "fresh"))
	wantConflict(l, "user:root", remove, "still has backups")

	l.ReportData("s1", 100, "x")
	l.Describe("x", "mail")
	l.MustApply("system:adopt", &command.AdoptRepository{ID: "x"})
	l.MustApply("user:root", &command.ChangeSettings{Approval: new(true)})
	if _, err := l.Try("user:root", &command.RemoveRepository{ID: "x"}); err == nil {
		t.Error("one user has removed a repository, although approvals are required")
	}
}

func TestRestoredSnapshotKeepsNewerRepositories(t *testing.T) {
	l := upgradedEnv(t)
	l.ReportData("s1", 100, "gone")
	l.Describe("gone", "gone")
	older := l.View()

	l.MustApply("user:root",
		&command.RemoveRepository{ID: "gone"},
		&command.PutACL{Noun: "clients", Object: "web", Users: []string{"bu"}},
		fsmtest.NewRepository("c1", "fresh"))
	assignStorage(l, "c1", "s1")
	l.StartTask("newer", "t1")
	l.MustApply("user:root", &command.ExtendRepository{ID: "fresh", Storages: []string{"s2"}})

	l.Join("later", "backup-storage")
	l.ReportData("later", 100, "r2")
	l.ReportData("later", 100, "x")
	l.Describe("x", "mail")
	l.MustApply("system:adopt", &command.AdoptRepository{ID: "x"})

	restoreView(l, older)
	v := l.View()
	wantVolumes(l, "web", "s1")
	wantVolumes(l, "web-2", "s1 + s2")

	kept, _ := v.Repositories.Get("fresh")
	outsider, _ := v.Users.Named("op")
	if string(kept.Password) != "new" || v.BlockingACL(outsider, v.GuardsOf(kept)...) == nil {
		t.Errorf("the repository has lost its password or its protection: %+v", kept)
	}

	wantConflict(l, "system:adopt", &command.AdoptRepository{ID: "gone"}, "removed")

	l.Join("again", "backup-storage") // the snapshot lacks this storage, so it joins again
	l.ReportData("again", 100, "x", "r2")
	l.MustApply("system:adopt", &command.AdoptRepository{ID: "x"})
	wantVolumes(l, "mail", "again")
	wantVolumes(l, "db", "again")
	fsmtest.CheckInvariants(l)
}

func TestStateThatWentBackBeginsAnEpoch(t *testing.T) {
	change := func(l *fsmtest.Env, times int) {
		for i := range times {
			l.MustApply("user:root", &command.UpdateClient{ID: "c1", Address: new(fmt.Sprint(i))})
		}
	}

	for _, changesSince := range []int{0, 3, 9} {
		lost, reverted := upgradedEnv(t), upgradedEnv(t)
		change(lost, 3)
		report := &command.ReportRewind{Seen: lost.View().Witness()}

		change(lost, changesSince)
		lost.MustApply("node:s1", report)
		if lost.View().Epoch() != 0 || !machine.IsReported(lost.View(), "s1", report) {
			t.Errorf("after %d changes, a state that only went on counts as gone back", changesSince)
		}

		reverted.Now = reverted.Now.Add(time.Hour)
		change(reverted, changesSince)
		if _, err := reverted.Try("node:b1", report); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("the report of a backup manager: %v", err)
		}

		reverted.MustApply("node:s1", report, report)
		noticed, _ := reverted.View().LastRewind()
		epoch := reverted.View().Epoch()
		if epoch != 1 || noticed == 0 {
			t.Errorf("after %d changes: epoch %d, noticed at %v", changesSince, epoch, noticed)
		}

		fsmtest.CheckInvariants(reverted)
	}
}

func TestFirstBackupOfARepositoryMakesACopyOfTheStateDue(t *testing.T) {
	l := upgradedEnv(t)
	l.CopyState()
	dueIn := func() time.Duration {
		s := l.View().StateCopies()
		at, _ := s.CopyDueAt()
		return at.Sub(l.Now)
	}

	finish := func(id string) {
		l.StartTask(id, "t1")
		l.MustApply("node:b1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: id, Stats: fsm.Stats{Files: 3}},
		})
	}

	finish("second")
	usual := dueIn()

	l.MustApply("user:root", fsmtest.NewRepository("c1", "fresh"))
	assignStorage(l, "c1", "s1")
	finish("first")
	soon := dueIn()
	if usual < 5*time.Minute || soon > time.Minute {
		t.Errorf("a copy is due in %v after an ordinary backup, and in %v after a first one", usual, soon)
	}
}

// restoreView replaces the state by an older one, as the restore of a snapshot does.
func restoreView(l *fsmtest.Env, v *fsm.View) {
	l.T.Helper()
	pieces, sum := fsmtest.SnapshotPieces(l.T, v, 16<<10)
	l.Stage("older", pieces)
	l.MustApply("system:restore", &command.ReplaceState{Upload: "older", Sum: sum})
}
