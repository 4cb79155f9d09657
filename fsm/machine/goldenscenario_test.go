package machine_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// eventfulEnv returns a populated test environment in which the common kinds of commands were used.
func eventfulEnv(t testing.TB) *fsmtest.Env {
	env := fsmtest.Populated(t)
	env.Now = env.Now.Add(fsm.SessionTouchInterval)
	env.MustApply("system:session", &command.TouchSession{ID: "ses"})
	env.MustApply("system:login", &command.RefuseLogins{
		Tries: []fsm.RefusedLogins{
			{
				User:           "u-op",
				From:           "10.0.0.9",
				WrongPasswords: 5,
				RateLimited:    2,
			},
			{From: "10.0.0.9", WrongPasswords: 1},
		},
		Omitted: 3,
	})

	env.MustApply("user:root", &command.UpdateNode{ID: "m1", Mode: new(fsm.Draining)})
	env.MustApply("plan:drain", &command.DrainNode{ID: "m1"})
	env.MustApply("user:root", &command.UpdateNode{ID: "m1", Mode: new(fsm.Active)})
	env.MustApply(
		"user:op",
		&command.UpdateNode{ID: "b1", Mode: new(fsm.Draining), Site: new("fra")},
		&command.UpdateClient{ID: "c1", Labels: new(map[string]string{"rack": "7", "row": "2"})},
		&command.UpdateRepository{ID: "r1", Quota: new(int64(1 << 40))},
		&command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 3, Daily: 7}, Nodes: &[]string{"b2"}},
		&command.UpdateSchedule{ID: "nightly", Cron: new("0 3 * * *")},
		&command.CreateSchedule{
			ID:       "weekly",
			Name:     "weekly",
			Cron:     "@weekly",
			Missed:   fsm.SkipMissed,
			Disabled: true,
		},
		&command.CreateSchedule{
			ID:       "sundays",
			Name:     "sundays",
			Calendar: []calendar.Rule{{Weekdays: []string{"sun"}, Nth: 1, At: []string{"02:30"}}},
			Window:   time.Hour,
			Jitter:   time.Minute,
		},
		&command.UpdateSchedule{ID: "sundays", Paused: new(true)},
		&command.RemoveSchedule{ID: "weekly"},
		&command.CreateClient{ID: "c3", Name: "mail", SharedRepository: "web"},
		&command.CreateTask{
			ID:     "t4",
			Name:   "mail",
			Client: "mail",
			Source: fsm.Source{Paths: []string{"/var/mail"}, Exclude: []string{"*.tmp"}},
		},
		&command.RemoveTask{ID: "t4"},
		&command.RemoveClient{ID: "c3"},
		&command.ChangePassword{ID: "u-op", Password: "new", Session: "ses"},
		&command.EndSession{ID: "ses"},
	)

	env.MustApply("user:adm", &command.PutACL{
		Noun:   "clients",
		Object: "db",
		Users:  []string{"op", "u-ru"},
		Groups: []string{"backup-users"},
	},
		&command.PutACL{Noun: "repositories", Object: "r2"}, &command.RemoveACL{Noun: "repositories", Object: "db"})

	env.MustApply("user:root",
		&command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")},
		&command.TransferLeadership{To: "m1"}, &command.TransferLeadership{}, &command.RemoveMember{ID: "m9"},
		&command.UpdateUser{ID: "u-night", Enabled: new(false)}, &command.RemoveUser{ID: "u-night"},
		&command.UpdateGroup{ID: "g-night", Rank: new(11)}, &command.RemoveGroup{ID: "g-night"},
		&command.RevokeToken{ID: "jt"}, &command.RevokeCertificate{ID: "cert-s2"})

	env.MustApply("system:restore", &command.RestoreSnapshot{User: "root"})
	env.MustApply("node:s1", &command.ReportNode{
		ID:          "s1",
		Version:     "1.1",
		Understands: fsm.Version,
		Capacity:    fsm.Capacity{Total: 100, Used: 30, Free: 70},
	})

	env.MustApply("node:b2", &command.IssueCertificate{
		Certificate: fsm.Certificate{
			ID:       "c0ffee",
			Node:     "b2",
			NotAfter: fsmtest.StartTime.Add(90 * time.Hour),
		},
	})

	env.MustApply(
		"node:b2",
		&command.StartJob{ID: "restore", Attempt: 1},
		&command.FinishJob{
			ID:      "restore",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Warning, Error: "one file is \xff", Warnings: []string{"/a: gone"}},
		},
	)

	env.MustApply("user:root", &command.CreateClient{
		ID:         "c4",
		Name:       "far",
		Repository: fsm.NewRepository{ID: "r4", Password: []byte("sealed")},
	})

	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c4",
		Managers: []string{"b1"},
		Storages: []string{"s2", "s1"},
	})

	env.MustApply("user:op", &command.CreateBackup{
		ID:     "far",
		Client: "far",
		Source: &fsm.Source{Paths: []string{"/x"}},
	})

	env.MustApply("plan:place", &command.AssignBackup{
		ID:       "far",
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s2"},
	})

	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "far",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-far"},
	})

	env.MustApply("plan:copy", &command.CreateJob{
		ID:         "copy",
		Kind:       fsm.CopyJob,
		Repository: "r4",
		Node:       "s1",
		Storage:    "s2",
		Trim:       fsm.TrimBounded,
	})

	env.MustApply("plan:place", &command.AssignJob{ID: "copy", From: fsm.Queued, Node: "s1"})
	env.MustApply("node:s1", &command.FinishJob{
		ID:      "copy",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3, Bytes: 30, Extra: 1}},
	})

	env.MustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "node b1 is offline"})
	env.MustApply("plan:place", &command.AssignJob{ID: "verify", From: fsm.Queued, Node: "s2"})
	env.MustApply("plan:fail", &command.InterruptJob{ID: "verify", Attempt: 1, Reason: "node s2 is offline"})
	env.MustApply(
		"user:bu",
		&command.CancelJob{ID: "verify"},
		&command.CancelBackup{ID: "wait"},
		&command.CreateBackup{ID: "late", Task: "t1"},
	)

	env.MustApply("plan:fail", &command.StopBackup{ID: "late", Reason: "its window has passed"})
	env.MustApply("user:op", &command.ProtectBackup{
		ID:     "done",
		Pinned: new(true),
		Hold:   &fsm.Hold{Until: env.Now.Add(time.Hour), Reason: "audit"},
	})

	env.MustApply("user:adm", &command.ProtectBackup{ID: "done", Pinned: new(false), Hold: &fsm.Hold{}})
	env.MustApply("user:root", &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{PruneEvery: new(time.Hour)}})
	env.MustApply("user:root", &command.ChangeSettings{Approval: new(true)})

	for id, keep := range fsmtest.SortedByKey(map[string]int{"deny": 1, "grant": 2}) {
		err := env.RequestApproval(id, "user:op", &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: keep}})
		if err != nil {
			t.Fatal(err)
		}
	}

	env.MustApply("user:adm", &machine.DenyApproval{ID: "deny"}, &machine.GrantApproval{ID: "grant"})
	env.MustApply("user:root", &command.CreateUser{
		ID:       "u-two",
		Name:     "two",
		Groups:   []string{fsm.Superusers},
		Password: "hash",
	})

	if err := env.RequestApproval("free", "user:root", &command.ChangeSettings{Approval: new(false)}); err != nil {
		t.Fatal(err)
	}

	env.MustApply("user:root2", &machine.GrantApproval{ID: "free"})
	env.MustApply("user:bu", &command.CreateJob{ID: "drill", Kind: fsm.DrillJob, Backup: "done"})
	env.MustApply("plan:place", &command.AssignJob{ID: "drill", From: fsm.Queued, Node: "b1"})
	env.MustApply("node:b1", &command.FinishJob{
		ID:      "drill",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status: fsm.Succeeded,
			Report: &fsm.Report{
				Job:         "drill",
				Backup:      "done",
				Snapshot:    "snap",
				Node:        "b1",
				At:          env.Now,
				Took:        time.Second,
				Files:       3,
				Bytes:       9,
				Certificate: []byte("der"),
				Signature:   []byte("sig"),
			},
		},
	})

	env.MustApply("user:adm", &command.DeleteBackup{ID: "done", Job: "forget"})
	env.MustApply("node:s2", &command.LeaveNode{ID: "s2"})
	env.MustApply("user:op", &command.RemoveNode{ID: "s2", Force: true})
	far, _ := env.View().Repositories.Get("r4")
	env.MustApply("plan:copy", &command.PromoteCopy{Repository: "r4", From: far.Index, Storage: "s1"})

	for range 2 {
		_, err := request(env, "user:op", "request-1", "sum", &command.CreateSchedule{
			ID:   "asked",
			Name: "asked",
			Cron: "@daily",
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	_, err := request(env, "user:aud", "request-2", "sum", &command.RemoveNode{ID: "b1"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Fatal(err)
	}

	useServer(env)
	env.MustApply(
		"system:acme",
		&command.RecordACME{
			Directory:      "https://ca.example/dir",
			Domains:        []string{"backup.example.org"},
			RequestStarted: true,
		},
		&command.RecordACME{
			Directory: "https://ca.example/dir",
			Domains:   []string{"backup.example.org"},
			Account:   []byte("sealed"),
			Tokens:    map[string]string{"backup.example.org": "token"},
		},
		&command.RecordACME{
			Directory: "https://ca.example/dir",
			Domains:   []string{"backup.example.org"},
			Error:     "it does not answer",
		},
	)

	useEntrances(env)
	env.MustApply("user:root", &command.RotateGossip{
		Key: fsm.GossipKey{ID: "new", Sealed: []byte("sealed")},
		Old: fsm.GossipKey{ID: "old", Sealed: []byte("sealed")},
	})

	env.MustApply("node:m1", &command.ReportGossipVersion{Version: 1})
	env.MustApply("plan:gossip", &command.AdvanceGossipRotation{From: 1}, &command.AdvanceGossipRotation{From: 2})
	return env
}
