package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("new repository", func(env *fsmtest.Env) {
		env.MustApply("user:root", &command.CreateClient{ID: "c-left", Name: "left", SharedRepository: "r1"})
		env.MustApply("user:root", fsmtest.NewRepository("c-left", "r-left"))
	})
}

func init() {
	addGoldenStep("interruption", func(env *fsmtest.Env) {
		env.Enrol("laptop", "")
		env.MustApply("user:bu", &command.CreateBackup{ID: "asleep", Task: "t-laptop"})
		env.MustApply("plan:place", &command.AssignBackup{ID: "asleep", From: fsm.Queued, Node: "laptop"})
		env.MustApply("node:laptop",
			&command.ReportCleanup{ID: "asleep", Attempt: 1, Error: "exit status 1"},
			&command.InterruptBackup{ID: "asleep", Attempt: 1, Reason: fsm.AgentStopped})
	})
}

func init() {
	addGoldenStep("keys", func(env *fsmtest.Env) {
		env.AddKeyedClient()
		env.StartKeyed("keyed-1")
		env.MustApply("node:keyer",
			&command.ProposeKey{Backup: "keyed-1", Key: []byte("key")},
			&command.ReportKey{Run: "keyed-1", Storage: "vault", Key: []byte("key")},
			&command.ReportKey{Run: "keyed-1", Storage: "vault", Problem: fsm.KeyBypassed})
		env.FinishKeyed("keyed-1", true)
		env.StartVerification("keyed-check", "")
		env.FinishVerification("keyed-check", fsm.Succeeded)
	})
}

