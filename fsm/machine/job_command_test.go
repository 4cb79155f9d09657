package machine

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/options"
)

func TestJobCommands(t *testing.T) {
	restore := func(r fsm.Restore, node string) *jobcmd.CreateJob {
		return &jobcmd.CreateJob{
			ID:      "j9",
			Kind:    catalog.RestoreJob,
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
			code: "",
			want: []string{"+ jobs/j9 attempt=0, backup=done, by=user:ru"},
		},
		{
			name: "verify",
			by:   "user:bu",
			cmd: &jobcmd.CreateJob{
				ID:      "j9",
				Kind:    catalog.VerifyJob,
				Backup:  "done",
				Percent: 10,
			},
			code: "",
			want: []string{"+ jobs/j9"},
		},
		{"restore without the right", "user:bu", restore(fsm.Restore{Target: "/r"}, "b1"), fsm.Denied, nil},
		{
			name: "verify without the right",
			by:   "user:ru",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.VerifyJob, Backup: "done"},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "another kind",
			by:   "user:root",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.ForgetJob, Backup: "done"},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "nothing stored",
			by:   "user:ru",
			cmd: &jobcmd.CreateJob{
				ID:      "j9",
				Kind:    catalog.RestoreJob,
				Backup:  "live",
				Node:    "b1",
				Restore: fsm.Restore{Target: "/r"},
			},
			code: fsm.Conflict,
			want: nil,
		},
		{"no backup", "user:ru", &jobcmd.CreateJob{ID: "j9", Kind: catalog.RestoreJob, Backup: "x"}, fsm.NotFound, nil},
		{"no node", "user:ru", restore(fsm.Restore{Target: "/r"}, ""), fsm.Invalid, nil},
		{"not a backup manager", "user:ru", restore(fsm.Restore{Target: "/r"}, "s1"), fsm.Invalid, nil},
		{"a relative target", "user:ru", restore(fsm.Restore{Target: "r"}, "b1"), fsm.Invalid, nil},
		{
			name: "a path that climbs",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r", Path: "/a/../../b"}, "b1"),
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "restore to the origin",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Origin: true, Overwrite: fsm.Beside, DryRun: true}, ""),
			code: "",
			want: []string{"+ jobs/j9 attempt=0, backup=done, by=user:ru"},
		},
		{
			name: "to the origin and elsewhere",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Origin: true, Target: "/r"}, ""),
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "one of several paths climbs",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r", Only: []string{"a", "b/../../c"}}, "b1"),
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "too many paths",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r", Only: make([]string, options.MaxOnly+1)}, "b1"),
			code: fsm.Invalid,
			want: nil,
		},
		{"overwrite", "user:ru", restore(fsm.Restore{Target: "/r", Overwrite: "perhaps"}, "b1"), fsm.Invalid, nil},
		{
			name: "percent",
			by:   "user:bu",
			cmd: &jobcmd.CreateJob{
				ID:      "j9",
				Kind:    catalog.VerifyJob,
				Backup:  "done",
				Percent: 101,
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "of a repository",
			by:   "user:bu",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.VerifyJob, Repository: "web"},
			code: "",
			want: []string{"+ jobs/j9"},
		},
		{
			name: "of an empty one",
			by:   "user:bu",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.VerifyJob, Repository: "db"},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "of none",
			by:   "user:bu",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.VerifyJob, Repository: "x"},
			code: fsm.NotFound,
			want: nil,
		},
		{"of nothing", "user:bu", &jobcmd.CreateJob{ID: "j9", Kind: catalog.VerifyJob}, fsm.Invalid, nil},
		{
			name: "of both",
			by:   "user:bu",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.VerifyJob,
				Backup:     "done",
				Repository: "web",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a restore from a repository",
			by:   "user:root",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.RestoreJob,
				Repository: "web",
				Snapshot:   "s",
				AsOf:       startTime,
				Node:       "b1",
				Restore:    fsm.Restore{Target: "/r"},
			},
			code: "",
			want: []string{"+ jobs/j9"},
		},
		{
			name: "a restore from a repository without the right to all",
			by:   "user:ru",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.RestoreJob,
				Repository: "web",
				Snapshot:   "s",
				Node:       "b1",
				Restore:    fsm.Restore{Target: "/r"},
			},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "a restore as of a time to come",
			by:   "user:root",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.RestoreJob,
				Repository: "web",
				Snapshot:   "s",
				AsOf:       startTime.Add(time.Hour),
				Node:       "b1",
				Restore:    fsm.Restore{Target: "/r"},
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a verify of a snapshot",
			by:   "user:root",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.VerifyJob,
				Repository: "web",
				Snapshot:   "s",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a restore of all",
			by:   "user:ru",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.RestoreJob,
				Repository: "web",
				Node:       "b1",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a prune of one",
			by:   "user:op",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.PruneJob, Backup: "done"},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a prune without the right",
			by:   "user:bu",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.PruneJob, Repository: "web"},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "a copy to nowhere",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.CopyJob,
				Repository: "web",
				Storage:    "s1",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a copy from nowhere",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.CopyJob,
				Repository: "web",
				Node:       "s2",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a copy to itself",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.CopyJob,
				Repository: "web",
				Node:       "s1",
				Storage:    "s1",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a copy to where it does not belong",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.CopyJob,
				Repository: "web",
				Node:       "s2",
				Storage:    "s1",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a scrub of nothing",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.ScrubJob,
				Repository: "web",
				Node:       "s2",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a scrub",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.ScrubJob,
				Repository: "web",
				Node:       "s1",
			},
			code: "",
			want: []string{"+ jobs/j9"},
		},
		{
			name: "a scrub that trims",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.ScrubJob,
				Repository: "web",
				Node:       "s1",
				Trim:       catalog.TrimAll,
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a copy to no storage",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.CopyJob,
				Repository: "web",
				Node:       "b1",
				Storage:    "s1",
			},
			code: fsm.Invalid,
			want: nil,
		},

		{
			name: "",
			by:   "plan:place",
			cmd:  &jobcmd.AssignJob{ID: "verify", From: fsm.Queued, Node: "b1"},
			code: "",
			want: []string{"~ jobs/verify assigned_at"},
		},
		{
			name: "seen otherwise",
			by:   "plan:place",
			cmd:  &jobcmd.AssignJob{ID: "verify", From: fsm.Interrupted, Node: "b1"},
			code: fsm.Conflict,
			want: nil,
		},
		{"unknown", "plan:place", &jobcmd.AssignJob{ID: "x", From: fsm.Queued, Node: "b1"}, fsm.NotFound, nil},
		{"", "node:b2", &jobcmd.StartJob{ID: "restore", Attempt: 1}, "", []string{"~ jobs/restore started_at"}},
		{"not its node", "node:b1", &jobcmd.StartJob{ID: "restore", Attempt: 1}, fsm.Conflict, nil},
		{
			name: "",
			by:   "node:b2",
			cmd: &jobcmd.FinishJob{
				ID:      "restore",
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Failed, Error: "no room"},
			},
			code: "",
			want: []string{"~ jobs/restore error: <nil> → no room"},
		},
		{
			name: "no end",
			by:   "node:b2",
			cmd:  &jobcmd.FinishJob{ID: "restore", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Deleted}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "",
			by:   "plan:fail",
			cmd:  &jobcmd.InterruptJob{ID: "restore", Attempt: 1, Reason: "gone"},
			code: "",
			want: []string{"~ jobs/restore error: <nil> → gone"},
		},
		{"not at work", "plan:fail", &jobcmd.InterruptJob{ID: "verify"}, fsm.Conflict, nil},
		{"waiting", "user:bu", &jobcmd.CancelJob{ID: "verify"}, "", []string{"~ jobs/verify finished_at"}},
		{"at work", "user:ru", &jobcmd.CancelJob{ID: "restore"}, "", []string{"~ jobs/restore cancel"}},
		{"without the right", "user:bu", &jobcmd.CancelJob{ID: "restore"}, fsm.Denied, nil},
		{"stale", "user:ru", &jobcmd.CancelJob{ID: "restore", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:ru", &jobcmd.CancelJob{ID: "x"}, fsm.NotFound, nil},
	})
}

// When somebody asks for a job that only the cluster creates, the error says so.
func TestInternalJobKinds(t *testing.T) {
	l := populatedEnv(t)
	for kind, want := range map[catalog.JobKind]string{
		catalog.SyncJob:    "only the cluster itself creates",
		catalog.ForgetJob:  "only the cluster itself creates",
		catalog.LaunchJob:  "only the cluster itself creates",
		catalog.CertifyJob: "only the cluster itself creates",
		"odd":              `"odd" is not one of`,
	} {
		_, err := l.try("user:root", &jobcmd.CreateJob{ID: "j9", Kind: kind})
		if fsm.CodeOf(err) != fsm.Invalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", kind, err)
		}
	}
}
