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
	"bcm/fsm/table"
)

// wantVolumes compares the storages of a repository with a text such as "s1,s2 + s2<s1", in which "<"
// names the source of a refill.
func wantVolumes(env *fsmtest.Env, ref, want string) {
	env.T.Helper()
	v := env.View()
	r, ok := v.Repositories.Find(ref)
	if !ok || !r.HasData {
		env.T.Fatalf("repository %s is missing or empty", ref)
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
		env.T.Errorf("repository %s is on %q, want %q", ref, got, want)
	}
}

func wantConflict(env *fsmtest.Env, by string, cmd fsm.Command, text string) {
	env.T.Helper()
	_, err := env.Try(by, cmd)
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), text) {
		env.T.Errorf("%T by %s: %v, want a conflict with %q", cmd, by, err, text)
	}
}

func upgradedEnv(t *testing.T) *fsmtest.Env {
	env := fsmtest.Populated(t)
	return env
}

func TestAdoptionFindsAllCopiesAndVolumes(t *testing.T) {
	env := upgradedEnv(t)
	env.ReportData("s1", 70, "x-v2")
	env.ReportData("s1", 100, "x", "x-v1")
	env.ReportData("s2", 100, "x-v1")
	env.ReportData("s2", 90, "x-v2")
	env.Describe("x", "mail")
	env.MustApply("system:adopt", &command.AdoptRepository{ID: "x"})
	wantVolumes(env, "mail", "s1 + s1,s2 + s2,s1<s1")

	env.ReportData("s2", 120, "x") // it was offline, and has a newer backup
	wantVolumes(env, "mail", "s1,s2<s2 + s1,s2 + s2,s1<s1")

	a := dispatch.RepositoryAccess(env.View(), "x", "")
	if string(a.Sealed) != "sealed x" || !a.HasBackups {
		t.Errorf("a node gets %+v, which must neither lack the password nor allow a new key", a)
	}

	env.MustApply("user:op", &command.CreateClient{
		ID:         "c9",
		Name:       "mail",
		Repository: fsm.NewRepository{ID: "unused", Password: []byte("other")},
	})
	c, _ := env.View().Clients.Get("c9")
	if c.Repository != "x" || c.Copies != 2 {
		t.Errorf("the client that was added again: got %+v, want Repository x and Copies 2", c)
	}

	fsmtest.CheckInvariants(env)
}

func TestRepositoryThatTheStateTakesForEmptyIsAdopted(t *testing.T) {
	env := upgradedEnv(t)
	env.MustApply("plan:assign", &command.PutAssignment{Client: "c2", Storages: []string{"s1"}})
	env.ReportData("s2", 100, "r2-v1", "r2")
	wantVolumes(env, "db", "s2 + s2")
}

func TestAmbiguousRepositoriesWaitForAUser(t *testing.T) {
	for why, prepare := range map[string]func(env *fsmtest.Env){
		"another repository has the name web": func(env *fsmtest.Env) { env.Describe("x", "web") },
		"several unknown repositories": func(env *fsmtest.Env) {
			env.ReportData("s2", 1, "y")
			env.Describe("x", "mail")
			env.Describe("y", "mail")
		},
		"a user has removed it": func(env *fsmtest.Env) {
			env.Describe("x", "mail")
			env.MustApply("user:root", &command.RemoveRepository{ID: "x"})
		},
	} {
		t.Run(why, func(t *testing.T) {
			env := upgradedEnv(t)
			env.ReportData("s1", 100, "x")
			prepare(env)

			wantConflict(env, "system:adopt", &command.AdoptRepository{ID: "x"}, why)
			wantConflict(env, "user:op", &command.AdoptRepository{ID: "x", Name: "db"}, "--name")
			env.MustApply("user:op", &command.AdoptRepository{ID: "x", Name: "rescued"})
			wantVolumes(env, "rescued", "s1")

			if reclaims := dispatch.Reclaims(env.View(), "s1"); len(reclaims) > 0 {
				t.Errorf("the storage may still delete %v", reclaims)
			}
		})
	}
}

func TestForeignRepositoryIsOnlyDeletedOnRequest(t *testing.T) {
	env := upgradedEnv(t)
	env.ReportData("s1", 100, "x", "x-v1")
	env.MustApply("system:adopt", &command.DescribeRepository{ID: "x", Obstacle: fsm.ForeignRepository})
	wantConflict(env, "user:root", &command.AdoptRepository{ID: "x", Name: "mine"}, "another cluster")
	if reclaims := dispatch.Reclaims(env.View(), "s1"); len(reclaims) > 0 {
		t.Fatalf("the storage may delete %v", reclaims)
	}

	env.MustApply("user:root", &command.RemoveRepository{ID: "x"})
	reclaims := dispatch.Reclaims(env.View(), "s1")
	if len(reclaims) != 2 || reclaims[0].Delete {
		t.Fatalf("releases before the storage has waited: %v", reclaims)
	}

	for _, r := range reclaims {
		env.MustApply("node:s1", &command.ReportUsage{Reports: []fsm.UsageReport{
			{Repository: r.Repository, Blobs: 5, Countdown: fsm.ReclaimCountdown{Reclaim: r.Fence, Due: true}},
		}})
		env.MustApply("node:s1", &command.PurgeCopy{Repository: r.Repository, Reclaim: r.Fence})
		env.ReportData("s1", 0, r.Repository)
	}

	if left := slices.Collect(env.View().UnknownRepositories()); len(left) > 0 {
		t.Errorf("still listed: got %+v, want no left", left[0])
	}
}

