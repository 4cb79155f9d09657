package machine

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// When an attempt was given up, the next one has a greater fence, and reports about the
// first one are refused.
func TestAttemptsAreFenced(t *testing.T) {
	l := populatedEnv(t)
	before, _ := l.view().Backups.Get("live")
	l.mustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "lost"})
	l.mustApply("plan:place", &command.AssignBackup{
		ID:       "live",
		From:     fsm.Interrupted,
		Attempt:  1,
		Node:     "b2",
		Storages: []string{"s1"},
	})

	b, _ := l.view().Backups.Get("live")
	if b.Attempt != 2 || !before.Fence.Less(b.Fence) || b.Error != "" || b.StartedAt != 0 {
		t.Errorf("%+v", b.Run)
	}

	for _, cmd := range []fsm.Command{
		&command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}},
		&command.StartBackup{ID: "live", Attempt: 1}, &command.InterruptBackup{ID: "live", Attempt: 1},
	} {
		if _, err := l.try("node:b1", cmd); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s of the first attempt: %v", KindOf(cmd), err)
		}
	}

	l.mustApply("system:recover", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
	l.mustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 2, Reason: "lost"})
	l.mustApply("plan:place", &command.AssignBackup{
		ID:       "live",
		From:     fsm.Interrupted,
		Attempt:  2,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	again, _ := l.view().Backups.Get("live")
	if again.Fence.Epoch != 1 || !b.Fence.Less(again.Fence) {
		t.Errorf("after a recovery: %+v", again.Fence)
	}

	checkInvariants(l)
}

// A result that arrives after the node was given up counts while no other node has the run.
// A run that a user cancelled ends as cancelled.
func TestLateResults(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "lost"})
	l.mustApply("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "late"},
	})

	b, _ := l.view().Backups.Get("live")
	if b.Status != fsm.Succeeded || b.Snapshot != "late" {
		t.Errorf("%+v", b)
	}

	l = populatedEnv(t)
	l.mustApply("user:bu", &command.CancelBackup{ID: "live"})
	l.mustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "lost"})
	b, _ = l.view().Backups.Get("live")
	if b.Status != fsm.Cancelled || b.FinishedAt == 0 {
		t.Errorf("%+v", b.Run)
	}
}

// A long message is cut between characters.
func TestMessagesAreBounded(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: strings.Repeat("ä\xff", 5000)},
	})

	b, _ := l.view().Backups.Get("live")
	if len(b.Error) > fsm.MaxMessage || len(b.Error) < fsm.MaxMessage-4 || !strings.HasPrefix(b.Error, "ä\xffä") {
		t.Errorf("a message of %d bytes", len(b.Error))
	}

	checkInvariants(l)
}

