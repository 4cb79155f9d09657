package command_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// rebuild begins a new epoch, as the recovery from a copy of the state does.
func rebuild(env *fsmtest.Env) {
	epoch := fmt.Append(nil, env.View().Epoch()+1)
	env.MustApply("system:restore", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: epoch})
}

// forgotten returns a snapshot that the task "web files" has made just now.
func forgotten(env *fsmtest.Env) fsm.UnknownSnapshot {
	return fsm.UnknownSnapshot{
		ID:         "later",
		Run:        "lost-run",
		Fence:      fsm.Fence{Epoch: env.View().Epoch(), Index: 9999},
		Client:     "web",
		Task:       "web files",
		Paths:      []string{"/srv"},
		StartedAt:  env.Now,
		FinishedAt: env.Now,
		Stats:      fsm.Stats{Files: 3},
	}
}

func outcomeOfSearch(damaged []string, found ...fsm.UnknownSnapshot) fsm.Outcome {
	out := fsm.Outcome{Status: fsm.Succeeded, Unknown: found, DamagedSnapshots: damaged}
	if len(damaged) > 0 {
		out.Status, out.Cause = fsm.Failed, fsm.CauseDamage
		out.Error = "damaged"
	}

	return out
}

// verifyAndFind lets a verification of a repository find some snapshots, and damage in others.
func verifyAndFind(env *fsmtest.Env, repository string, damaged []string, found ...fsm.UnknownSnapshot) {
	id, out := fmt.Sprint("search-", env.View().Index), outcomeOfSearch(damaged, found...)
	env.MustApply("plan:prove", &command.CreateJob{ID: id, Kind: fsm.VerifyJob, Repository: repository})
	env.MustApply("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "b1"})
	env.MustApply("node:b1", &command.FinishJob{ID: id, Attempt: 1, Outcome: out})
}

func describeAdoption(v *fsm.View, snapshot string) string {
	b, ok := v.Backups.Get(fsm.AdoptedID(snapshot))
	if !ok {
		return "unknown"
	}

	return strings.Join(strings.Fields(fmt.Sprint(b.Client, " ", b.Task, " ", b.Status, " ", v.Integrity(b))), " ")
}

func TestVerificationAdoptsForgottenSnapshots(t *testing.T) {
	type snapshot = fsm.UnknownSnapshot
	const ordinary, withoutTask, unknown = "c1 t1 succeeded intact", "c1 succeeded intact", "unknown"

	for name, c := range map[string]struct {
		change func(*snapshot)
		want   string
	}{
		"as it was made":        {func(*snapshot) {}, ordinary},
		"of a renamed client":   {func(s *snapshot) { s.Client = "www" }, ordinary},
		"of changed paths":      {func(s *snapshot) { s.Paths = []string{"/opt"} }, ordinary},
		"of a task added again": {func(s *snapshot) { s.StartedAt = 1 }, ordinary},
		"of an older namesake":  {func(s *snapshot) { s.StartedAt, s.Paths = 1, nil }, withoutTask},
		"of a lost task":        {func(s *snapshot) { s.Task = "mail" }, withoutTask},
		"of another's task":     {func(s *snapshot) { s.Task = "db dump" }, withoutTask},
		"an import":             {func(s *snapshot) { s.TakenAt = 1 }, withoutTask},
		"of another client":     {func(s *snapshot) { s.Task, s.Client = "db dump", "db" }, unknown},
		"from a fast clock":     {func(s *snapshot) { s.FinishedAt = s.FinishedAt.Add(fsm.Day) }, ordinary},
		"with unread files":     {func(s *snapshot) { s.Stats.Warnings = 2 }, "c1 t1 warning intact"},
		"suddenly empty":        {func(s *snapshot) { s.Stats.Files = 0 }, "c1 t1 warning intact"},
		"since the recovery":    {func(s *snapshot) { s.Fence.Epoch++ }, unknown},
		"of a running backup":   {func(s *snapshot) { s.Run = "live" }, unknown},
		"of a waiting backup":   {func(s *snapshot) { s.Run = "wait" }, ordinary},
		"of a listed backup":    {func(s *snapshot) { s.ID = "snap" }, unknown},
	} {
		t.Run(name, func(t *testing.T) {
			env := fsmtest.Populated(t)
			s := forgotten(env)
			c.change(&s)
			rebuild(env)

			verifyAndFind(env, "r1", nil, s, s)
			if got := describeAdoption(env.View(), s.ID); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}

			fsmtest.CheckInvariants(env)
		})
	}
}

