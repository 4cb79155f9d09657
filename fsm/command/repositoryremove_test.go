package machine

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

func init() {
	addGoldenStep("old copies", func(l *testEnv) {
		l.storeMover()
		l.move("from", "to")
		l.mustApply("user:root", &command.ReleaseCopies{Storage: "from", Repositories: []string{"r-mover"}})

		if !l.deletes("from") {
			l.t.Fatal("the old copy stays, want it deleted")
		}

		l.reportUsage("from", fsm.UsageReport{})
	})
}

// storeMover adds the storages "from", "to" and "spare", and a client with a backup on the first.
func (l *testEnv) storeMover() {
	for _, id := range []string{"from", "to", "spare"} {
		l.join(id, fsm.RoleStorage)
	}

	l.join("reader", fsm.RoleBackupManager)

	repository := fsm.NewRepository{ID: "r-mover", Password: []byte("sealed")}
	l.mustApply("user:root", &command.CreateClient{ID: "mover", Name: "mover", Repository: repository})
	l.assignMover("from")
	l.backUpMover("from")
}

func (l *testEnv) backUpMover(storage string) {
	id := fmt.Sprint("moved-", l.view().Index)
	l.mustApply("user:root", &command.CreateBackup{
		ID:     id,
		Client: "mover",
		Source: &fsm.Source{Paths: []string{"/x"}},
	})

	l.mustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "reader",
		Storages: []string{storage},
	})

	l.mustApply("node:reader", &command.FinishBackup{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: id},
	})

	l.reportUsage(storage, fsm.UsageReport{Blobs: 3, Bytes: 30})
}

func (l *testEnv) assignMover(storages ...string) {
	cmd := &command.PutAssignment{Client: "mover", Storages: storages}
	if a, ok := l.view().Assignments.Get("mover"); ok {
		cmd.From = a.Index
	}
	l.mustApply("plan:assign", cmd)
}

func (l *testEnv) reportUsage(storage string, r fsm.UsageReport) {
	r.Repository = "r-mover"
	l.mustApply("node:"+storage, &command.ReportUsage{Reports: []fsm.UsageReport{r}})
}

func (l *testEnv) addCopy(from, to string, report fsm.CopyReport) {
	l.assignMover(from, to)

	id := fmt.Sprint("move-", l.view().Index)
	l.mustApply("plan:copy", &command.CreateJob{
		ID:         id,
		Kind:       fsm.CopyJob,
		Repository: "r-mover",
		Node:       to,
		Storage:    from,
	})

	l.mustApply("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: to})
	l.mustApply("node:"+to, &command.FinishJob{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &report},
	})

	l.reportUsage(to, fsm.UsageReport{Blobs: 3, Bytes: 30})
}

func (l *testEnv) move(from, to string) {
	l.addCopy(from, to, fsm.CopyReport{})

	r, _ := l.view().Repositories.Get("r-mover")
	l.mustApply("plan:assign", &command.PromoteCopy{Repository: r.ID, From: r.Index, Storage: to})
	l.assignMover(to)
}

// deletes ends the countdown on a storage, and reports whether the cluster lets it delete its copy.
func (l *testEnv) deletes(storage string) bool {
	l.t.Helper()

	release := l.view().UsageOf("r-mover", storage).Release
	l.reportUsage(storage, fsm.UsageReport{Blobs: 3, Countdown: fsm.ReleaseCountdown{Release: release, Due: true}})

	ordered := slices.ContainsFunc(dispatch.Releases(l.view(), storage), func(r fsm.Release) bool { return r.Delete })
	_, err := l.try("node:"+storage, &command.PurgeCopy{Repository: "r-mover", Release: release})
	if ordered != (err == nil) {
		l.t.Errorf("deletion ordered: %v, but its confirmation returns %v", ordered, err)
	}

	return ordered
}

func moverEnv(t *testing.T) *testEnv {
	l := populatedEnv(t)
	l.upgrade()
	l.storeMover()

	return l
}

