package fsm

import (
	"fmt"
	"testing"
)

// The matrix of package api tests which rights the effects of commands need.

func TestMajorityIsKept(t *testing.T) {
	revoke := func(id string) Command { return &RevokeCertificate{ID: "cert-" + id} }
	remove := func(id string) Command { return &RemoveNode{ID: id, Force: true} }
	offline := func(id string) Command { return &MarkNode{ID: id, From: Online, To: Offline} }
	renew := &IssueCertificate{Certificate{Meta: Meta{ID: "next"}, Node: "m1", NotAfter: startTime.Add(approvalLife)}}

	for _, c := range []struct {
		name     string
		managers int
		before   []Command
		cmd      Command
		says     string // "" for a success
	}{
		{"revoke one of three", 3, nil, revoke("m2"), ""},
		{"revoke two of three", 3, []Command{revoke("m2")}, revoke("m3"), "1 of 3 managers"},
		{"revoke the same again", 3, []Command{revoke("m2")}, revoke("m2"), ""},
		{"revoke while one is offline", 3, []Command{offline("m2")}, revoke("m3"), "bring back or remove name-m2"},
		{"revoke the offline one", 3, []Command{offline("m2")}, revoke("m2"), ""},
		{"revoke one of two", 2, nil, revoke("m2"), "add a manager first"},
		{"revoke the only one", 1, nil, revoke("m1"), "0 of 1 managers"},
		{"revoke a former certificate", 1, []Command{renew}, revoke("m1"), ""},
		{"revoke two of five", 5, []Command{revoke("m2")}, revoke("m3"), ""},
		{"revoke three of five", 5, []Command{revoke("m2"), revoke("m3")}, revoke("m4"), "2 of 5 managers"},
		{"remove two of three", 3, []Command{remove("m2")}, remove("m3"), ""},
		{"remove while one is offline", 3, []Command{offline("m2")}, remove("m3"), "1 of 2 managers"},
		{"remove while one is revoked", 3, []Command{revoke("m2")}, remove("m3"), "1 of 2 managers"},
		{"remove the offline one", 3, []Command{offline("m2")}, remove("m2"), ""},
		{"remove the only one", 1, nil, remove("m1"), "the only manager"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := managersLab(t, c.managers)
			for _, cmd := range c.before {
				switch cmd.(type) {
				case *MarkNode:
					l.do("plan:members", cmd)
				case *IssueCertificate:
					l.do("node:m1", cmd)
				default:
					l.do("user:root", cmd)
				}
			}

			want := Conflict
			if c.says == "" {
				want = ""
			}
			l.expect("user:root", c.cmd, want, c.says)
		})
	}
}

// managersLab returns a lab of the newest version with managers that are online.
func managersLab(t *testing.T, managers int) *lab {
	t.Helper()

	l := furnished(t)
	l.upgrade()

	m, _ := l.view().Nodes.Get("m1")
	l.do("plan:members", &MarkNode{ID: m.ID, From: m.Status, To: Online})
	for i := 2; i <= managers; i++ {
		l.join(fmt.Sprint("m", i), RoleManager)
	}

	return l
}

func TestCancelCertificateOfManager(t *testing.T) {
	l := managersLab(t, 1)
	tx := &Tx{tables: l.state.work}
	put(tx, tx.Jobs, &Job{Meta: Meta{ID: "j"}, Run: Run{Status: Queued}, Kind: CertifyJob, Server: "m1"})

	l.expect("user:adm", &CancelJob{ID: "j"}, Denied, "cluster:write")
	l.expect("user:root", &CancelJob{ID: "j"}, "", "")
}

func TestTrimsThatLoseData(t *testing.T) {
	l := furnished(t)
	l.upgrade()
	l.join("s3", RoleStorage)
	l.do("user:root", &CreateClient{ID: "c4", Name: "far", Repository: NewRepository{ID: "r4", Password: []byte("x")}})
	l.do("plan:assign", &PutAssignment{Client: "c4", Managers: []string{"b1"}, Storages: []string{"s1", "s2", "s3"}})
	l.backupOf("far")

	trim := func(from, to string) Command {
		job := &CreateJob{ID: "trim", Kind: CopyJob, Repository: "r4"}
		job.Storage, job.Node = from, to
		job.Trim, job.Repair = TrimAll, to == "s1"

		return job
	}

	l.expect("user:op", trim("s3", "s2"), Conflict, "the copy on name-s3 is incomplete")
	l.expect("user:op", trim("s2", "s1"), Invalid, "only gets back what it has lost")
	l.expect("user:op", trim("s1", "s2"), "", "")
}

func TestRestoresAreConfined(t *testing.T) {
	l := furnished(t)
	l.upgrade()

	for user, want := range orderly(map[string]bool{"ru": true, "op": false}) {
		job := &CreateJob{ID: user, Kind: RestoreJob, Backup: "done"}
		job.Node, job.Restore = "b1", Restore{Target: "/srv/r", Confined: !want}
		l.do("user:"+user, job)
		l.do("plan:place", &AssignJob{ID: user, From: Queued, Node: "b1"})

		j, _ := l.view().Jobs.Get(user)
		if got := l.view().jobOrder(j).Restore.Confined; got != want {
			t.Errorf("the restore of %s: got confined %v, want %v", user, got, want)
		}
	}
}

// The files of a machine with its own agent must not replace those of a backup manager.
func TestOriginOfEnrolledClient(t *testing.T) {
	l := furnished(t)
	l.upgrade()
	l.enrol("web-1", "c1")

	toOrigin := func(node string) Command {
		job := &CreateJob{ID: node, Kind: RestoreJob, Backup: "done"}
		job.Node, job.Restore = node, Restore{Origin: true}

		return job
	}

	l.expect("user:ru", toOrigin("web-1"), "", "")
	l.expect("user:ru", toOrigin("b2"), Denied, "data:write")
}
