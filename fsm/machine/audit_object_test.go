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
	l := furnished(t)
	held, err := NewApproval("a", &catalogcmd.RemoveClient{ID: "c1"})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		by  string
		cmd fsm.Command
		audit.Object
	}{
		{"user:aud", &accesscmd.UpdateUser{ID: "u-op", Enabled: ptr(false)}, audit.Object{Noun: "users", ID: "u-op", Name: "op"}},
		{"user:aud", &accesscmd.CreateUser{ID: "u-new", Name: "new"}, audit.Object{Noun: "users", ID: "", Name: "new"}},
		{"user:root", &accesscmd.CreateUser{ID: "u-new", Name: "op"}, audit.Object{Noun: "users", ID: "u-op", Name: "op"}}, // there is one
		{"user:aud", &sesamcmd.UpdateServer{ID: "m1"}, audit.Object{Noun: "nodes", ID: "m1", Name: "manager-1"}},
		{"user:aud", &gridcmd.RemoveNode{ID: "gone"}, audit.Object{Noun: "nodes", ID: "gone", Name: ""}},
		{"user:aud", &accesscmd.PutACL{Noun: "clients", Object: "web"}, audit.Object{Noun: "clients", ID: "c1", Name: "web"}},
		{"user:aud", &catalogcmd.CreateBackup{ID: "b9", Task: "t1"}, audit.Object{Noun: "tasks", ID: "t1", Name: "web files"}},
		{"user:aud", &catalogcmd.CreateBackup{ID: "b9", Client: "db"}, audit.Object{Noun: "clients", ID: "c2", Name: "db"}},
		{"user:aud", &jobcmd.CreateJob{ID: "j9", Kind: catalog.RestoreJob, Backup: "done"}, audit.Object{Noun: "backups", ID: "done", Name: ""}},
		{"user:aud", held, audit.Object{Noun: "clients", ID: "c1", Name: "web"}},
		{"user:aud", &clustercmd.ChangeSettings{Approval: ptr(true)}, audit.Object{}},
	} {
		if _, err := l.try(c.by, c.cmd); err == nil {
			t.Errorf("%s by %s was done", KindOf(c.cmd), c.by)
		}
		if e := l.lastEvent(); e.Object != c.Object || e.Result == "" {
			t.Errorf("%s: %+v, wanted %+v", KindOf(c.cmd), e, c.Object)
		}
	}
	sound(l)
}
