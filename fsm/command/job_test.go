package command_test

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestJobCommands(t *testing.T) {
	restore := func(r fsm.Restore, node string) *command.CreateJob {
		return &command.CreateJob{
			ID:      "j9",
			Kind:    fsm.RestoreJob,
			Backup:  "done",
			Node:    node,
			Restore: r,
		}
	}

	runCases(t, []commandCase{
		{
			name: "restore",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r"}, "name-b1"),
			want: []string{"~ history/2026-01/t1", "+ jobs/j9 attempt=0, backup=done, by=user:ru"},
		},
		{
			name: "verify",
			by:   "user:bu",
			cmd: &command.CreateJob{
				ID:      "j9",
				Kind:    fsm.VerifyJob,
				Backup:  "done",
				Percent: 10,
			},
			want: []string{"+ jobs/j9"},
		},
		{
			name: "restore without the right",
			by:   "user:bu",
			cmd:  restore(fsm.Restore{Target: "/r"}, "b1"),
			code: fsm.Denied,
		},
		{
			name: "verify without the right",
			by:   "user:ru",
			cmd:  &command.CreateJob{ID: "j9", Kind: fsm.VerifyJob, Backup: "done"},
			code: fsm.Denied,
		},
		{
			name: "another kind",
			by:   "user:root",
			cmd:  &command.CreateJob{ID: "j9", Kind: fsm.ForgetJob, Backup: "done"},
			code: fsm.Invalid,
		},
		{
			name: "nothing stored",
			by:   "user:ru",
			cmd: &command.CreateJob{
				ID:      "j9",
				Kind:    fsm.RestoreJob,
				Backup:  "live",
				Node:    "b1",
				Restore: fsm.Restore{Target: "/r"},
			},
			code: fsm.Conflict,
		},
		{
			name: "no backup",
			by:   "user:ru",
			cmd:  &command.CreateJob{ID: "j9", Kind: fsm.RestoreJob, Backup: "x"},
			code: fsm.NotFound,
		},
		{
			name: "no node",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r"}, ""),
			code: fsm.Invalid,
		},
		{
			name: "not a backup manager",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r"}, "s1"),
			code: fsm.Invalid,
		},
		{
			name: "a relative target",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "r"}, "b1"),
			code: fsm.Invalid,
		},
		{
			name: "a path that climbs",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r", Path: "/a/../../b"}, "b1"),
			code: fsm.Invalid,
		},
		{
			name: "restore to the origin",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Origin: true, Overwrite: fsm.Beside, DryRun: true}, ""),
			want: []string{"+ jobs/j9 attempt=0, backup=done, by=user:ru"},
		},
		{
			name: "to the origin and elsewhere",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Origin: true, Target: "/r"}, ""),
			code: fsm.Invalid,
		},
		{
			name: "one of several paths climbs",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r", Only: []string{"a", "b/../../c"}}, "b1"),
			code: fsm.Invalid,
		},
		{
			name: "too many paths",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r", Only: make([]string, fsm.MaxOnlyPaths+1)}, "b1"),
			code: fsm.Invalid,
		},
		{
			name: "overwrite",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r", Overwrite: "perhaps"}, "b1"),
			code: fsm.Invalid,
		},
		{
			name: "percent",
			by:   "user:bu",
			cmd: &command.CreateJob{
				ID:      "j9",
				Kind:    fsm.VerifyJob,
				Backup:  "done",
				Percent: 101,
			},
			code: fsm.Invalid,
		},
		{
			name: "of a repository",
			by:   "user:bu",
			cmd:  &command.CreateJob{ID: "j9", Kind: fsm.VerifyJob, Repository: "web"},
			want: []string{"+ jobs/j9"},
		},
		{
			name: "of an empty one",
			by:   "user:bu",
			cmd:  &command.CreateJob{ID: "j9", Kind: fsm.VerifyJob, Repository: "db"},
			code: fsm.Conflict,
		},
		{
			name: "of none",
			by:   "user:bu",
			cmd:  &command.CreateJob{ID: "j9", Kind: fsm.VerifyJob, Repository: "x"},
			code: fsm.NotFound,
		},
		{
			name: "of nothing",
			by:   "user:bu",
			cmd:  &command.CreateJob{ID: "j9", Kind: fsm.VerifyJob},
			code: fsm.Invalid,
		},
		{
			name: "of both",
			by:   "user:bu",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.VerifyJob,
				Backup:     "done",
				Repository: "web",
			},
			code: fsm.Invalid,
		},
		{
			name: "a restore from a repository",
			by:   "user:root",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.RestoreJob,
				Repository: "web",
				Snapshot:   "s",
				AsOf:       fsmtest.StartTime,
				Node:       "b1",
				Restore:    fsm.Restore{Target: "/r"},
			},
			want: []string{"+ history/2026-01/c1", "+ jobs/j9"},
		},
		{
			name: "a restore from a repository without the right to all",
			by:   "user:ru",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.RestoreJob,
				Repository: "web",
				Snapshot:   "s",
				Node:       "b1",
				Restore:    fsm.Restore{Target: "/r"},
			},
			code: fsm.Denied,
		},
		{
			name: "a restore as of a time to come",
			by:   "user:root",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.RestoreJob,
				Repository: "web",
				Snapshot:   "s",
				AsOf:       fsmtest.StartTime.Add(time.Hour),
				Node:       "b1",
				Restore:    fsm.Restore{Target: "/r"},
			},
			code: fsm.Invalid,
		},
		{
			name: "a verify of a snapshot",
			by:   "user:root",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.VerifyJob,
				Repository: "web",
				Snapshot:   "s",
			},
			code: fsm.Invalid,
		},
		{
			name: "a restore of all",
			by:   "user:ru",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.RestoreJob,
				Repository: "web",
				Node:       "b1",
			},
			code: fsm.Invalid,
		},
		{
			name: "a prune of one",
			by:   "user:op",
			cmd:  &command.CreateJob{ID: "j9", Kind: fsm.PruneJob, Backup: "done"},
			code: fsm.Invalid,
		},
		{
			name: "a prune without the right",
			by:   "user:bu",
			cmd:  &command.CreateJob{ID: "j9", Kind: fsm.PruneJob, Repository: "web"},
			code: fsm.Denied,
		},
		{
			name: "a copy to nowhere",
			by:   "user:op",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.CopyJob,
				Repository: "web",
				Storage:    "s1",
			},
			code: fsm.Invalid,
		},
		{
			name: "a copy from nowhere",
			by:   "user:op",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.CopyJob,
				Repository: "web",
				Node:       "s2",
			},
			code: fsm.Invalid,
		},
		{
			name: "a copy to itself",
			by:   "user:op",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.CopyJob,
				Repository: "web",
				Node:       "s1",
				Storage:    "s1",
			},
			code: fsm.Invalid,
		},
		{
			name: "a copy to where it does not belong",
			by:   "user:op",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.CopyJob,
				Repository: "web",
				Node:       "s2",
				Storage:    "s1",
			},
			code: fsm.Invalid,
		},
		{
			name: "a scrub of nothing",
			by:   "user:op",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.ScrubJob,
				Repository: "web",
				Node:       "s2",
			},
			code: fsm.Invalid,
		},
		{
			name: "a scrub",
			by:   "user:op",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.ScrubJob,
				Repository: "web",
				Node:       "s1",
			},
			want: []string{"+ jobs/j9"},
		},
		{
			name: "a scrub that trims",
			by:   "user:op",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.ScrubJob,
				Repository: "web",
				Node:       "s1",
				Trim:       fsm.TrimAll,
			},
			code: fsm.Invalid,
		},
		{
			name: "a copy to no storage",
			by:   "user:op",
			cmd: &command.CreateJob{
				ID:         "j9",
				Kind:       fsm.CopyJob,
				Repository: "web",
				Node:       "b1",
				Storage:    "s1",
			},
			code: fsm.Invalid,
		},

		{
			by:   "plan:place",
			cmd:  &command.AssignJob{ID: "verify", From: fsm.Queued, Node: "b1"},
			want: []string{"~ jobs/verify assigned_at"},
		},
		{
			name: "seen otherwise",
			by:   "plan:place",
			cmd:  &command.AssignJob{ID: "verify", From: fsm.Interrupted, Node: "b1"},
			code: fsm.Conflict,
		},
		{
			name: "unknown",
			by:   "plan:place",
			cmd:  &command.AssignJob{ID: "x", From: fsm.Queued, Node: "b1"},
			code: fsm.NotFound,
		},
		{by: "node:b2", cmd: &command.StartJob{ID: "restore", Attempt: 1}, want: []string{"~ jobs/restore started_at"}},
		{
			name: "not its node",
			by:   "node:b1",
			cmd:  &command.StartJob{ID: "restore", Attempt: 1},
			code: fsm.Conflict,
		},
		{
			by: "node:b2",
			cmd: &command.FinishJob{
				ID:      "restore",
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Failed, Error: "no room"},
			},
			want: []string{"~ history/2026-01/t1", "~ jobs/restore error: <nil> → no room"},
		},
		{
			name: "no end",
			by:   "node:b2",
			cmd:  &command.FinishJob{ID: "restore", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Deleted}},
			code: fsm.Invalid,
		},
		{
			by:   "plan:fail",
			cmd:  &command.InterruptJob{ID: "restore", Attempt: 1, Reason: "gone"},
			want: []string{"~ jobs/restore error: <nil> → gone"},
		},
		{
			name: "not at work",
			by:   "plan:fail",
			cmd:  &command.InterruptJob{ID: "verify"},
			code: fsm.Conflict,
		},
		{
			name: "waiting",
			by:   "user:bu",
			cmd:  &command.CancelJob{ID: "verify"},
			want: []string{"~ jobs/verify finished_at"},
		},
		{
			name: "at work",
			by:   "user:ru",
			cmd:  &command.CancelJob{ID: "restore"},
			want: []string{"~ jobs/restore cancel"},
		},
		{
			name: "without the right",
			by:   "user:bu",
			cmd:  &command.CancelJob{ID: "restore"},
			code: fsm.Denied,
		},
		{
			name: "stale",
			by:   "user:ru",
			cmd:  &command.CancelJob{ID: "restore", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:ru",
			cmd:  &command.CancelJob{ID: "x"},
			code: fsm.NotFound,
		},
	})
}

// When somebody asks for a job that only the cluster creates, the error says so.
func TestInternalJobKinds(t *testing.T) {
	env := fsmtest.Populated(t)
	for kind, want := range map[fsm.JobKind]string{
		fsm.SyncJob:    "only the cluster itself creates",
		fsm.ForgetJob:  "only the cluster itself creates",
		fsm.LaunchJob:  "only the cluster itself creates",
		fsm.CertifyJob: "only the cluster itself creates",
		"odd":          `"odd" is not one of`,
	} {
		_, err := env.Try("user:root", &command.CreateJob{ID: "j9", Kind: kind})
		if fsm.CodeOf(err) != fsm.Invalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want the code %q and %q in the error", kind, err, fsm.Invalid, want)
		}
	}
}