// listWarnings ends a backup with a list of all its warnings.
func listWarnings(env *fsmtest.Env) {
	env.T.Helper()
	env.MustApply("user:op", &command.CreateTask{
		ID:     "listed",
		Name:   "listed",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/listed"}},
	})

	env.StartTask("listed", "listed")
	env.MustApply("node:b1", &command.FinishBackup{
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

	env.MustApply("user:op", &command.CreateJob{
		ID:      "by-name",
		Kind:    fsm.RestoreJob,
		Backup:  "listed",
		Node:    "b1",
		Restore: fsm.Restore{Target: "/to", Owners: fsm.OwnersByName},
	})
}

// The tests of prunes are in package plan, because their commands and plans work together.
func init() {
	addGoldenStep("prune forgets snapshots", func(env *fsmtest.Env) {
		env.Join("pruner", fsm.RoleBackupManager)
		env.Join("pruned-shelf", fsm.RoleStorage)

		repository := fsm.NewRepository{ID: "r-pruned", Password: []byte("sealed")}
		env.MustApply("user:root",
			&command.CreateClient{ID: "pruned", Name: "pruned", Repository: repository},
			&command.CreateBackup{ID: "pruned-1", Client: "pruned", Source: &fsm.Source{Paths: []string{"/x"}}})

		env.MustApply("plan:assign", &command.PutAssignment{Client: "pruned", Storages: []string{"pruned-shelf"}})
		env.MustApply("plan:place", &command.AssignBackup{
			ID:       "pruned-1",
			From:     fsm.Queued,
			Node:     "pruner",
			Storages: []string{"pruned-shelf"},
		})

		failed := fsm.Outcome{Status: fsm.Failed}
		env.MustApply("node:pruner", &command.FinishBackup{ID: "pruned-1", Attempt: 1, Outcome: failed})
		env.MustApply("user:root", &command.CreateJob{ID: "prune-9", Kind: fsm.PruneJob, Repository: "r-pruned"})
		env.MustApply("plan:place", &command.AssignJob{ID: "prune-9", From: fsm.Queued, Node: "pruner"})
		env.MustApply("node:pruner", &command.FinishJob{
			ID:      "prune-9",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Forgotten: 2},
		})
	})
}

func init() {
	addGoldenStep("sizes", func(env *fsmtest.Env) {
		env.AddSizedTask()
		env.FinishSized("sized-1", fsmtest.TwoShares())
		env.FinishSized("sized-2", fsmtest.TwoShares(fsmtest.EmptyB))
	})
}

func init() {
	addGoldenStep("source", func(env *fsmtest.Env) {
		machine := fsm.Source{Paths: []string{"/", "/home"}, OneFileSystem: true, ExcludeSnapshots: true}
		env.MustApply("user:op",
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
	addGoldenStep("divided runs", func(base *fsmtest.Env) {
		env := fsmtest.AddNAS(base, fsm.TaskOptions{Readers: 2})
		change := fsm.TaskOptionsChange{Readers: new(fsm.Readers(3)), MaxReads: new(12)}
		env.MustApply("user:root", &command.UpdateTask{ID: "nas", TaskOptionsChange: change})

		env.StartBackup()
		env.MustApply("node:d1", &command.ExplainDivision{Coordinator: env.Coordinator(), Text: "large"},
			env.Add(1, 2, 3, 4))

		env.Assign(1, "d1")
		env.Assign(2, "d2")
		env.Assign(3, "d3")
		env.Assign(4, "d1")
		env.MustApply("node:d2", &command.StartReader{ReaderOrder: env.ReaderOrder("d2")})
		env.MustApply("plan:divide", &command.RecallPart{SeenPart: env.Seen(4)})

		env.Finish(4, fsm.EndReturned)
		env.Finish(1, fsm.EndComplete)
		env.Finish(3, fsm.EndSourceMismatch)
		env.MustApply("node:d2", &command.StallReader{
			ReaderOrder: env.ReaderOrder("d2"),
			Cause:       "/srv does not respond",
		})
		env.MustApply("plan:divide",
			&command.EndReader{ReaderOrder: env.ReaderOrder("d2"), Fault: "node d2 is offline"},
			&command.FailPart{SeenPart: env.Seen(3), Reason: "no node can take it"},
		)

		env.MustApply("node:d1",
			&command.StopParts{Coordinator: env.Coordinator(), Numbers: []int{2}},
			&command.CollectParts{Coordinator: env.Coordinator(), Numbers: []int{1}},
		)

		env.FinishBackup()

		env.StartVerification()
		env.MustApply("node:d1", env.Add(1, 2))
		env.Assign(1, "d2")
	})
}

func init() {
	addGoldenStep("bin", func(env *fsmtest.Env) {
		source := fsm.Source{Paths: []string{"/data"}}
		env.MustApply("user:op", &command.CreateTask{
			ID:     "binned",
			Name:   "binned",
			Client: "c1",
			Source: source,
		})

		env.FinishLacking("binned-1", "binned", "/data/accounts")
		env.FinishLacking("binned-2", "binned", "/data/accounts")
		env.MustApply("user:root",
			&command.AcceptBackup{ID: "binned-2"},
			&command.ChangeSettings{Bin: &fsm.BinRule{Keep: 4 * fsm.Day}},
			&command.UpdateTask{ID: "binned", Retention: &fsm.Retention{Last: 1}, Request: "request"})
		env.MustApply("plan:retain", &command.DeleteBackup{ID: "binned-1"}, &command.DeleteBackup{ID: "binned-2"})
		env.MustApply("user:root",
			&command.UndeleteBackups{IDs: []string{"binned-2"}}, &command.EmptyBin{IDs: []string{"binned-1"}})
	})
}

func init() {
	addGoldenStep("parts of a database", func(env *fsmtest.Env) {
		env.Enrol("shop", "")
		env.MustApply("user:adm", &command.CreateTask{
			ID:     "t-sql",
			Name:   "sql",
			Client: "c-shop",
			Source: fsm.Source{Postgres: "host=db"},
		})

		for _, id := range []string{"sql-first", "sql-log"} {
			env.MustApply("user:bu", &command.CreateBackup{ID: id, Task: "t-sql"})
			env.MustApply("plan:place", &command.AssignBackup{ID: id, From: fsm.Queued, Node: "shop"})
			if id == "sql-first" {
				env.MustApply("node:shop", &command.BeginCopy{ID: id, Attempt: 1})
			}

			cursor := &fsm.Cursor{Kind: fsm.PostgresSource, History: "one", NeedsCopy: id == "sql-log"}
			cursor.Covers = fsm.Span{From: 1, To: 2} // by a wrong clock
			out := fsm.Outcome{Status: fsm.Succeeded, Snapshot: id, Cursor: cursor}
			env.MustApply("node:shop", &command.FinishBackup{ID: id, Attempt: 1, Outcome: out})
		}
	})
}

func init() {
	addGoldenStep("keys, then a restore and its undo", func(env *fsmtest.Env) {
		env.StartKeyed("replaced")
		env.FinishKeyed("replaced", true)
		env.StartReplacing("replacing", "replaced", fsm.Restore{Origin: true})
		env.StoreUndoBackup("replacing", "undo-backup")
		env.FinishReplacing("replacing")
		env.MustApply("user:root", fsmtest.Undo("undoing", "replacing"))
	})
}

func init() {
	addGoldenStep("folders, and a machine that has gone off", func(env *fsmtest.Env) {
		source := fsm.Source{Paths: []string{"/app/current"}}
		env.MustApply("user:op",
			&command.UpdateClient{ID: "c1", Folders: &[]string{"/app/releases"}},
			&command.CreateBackup{ID: "deployed", Client: "c1", Source: &source})
		env.MustApply("plan:place", &command.AssignBackup{
			ID:       "deployed",
			From:     fsm.Queued,
			Node:     "b1",
			Storages: []string{"s1"},
		})
		env.MustApply("node:b1", &command.FinishBackup{ID: "deployed", Attempt: 1, Outcome: fsm.Outcome{
			Status:   fsm.Succeeded,
			Snapshot: "deployed",
			Shares:   fsm.Shares{{Name: "nas:/app"}},
			Links:    fsm.ResolvedPaths{{Path: "/app/current", Target: "/app/releases/1"}},
			Cursor:   &fsm.Cursor{Kind: fsm.VMSource, HasGoneOff: true, Risk: "it is off"},
		}})
	})
}
