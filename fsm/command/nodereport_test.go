package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
	"bcm/fsm/table"
)

// storageReport returns the report of a storage with three timestamps: the one that its
// process found on disk, the one that it wrote when it started, and the newest one.
func storageReport(id string, found, began, mark table.Time) *command.ReportNode {
	return &command.ReportNode{
		ID:          id,
		Addresses:   fsm.Addresses{Storage: id + ":7446"},
		Version:     "test",
		Understands: 2,
		Capacity: fsm.Capacity{
			Total: 1 << 40,
			Free:  1 << 39,
			Found: found,
			Began: began,
			Mark:  mark,
		},
	}
}

func TestRollbackIsDetected(t *testing.T) {
	for name, c := range map[string]struct {
		copied    bool   // to s2, after the first backup
		whole     bool   // and again after the second
		heal      string // storage from which s1 gets the missing data
		lost      []string
		sameImage bool
	}{
		"a copy has all":       {copied: true, whole: true, heal: "s2"},
		"a copy has some":      {copied: true, heal: "s2", lost: []string{"second"}},
		"no copy":              {lost: []string{"second"}},
		"started again only":   {sameImage: true},
		"started again, whole": {copied: true, whole: true, sameImage: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.WithCopy(t)
			l.Upgrade()
			began, image := l.Now, l.Now.Add(time.Second)
			l.MustApply("node:s1", storageReport("s1", 0, began, image)) // the first timestamp is not a rollback

			sync := func(id string) {
				runJob(l, command.CreateJob{
					ID:      id,
					Kind:    fsm.CopyJob,
					Node:    "s2",
					Storage: "s1",
				}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 1}})
			}
			if c.copied {
				sync("copy1")
			}

			l.Now = l.Now.Add(time.Minute)
			l.BackupOf("second")
			l.MustApply("node:s1", storageReport("s1", 0, began, l.Now))
			newest := l.Now

			if c.whole {
				sync("copy2")
			}
			found := image
			if c.sameImage {
				found = newest
			}

			next := l.Now.Add(time.Minute)
			for range 2 { // the storage repeats its report
				l.MustApply("node:s1", storageReport("s1", found, next, next))
			}

			h := holding(l, "s1")
			if h.RefillFrom != c.heal {
				t.Errorf("the missing data comes from %q, not %q", h.RefillFrom, c.heal)
			}
			lost := lostBackups(l)
			if len(lost) != len(c.lost) || len(lost) > 0 && lost[0] != c.lost[0] {
				t.Errorf("the lost backups are %q, not %q", lost, c.lost)
			}
			if c.heal == "" {
				return
			}

			runJob(l, command.CreateJob{
				ID:      "heal",
				Kind:    fsm.CopyJob,
				Node:    "s1",
				Storage: c.heal,
			}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 9}})

			if h := holding(l, "s1"); h.RefillFrom != "" {
				t.Errorf("after it was copied back: %+v", h)
			}
		})
	}
}

// A storage whose copies were rolled back gets them again, and must not become the primary
// before.
func TestRolledBackCopyIsRepeated(t *testing.T) {
	l := fsmtest.WithCopy(t)
	l.Upgrade()
	began := l.Now
	l.MustApply("node:s2", storageReport("s2", 0, began, began))

	runJob(l, command.CreateJob{
		ID:      "copy1",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 1}})

	l.MustApply("node:s2", storageReport("s2", 0, began, l.Now))
	r, _ := l.View().Repositories.Get("r4")
	if !l.View().HasCompleteCopy(r, "s2") {
		t.Fatal("the storage should have a complete copy")
	}

	l.MustApply("node:s2", storageReport("s2", 0, l.Now.Add(time.Hour), l.Now.Add(time.Hour))) // its disk was emptied
	h := holding(l, "s2")
	if h.AsOf != 0 || h.RefillFrom != "" || l.View().HasCompleteCopy(r, "s2") {
		t.Errorf("it counts as whole: %+v", h)
	}
	if lost := lostBackups(l); len(lost) > 0 {
		t.Errorf("lost: %v", lost)
	}
}

func TestVerificationListsExpectedSnapshots(t *testing.T) {
	l := fsmtest.WithCopy(t)
	l.Upgrade()
	l.BackupOf("second")
	l.MustApply("user:bu", &command.CreateJob{ID: "look", Kind: fsm.VerifyJob, Repository: "r4"})
	l.MustApply("plan:place", &command.AssignJob{ID: "look", From: fsm.Queued, Node: "b2"})

	expected := func() []string {
		for _, o := range dispatch.Orders(l.View(), "b2").Items {
			if o.ID == "look" {
				return o.Expected
			}
		}

		t.Fatal("no order")
		return nil
	}

	report := &command.ReportNode{ID: "b2", Version: "test", Understands: 2}
	l.MustApply("node:b2", report)
	got := expected()
	if len(got) != 2 || got[0] != "snap-far" || got[1] != "snap-second" {
		t.Errorf("the expected snapshots are %q", got)
	}

	report.Understands = 1 // an older program refuses what it does not know
	l.MustApply("node:b2", report)
	if got := expected(); got != nil {
		t.Errorf("an older program gets the list %q", got)
	}
}

// lostBackups returns the ids of the lost backups, the oldest first.
func lostBackups(l *fsmtest.Env) (ids []string) {
	for _, b := range l.View().Backups.Walk(table.CreatedIndex, false, nil) {
		if l.View().IsBackupLost(b) {
			ids = append(ids, b.ID)
		}
	}

	return ids
}
