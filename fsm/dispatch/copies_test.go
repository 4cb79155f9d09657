package dispatch_test

import (
	"fmt"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func TestCopiesInOrders(t *testing.T) {
	env := fsmtest.Populated(t)
	env.StoreMover()

	var copied, newer string
	for b := range env.View().BackupsIn("r-mover") {
		copied = b.ID
	}

	env.AddCopy("from", "to", fsm.CopyReport{Blobs: 3})
	env.BackUpMover("from")
	for b := range env.View().BackupsIn("r-mover") {
		if b.ID != copied {
			newer = b.ID
		}
	}

	env.MustApply("plan:members", &command.MarkNode{ID: "from", From: fsm.Online, To: fsm.Offline})

	const either, onlyPrimary = "to:false from:false ", "from:false to:true "
	for name, c := range map[string]struct {
		kind fsm.JobKind
		set  func(*fsm.Job)
		want string // the storages, and whether each is behind
	}{
		"restore":        {fsm.RestoreJob, func(j *fsm.Job) { j.Backup = copied }, either},
		"drill":          {fsm.DrillJob, func(j *fsm.Job) { j.Backup = copied }, either},
		"newer backup":   {fsm.RestoreJob, func(j *fsm.Job) { j.Backup = newer }, onlyPrimary},
		"newer snapshot": {fsm.RestoreJob, func(j *fsm.Job) { j.Snapshot = newer }, onlyPrimary},
		"other snapshot": {fsm.RestoreJob, func(j *fsm.Job) { j.Snapshot = "unknown" }, either},
		"named storage":  {fsm.RestoreJob, func(j *fsm.Job) { j.Storage = "to" }, ""},
		"past":           {fsm.RestoreJob, func(j *fsm.Job) { j.AsOf = 1 }, ""},
		"verification":   {fsm.VerifyJob, func(*fsm.Job) {}, ""},
		"prune":          {fsm.PruneJob, func(*fsm.Job) {}, onlyPrimary},
	} {
		j := &fsm.Job{Kind: c.kind, Repository: "r-mover"}
		c.set(j)

		got := ""
		for _, at := range dispatch.JobOrder(env.View(), j).Repository.Copies {
			got += fmt.Sprintf("%s:%v ", at.Storage.ID, at.Behind)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestGrantsOfReadersOnAnotherCopy(t *testing.T) {
	for kind, want := range map[fsm.JobKind]string{fsm.RestoreJob: "r-nas[read]", fsm.VerifyJob: ""} {
		env := fsmtest.AddNAS(fsmtest.Populated(t), fsm.TaskOptions{})
		env.StartBackup()
		env.FinishBackup()

		a, _ := env.View().Assignments.Get("c-nas")
		both := []string{"ds", "s2"}
		env.MustApply("plan:assign", &command.PutAssignment{Client: a.ID, From: a.Index, Storages: both})

		job := &command.CreateJob{ID: "job", Kind: kind, Backup: env.Run}
		job.Readers, job.Node = 2, "d1"
		if kind == fsm.RestoreJob {
			job.Restore = fsm.Restore{Path: "/", Target: "/mnt/nas/restored"}
		}

		env.Run = job.ID
		env.MustApply("user:root", job)
		env.MustApply("plan:place", &command.AssignJob{ID: job.ID, From: fsm.Queued, Node: "d1"})
		env.MustApply("node:d1", env.Add(1))
		env.Assign(1, "d2")

		got := ""
		for _, g := range env.Order("s2", fsm.StoreOrder).Grants {
			if g.Peer == "d2" {
				got += fmt.Sprint(g.Namespace, g.May)
			}
		}
		if got != want {
			t.Errorf("%s: got the grants %q, want %q", kind, got, want)
		}
	}
}
