package machine_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func init() {
	addGoldenStep("history of restores with excludes", func(env *fsmtest.Env) {
		env.MustApply("node:b1", &command.ReportNode{ID: "b1", Version: "test", Understands: fsm.Version})
		env.MustApply("user:root", restoreWithExcludes("excluding", "checkeda", "*.log"))
	})
}

func restoreWithExcludes(id, backup string, patterns ...string) *command.CreateJob {
	return &command.CreateJob{
		ID:      id,
		Kind:    fsm.RestoreJob,
		Backup:  backup,
		Node:    "b1",
		Restore: fsm.Restore{Target: "/srv/restore", Exclude: patterns, CheckRoom: true},
	}
}

func TestOlderNodesGetNoRestoreWithExcludes(t *testing.T) {
	env := fsmtest.Populated(t)
	if machine.CheckVersion(env.State.Now(), restoreWithExcludes("j", "sized", "*.log")) == nil {
		t.Error("excludes are accepted before the upgrade")
	}

	env.Upgrade()
	env.AddSizedTask()
	env.FinishSized("sized", fsmtest.TwoShares())
	env.MustApply("node:b1", &command.ReportNode{ID: "b1", Version: "test", Understands: fsm.Version})

	env.Expect("user:root", restoreWithExcludes("j", "sized", "[a"), fsm.Invalid, "not a valid pattern")
	env.Expect("user:root", restoreWithExcludes("j", "sized", " "), fsm.Invalid, "empty")
	env.MustApply("user:root", restoreWithExcludes("j", "sized", "*.log"))

	for _, version := range []int{fsm.Version, 15 - 1} {
		env.MustApply("node:b1", &command.ReportNode{ID: "b1", Version: "test", Understands: version})
		v := env.State.Now()
		stored, _ := v.Jobs.Get("j")
		j := *stored
		j.Node = "b1"

		ordered := dispatch.JobOrder(v, &j).Restore != nil
		reads := slices.ContainsFunc(fsm.ReadersOfJob(v.Tables, &j), func(n *fsm.Node) bool { return n.ID == "b1" })
		want := version == fsm.Version
		if ordered != want || reads != want {
			t.Errorf("format %d: got an order %v and parts %v, want %v", version, ordered, reads, want)
		}
	}

	env.Expect("user:root", restoreWithExcludes("k", "sized", "*.log"), fsm.Conflict, "update it first")
}

func TestExcludingDamageDoesNotRefuteIt(t *testing.T) {
	failed := fsm.Job{Kind: fsm.RestoreJob, Backup: "b"}
	later := failed
	later.Restore.Exclude = []string{"damaged"}

	if later.Rereads(&failed, false) || !failed.Rereads(&later, false) {
		t.Error("only the restore without excludes reads all that the other one does")
	}
}
