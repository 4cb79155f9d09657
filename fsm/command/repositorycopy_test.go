package machine

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// copyEnv returns a test environment with a repository on s1 and s2 that has one backup.
func copyEnv(t *testing.T) *testEnv {
	l := populatedEnv(t)
	l.mustApply("user:root", &command.CreateClient{
		ID:         "c4",
		Name:       "far",
		Repository: fsm.NewRepository{ID: "r4", Password: []byte("sealed")},
	})

	l.mustApply("plan:assign", &command.PutAssignment{
		Client:   "c4",
		Managers: []string{"b1"},
		Storages: []string{"s1", "s2"},
	})

	l.backupOf("far")
	return l
}

// backupOf makes a backup into r4.
func (l *testEnv) backupOf(id string) {
	l.t.Helper()
	r, _ := l.view().Repositories.Get("r4")
	l.mustApply("user:op", &command.CreateBackup{ID: id, Client: "c4", Source: &fsm.Source{Paths: []string{"/x"}}})
	l.mustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "b1",
		Storages: r.Storages[:1],
	})

	l.mustApply("node:b1", &command.FinishBackup{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id},
	})
}

// runJob runs a job on a storage to its end.
func (l *testEnv) runJob(j command.CreateJob, out fsm.Outcome) {
	l.t.Helper()
	j.Repository = "r4"
	l.mustApply("plan:copy", &j)
	l.mustApply("plan:place", &command.AssignJob{ID: j.ID, From: fsm.Queued, Node: j.Node})
	l.mustApply("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: 1, Outcome: out})
}

func (l *testEnv) holding(storage string) fsm.RepositoryCopy {
	h, ok := l.view().RepositoryCopies.Get(fsm.RepositoryCopyID("r4", storage))
	if !ok {
		return fsm.RepositoryCopy{}
	}
	return *h
}

func TestHoldingsFollowJobs(t *testing.T) {
	l := copyEnv(t)
	h := l.holding("s1")
	if h.ChangedAt == 0 || h.AsOf != 0 {
		t.Fatalf("after a backup: %+v", h)
	}

	copyJob := command.CreateJob{
		ID:      "copy1",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}

	l.runJob(copyJob, fsm.Outcome{
		Status: fsm.Failed,
		Error:  "no room",
		Copy:   &fsm.CopyReport{Blobs: 1, Bytes: 10, Refused: 1},
	})

	h = l.holding("s2")
	if h.Failures != 1 || h.Error != "no room" || h.AsOf != 0 || h.Blobs != 1 {
		t.Errorf("after a copy that failed: %+v", h)
	}
	if !l.holding("s1").Suspect {
		t.Error("a source that sent wrong content is not suspect")
	}

	copyJob.ID, copyJob.Trim = "copy2", fsm.TrimBounded
	l.runJob(copyJob, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3, Bytes: 30, Extra: 2}})
	h = l.holding("s2")
	j, _ := l.view().Jobs.Get("copy2")
	if h.AsOf != j.AssignedAt || h.TrimmedAt != h.AsOf || h.Extra != 2 || h.Failures != 0 || h.Error != "" {
		t.Errorf("after a copy: %+v", h)
	}
	if h.AsOf <= l.holding("s1").ChangedAt {
		t.Error("a copy that began after the last backup counts as outdated")
	}

	l.backupOf("more")
	if l.holding("s2").AsOf > l.holding("s1").ChangedAt {
		t.Error("a copy that began before the last backup counts as complete")
	}

	l.runJob(
		command.CreateJob{ID: "scrub", Kind: fsm.ScrubJob, Node: "s1"},
		fsm.Outcome{Status: fsm.Warning, Copy: &fsm.CopyReport{Blobs: 2, Lost: 1, Found: 1}},
	)

	h = l.holding("s1")
	if h.Suspect || h.Lost != 1 || h.ScrubbedAt == 0 || h.ChangedAt == 0 {
		t.Errorf("after a scrub: %+v", h)
	}

	repair := command.CreateJob{
		ID:      "mend",
		Kind:    fsm.CopyJob,
		Node:    "s1",
		Storage: "s2",
		Repair:  true,
	}

	l.runJob(repair, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}})
	h = l.holding("s1")
	if h.Lost != 0 || h.AsOf != 0 || h.Failures != 0 {
		t.Errorf("after a repair: %+v", h)
	}

	l.mustApply("user:op", &command.CreateJob{
		ID:         "none",
		Kind:       fsm.CopyJob,
		Repository: "r4",
		Node:       "s2",
		Storage:    "s1",
	}, &command.CancelJob{ID: "none"})

	h = l.holding("s2")
	if h.Failures != 1 || h.AsOf == 0 {
		t.Errorf("after a copy that was cancelled while it waited: %+v", h)
	}

	checkInvariants(l)
}

func TestPromoteCopy(t *testing.T) {
	promote := func(l *testEnv) error {
		r, _ := l.view().Repositories.Get("r4")
		_, err := l.try("plan:copy", &command.PromoteCopy{Repository: "r4", From: r.Index, Storage: "s2"})
		return err
	}

	refused := func(l *testEnv, why string) {
		t.Helper()
		if err := promote(l); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: %v", why, err)
		}
	}

	l := copyEnv(t)
	refused(l, "while the first storage is up")
	l.mustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})
	refused(l, "without a copy")
	l.mustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Offline, To: fsm.Online})

	l.runJob(command.CreateJob{
		ID:      "copy",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}})

	l.backupOf("later")
	l.mustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})
	refused(l, "with a copy that lacks the last backup, of a storage that may come back")
	l.mustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Offline, To: fsm.Online})

	l.runJob(command.CreateJob{
		ID:      "again",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 4}})

	l.mustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})
	_, err := l.try("plan:copy", &command.PromoteCopy{Repository: "r4", From: 1, Storage: "s2"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a repository that has changed since: %v", err)
	}
	if err := promote(l); err != nil {
		t.Fatal(err)
	}

	r, _ := l.view().Repositories.Get("r4")
	a, _ := l.view().Assignments.Get("c4")
	if len(r.Storages) != 2 || r.Storages[0] != "s2" || a.Storages[0] != "s2" {
		t.Errorf("written to %v, assigned %v", r.Storages, a.Storages)
	}

	h := l.holding("s1")
	if h.AsOf != 0 || h.ChangedAt != 0 || l.holding("s2").ChangedAt == 0 {
		t.Error("the old primary counts as a complete copy before it was compared")
	}

	checkInvariants(l)
}
