package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestBackupCommands(t *testing.T) {
	src := &fsm.Source{Paths: []string{"/x"}}
	slot := fsmtest.StartTime.Add(10 * time.Minute)
	runCases(t, []commandCase{
		{
			name: "of a task",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9", Task: "web files"},
			want: []string{"+ backups/b9 attempt=0, client=c1"},
		},
		{
			name: "of a source, without the right to read any path",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9", Client: "web", Source: src},
			code: fsm.Denied,
		},
		{
			name: "of a source",
			by:   "user:op",
			cmd:  &command.CreateBackup{ID: "b9", Client: "web", Source: src},
			want: []string{"+ backups/b9 attempt=0, avoids_managers=true, client=c1"},
		},
		{
			name: "of a slot",
			by:   "plan:schedule",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t3", Slot: fsmtest.StartTime.Add(4 * time.Minute)},
			want: []string{"+ backups/b9", "~ tasks/t3 last_slot"},
		},
		{
			name: "of a slot too far ahead",
			by:   "plan:schedule",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t1", Slot: slot},
			code: fsm.Conflict,
		},
		{
			name: "of a slot that has passed",
			by:   "plan:schedule",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t1", Slot: fsmtest.StartTime},
			code: fsm.Conflict,
		},
		{
			name: "at work already",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t3"},
			code: fsm.Conflict,
		},
		{
			name: "waiting already",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t2"},
			code: fsm.Conflict,
		},
		{
			name: "id taken",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "done", Task: "t1"},
			code: fsm.Conflict,
		},
		{
			name: "of nothing",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9"},
			code: fsm.Invalid,
		},
		{
			name: "of a client and nothing",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9", Client: "web"},
			code: fsm.Invalid,
		},
		{
			name: "of a task and a source",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t1", Source: src},
			code: fsm.Invalid,
		},
		{
			name: "no such task",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9", Task: "x"},
			code: fsm.NotFound,
		},
		{
			name: "no such level",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t1", Level: "half"},
			code: fsm.Invalid,
		},
		{
			name: "without the right",
			by:   "user:ru",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t1"},
			code: fsm.Denied,
		},

		{
			by: "plan:place",
			cmd: &command.AssignBackup{
				ID:       "wait",
				From:     fsm.Queued,
				Node:     "b2",
				Storages: []string{"s1"},
			},
			want: []string{"~ backups/wait attempt: 0 → 1", "~ repositories/r2 filled"},
		},
		{
			name: "seen otherwise",
			by:   "plan:place",
			cmd:  &command.AssignBackup{ID: "wait", From: fsm.Interrupted, Node: "b2"},
			code: fsm.Conflict,
		},
		{
			name: "another attempt",
			by:   "plan:place",
			cmd: &command.AssignBackup{
				ID:      "wait",
				From:    fsm.Queued,
				Attempt: 1,
				Node:    "b2",
			},
			code: fsm.Conflict,
		},
		{
			name: "at work",
			by:   "plan:place",
			cmd: &command.AssignBackup{
				ID:      "live",
				From:    fsm.Running,
				Attempt: 1,
				Node:    "b2",
			},
			code: fsm.Conflict,
		},
		{
			name: "no such node",
			by:   "plan:place",
			cmd:  &command.AssignBackup{ID: "wait", From: fsm.Queued, Node: "x"},
			code: fsm.NotFound,
		},
		{
			name: "no such storage",
			by:   "plan:place",
			cmd: &command.AssignBackup{
				ID:       "wait",
				From:     fsm.Queued,
				Node:     "b2",
				Storages: []string{"x"},
			},
			code: fsm.NotFound,
		},
		{
			name: "unknown",
			by:   "plan:place",
			cmd:  &command.AssignBackup{ID: "x"},
			code: fsm.NotFound,
		},
		{
			name: "by a user",
			by:   "user:root",
			cmd:  &command.AssignBackup{ID: "wait", From: fsm.Queued, Node: "b2"},
			code: fsm.Denied,
		},

		{name: "again", by: "node:b1", cmd: &command.StartBackup{ID: "live", Attempt: 1}},
		{
			name: "not its node",
			by:   "node:b2",
			cmd:  &command.StartBackup{ID: "live", Attempt: 1},
			code: fsm.Conflict,
		},
		{
			name: "not its attempt",
			by:   "node:b1",
			cmd:  &command.StartBackup{ID: "live", Attempt: 2},
			code: fsm.Conflict,
		},
		{
			name: "ended",
			by:   "node:b1",
			cmd:  &command.StartBackup{ID: "done", Attempt: 1},
			code: fsm.Conflict,
		},
		{
			name: "by a user",
			by:   "user:root",
			cmd:  &command.StartBackup{ID: "live", Attempt: 1},
			code: fsm.Denied,
		},

		{
			by: "node:b1",
			cmd: &command.FinishBackup{
				ID:      "live",
				Attempt: 1,
				Outcome: fsm.Outcome{
					Status:   fsm.Warning,
					Snapshot: "s",
					Stats:    fsm.Stats{Files: 3},
					Warnings: []string{"one file"},
				},
			},
			want: []string{
				"~ backups/live error: <nil> → one file, finished_at: 0 → 12:00:",
				"~ history/2026-01/s1",
				"+ history/2026-01/t3",
				"~ holdings/r1/s1 changed_at",
				"+ warnings/live texts=[one file]",
			},
		},
		{
			name: "again",
			by:   "node:b1",
			cmd: &command.FinishBackup{
				ID:      "done",
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap"},
			},
		},
		{
			name: "a second end",
			by:   "node:b1",
			cmd:  &command.FinishBackup{ID: "done", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}},
			code: fsm.Conflict,
		},
		{
			name: "no end",
			by:   "node:b1",
			cmd:  &command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Running}},
			code: fsm.Invalid,
		},
		{
			name: "not its node",
			by:   "node:b2",
			cmd:  &command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}},
			code: fsm.Conflict,
		},
		{
			name: "not its attempt",
			by:   "node:b1",
			cmd:  &command.FinishBackup{ID: "live", Attempt: 0, Outcome: fsm.Outcome{Status: fsm.Failed}},
			code: fsm.Conflict,
		},

		{
			by:   "plan:fail",
			cmd:  &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "gone"},
			want: []string{"~ backups/live error: <nil> → gone, status: running → interrupted"},
		},
		{
			name: "not at work",
			by:   "plan:fail",
			cmd:  &command.InterruptBackup{ID: "wait"},
			code: fsm.Conflict,
		},
		{
			name: "not its node",
			by:   "node:b2",
			cmd:  &command.InterruptBackup{ID: "live", Attempt: 1},
			code: fsm.Conflict,
		},

		{
			name: "waiting",
			by:   "user:bu",
			cmd:  &command.CancelBackup{ID: "wait"},
			want: []string{"~ backups/wait finished_at: 0 → 12:00:", "+ history/2026-01/t2"},
		},
		{
			name: "at work",
			by:   "user:bu",
			cmd:  &command.CancelBackup{ID: "live"},
			want: []string{"~ backups/live cancel: <nil> → true"},
		},
		{
			name: "ended",
			by:   "user:bu",
			cmd:  &command.CancelBackup{ID: "done"},
			code: fsm.Conflict,
		},
		{
			name: "stale",
			by:   "user:bu",
			cmd:  &command.CancelBackup{ID: "live", IfIndex: 1},
			code: fsm.Precondition,
		},

		{
			name: "in use",
			by:   "user:adm",
			cmd:  &command.DeleteBackup{ID: "done", Job: "f"},
			code: fsm.Conflict,
		},
		{
			name: "at work",
			by:   "user:adm",
			cmd:  &command.DeleteBackup{ID: "live", Job: "f"},
			code: fsm.Conflict,
		},
		{
			name: "stale",
			by:   "user:adm",
			cmd:  &command.DeleteBackup{ID: "done", Job: "f", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "without the right",
			by:   "user:op",
			cmd:  &command.DeleteBackup{ID: "done", Job: "f"},
			code: fsm.Denied,
		},
		{
			name: "unknown",
			by:   "user:adm",
			cmd:  &command.DeleteBackup{ID: "x", Job: "f"},
			code: fsm.NotFound,
		},
	})
}
