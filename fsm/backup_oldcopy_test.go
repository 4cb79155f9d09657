package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"bcm/fsm/usage"
)

func init() {
	addGoldenStep("old copies", func(l *lab) {
		l.storeMover()
		l.move("from", "to")
		l.do("user:root", &ReleaseCopies{Storage: "from", Repositories: []string{"r-mover"}})
		if !l.deletes("from") {
			l.t.Fatal("the old copy stays, want it deleted")
		}
		l.reportUsage("from", usage.Report{})
	})
}

// storeMover adds the storages "from", "to" and "spare", and a client with a backup on the first.
func (l *lab) storeMover() {
	for _, id := range []string{"from", "to", "spare"} {
		l.join(id, RoleStorage)
	}
	l.join("reader", RoleBackupManager)

	repository := NewRepository{ID: "r-mover", Password: []byte("sealed")}
	l.do("user:root", &CreateClient{ID: "mover", Name: "mover", Repository: repository})
	l.assignMover("from")
	l.backUpMover("from")
}

func (l *lab) backUpMover(storage string) {
	id := fmt.Sprint("moved-", l.view().Index)
	l.do("user:root", &CreateBackup{ID: id, Client: "mover", Source: &Source{Paths: []string{"/x"}}})
	l.do("plan:place", &AssignBackup{ID: id, From: Queued, Node: "reader", Storages: []string{storage}})
	l.do("node:reader", &FinishBackup{ID: id, Attempt: 1, Outcome: Outcome{Status: Succeeded, Snapshot: id}})
	l.reportUsage(storage, usage.Report{Blobs: 3, Bytes: 30})
}

func (l *lab) assignMover(storages ...string) {
	cmd := &PutAssignment{Client: "mover", Storages: storages}
	if a, ok := l.view().Assignments.Get("mover"); ok {
		cmd.From = a.Index
	}
	l.do("plan:assign", cmd)
}

func (l *lab) reportUsage(storage string, r usage.Report) {
	r.Repository = "r-mover"
	l.do("node:"+storage, &ReportUsage{Reports: []usage.Report{r}})
}

func (l *lab) addCopy(from, to string, report CopyReport) {
	l.assignMover(from, to)

	id := fmt.Sprint("move-", l.view().Index)
	l.do("plan:copy", &CreateJob{ID: id, Kind: CopyJob, Repository: "r-mover", Node: to, Storage: from})
	l.do("plan:place", &AssignJob{ID: id, From: Queued, Node: to})
	l.do("node:"+to, &FinishJob{ID: id, Attempt: 1, Outcome: Outcome{Status: Succeeded, Copy: &report}})
	l.reportUsage(to, usage.Report{Blobs: 3, Bytes: 30})
}

func (l *lab) move(from, to string) {
	l.addCopy(from, to, CopyReport{})

	r, _ := l.view().Repositories.Get("r-mover")
	l.do("plan:assign", &PromoteCopy{Repository: r.ID, From: r.Index, Storage: to})
	l.assignMover(to)
}

// deletes ends the countdown on a storage, and reports whether the cluster lets it delete its copy.
func (l *lab) deletes(storage string) bool {
	l.t.Helper()

	release := l.view().UsageOf("r-mover", storage).Release
	l.reportUsage(storage, usage.Report{Blobs: 3, Countdown: usage.Countdown{Release: release, Due: true}})

	ordered := slices.ContainsFunc(l.view().releases(storage), func(r usage.Release) bool { return r.Delete })
	_, err := l.try("node:"+storage, &PurgeCopy{Repository: "r-mover", Release: release})
	if ordered != (err == nil) {
		l.t.Errorf("deletion ordered: %v, but its confirmation returns %v", ordered, err)
	}

	return ordered
}

func moverLab(t *testing.T) *lab {
	l := furnished(t)
	l.upgrade()
	l.storeMover()

	return l
}

