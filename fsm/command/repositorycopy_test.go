package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// runJob runs a job on a storage to its end.
func runJob(l *fsmtest.Env, j command.CreateJob, out fsm.Outcome) {
	l.T.Helper()
	j.Repository = "r4"
	l.MustApply("plan:copy", &j)
	l.MustApply("plan:place", &command.AssignJob{ID: j.ID, From: fsm.Queued, Node: j.Node})
	l.MustApply("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: 1, Outcome: out})
}

func holding(l *fsmtest.Env, storage string) fsm.RepositoryCopy {
	h, ok := l.View().RepositoryCopies.Get(fsm.RepositoryCopyID("r4", storage))
	if !ok {
		return fsm.RepositoryCopy{}
	}
	return *h
}

func TestHoldingsFollowJobs(t *testing.T) {
	l := fsmtest.WithCopy(t)
	h := holding(l, "s1")
	if h.ChangedAt == 0 || h.AsOf != 0 {
		t.Fatalf("after a backup: %+v", h)
	}

	copyJob := command.CreateJob{
		ID:      "copy1",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}

	runJob(l, copyJob, fsm.Outcome{
		Status: fsm.Failed,
		Error:  "no room",
		Copy:   &fsm.CopyReport{Blobs: 1, Bytes: 10, Refused: 1},
	})

	h = holding(l, "s2")
	if h.Failures != 1 || h.Error != "no room" || h.AsOf != 0 || h.Blobs != 1 {
		t.Errorf("after a copy that failed: %+v", h)
	}
	if !holding(l, "s1").Suspect {
		t.Error("a source that sent wrong content is not suspect")
	}

	copyJob.ID, copyJob.Trim = "copy2", fsm.TrimBounded
	runJob(l, copyJob, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3, Bytes: 30, Extra: 2}})
	h = holding(l, "s2")
	j, _ := l.View().Jobs.Get("copy2")
	if h.AsOf != j.AssignedAt || h.TrimmedAt != h.AsOf || h.Extra != 2 || h.Failures != 0 || h.Error != "" {
		t.Errorf("after a copy: %+v", h)
	}
	if h.AsOf <= holding(l, "s1").ChangedAt {
		t.Error("a copy that began after the last backup counts as outdated")
	}

	l.BackupOf("more")
	if holding(l, "s2").AsOf > holding(l, "s1").ChangedAt {
		t.Error("a copy that began before the last backup counts as complete")
	}

	runJob(
		l,
		command.CreateJob{ID: "scrub", Kind: fsm.ScrubJob, Node: "s1"},
		fsm.Outcome{Status: fsm.Warning, Copy: &fsm.CopyReport{Blobs: 2, Lost: 1, Found: 1}},
	)

	h = holding(l, "s1")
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

	runJob(l, repair, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}})
	h = holding(l, "s1")
	if h.Lost != 0 || h.AsOf != 0 || h.Failures != 0 {
		t.Errorf("after a repair: %+v", h)
	}

	l.MustApply("user:op", &command.CreateJob{
		ID:         "none",
		Kind:       fsm.CopyJob,
		Repository: "r4",
		Node:       "s2",
		Storage:    "s1",
	}, &command.CancelJob{ID: "none"})

	h = holding(l, "s2")
	if h.Failures != 1 || h.AsOf == 0 {
		t.Errorf("after a copy that was cancelled while it waited: %+v", h)
	}

	fsmtest.CheckInvariants(l)
}

func TestPromoteCopy(t *testing.T) {
	promote := func(l *fsmtest.Env) error {
		r, _ := l.View().Repositories.Get("r4")
		_, err := l.Try("plan:copy", &command.PromoteCopy{Repository: "r4", From: r.Index, Storage: "s2"})
		return err
	}

	refused := func(l *fsmtest.Env, why string) {
		t.Helper()
		if err := promote(l); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: %v", why, err)
		}
	}

	l := fsmtest.WithCopy(t)
	refused(l, "while the first storage is up")
	l.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})
	refused(l, "without a copy")
	l.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Offline, To: fsm.Online})

	runJob(l, command.CreateJob{
		ID:      "copy",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}})

	l.BackupOf("later")
	l.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})
	refused(l, "with a copy that lacks the last backup, of a storage that may come back")
	l.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Offline, To: fsm.Online})

	runJob(l, command.CreateJob{
		ID:      "again",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 4}})

	l.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})
	_, err := l.Try("plan:copy", &command.PromoteCopy{Repository: "r4", From: 1, Storage: "s2"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a repository that has changed since: %v", err)
	}
	if err := promote(l); err != nil {
		t.Fatal(err)
	}

	r, _ := l.View().Repositories.Get("r4")
	a, _ := l.View().Assignments.Get("c4")
	if len(r.Storages) != 2 || r.Storages[0] != "s2" || a.Storages[0] != "s2" {
		t.Errorf("written to %v, assigned %v", r.Storages, a.Storages)
	}

	h := holding(l, "s1")
	if h.AsOf != 0 || h.ChangedAt != 0 || holding(l, "s2").ChangedAt == 0 {
		t.Error("the old primary counts as a complete copy before it was compared")
	}

	fsmtest.CheckInvariants(l)
}
