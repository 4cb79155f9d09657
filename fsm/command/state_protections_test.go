package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestRestoreKeepsProtections(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:root",
		&command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 2, Yearly: 3}},
		&command.UpdateTask{ID: "t2", Retention: &fsm.Retention{Last: 2}},
		&command.CreateClient{ID: "pc", Name: "pc", Repository: fsm.NewRepository{ID: "r-pc", Password: []byte("x")}})
	pieces, sum := fsmtest.SnapshotPieces(t, env.View(), 1<<20)

	until := env.Now.Add(100 * fsm.Day)
	env.MustApply("user:root",
		&command.ProtectBackup{ID: "done", Pinned: new(true), Hold: &fsm.Hold{Until: until, Reason: "lawsuit"}},
		&command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 100}},
		&command.UpdateTask{ID: "t2", Retention: &fsm.Retention{}},
		&command.UpdateClient{ID: "pc", AwaitAgent: true},
		&command.ChangeSettings{Audit: new(800 * fsm.Day), Bin: &fsm.BinRule{Keep: 10 * fsm.Day}, Approval: new(true)})

	env.Stage("old", pieces)
	env.MustApply("system:restore", &command.ReplaceState{Upload: "old", Sum: sum})

	v := env.View()
	b, _ := v.Backups.Get("done")
	first, _ := v.Tasks.Get("t1")
	second, _ := v.Tasks.Get("t2")
	pc, _ := v.Clients.Get("pc")

	for what, isKept := range map[string]bool{
		"pin":                 b.Pinned,
		"hold":                fsm.ValueOf(b.Hold).Until == until,
		"longer retention":    first.Retention == fsm.Retention{Last: 100, Yearly: 3},
		"retention of all":    second.Retention == fsm.Retention{},
		"agent of the client": pc.Node == fsm.AwaitedAgent,
		"approvals":           v.ApprovalRule().Required,
		"time in the bin":     v.BinRule().Keep == 10*fsm.Day,
		"audit trail":         v.AuditRule().Keep == 800*fsm.Day,
	} {
		if !isKept {
			t.Errorf("the restore has lost the %s", what)
		}
	}
}
