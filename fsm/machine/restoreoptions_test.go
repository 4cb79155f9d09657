package machine_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("history of restores with excludes", func(env *fsmtest.Env) {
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

func TestRestoreWithExcludes(t *testing.T) {
	env := fsmtest.Populated(t)
	env.AddSizedTask()
	env.FinishSized("sized", fsmtest.TwoShares())

	env.Expect("user:root", restoreWithExcludes("j", "sized", "[a"), fsm.Invalid, "not a valid pattern")
	env.Expect("user:root", restoreWithExcludes("j", "sized", " "), fsm.Invalid, "empty")
	env.MustApply("user:root", restoreWithExcludes("j", "sized", "*.log"))

	stored, _ := env.View().Jobs.Get("j")
	j := *stored
	j.Node = "b1"

	order := dispatch.JobOrder(env.View(), &j)
	if got := fsm.ValueOf(order.Restore).Exclude; !slices.Equal(got, []string{"*.log"}) {
		t.Errorf("the order excludes %q, want *.log", got)
	}
}

func TestExcludingDamageDoesNotRefuteIt(t *testing.T) {
	failed := fsm.Job{Kind: fsm.RestoreJob, Backup: "b"}
	later := failed
	later.Restore.Exclude = []string{"damaged"}

	if later.Rereads(&failed, false) || !failed.Rereads(&later, false) {
		t.Error("only the restore without excludes reads all that the other one does")
	}
}
