package machine_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// The audit trail names the object of a refused command.
func TestRefusalsNameTheirObject(t *testing.T) {
	env := fsmtest.Populated(t)
	held, err := machine.NewApproval("a", &command.RemoveClient{ID: "c1"})
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		by  string
		cmd fsm.Command
		fsm.ObjectRef
	}{
		{
			by:        "user:aud",
			cmd:       &command.UpdateUser{ID: "u-op", Enabled: new(false)},
			ObjectRef: fsm.ObjectRef{Noun: "users", ID: "u-op", Name: "op"},
		},
		{
			by:        "user:aud",
			cmd:       &command.CreateUser{ID: "u-new", Name: "new"},
			ObjectRef: fsm.ObjectRef{Noun: "users", ID: "", Name: "new"},
		},
		// there is one
		{
			by:        "user:root",
			cmd:       &command.CreateUser{ID: "u-new", Name: "op"},
			ObjectRef: fsm.ObjectRef{Noun: "users", ID: "u-op", Name: "op"},
		},
		{
			by:        "user:aud",
			cmd:       &command.UpdateServer{ID: "m1"},
			ObjectRef: fsm.ObjectRef{Noun: "nodes", ID: "m1", Name: "manager-1"},
		},
		{
			by:        "user:aud",
			cmd:       &command.RemoveNode{ID: "gone"},
			ObjectRef: fsm.ObjectRef{Noun: "nodes", ID: "gone", Name: ""},
		},
		{
			by:        "user:aud",
			cmd:       &command.PutACL{Noun: "clients", Object: "web"},
			ObjectRef: fsm.ObjectRef{Noun: "clients", ID: "c1", Name: "web"},
		},
		{
			by:        "user:aud",
			cmd:       &command.CreateBackup{ID: "b9", Task: "t1"},
			ObjectRef: fsm.ObjectRef{Noun: "tasks", ID: "t1", Name: "web files"},
		},
		{
			by:        "user:aud",
			cmd:       &command.CreateBackup{ID: "b9", Client: "db"},
			ObjectRef: fsm.ObjectRef{Noun: "clients", ID: "c2", Name: "db"},
		},
		{
			by:        "user:aud",
			cmd:       &command.CreateJob{ID: "j9", Kind: fsm.RestoreJob, Backup: "done"},
			ObjectRef: fsm.ObjectRef{Noun: "backups", ID: "done", Name: ""},
		},
		{by: "user:aud", cmd: held, ObjectRef: fsm.ObjectRef{Noun: "clients", ID: "c1", Name: "web"}},
		{by: "user:aud", cmd: &command.ChangeSettings{Approval: new(true)}, ObjectRef: fsm.ObjectRef{}},
	} {
		if _, err := env.Try(c.by, c.cmd); err == nil {
			t.Errorf("%s by %s was done", machine.KindOf(c.cmd), c.by)
		}
		e := env.LastEvent()
		if e.Object != c.ObjectRef || e.Result == "" {
			t.Errorf("%s: %+v, wanted %+v", machine.KindOf(c.cmd), e, c.ObjectRef)
		}
	}

	fsmtest.CheckInvariants(env)
}