// Deleting a backup creates a job that removes its snapshot. When the job has failed, the
// deletion can be repeated. After a success, there is nothing left to delete.
func TestDeleteAndForget(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply("user:bu", &command.CancelJob{ID: "verify"})
	l.mustApply("node:b2", &command.FinishJob{ID: "restore", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	remove := func(job string) error {
		_, err := l.try("user:adm", &command.DeleteBackup{ID: "done", Job: job})
		return err
	}

	forget := func(job string, status fsm.Status) {
		t.Helper()
		l.mustApply("plan:place", &command.AssignJob{ID: job, From: fsm.Queued, Node: "b1"})
		l.mustApply(
			"node:b1",
			&command.StartJob{ID: job, Attempt: 1},
			&command.FinishJob{ID: job, Attempt: 1, Outcome: fsm.Outcome{Status: status}},
		)
	}

	if err := remove("f1"); err != nil {
		t.Fatal(err)
	}
	if _, err := l.try("user:root", &command.CancelJob{ID: "f1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a deletion was cancelled: %v", err)
	}
	if err := remove("f2"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("deleted twice at once: %v", err)
	}

	forget("f1", fsm.Failed)
	if err := remove("f2"); err != nil {
		t.Errorf("again after a failure: %v", err)
	}

	forget("f2", fsm.Succeeded)
	b, _ := l.view().Backups.Get("done")
	if b.Status != fsm.Deleted || b.Snapshot != "" {
		t.Errorf("%+v", b)
	}
	if err := remove("f3"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("deleted a third time: %v", err)
	}

	l.now = l.now.Add(91 * 24 * time.Hour)
	l.mustApply("user:bu", &command.CreateBackup{ID: "new", Task: "t1"})

	for _, id := range []string{"f1", "f2", "restore"} {
		if _, ok := l.view().Jobs.Get(id); ok {
			t.Errorf("job %s is still there after three months", id)
		}
	}

	if _, ok := l.view().Backups.Get("done"); ok {
		t.Error("the row of a deleted backup is still there after three months")
	}

	checkInvariants(l)
}

func TestOrders(t *testing.T) {
	l := populatedEnv(t)
	o := dispatch.Orders(l.view(), "b1")
	if len(o.Items) != 1 || o.Items[0].ID != "live" || o.Items[0].Task != "web logs" || o.Items[0].Client != "web" ||
		!slices.Equal(o.Items[0].Source.Paths, []string{"/var/log"}) || o.Items[0].Repository.Namespace != "r1" ||
		!slices.Equal(o.Items[0].Repository.Storages, []fsm.Peer{{ID: "s1", Address: "s1:7446"}}) ||
		o.Items[0].Fence.Index == 0 {
		t.Errorf("orders of b1: %+v", o)
	}

	if !slices.Equal(o.Managers, []fsm.Peer{{ID: "m1", Address: "m1:7444"}}) || o.Version == 0 {
		t.Errorf("managers %v, version %d", o.Managers, o.Version)
	}

	l.mustApply("user:op", &command.CreateSchedule{ID: "x", Name: "x", Cron: "@daily"})
	same := dispatch.Orders(l.view(), "b1")
	if same.Version != o.Version || same.Index == o.Index {
		t.Error("an unrelated change changed the version of a node's orders")
	}

	l.mustApply("user:bu", &command.CancelBackup{ID: "live"})
	c := dispatch.Orders(l.view(), "b1")
	if c.Version == o.Version || !c.Items[0].Cancel {
		t.Error("the order is not marked as cancelled")
	}

	o = dispatch.Orders(l.view(), "b2")
	if len(o.Items) != 1 || o.Items[0].Restore.Target != "/tmp/r" || o.Items[0].Snapshot != "snap" {
		t.Errorf("orders of b2: %+v", o)
	}
	o = dispatch.Orders(l.view(), "nobody")
	if len(o.Items) != 0 || o.Version != 0 {
		t.Errorf("orders of nobody: %+v", o)
	}
}

func TestGrants(t *testing.T) {
	l := populatedEnv(t)
	for _, storage := range []string{"s1", "s2"} { // their programs do not understand grants for all namespaces
		l.mustApply("node:"+storage, &command.ReportNode{ID: storage, Understands: fsm.AnyNamespaceSince - 1})
	}

	of := func(storage string) (lines []string) {
		for _, g := range dispatch.Orders(l.view(), storage).Items[0].Grants {
			line := g.Peer + " " + g.Namespace
			for _, p := range g.May {
				line += " " + string(p)
			}
			lines = append(lines, line)
		}

		return lines
	}

	want := []string{"b1 r1 read write", "b2 r1 read", "m1 r1 read"}
	if got := of("s1"); !slices.Equal(got, want) {
		t.Errorf("grants %v", got)
	}
	if got := of("s2"); len(got) != 0 {
		t.Errorf("grants on a storage without data: %v", got)
	}

	l.mustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "lost"})
	if got := of("s1"); !slices.Equal(got, want[1:]) {
		t.Errorf("after the attempt was given up: %v", got)
	}
}

// A storage that understands grants for all namespaces gets one for a single repository
// only while a node works on it, or when the repository has a quota.
func TestGrantsForAllNamespaces(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply("node:s1", &command.ReportNode{ID: "s1", Understands: fsm.AnyNamespaceSince})
	grants := func() []fsm.Grant { return dispatch.Orders(l.view(), "s1").Items[0].Grants }
	named := func(g fsm.Grant) string { return g.Peer + " " + g.Namespace }

	got := grants()
	if len(got) != 3 || named(got[0]) != "m1 *" || named(got[1]) != "b1 r1" || named(got[2]) != "b2 r1" {
		t.Errorf("grants %v", got)
	}

	quota := int64(1 << 30)
	l.mustApply("user:adm", &command.UpdateRepository{ID: "r1", Quota: &quota})
	got = grants()
	if len(got) != 4 || got[3].Quota != quota || named(got[3]) != "m1 r1" {
		t.Errorf("grants with a quota %v", got)
	}
}

// maintenanceEnv returns a populated test environment in which repository r2 is on two storages and
// has one backup.
func maintenanceEnv(t *testing.T) *testEnv {
	l := populatedEnv(t)
	l.mustApply("plan:assign", &command.PutAssignment{
		Client:   "c2",
		Managers: []string{"b2"},
		Storages: []string{"s1", "s2"},
	})

	l.mustApply("plan:place", &command.AssignBackup{
		ID:       "wait",
		From:     fsm.Queued,
		Node:     "b2",
		Storages: []string{"s1"},
	})

	l.mustApply("node:b2", &command.FinishBackup{
		ID:      "wait",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "dump"},
	})

	l.mustApply("user:bu", &command.CreateJob{ID: "v0", Kind: fsm.VerifyJob, Backup: "wait"})
	l.mustApply("user:ru", &command.CreateJob{
		ID:      "r0",
		Kind:    fsm.RestoreJob,
		Backup:  "wait",
		Node:    "b2",
		Restore: fsm.Restore{Target: "/r"},
	})

	l.mustApply("plan:place", &command.AssignJob{ID: "r0", From: fsm.Queued, Node: "b2"})
	return l
}

