package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("new repository", func(l *fsmtest.Env) {
		l.MustApply("user:root", &command.CreateClient{ID: "c-left", Name: "left", SharedRepository: "r1"})
		l.MustApply("user:root", fsmtest.NewRepository("c-left", "r-left"))
	})
}

func init() {
	addGoldenStep("interruption", func(l *fsmtest.Env) {
		l.Enrol("laptop", "")
		l.MustApply("user:bu", &command.CreateBackup{ID: "asleep", Task: "t-laptop"})
		l.MustApply("plan:place", &command.AssignBackup{ID: "asleep", From: fsm.Queued, Node: "laptop"})
		l.MustApply("node:laptop",
			&command.ReportCleanup{ID: "asleep", Attempt: 1, Error: "exit status 1"},
			&command.InterruptBackup{ID: "asleep", Attempt: 1, Reason: fsm.AgentStopped})
	})
}

func init() {
	addGoldenStep("keys", func(l *fsmtest.Env) {
		l.AddKeyedClient()
		l.StartKeyed("keyed-1")
		l.MustApply("node:keyer",
			&command.ProposeKey{Backup: "keyed-1", Key: []byte("key")},
			&command.ReportKey{Run: "keyed-1", Storage: "vault", Key: []byte("key")},
			&command.ReportKey{Run: "keyed-1", Storage: "vault", Problem: fsm.KeyBypassed})
		l.FinishKeyed("keyed-1", true)
		l.StartVerification("keyed-check", "")
		l.FinishVerification("keyed-check", fsm.Succeeded)
	})
}

// listWarnings ends a backup with a list of all its warnings.
func listWarnings(l *fsmtest.Env) {
	l.T.Helper()
	l.MustApply("user:op", &command.CreateTask{
		ID:     "listed",
		Name:   "listed",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/listed"}},
	})

	l.StartTask("listed", "listed")
	l.MustApply("node:b1", &command.FinishBackup{
		ID:      "listed",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:   fsm.Warning,
			Snapshot: "snap-listed",
			Stats:    fsm.Stats{Files: 9, Warnings: 3},
			Warnings: []string{"a: permission denied"},
			AllWarnings: &fsm.PackedWarnings{
				Count:   2,
				Omitted: 1,
				Packed:  []byte("packed"),
				Missing: 3,
				Paths:   []string{"a"},
			},
		},
	})

	l.MustApply("user:op", &command.CreateJob{
		ID:      "by-name",
		Kind:    fsm.RestoreJob,
		Backup:  "listed",
		Node:    "b1",
		Restore: fsm.Restore{Target: "/to", Owners: fsm.OwnersByName},
	})
}

// The tests of prunes are in package plan, because their commands and plans work together.
func init() {
	addGoldenStep("prune forgets snapshots", func(l *fsmtest.Env) {
		l.Join("pruner", fsm.RoleBackupManager)
		l.Join("pruned-shelf", fsm.RoleStorage)

		repository := fsm.NewRepository{ID: "r-pruned", Password: []byte("sealed")}
		l.MustApply("user:root",
			&command.CreateClient{ID: "pruned", Name: "pruned", Repository: repository},
			&command.CreateBackup{ID: "pruned-1", Client: "pruned", Source: &fsm.Source{Paths: []string{"/x"}}})

		l.MustApply("plan:assign", &command.PutAssignment{Client: "pruned", Storages: []string{"pruned-shelf"}})
		l.MustApply("plan:place", &command.AssignBackup{
			ID:       "pruned-1",
			From:     fsm.Queued,
			Node:     "pruner",
			Storages: []string{"pruned-shelf"},
		})

		failed := fsm.Outcome{Status: fsm.Failed}
		l.MustApply("node:pruner", &command.FinishBackup{ID: "pruned-1", Attempt: 1, Outcome: failed})
		l.MustApply("user:root", &command.CreateJob{ID: "prune-9", Kind: fsm.PruneJob, Repository: "r-pruned"})
		l.MustApply("plan:place", &command.AssignJob{ID: "prune-9", From: fsm.Queued, Node: "pruner"})
		l.MustApply("node:pruner", &command.FinishJob{
			ID:      "prune-9",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Forgotten: 2},
		})
	})
}

func init() {
	addGoldenStep("sizes", func(l *fsmtest.Env) {
		l.AddSizedTask()
		l.FinishSized("sized-1", fsmtest.TwoShares())
		l.FinishSized("sized-2", fsmtest.TwoShares(fsmtest.EmptyB))
	})
}

func init() {
	addGoldenStep("source", func(l *fsmtest.Env) {
		machine := fsm.Source{Paths: []string{"/", "/home"}, OneFileSystem: true, ExcludeSnapshots: true}
		l.MustApply("user:op",
			&command.CreateTask{
				ID:     "snap",
				Name:   "snap",
				Client: "c1",
				Source: machine,
			},
			&command.UpdateTask{ID: "snap", Source: &fsm.Source{Paths: []string{"/srv/.bcm"}, As: []string{"/srv"}}})
	})
}

func init() {
	addGoldenStep("divided runs", func(l *fsmtest.Env) {
		e := fsmtest.AddNAS(l, fsm.TaskOptions{Readers: 2})
		change := fsm.TaskOptionsChange{Readers: new(fsm.Readers(3)), MaxReads: new(12)}
		e.MustApply("user:root", &command.UpdateTask{ID: "nas", TaskOptionsChange: change})

		e.StartBackup()
		e.MustApply("node:d1", &command.ExplainDivision{Coordinator: e.Coordinator(), Text: "large"}, e.Add(1, 2, 3, 4))

		e.Assign(1, "d1")
		e.Assign(2, "d2")
		e.Assign(3, "d3")
		e.Assign(4, "d1")
		e.MustApply("node:d2", &command.StartReader{ReaderOrder: e.ReaderOrder("d2")})
		e.MustApply("plan:divide", &command.RecallPart{SeenPart: e.Seen(4)})

		e.Finish(4, fsm.EndReturned)
		e.Finish(1, fsm.EndComplete)
		e.Finish(3, fsm.EndOtherFiles)
		e.MustApply("node:d2", &command.StallReader{ReaderOrder: e.ReaderOrder("d2"), Cause: "/srv does not respond"})
		e.MustApply("plan:divide",
			&command.EndReader{ReaderOrder: e.ReaderOrder("d2"), Fault: "node d2 is offline"},
			&command.FailPart{SeenPart: e.Seen(3), Reason: "no node can take it"},
		)

		e.MustApply("node:d1",
			&command.StopParts{Coordinator: e.Coordinator(), Numbers: []int{2}},
			&command.CollectParts{Coordinator: e.Coordinator(), Numbers: []int{1}},
		)

		e.FinishBackup()

		e.StartVerification()
		e.MustApply("node:d1", e.Add(1, 2))
		e.Assign(1, "d2")
	})
}