func TestOldCopyIsDeletedOnlyWhenSafe(t *testing.T) {
	type outcome string
	const deleted, onRequest, stays outcome = "is deleted", "is deleted on request", "stays"
	intact := fsm.UsageReport{Blobs: 3}

	for name, c := range map[string]struct {
		after   func(l *testEnv) // the move from "from" to "to"
		storage string
		want    outcome
	}{
		"moved":            {func(*testEnv) {}, "from", deleted},
		"the current copy": {func(*testEnv) {}, "to", stays},
		"moving back":      {func(l *testEnv) { l.assignMover("to", "from") }, "from", stays},
		"moved back":       {func(l *testEnv) { l.move("to", "from") }, "to", deleted},
		"moved on":         {func(l *testEnv) { l.move("to", "spare") }, "from", deleted},
		"no recorded move": {func(*testEnv) {}, "spare", onRequest},
		"new copy offline": {func(l *testEnv) { l.mustApply("node:to", &command.LeaveNode{ID: "to"}) }, "from", stays},
		"new copy empty":   {func(l *testEnv) { l.reportUsage("to", fsm.UsageReport{}) }, "from", stays},
		"new copy damaged": {
			func(l *testEnv) { l.reportUsage("to", fsm.UsageReport{Blobs: 2, Lost: 1}) }, "from", stays,
		},
		"a copy is missing": {func(l *testEnv) {
			l.mustApply("user:root", &command.UpdateClient{ID: "mover", Copies: ptr(2)})
		}, "from", stays},
		"a copy is behind": {func(l *testEnv) {
			l.addCopy("to", "spare", fsm.CopyReport{})
			l.backUpMover("to")
		}, "from", stays},
		"fewer copies": {func(l *testEnv) {
			l.addCopy("to", "spare", fsm.CopyReport{})
			l.assignMover("to")
		}, "spare", deleted},
		"it has more than the primary": {func(l *testEnv) {
			l.addCopy("to", "spare", fsm.CopyReport{Extra: 2})
			l.assignMover("to")
		}, "spare", onRequest},
		"unrecorded, and assigned for a moment": {func(l *testEnv) {
			l.reportUsage("spare", intact)
			l.assignMover("to", "spare")
			l.assignMover("to")
		}, "spare", onRequest},
		"a damaged copy moves on": {func(l *testEnv) {
			l.reportUsage("to", fsm.UsageReport{Blobs: 2, Lost: 1})
			l.move("to", "spare")
		}, "from", onRequest},
		"new storage lost": {func(l *testEnv) {
			l.mustApply("user:root", &command.RemoveNode{ID: "to", Force: true})
			l.assignMover("spare")
			l.backUpMover("spare")
		}, "from", stays},
		"new disk emptied": {func(l *testEnv) {
			later := l.now.Add(time.Hour)
			l.mustApply("node:to", storageReport("to", 0, l.now, l.now), storageReport("to", 0, later, later))
		}, "from", stays},
		"state restored": {func(l *testEnv) { l.restoreSnapshot() }, "from", stays},
		"state restored, and the new copy is still there": {func(l *testEnv) {
			l.restoreSnapshot()
			l.reportUsage("to", intact)
		}, "from", onRequest},
	} {
		t.Run(name, func(t *testing.T) {
			l := moverEnv(t)
			l.move("from", "to")
			c.after(l)

			got := deleted
			if !l.deletes(c.storage) {
				got = stays
				_, _ = l.try("user:op", &command.ReleaseCopies{
					Storage:      c.storage,
					Repositories: []string{"r-mover"},
				})

				if l.deletes(c.storage) {
					got = onRequest
				}
			}

			if got != c.want {
				t.Errorf("the copy on %q %s, want: %s", c.storage, got, c.want)
			}

			checkInvariants(l)
		})
	}
}

func TestMovesDoNotBypassApprovals(t *testing.T) {
	l := moverEnv(t)
	l.mustApply("user:root", &command.ChangeSettings{Approval: ptr(true)})
	l.move("from", "to")

	release := &command.ReleaseCopies{Storage: "from", Repositories: []string{"r-mover"}}
	if _, err := l.try("user:op", release); fsm.CodeOf(err) != fsm.ApprovalRequired {
		t.Errorf("got %v, want a demand for approval", err)
	}
	if err := l.requestApproval("reclaim", "user:op", release); err != nil {
		t.Fatal(err)
	}
	if l.deletes("from") {
		t.Error("the old copy is deleted before the approval")
	}

	l.mustApply("user:adm", &GrantApproval{ID: "reclaim"})
	if !l.deletes("from") {
		t.Error("the old copy stays after the approval")
	}
}

func TestUsageOfStrangersIsNotRecorded(t *testing.T) {
	l := moverEnv(t)

	l.mustApply("node:spare", &command.ReportUsage{Reports: []fsm.UsageReport{
		{Repository: "no/name", Blobs: 1},
		{Repository: "deleted", Deleted: 1},
	}})

	_, err := l.try("node:reader", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "r-mover", Blobs: 1}}})

	rows := l.view().Usages.Len()
	if rows != 1 || fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("got %d rows and %v, want 1 row and a refusal", rows, err)
	}
}

func TestPurgedCopyIsNotCompleteAfterARestore(t *testing.T) {
	l := moverEnv(t)
	l.addCopy("from", "to", fsm.CopyReport{})
	later := fsm.Fence{Index: l.view().Index + 1}
	l.restoreSnapshot()

	l.reportUsage("to", fsm.UsageReport{Purged: later})

	if r, _ := l.view().Repositories.Get("r-mover"); l.view().HasCompleteCopy(r, "to") {
		t.Error("an empty copy counts as complete")
	}
}