// One job at a time maintains a repository, and only the grant of that job allows deleting.
func TestLease(t *testing.T) {
	l := maintenanceEnv(t)
	l.mustApply("user:op", &command.CreateJob{ID: "p1", Kind: fsm.PruneJob, Repository: "db"})
	l.mustApply(
		"plan:maintain",
		&command.CreateJob{ID: "p2", Kind: fsm.PruneJob, Repository: "r2"},
		&command.CreateJob{ID: "v1", Kind: fsm.VerifyJob, Repository: "r2"},
	)

	l.mustApply("plan:place", &command.AssignJob{ID: "p1", From: fsm.Queued, Node: "b1"})
	for _, id := range []string{"p2", "v1", "v0"} {
		_, err := l.try("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "b2"})
		if fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s beside p1: %v", id, err)
		}
	}

	var may []string
	for _, g := range dispatch.Orders(l.view(), "s1").Items[0].Grants {
		if slices.Contains(g.May, fsm.MayDelete) {
			may = append(may, g.Peer)
		}
	}

	if !slices.Equal(may, []string{"b1"}) {
		t.Errorf("%v may delete", may)
	}

	l.mustApply("plan:fail", &command.InterruptJob{ID: "p1", Attempt: 1, Reason: "lost"})
	l.mustApply("plan:place", &command.AssignJob{ID: "v1", From: fsm.Queued, Node: "b2"})
	_, err := l.try("plan:place", &command.AssignJob{
		ID:      "p1",
		From:    fsm.Interrupted,
		Attempt: 1,
		Node:    "b2",
	})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("p1 beside v1: %v", err)
	}

	l.mustApply("node:b2", &command.FinishJob{ID: "v1", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	l.mustApply("plan:place", &command.AssignJob{
		ID:      "p1",
		From:    fsm.Interrupted,
		Attempt: 1,
		Node:    "b2",
	})
}

// Jobs read from the storage that they name, otherwise from any storage with the data, those that
// are online first.
func TestOrdersOfJobs(t *testing.T) {
	l := maintenanceEnv(t)
	storages := func(node, id string) (names []string) {
		for _, o := range dispatch.Orders(l.view(), node).Items {
			if o.ID == id {
				for _, p := range o.Repository.Storages {
					names = append(names, p.ID)
				}
			}
		}

		return names
	}

	l.mustApply(
		"plan:maintain",
		&command.CreateJob{
			ID:         "c1",
			Kind:       fsm.CopyJob,
			Repository: "r2",
			Storage:    "s1",
			Node:       "s2",
		},
		&command.CreateJob{
			ID:         "s1",
			Kind:       fsm.ScrubJob,
			Repository: "r2",
			Node:       "s1",
		},
		&command.CreateJob{
			ID:         "v2",
			Kind:       fsm.VerifyJob,
			Repository: "r2",
			Storage:    "s2",
		},
	)

	l.mustApply(
		"plan:place",
		&command.AssignJob{ID: "c1", From: fsm.Queued, Node: "s2"},
		&command.AssignJob{ID: "s1", From: fsm.Queued, Node: "s1"},
		&command.AssignJob{ID: "v2", From: fsm.Queued, Node: "b1"},
	)

	for _, c := range []struct {
		node, id string
		want     []string
	}{
		{"b2", "r0", []string{"s1"}},
		{"s2", "c1", []string{"s1"}},
		{"s1", "s1", []string{"s1"}},
		{"b1", "v2", []string{"s2"}},
	} {
		if got := storages(c.node, c.id); !slices.Equal(got, c.want) {
			t.Errorf("%s on %s reads %v, not %v", c.id, c.node, got, c.want)
		}
	}

	for _, o := range dispatch.Orders(l.view(), "s2").Items {
		if o.ID == "c1" && (o.Role != fsm.RoleStorage || o.Repository.Sealed != nil) {
			t.Errorf("the order of a storage: %+v", o)
		}
	}

	s1, _ := l.view().Nodes.Get("s1")
	grants := dispatch.Grants(l.view(), s1)
	if !slices.ContainsFunc(grants, func(g fsm.Grant) bool {
		return g.Peer == "s2" && slices.Equal(g.May, []fsm.Permission{fsm.MayRead})
	}) {
		t.Errorf("s2 has no right to read the source of its copy: %v", grants)
	}

	copied := fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 1}}
	l.mustApply(
		"node:s2",
		&command.StartJob{ID: "c1", Attempt: 1},
		&command.FinishJob{ID: "c1", Attempt: 1, Outcome: copied},
	)

	l.mustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})

	if got := storages("b2", "r0"); !slices.Equal(got, []string{"s2", "s1"}) {
		t.Errorf("with s1 offline it reads %v", got)
	}
}
