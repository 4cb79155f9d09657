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
			code: "",
			want: []string{"+ backups/b9 attempt=0, client=c1"},
		},
		{
			name: "of a source",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9", Client: "web", Source: src},
			code: "",
			want: []string{"+ backups/b9 attempt=0, client=c1"},
		},
		{
			name: "of a slot",
			by:   "plan:schedule",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t3", Slot: fsmtest.StartTime.Add(4 * time.Minute)},
			code: "",
			want: []string{"+ backups/b9", "~ tasks/t3 last_slot"},
		},
		{
			name: "of a slot too far ahead",
			by:   "plan:schedule",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t1", Slot: slot},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "of a slot that has passed",
			by:   "plan:schedule",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t1", Slot: fsmtest.StartTime},
			code: fsm.Conflict,
			want: nil,
		},
		{"at work already", "user:bu", &command.CreateBackup{ID: "b9", Task: "t3"}, fsm.Conflict, nil},
		{"waiting already", "user:bu", &command.CreateBackup{ID: "b9", Task: "t2"}, fsm.Conflict, nil},
		{"id taken", "user:bu", &command.CreateBackup{ID: "done", Task: "t1"}, fsm.Conflict, nil},
		{"of nothing", "user:bu", &command.CreateBackup{ID: "b9"}, fsm.Invalid, nil},
		{"of a client and nothing", "user:bu", &command.CreateBackup{ID: "b9", Client: "web"}, fsm.Invalid, nil},
		{
			name: "of a task and a source",
			by:   "user:bu",
			cmd:  &command.CreateBackup{ID: "b9", Task: "t1", Source: src},
			code: fsm.Invalid,
			want: nil,
		},
		{"no such task", "user:bu", &command.CreateBackup{ID: "b9", Task: "x"}, fsm.NotFound, nil},
		{"no such level", "user:bu", &command.CreateBackup{ID: "b9", Task: "t1", Level: "half"}, fsm.Invalid, nil},
		{"without the right", "user:ru", &command.CreateBackup{ID: "b9", Task: "t1"}, fsm.Denied, nil},

		{
			name: "",
			by:   "plan:place",
			cmd: &command.AssignBackup{
				ID:       "wait",
				From:     fsm.Queued,
				Node:     "b2",
				Storages: []string{"s1"},
			},
			code: "",
			want: []string{"~ backups/wait attempt: 0 → 1", "~ repositories/r2 filled"},
		},
		{
			name: "seen otherwise",
			by:   "plan:place",
			cmd:  &command.AssignBackup{ID: "wait", From: fsm.Interrupted, Node: "b2"},
			code: fsm.Conflict,
			want: nil,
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
			want: nil,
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
			want: nil,
		},
		{
			name: "no such node",
			by:   "plan:place",
			cmd:  &command.AssignBackup{ID: "wait", From: fsm.Queued, Node: "x"},
			code: fsm.NotFound,
			want: nil,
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
			want: nil,
		},
		{"unknown", "plan:place", &command.AssignBackup{ID: "x"}, fsm.NotFound, nil},
		{"by a user", "user:root", &command.AssignBackup{ID: "wait", From: fsm.Queued, Node: "b2"}, fsm.Denied, nil},

		{"again", "node:b1", &command.StartBackup{ID: "live", Attempt: 1}, "", nil},
		{"not its node", "node:b2", &command.StartBackup{ID: "live", Attempt: 1}, fsm.Conflict, nil},
		{"not its attempt", "node:b1", &command.StartBackup{ID: "live", Attempt: 2}, fsm.Conflict, nil},
		{"ended", "node:b1", &command.StartBackup{ID: "done", Attempt: 1}, fsm.Conflict, nil},
		{"by a user", "user:root", &command.StartBackup{ID: "live", Attempt: 1}, fsm.Denied, nil},

		{
			name: "",
			by:   "node:b1",
			cmd: &command.FinishBackup{
				ID:      "live",
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Warning, Snapshot: "s", Warnings: []string{"one file"}},
			},
			code: "",
			want: []string{
				"~ backups/live error: <nil> → one file, finished_at: 0 → 12:00:",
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
			code: "",
			want: nil,
		},
		{
			name: "a second end",
			by:   "node:b1",
			cmd:  &command.FinishBackup{ID: "done", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "no end",
			by:   "node:b1",
			cmd:  &command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Running}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "not its node",
			by:   "node:b2",
			cmd:  &command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "not its attempt",
			by:   "node:b1",
			cmd:  &command.FinishBackup{ID: "live", Attempt: 0, Outcome: fsm.Outcome{Status: fsm.Failed}},
			code: fsm.Conflict,
			want: nil,
		},

		{
			name: "",
			by:   "plan:fail",
			cmd:  &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "gone"},
			code: "",
			want: []string{"~ backups/live error: <nil> → gone, status: running → interrupted"},
		},
		{"not at work", "plan:fail", &command.InterruptBackup{ID: "wait"}, fsm.Conflict, nil},
		{"not its node", "node:b2", &command.InterruptBackup{ID: "live", Attempt: 1}, fsm.Conflict, nil},

		{
			name: "waiting",
			by:   "user:bu",
			cmd:  &command.CancelBackup{ID: "wait"},
			code: "",
			want: []string{"~ backups/wait finished_at: 0 → 12:00:"},
		},
		{
			name: "at work",
			by:   "user:bu",
			cmd:  &command.CancelBackup{ID: "live"},
			code: "",
			want: []string{"~ backups/live cancel: <nil> → true"},
		},
		{"ended", "user:bu", &command.CancelBackup{ID: "done"}, fsm.Conflict, nil},
		{"stale", "user:bu", &command.CancelBackup{ID: "live", IfIndex: 1}, fsm.Precondition, nil},

		{"in use", "user:adm", &command.DeleteBackup{ID: "done", Job: "f"}, fsm.Conflict, nil},
		{"at work", "user:adm", &command.DeleteBackup{ID: "live", Job: "f"}, fsm.Conflict, nil},
		{"stale", "user:adm", &command.DeleteBackup{ID: "done", Job: "f", IfIndex: 1}, fsm.Precondition, nil},
		{"without the right", "user:op", &command.DeleteBackup{ID: "done", Job: "f"}, fsm.Denied, nil},
		{"unknown", "user:adm", &command.DeleteBackup{ID: "x", Job: "f"}, fsm.NotFound, nil},
	})
}
