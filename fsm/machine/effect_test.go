package machine_test

import (
	"fmt"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

// The matrix of package api tests which rights the effects of commands need.

func TestMajorityIsKept(t *testing.T) {
	revoke := func(id string) fsm.Command { return &command.RevokeCertificate{ID: "cert-" + id} }
	remove := func(id string) fsm.Command { return &command.RemoveNode{ID: id, Force: true} }
	offline := func(id string) fsm.Command { return &command.MarkNode{ID: id, From: fsm.Online, To: fsm.Offline} }
	renew := &command.IssueCertificate{
		Certificate: fsm.Certificate{
			ID:       "next",
			Node:     "m1",
			NotAfter: fsmtest.StartTime.Add(fsm.ApprovalTTL),
		},
	}

	for _, c := range []struct {
		name     string
		managers int
		before   []fsm.Command
		cmd      fsm.Command
		says     string // "" for a success
	}{
		{"revoke one of three", 3, nil, revoke("m2"), ""},
		{"revoke two of three", 3, []fsm.Command{revoke("m2")}, revoke("m3"), "1 of 3 managers"},
		{"revoke the same again", 3, []fsm.Command{revoke("m2")}, revoke("m2"), ""},
		{"revoke while one is offline", 3, []fsm.Command{offline("m2")}, revoke("m3"), "bring back or remove name-m2"},
		{"revoke the offline one", 3, []fsm.Command{offline("m2")}, revoke("m2"), ""},
		{"revoke one of two", 2, nil, revoke("m2"), "add a manager first"},
		{"revoke the only one", 1, nil, revoke("m1"), "0 of 1 managers"},
		{"revoke a former certificate", 1, []fsm.Command{renew}, revoke("m1"), ""},
		{"revoke two of five", 5, []fsm.Command{revoke("m2")}, revoke("m3"), ""},
		{"revoke three of five", 5, []fsm.Command{revoke("m2"), revoke("m3")}, revoke("m4"), "2 of 5 managers"},
		{"remove two of three", 3, []fsm.Command{remove("m2")}, remove("m3"), ""},
		{"remove while one is offline", 3, []fsm.Command{offline("m2")}, remove("m3"), "1 of 2 managers"},
		{"remove while one is revoked", 3, []fsm.Command{revoke("m2")}, remove("m3"), "1 of 2 managers"},
		{"remove the offline one", 3, []fsm.Command{offline("m2")}, remove("m2"), ""},
		{"remove the only one", 1, nil, remove("m1"), "the only manager"},
	} {
		t.Run(c.name, func(t *testing.T) {
			env := managersEnv(t, c.managers)
			for _, cmd := range c.before {
				switch cmd.(type) {
				case *command.MarkNode:
					env.MustApply("plan:members", cmd)
				case *command.IssueCertificate:
					env.MustApply("node:m1", cmd)
				default:
					env.MustApply("user:root", cmd)
				}
			}

			want := fsm.Conflict
			if c.says == "" {
				want = ""
			}

			env.Expect("user:root", c.cmd, want, c.says)
		})
	}
}

// managersEnv returns a test environment of the newest version with managers that are online.
func managersEnv(t *testing.T, managers int) *fsmtest.Env {
	t.Helper()

	env := fsmtest.Populated(t)

	m, _ := env.View().Nodes.Get("m1")
	env.MustApply("plan:members", &command.MarkNode{ID: m.ID, From: m.Status, To: fsm.Online})

	for i := 2; i <= managers; i++ {
		env.Join(fmt.Sprint("m", i), fsm.RoleManager)
	}

	return env
}

func TestCancelCertificateOfManager(t *testing.T) {
	env := managersEnv(t, 1)
	tx := &fsm.Tx{Tables: env.State.Writable}
	fsm.Put(tx, tx.Jobs, &fsm.Job{
		ID:     "j",
		Run:    fsm.Run{Status: fsm.Queued},
		Kind:   fsm.CertifyJob,
		Server: "m1",
	})

	env.Expect("user:adm", &command.CancelJob{ID: "j"}, fsm.Denied, "cluster:write")
	env.Expect("user:root", &command.CancelJob{ID: "j"}, "", "")
}

func TestTrimsThatLoseData(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Join("s3", fsm.RoleStorage)
	env.MustApply("user:root", &command.CreateClient{
		ID:         "c4",
		Name:       "far",
		Repository: fsm.NewRepository{ID: "r4", Password: []byte("x")},
	})

	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c4",
		Managers: []string{"b1"},
		Storages: []string{"s1", "s2", "s3"},
	})

	env.BackupOf("far")

	trim := func(from, to string) fsm.Command {
		job := &command.CreateJob{ID: "trim", Kind: fsm.CopyJob, Repository: "r4"}
		job.Storage, job.Node = from, to
		job.Trim, job.Repair = fsm.TrimAll, to == "s1"

		return job
	}

	env.Expect("user:op", trim("s3", "s2"), fsm.Conflict, "the copy on name-s3 is incomplete")
	env.Expect("user:op", trim("s2", "s1"), fsm.Invalid, "only gets back what it has lost")
	env.Expect("user:op", trim("s1", "s2"), "", "")
}

func TestRestoresAreConfined(t *testing.T) {
	env := fsmtest.Populated(t)

	for user, want := range fsmtest.SortedByKey(map[string]bool{"ru": true, "op": false}) {
		job := &command.CreateJob{ID: user, Kind: fsm.RestoreJob, Backup: "done"}
		job.Node = "b1"
		job.Restore = fsm.Restore{Target: "/srv/r", Confined: !want}
		env.MustApply("user:"+user, job)
		env.MustApply("plan:place", &command.AssignJob{ID: user, From: fsm.Queued, Node: "b1"})

		j, _ := env.View().Jobs.Get(user)
		if got := dispatch.JobOrder(env.View(), j).Restore.Confined; got != want {
			t.Errorf("the restore of %s: got confined %v, want %v", user, got, want)
		}
	}
}

// The files of a machine with its own agent must not replace those of a backup manager.
func TestOriginOfEnrolledClient(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Enrol("web-1", "c1")

	toOrigin := func(node string) fsm.Command {
		job := &command.CreateJob{ID: node, Kind: fsm.RestoreJob, Backup: "done"}
		job.Node, job.Restore = node, fsm.Restore{Origin: true}

		return job
	}

	env.Expect("user:ru", toOrigin("web-1"), "", "")
	env.Expect("user:ru", toOrigin("b2"), fsm.Denied, "data:write")
}
