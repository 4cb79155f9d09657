package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// runJob runs a job on a storage to its end.
func runJob(env *fsmtest.Env, j command.CreateJob, out fsm.Outcome) {
	env.T.Helper()
	j.Repository = "r4"
	env.MustApply("plan:copy", &j)
	env.MustApply("plan:place", &command.AssignJob{ID: j.ID, From: fsm.Queued, Node: j.Node})
	env.MustApply("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: 1, Outcome: out})
}

func holding(env *fsmtest.Env, storage string) fsm.RepositoryCopy {
	h, ok := env.View().RepositoryCopies.Get(fsm.RepositoryCopyID("r4", storage))
	if !ok {
		return fsm.RepositoryCopy{}
	}
	return *h
}

func TestHoldingsFollowJobs(t *testing.T) {
	env := fsmtest.WithCopy(t)
	h := holding(env, "s1")
	if h.ChangedAt == 0 || h.AsOf != 0 {
		t.Fatalf("after a backup: %+v", h)
	}

	copyJob := command.CreateJob{
		ID:      "copy1",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}

	runJob(env, copyJob, fsm.Outcome{
		Status: fsm.Failed,
		Error:  "no room",
		Copy:   &fsm.CopyReport{Blobs: 1, Bytes: 10, Refused: 1},
	})

	h = holding(env, "s2")
	switch {
	case h.Failures != 1:
		t.Errorf("after a copy that failed: h.Failures = %v, want 1", h.Failures)
	case h.Error != "no room":
		t.Errorf("after a copy that failed: h.Error = %q, want %q", h.Error, "no room")
	case h.AsOf != 0:
		t.Errorf("after a copy that failed: h.AsOf = %v, want 0", h.AsOf)
	case h.Blobs != 1:
		t.Errorf("after a copy that failed: h.Blobs = %v, want 1", h.Blobs)
	}
	if !holding(env, "s1").Suspect {
		t.Error("a source that sent wrong content is not suspect")
	}

	copyJob.ID, copyJob.Trim = "copy2", fsm.TrimBounded
	runJob(env, copyJob, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3, Bytes: 30, Extra: 2}})
	h = holding(env, "s2")
	j, _ := env.View().Jobs.Get("copy2")
	switch {
	case h.AsOf != j.AssignedAt:
		t.Errorf("after a copy: h.AsOf = %v, want %v", h.AsOf, j.AssignedAt)
	case h.TrimmedAt != h.AsOf:
		t.Errorf("after a copy: h.TrimmedAt = %v, want %v", h.TrimmedAt, h.AsOf)
	case h.Extra != 2:
		t.Errorf("after a copy: h.Extra = %v, want 2", h.Extra)
	case h.Failures != 0:
		t.Errorf("after a copy: h.Failures = %v, want 0", h.Failures)
	case h.Error != "":
		t.Errorf("after a copy: h.Error = %q, want none", h.Error)
	}
	if h.AsOf <= holding(env, "s1").ChangedAt {
		t.Error("a copy that began after the last backup counts as outdated")
	}

	env.BackupOf("more")
	if holding(env, "s2").AsOf > holding(env, "s1").ChangedAt {
		t.Error("a copy that began before the last backup counts as complete")
	}

	runJob(
		env,
		command.CreateJob{ID: "scrub", Kind: fsm.ScrubJob, Node: "s1"},
		fsm.Outcome{Status: fsm.Warning, Copy: &fsm.CopyReport{Blobs: 2, Lost: 1, Found: 1}},
	)

	h = holding(env, "s1")
	switch {
	case h.Suspect:
		t.Error("after a scrub: h.Suspect = true, want false")
	case h.Lost != 1:
		t.Errorf("after a scrub: h.Lost = %v, want 1", h.Lost)
	case h.ScrubbedAt == 0:
		t.Error("after a scrub: h.ScrubbedAt is 0, want a value")
	case h.ChangedAt == 0:
		t.Error("after a scrub: h.ChangedAt is 0, want a value")
	}

	repair := command.CreateJob{
		ID:      "mend",
		Kind:    fsm.CopyJob,
		Node:    "s1",
		Storage: "s2",
		Repair:  true,
	}

	runJob(env, repair, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}})
	h = holding(env, "s1")
	switch {
	case h.Lost != 0:
		t.Errorf("after a repair: h.Lost = %v, want 0", h.Lost)
	case h.AsOf != 0:
		t.Errorf("after a repair: h.AsOf = %v, want 0", h.AsOf)
	case h.Failures != 0:
		t.Errorf("after a repair: h.Failures = %v, want 0", h.Failures)
	}

	env.MustApply("user:op", &command.CreateJob{
		ID:         "none",
		Kind:       fsm.CopyJob,
		Repository: "r4",
		Node:       "s2",
		Storage:    "s1",
	}, &command.CancelJob{ID: "none"})

	h = holding(env, "s2")
	if h.Failures != 1 || h.AsOf == 0 {
		t.Errorf("after a copy that was cancelled while it waited: %+v", h)
	}

	fsmtest.CheckInvariants(env)
}

func TestPromoteCopy(t *testing.T) {
	promote := func(env *fsmtest.Env) error {
		r, _ := env.View().Repositories.Get("r4")
		_, err := env.Try("plan:copy", &command.PromoteCopy{Repository: "r4", From: r.Index, Storage: "s2"})
		return err
	}

	refused := func(env *fsmtest.Env, why string) {
		t.Helper()
		if err := promote(env); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: got %v, want the code %q", why, err, fsm.Conflict)
		}
	}

	env := fsmtest.WithCopy(t)
	refused(env, "while the first storage is up")
	env.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})
	refused(env, "without a copy")
	env.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Offline, To: fsm.Online})

	runJob(env, command.CreateJob{
		ID:      "copy",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}})

	env.BackupOf("later")
	env.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})
	refused(env, "with a copy that lacks the last backup, of a storage that may come back")
	env.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Offline, To: fsm.Online})

	runJob(env, command.CreateJob{
		ID:      "again",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 4}})

	env.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})
	_, err := env.Try("plan:copy", &command.PromoteCopy{Repository: "r4", From: 1, Storage: "s2"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a repository that has changed since: got %v, want the code %q", err, fsm.Conflict)
	}
	if err := promote(env); err != nil {
		t.Fatal(err)
	}

	r, _ := env.View().Repositories.Get("r4")
	a, _ := env.View().Assignments.Get("c4")
	switch {
	case len(r.Storages) != 2:
		t.Errorf("r.Storages = %q, want a length of 2", r.Storages)
	case r.Storages[0] != "s2":
		t.Errorf("r.Storages[0] = %q, want s2", r.Storages[0])
	case a.Storages[0] != "s2":
		t.Errorf("a.Storages[0] = %q, want s2", a.Storages[0])
	}

	h := holding(env, "s1")
	if h.AsOf != 0 || h.ChangedAt != 0 {
		t.Errorf("the old primary is %+v, want no AsOf and no ChangedAt before it was compared", h)
	}
	if holding(env, "s2").ChangedAt == 0 {
		t.Error("the new primary has no ChangedAt, want one")
	}

	fsmtest.CheckInvariants(env)
}