func TestOnlyUnusedRepositoriesAreRemoved(t *testing.T) {
	env := upgradedEnv(t)
	remove := &command.RemoveRepository{ID: "r1"}
	wantConflict(env, "user:root", remove, "--new-repository")
	env.MustApply("user:root", fsmtest.NewRepository("c1", "fresh"))
	wantConflict(env, "user:root", remove, "still has backups")

	env.ReportData("s1", 100, "x")
	env.Describe("x", "mail")
	env.MustApply("system:adopt", &command.AdoptRepository{ID: "x"})
	env.MustApply("user:root", &command.ChangeSettings{Approval: new(true)})
	if _, err := env.Try("user:root", &command.RemoveRepository{ID: "x"}); err == nil {
		t.Error("one user has removed a repository, although approvals are required")
	}
}

func TestRestoredSnapshotKeepsNewerRepositories(t *testing.T) {
	env := upgradedEnv(t)
	env.ReportData("s1", 100, "gone")
	env.Describe("gone", "gone")
	older := env.View()

	env.MustApply("user:root",
		&command.RemoveRepository{ID: "gone"},
		&command.PutACL{Noun: "clients", Object: "web", Users: []string{"bu"}},
		fsmtest.NewRepository("c1", "fresh"))
	assignStorage(env, "c1", "s1")
	env.StartTask("newer", "t1")
	env.MustApply("user:root", &command.ExtendRepository{ID: "fresh", Storages: []string{"s2"}})

	env.Join("later", "backup-storage")
	env.ReportData("later", 100, "r2")
	env.ReportData("later", 100, "x")
	env.Describe("x", "mail")
	env.MustApply("system:adopt", &command.AdoptRepository{ID: "x"})

	restoreView(env, older)
	v := env.View()
	wantVolumes(env, "web", "s1")
	wantVolumes(env, "web-2", "s1 + s2")

	kept, _ := v.Repositories.Get("fresh")
	outsider, _ := v.Users.Named("op")
	if string(kept.Password) != "new" || v.BlockingACL(outsider, v.GuardsOf(kept)...) == nil {
		t.Errorf("the repository has lost its password or its protection: %+v", kept)
	}

	wantConflict(env, "system:adopt", &command.AdoptRepository{ID: "gone"}, "removed")

	env.Join("again", "backup-storage") // the snapshot lacks this storage, so it joins again
	env.ReportData("again", 100, "x", "r2")
	env.MustApply("system:adopt", &command.AdoptRepository{ID: "x"})
	wantVolumes(env, "mail", "again")
	wantVolumes(env, "db", "again")
	fsmtest.CheckInvariants(env)
}

func TestStateThatWentBackBeginsAnEpoch(t *testing.T) {
	change := func(env *fsmtest.Env, times int) {
		for i := range times {
			env.MustApply("user:root", &command.UpdateClient{ID: "c1", Address: new(fmt.Sprint(i))})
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
			t.Errorf("the report of a backup manager: got %v, want the code %q", err, fsm.Denied)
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

func TestChangeEndsThePauseAfterAFailedCopyOfTheState(t *testing.T) {
	env := upgradedEnv(t)
	env.CopyState()
	failed := &command.RecordStateCopy{Recipient: env.View().StateCopies().Key.Recipient, Error: "no storage"}
	retryAt := func() table.Time { return env.View().StateCopies().Copying.RetryAt }

	env.MustApply("system:state-copies", failed)
	if retryAt() <= env.Now {
		t.Fatalf("got a retry at %v, want a pause", retryAt())
	}

	env.MustApply("user:root", fsmtest.NewRepository("c1", "fresh"))
	if retryAt() > env.Now {
		t.Errorf("got a retry at %v, want one by %v", retryAt(), env.Now)
	}
}

func TestFirstBackupOfARepositoryMakesACopyOfTheStateDue(t *testing.T) {
	env := upgradedEnv(t)
	env.CopyState()
	s := env.View().StateCopies()
	env.MustApply("system:state-copies", &command.RecordStateCopy{
		Recipient: s.Key.Recipient,
		Copy:      &fsm.StateCopy{Name: "newest", Index: env.View().Index, Storages: s.Copy.Storages},
	})

	dueIn := func() time.Duration {
		s := env.View().StateCopies()
		at, _ := s.CopyDueAt()
		return at.Sub(env.Now)
	}

	finish := func(id string) {
		env.StartTask(id, "t1")
		env.MustApply("node:b1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: id, Stats: fsm.Stats{Files: 3}},
		})
	}

	finish("second")
	usual := dueIn()

	env.MustApply("user:root", fsmtest.NewRepository("c1", "fresh"))
	assignStorage(env, "c1", "s1")
	finish("first")
	soon := dueIn()
	if usual < 5*time.Minute || soon > time.Minute {
		t.Errorf("a copy is due in %v after an ordinary backup, and in %v after a first one", usual, soon)
	}
}

// restoreView replaces the state by an older one, as the restore of a snapshot does.
func restoreView(env *fsmtest.Env, v *fsm.View) {
	env.T.Helper()
	pieces, sum := fsmtest.SnapshotPieces(env.T, v, 16<<10)
	env.Stage("older", pieces)
	env.MustApply("system:restore", &command.ReplaceState{Upload: "older", Sum: sum})
}
