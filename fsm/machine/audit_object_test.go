package machine

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/command/accesscmd"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/clustercmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/command/sesamcmd"
)

// The audit trail names the object of a refused command.
func TestRefusalsNameTheirObject(t *testing.T) {
	l := populatedEnv(t)
	held, err := NewApproval("a", &catalogcmd.RemoveClient{ID: "c1"})
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		by  string
		cmd fsm.Command
		audit.Object
	}{
		{
			by:     "user:aud",
			cmd:    &accesscmd.UpdateUser{ID: "u-op", Enabled: ptr(false)},
			Object: audit.Object{Noun: "users", ID: "u-op", Name: "op"},
		},
		{"user:aud", &accesscmd.CreateUser{ID: "u-new", Name: "new"}, audit.Object{Noun: "users", ID: "", Name: "new"}},
		// there is one
		{
			by:     "user:root",
			cmd:    &accesscmd.CreateUser{ID: "u-new", Name: "op"},
			Object: audit.Object{Noun: "users", ID: "u-op", Name: "op"},
		},
		{"user:aud", &sesamcmd.UpdateServer{ID: "m1"}, audit.Object{Noun: "nodes", ID: "m1", Name: "manager-1"}},
		{"user:aud", &gridcmd.RemoveNode{ID: "gone"}, audit.Object{Noun: "nodes", ID: "gone", Name: ""}},
		{
			by:     "user:aud",
			cmd:    &accesscmd.PutACL{Noun: "clients", Object: "web"},
			Object: audit.Object{Noun: "clients", ID: "c1", Name: "web"},
		},
		{
			by:     "user:aud",
			cmd:    &catalogcmd.CreateBackup{ID: "b9", Task: "t1"},
			Object: audit.Object{Noun: "tasks", ID: "t1", Name: "web files"},
		},
		{
			by:     "user:aud",
			cmd:    &catalogcmd.CreateBackup{ID: "b9", Client: "db"},
			Object: audit.Object{Noun: "clients", ID: "c2", Name: "db"},
		},
		{
			by:     "user:aud",
			cmd:    &jobcmd.CreateJob{ID: "j9", Kind: catalog.RestoreJob, Backup: "done"},
			Object: audit.Object{Noun: "backups", ID: "done", Name: ""},
		},
		{"user:aud", held, audit.Object{Noun: "clients", ID: "c1", Name: "web"}},
		{"user:aud", &clustercmd.ChangeSettings{Approval: ptr(true)}, audit.Object{}},
	} {
		if _, err := l.try(c.by, c.cmd); err == nil {
			t.Errorf("%s by %s was done", KindOf(c.cmd), c.by)
		}
		e := l.lastEvent()
		if e.Object != c.Object || e.Result == "" {
			t.Errorf("%s: %+v, wanted %+v", KindOf(c.cmd), e, c.Object)
		}
	}

	checkInvariants(l)
}