func TestOldCopyIsDeletedOnlyWhenSafe(t *testing.T) {
	type outcome string
	const deleted, onRequest, stays outcome = "is deleted", "is deleted on request", "stays"
	intact := usage.Report{Blobs: 3}

	for name, c := range map[string]struct {
		after   func(l *lab) // the move from "from" to "to"
		storage string
		want    outcome
	}{
		"moved":            {func(*lab) {}, "from", deleted},
		"the current copy": {func(*lab) {}, "to", stays},
		"moving back":      {func(l *lab) { l.assignMover("to", "from") }, "from", stays},
		"moved back":       {func(l *lab) { l.move("to", "from") }, "to", deleted},
		"moved on":         {func(l *lab) { l.move("to", "spare") }, "from", deleted},
		"no recorded move": {func(*lab) {}, "spare", onRequest},
		"new copy offline": {func(l *lab) { l.do("node:to", &LeaveNode{ID: "to"}) }, "from", stays},
		"new copy empty":   {func(l *lab) { l.reportUsage("to", usage.Report{}) }, "from", stays},
		"new copy damaged": {func(l *lab) { l.reportUsage("to", usage.Report{Blobs: 2, Lost: 1}) }, "from", stays},
		"a copy is missing": {func(l *lab) {
			l.do("user:root", &UpdateClient{ID: "mover", Copies: ptr(2)})
		}, "from", stays},
		"a copy is behind": {func(l *lab) {
			l.addCopy("to", "spare", CopyReport{})
			l.backUpMover("to")
		}, "from", stays},
		"fewer copies": {func(l *lab) {
			l.addCopy("to", "spare", CopyReport{})
			l.assignMover("to")
		}, "spare", deleted},
		"it has more than the primary": {func(l *lab) {
			l.addCopy("to", "spare", CopyReport{Extra: 2})
			l.assignMover("to")
		}, "spare", onRequest},
		"unrecorded, and assigned for a moment": {func(l *lab) {
			l.reportUsage("spare", intact)
			l.assignMover("to", "spare")
			l.assignMover("to")
		}, "spare", onRequest},
		"a damaged copy moves on": {func(l *lab) {
			l.reportUsage("to", usage.Report{Blobs: 2, Lost: 1})
			l.move("to", "spare")
		}, "from", onRequest},
		"new storage lost": {func(l *lab) {
			l.do("user:root", &RemoveNode{ID: "to", Force: true})
			l.assignMover("spare")
			l.backUpMover("spare")
		}, "from", onRequest},
		"new disk emptied": {func(l *lab) {
			later := l.now.Add(time.Hour)
			l.do("node:to", storageReport("to", 0, l.now, l.now), storageReport("to", 0, later, later))
		}, "from", onRequest},
		"state restored": {func(l *lab) { l.restoreSnapshot() }, "from", stays},
		"state restored, and the new copy is still there": {func(l *lab) {
			l.restoreSnapshot()
			l.reportUsage("to", intact)
		}, "from", onRequest},
	} {
		t.Run(name, func(t *testing.T) {
			l := moverLab(t)
			l.move("from", "to")
			c.after(l)

			got := deleted
			if !l.deletes(c.storage) {
				got = stays
				_, _ = l.try("user:op", &ReleaseCopies{Storage: c.storage, Repositories: []string{"r-mover"}})
				if l.deletes(c.storage) {
					got = onRequest
				}
			}

			if got != c.want {
				t.Errorf("the copy on %q %s, want: %s", c.storage, got, c.want)
			}
			sound(l)
		})
	}
}

func TestMovesDoNotBypassApprovals(t *testing.T) {
	l := moverLab(t)
	l.do("user:root", &ChangeSettings{Approval: ptr(true)})
	l.move("from", "to")

	release := &ReleaseCopies{Storage: "from", Repositories: []string{"r-mover"}}
	if _, err := l.try("user:op", release); CodeOf(err) != ApprovalRequired {
		t.Errorf("got %v, want a demand for approval", err)
	}
	if err := l.requestApproval("reclaim", "user:op", release); err != nil {
		t.Fatal(err)
	}
	if l.deletes("from") {
		t.Error("the old copy is deleted before the approval")
	}

	l.do("user:adm", &GrantApproval{ID: "reclaim"})
	if !l.deletes("from") {
		t.Error("the old copy stays after the approval")
	}
}

func TestUsageOfStrangersIsNotRecorded(t *testing.T) {
	l := moverLab(t)

	l.do("node:spare", &ReportUsage{Reports: []usage.Report{{Repository: "unknown", Blobs: 1}}})
	_, err := l.try("node:reader", &ReportUsage{Reports: []usage.Report{{Repository: "r-mover", Blobs: 1}}})

	if rows := l.view().Usages.Len(); rows != 1 || CodeOf(err) != Denied {
		t.Errorf("got %d rows and %v, want 1 row and a refusal", rows, err)
	}
}

func TestPurgedCopyIsNotCompleteAfterARestore(t *testing.T) {
	l := moverLab(t)
	l.addCopy("from", "to", CopyReport{})
	later := Fence{Index: l.view().Index + 1}
	l.restoreSnapshot()

	l.reportUsage("to", usage.Report{Purged: later})

	if r, _ := l.view().Repositories.Get("r-mover"); l.view().Complete(r, "to") {
		t.Error("an empty copy counts as complete")
	}
}