func TestDamagedSnapshotIsAdoptedAndNamed(t *testing.T) {
	env := fsmtest.Populated(t)
	s := forgotten(env)
	rebuild(env)

	verifyAndFind(env, "r1", []string{s.ID}, s)

	r, _ := env.View().Repositories.Get("r1")
	if got := env.View().Doubt(r).String(); !strings.Contains(got, fsm.AdoptedID(s.ID)) {
		t.Errorf("got the verdict %q, want it to name the adopted backup", got)
	}
}

func TestDeletedBackupIsNotAdoptedAgain(t *testing.T) {
	env := fsmtest.Populated(t)
	s := forgotten(env)
	rebuild(env)

	verifyAndFind(env, "r1", nil, s)
	env.MustApply("user:root", &command.DeleteBackup{ID: fsm.AdoptedID(s.ID), Job: "forget"})
	verifyAndFind(env, "r1", nil, s)

	if got := describeAdoption(env.View(), s.ID); got != "c1 t1 deleted" {
		t.Errorf("got %q, want it to stay deleted", got)
	}
}

// A schedule uses the id of a lost run again, and the node answers with the result that it still has.
func TestAdoptedSnapshotGetsNoSecondBackup(t *testing.T) {
	env := fsmtest.Populated(t)
	s := forgotten(env)
	rebuild(env)
	verifyAndFind(env, "r1", nil, s)

	env.StartTask(s.Run, "t1")
	result := fsm.Outcome{Status: fsm.Succeeded, Snapshot: s.ID, Stats: s.Stats}
	env.MustApply("node:b1", &command.FinishBackup{ID: s.Run, Attempt: 1, Outcome: result})

	b := env.Backup(s.Run)
	if b.Status != fsm.Interrupted || b.Snapshot != "" {
		t.Errorf("got the status %s and the snapshot %q, want the backup to run again", b.Status, b.Snapshot)
	}
	if got := describeAdoption(env.View(), s.ID); got != "c1 t1 succeeded intact" {
		t.Errorf("got %q, want the adopted backup unchanged", got)
	}

	fsmtest.CheckInvariants(env)
}

func TestNewTaskLetsNothingExpireWithoutApproval(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:root", &command.ChangeSettings{Approval: new(true)})
	s := forgotten(env)
	s.StartedAt = 1
	rebuild(env)

	verifyAndFind(env, "r1", nil, s)
	if b := env.Backup(fsm.AdoptedID(s.ID)); !b.Pinned {
		t.Errorf("got %+v, want it pinned", b)
	}
}

func TestAdoptedBackupExpiresButDisplacesNone(t *testing.T) {
	env := fsmtest.Populated(t)
	s := forgotten(env)
	rebuild(env)
	verifyAndFind(env, "r1", nil, s)

	keptAfter := func(d time.Duration) (kept []string) {
		good := env.View().GoodBackups("t1")
		for _, d := range fsm.ApplyRetention(fsm.Retention{Last: 1}, good, time.UTC, env.Now.Add(d)) {
			if d.Keep {
				kept = append(kept, d.Backup.Snapshot)
			}
		}

		return kept
	}

	fsmtest.CheckDifference(t, keptAfter(8*fsm.Day), []string{"later", "snap"})

	env.FinishLacking("new", "t1")
	fsmtest.CheckDifference(t, keptAfter(6*fsm.Day), []string{"snap-new", "later"})
	fsmtest.CheckDifference(t, keptAfter(8*fsm.Day), []string{"snap-new"})
}
