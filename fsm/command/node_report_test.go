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
		Understands: fsm.Version,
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
			env := fsmtest.WithCopy(t)
			began, image := env.Now, env.Now.Add(time.Second)
			env.MustApply("node:s1", storageReport("s1", 0, began, image)) // the first timestamp is not a rollback

			sync := func(id string) {
				runJob(env, command.CreateJob{
					ID:      id,
					Kind:    fsm.CopyJob,
					Node:    "s2",
					Storage: "s1",
				}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 1}})
			}
			if c.copied {
				sync("copy1")
			}

			env.Now = env.Now.Add(time.Minute)
			env.BackupOf("second")
			env.MustApply("node:s1", storageReport("s1", 0, began, env.Now))
			newest := env.Now

			if c.whole {
				sync("copy2")
			}
			found := image
			if c.sameImage {
				found = newest
			}

			next := env.Now.Add(time.Minute)
			for range 2 { // the storage repeats its report
				env.MustApply("node:s1", storageReport("s1", found, next, next))
			}

			h := holding(env, "s1")
			if h.RefillFrom != c.heal {
				t.Errorf("the missing data comes from %q, not %q", h.RefillFrom, c.heal)
			}
			lost := lostBackups(env)
			if len(lost) != len(c.lost) || len(lost) > 0 && lost[0] != c.lost[0] {
				t.Errorf("the lost backups are %q, not %q", lost, c.lost)
			}
			if c.heal == "" {
				return
			}

			trim := &command.CreateJob{ID: "trim", Kind: fsm.CopyJob, Repository: "r4"}
			trim.Trim = fsm.TrimAll
			trim.Storage, trim.Node = "s1", c.heal
			env.Expect("user:op", trim, fsm.Conflict, "(second")

			runJob(env, command.CreateJob{
				ID:      "heal",
				Kind:    fsm.CopyJob,
				Node:    "s1",
				Storage: c.heal,
			}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 9}})

			if h := holding(env, "s1"); h.RefillFrom != "" {
				t.Errorf("after it was copied back: got %+v, want no RefillFrom", h)
			}
		})
	}
}

// A storage whose copies were rolled back gets them again, and must not become the primary
// before.
func TestRolledBackCopyIsRepeated(t *testing.T) {
	env := fsmtest.WithCopy(t)
	began := env.Now
	env.MustApply("node:s2", storageReport("s2", 0, began, began))

	runJob(env, command.CreateJob{
		ID:      "copy1",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 1}})

	env.MustApply("node:s2", storageReport("s2", 0, began, env.Now))
	r, _ := env.View().Repositories.Get("r4")
	if !env.View().HasCompleteCopy(r, "s2") {
		t.Fatal("the storage should have a complete copy")
	}

	// its disk was emptied
	env.MustApply("node:s2", storageReport("s2", 0, env.Now.Add(time.Hour), env.Now.Add(time.Hour)))
	h := holding(env, "s2")
	switch {
	case h.AsOf != 0:
		t.Errorf("the copy that went back: h.AsOf = %v, want 0", h.AsOf)
	case h.RefillFrom != "":
		t.Errorf("the copy that went back: h.RefillFrom = %q, want none", h.RefillFrom)
	case env.View().HasCompleteCopy(r, "s2"):
		t.Error("the copy that went back: HasCompleteCopy(r, s2) = true, want false")
	}
	if lost := lostBackups(env); len(lost) > 0 {
		t.Errorf("lost: got %v, want none", lost)
	}
}

func TestVerificationListsExpectedSnapshots(t *testing.T) {
	env := fsmtest.WithCopy(t)
	env.BackupOf("second")
	env.MustApply("user:bu", &command.CreateJob{ID: "look", Kind: fsm.VerifyJob, Repository: "r4"})
	env.MustApply("plan:place", &command.AssignJob{ID: "look", From: fsm.Queued, Node: "b2"})

	expected := func() []string {
		for _, o := range dispatch.Orders(env.View(), "b2").Items {
			if o.ID == "look" {
				return o.Expected
			}
		}

		t.Fatal("no order")
		return nil
	}

	got := expected()
	switch {
	case len(got) != 2:
		t.Errorf("got %q, want a length of 2", got)
	case got[0] != "snap-far":
		t.Errorf("got[0] = %q, want snap-far", got[0])
	case got[1] != "snap-second":
		t.Errorf("got[1] = %q, want snap-second", got[1])
	}
}

// lostBackups returns the ids of the lost backups, the oldest first.
func lostBackups(env *fsmtest.Env) (ids []string) {
	for _, b := range env.View().Backups.Walk(table.CreatedIndex, false, nil) {
		if env.View().IsBackupLost(b) {
			ids = append(ids, b.ID)
		}
	}

	return ids
}
