package api

import (
	"testing"
	"time"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/command"
)

func managerScenes() []scene {
	member := func(m backend.Member) func(*testing.T, *testEnv) {
		return func(_ *testing.T, w *testEnv) {
			m.ID = "m3"
			m.Name = "manager-3"
			m.Voter = true
			w.three(0)
			w.status.Members[0].Healthy = true
			w.status.Members[1].Healthy = true
			w.status.Members[2] = m
		}
	}

	return []scene{
		{
			name:  "most managers are down",
			kinds: []string{"no_leader"},
			do: func(_ *testing.T, w *testEnv) {
				w.three(0)
				w.status.Leader = ""
			},
		},
		{"one of three managers is down", []string{"no_failure_tolerance"}, member(backend.Member{})},
		{
			name:  "there is one manager",
			kinds: []string{"single_manager"},
			do: func(_ *testing.T, w *testEnv) {
				w.three(0)
				w.status.Members = w.status.Members[:1]
			},
		},
		{"a manager has faulty memory", []string{"state_differs"}, member(backend.Member{Damaged: true})},
		{
			name:  "the disk of a manager is full",
			kinds: []string{"manager_disk_full"},
			do:    member(backend.Member{Full: "/var/lib/bcm has 12 MiB free, and needs 256 MiB"}),
		},
		{
			name:  "the disk of a manager fills up",
			kinds: []string{"manager_disk_low"},
			do:    member(backend.Member{Healthy: true, Low: "/var/lib/bcm has 300 MiB free, and needs 256 MiB"}),
		},
		{
			name:  "a manager led with a wrong clock",
			kinds: []string{"clock_ahead"},
			do:    func(_ *testing.T, w *testEnv) { w.Tick(-26 * time.Minute) },
		},
		{"the time has jumped", []string{"clock_unconfirmed"}, func(t *testing.T, w *testEnv) {
			w.Must(t, "plan:clock", &command.SkipTime{Step: 3 * time.Hour})
		}},
		{"the clock of a node is behind", []string{"node_clock"}, func(_ *testing.T, w *testEnv) {
			w.wrongClocks = map[string]time.Duration{"n1": -10 * time.Minute}
		}},
		{"a manager has created a second cluster", []string{"other_cluster"},
			member(backend.Member{Address: "10.0.0.3:7444", OtherCluster: true})},
		{"an external authority refuses a certificate", []string{"acme_failing"}, func(t *testing.T, w *testEnv) {
			w.api.ACME = true
			w.Must(t, "system:acme", &command.RecordACME{
				Directory: "https://ca.example/dir",
				Domains:   []string{"backup.example.org"},
				Error:     "the domain has no address",
			})
		}},
		{"the mail server is down", []string{"notifications_failing"}, func(t *testing.T, w *testEnv) {
			w.Must(t, "user:admin", &command.PutReceiver{
				ID:      "r1",
				New:     true,
				Name:    "ops",
				Enabled: true,
				Type:    fsm.EmailReceiver,
				To:      []string{"ops@example.org"},
				Rule:    fsm.ReceiverRule{Severity: fsm.SeverityWarning, Report: -1},
			})

			w.Must(t, "system:notify", &command.QueueNotifications{Items: []fsm.NewNotification{{
				ID:       "n1",
				Receiver: "r1",
				Type:     fsm.ReportNotification,
				Report:   "all is well",
			}}})

			for range 5 {
				w.Must(t, "system:notify", &command.RecordNotification{
					ID:    "n1",
					Error: "mail.example.org:587: connection refused",
				})
			}
		}},
		{"a deletion needs a second person", []string{"approval_pending"}, func(t *testing.T, w *testEnv) {
			w.Must(t, "user:admin", &command.CreateUser{
				ID:       "u-eve",
				Name:     "eve",
				Groups:   []string{fsm.Superusers},
				Password: adminHash(),
			})

			w.want(t, 200, "PATCH", "/v1/settings", `{"approval":{"required":true}}`)
			w.want(t, 202, "DELETE", "/v1/backups/b1", "")
		}},
	}
}

func nodeScenes() []scene {
	offline := func(id string) func(*testing.T, *testEnv) {
		return func(t *testing.T, w *testEnv) {
			w.Must(t, "plan:fail", &command.MarkNode{
				ID:     id,
				From:   fsm.Online,
				To:     fsm.Offline,
				Reason: "it has not called for 9s",
			})
		}
	}

	full := func(c fsm.Capacity) func(*testing.T, *testEnv) {
		return func(t *testing.T, w *testEnv) { w.Must(t, "node:n2", &command.ReportNode{ID: "n2", Capacity: c}) }
	}

	return []scene{
		{"the storage with the only copy is offline", []string{"node_offline"}, offline("n2")},
		{"the only backup manager is offline", []string{"node_offline"}, offline("n1")},
		{"only the managers don't hear a node", []string{"node_offline"}, func(t *testing.T, w *testEnv) {
			w.Must(t, "plan:members", &command.MarkNode{ID: "n1", From: fsm.Online, To: fsm.Offline})
			w.gossip = map[string]fsm.GossipStatus{"n1": fsm.GossipAlive}
		}},
		{"a storage was forgotten in maintenance", []string{"run_queued"}, func(t *testing.T, w *testEnv) {
			w.want(t, 200, "PATCH", "/v1/nodes/n2", `{"mode":"maintenance"}`)
			w.want(t, 202, "POST", "/v1/backups/b1/restore", `{"node":"n1","target":"/tmp/r"}`)
			w.Tick(2 * time.Hour)
		}},
		{"a node has a problem", []string{"node_degraded"}, func(t *testing.T, w *testEnv) {
			w.Must(t, "plan:fail", &command.MarkNode{
				ID:     "n1",
				From:   fsm.Online,
				To:     fsm.Degraded,
				Reason: "its clock is off by 3m",
			})
		}},
		{"the disk of a storage is read-only", []string{"node_degraded"}, func(t *testing.T, w *testEnv) {
			w.Must(t, "plan:members", &command.MarkNode{
				ID:     "n2",
				From:   fsm.Online,
				To:     fsm.Degraded,
				Reason: "the disk of /srv/bcm is read-only",
				Sick:   true,
			})
		}},
		{"a node was cloned", []string{"node_copied"}, func(t *testing.T, w *testEnv) {
			w.Must(t, "node:n1", &fsm.ClaimNode{ID: "n1", Instance: "i1", Place: "host-1 (10.0.0.1, /var/lib/bcm)"},
				&fsm.ClaimNode{
					ID:       "n1",
					Instance: "i2",
					Before:   "i1",
					Place:    "host-2 (10.0.0.2, /var/lib/bcm)",
				})

			w.Tick(time.Second)
			w.Must(t, "node:n1", &fsm.ClaimNode{ID: "n1", Instance: "i1"})
		}},
		{
			name:  "a storage is nearly full",
			kinds: []string{"storage_nearly_full"},
			do:    full(fsm.Capacity{Total: 100, Used: 91, Free: 9}),
		},
		{
			name:  "a storage fills up",
			kinds: []string{"storage_fills_up"},
			do: full(fsm.Capacity{
				Total:       100,
				Used:        50,
				Free:        50,
				DailyGrowth: 10,
			}),
		},
		{
			name:  "a storage runs out of inodes",
			kinds: []string{"storage_inodes_low"},
			do: full(fsm.Capacity{
				Total:     100,
				Free:      100,
				Files:     1000,
				FreeFiles: 50,
			}),
		},
		{"a disk has lost data", []string{"storage_damaged"}, full(fsm.Capacity{Total: 100, Free: 100, Lost: 2})},
		{
			name:  "a certificate was not renewed",
			kinds: []string{"certificate_ends"},
			do:    func(_ *testing.T, w *testEnv) { w.Tick(22 * time.Hour) },
		},
		{
			name:  "a certificate has expired",
			kinds: []string{"certificate_ended"},
			do:    func(_ *testing.T, w *testEnv) { w.Tick(25 * time.Hour) },
		},
	}
}

func taskScenes() []scene {
	finish := func(out fsm.Outcome) func(*testing.T, *testEnv) {
		return func(t *testing.T, w *testEnv) {
			w.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: out})
		}
	}

	return []scene{
		{
			name:  "a backup failed",
			kinds: []string{"backup_failed"},
			do:    finish(fsm.Outcome{Status: fsm.Failed, Error: "mounting /srv/data: no route to host"}),
		},
		{
			name:  "a backup has been running for two days",
			kinds: []string{"backup_overdue"},
			do:    func(_ *testing.T, w *testEnv) { w.Tick(50 * time.Hour) },
		},
		{"the source of a backup hangs", []string{"run_stalled"}, func(_ *testing.T, w *testEnv) {
			w.SetProgress([]fsm.Progress{{
				Run:     "b2",
				Node:    "n1",
				Attempt: 1,
				Phase:   fsm.WaitingPhase,
				Item:    "the file system of /srv/data does not respond",
				Stalled: 12 * time.Minute,
			}})
		}},
		{
			name:  "a folder of a task is gone",
			kinds: []string{"source_missing"},
			do: finish(fsm.Outcome{
				Status:   fsm.Warning,
				Snapshot: "snap-2",
				Missing:  1,
				Error:    "/srv/data: no such file or directory",
				Stats:    fsm.Stats{Files: 19, Bytes: 1900},
			}),
		},
		{
			name:  "a share was not mounted",
			kinds: []string{"backup_odd"},
			do:    finish(fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-2"}),
		},
		{
			name:  "files can't be read",
			kinds: []string{"files_unread"},
			do: finish(fsm.Outcome{
				Status:      fsm.Warning,
				Snapshot:    "snap-2",
				Stats:       fsm.Stats{Files: 19, Bytes: 1900},
				AllWarnings: &fsm.PackedWarnings{Missing: 7, Paths: []string{"home/ada", "home/bob"}},
			}),
		},
		{"all backups of a client were deleted", []string{"client_without_backup"}, func(t *testing.T, w *testEnv) {
			w.Must(
				t,
				"user:admin",
				&command.CancelBackup{ID: "b2"},
				&command.DeleteBackup{ID: "b1", Job: "forget"},
			)
		}},
		{"a client has no task", []string{"client_without_task"}, func(t *testing.T, w *testEnv) {
			w.want(t, 201, "POST", "/v1/clients", `{"name":"db-1"}`)
			w.Tick(25 * time.Hour)
		}},
		{"a task has no schedule", []string{"task_without_schedule"}, func(t *testing.T, w *testEnv) {
			w.want(t, 200, "PATCH", "/v1/tasks/files", `{"schedule":""}`)
			w.Tick(25 * time.Hour)
		}},
		{"a service was not started again", []string{"post_command_failed"}, func(t *testing.T, w *testEnv) {
			const failure = "the command after the backup, systemctl: exit status 1: Job for shop.service failed"
			w.want(t, 200, "PATCH", "/v1/tasks/files", `{"post":["systemctl","start","shop"]}`)
			w.Must(t, "node:n1", &command.ReportCleanup{ID: "b2", Attempt: 1, Error: failure})
		}},
		{"the only node of a task was removed", []string{"task_without_node"}, func(t *testing.T, w *testEnv) {
			w.want(t, 200, "PATCH", "/v1/tasks/files", `{"nodes":["n1"]}`)
			w.Must(t, "user:admin", &command.RemoveNode{ID: "n1", Force: true})
		}},
		{"a restore drill failed", []string{"restore_drill_failed"}, func(t *testing.T, w *testEnv) {
			w.job(t, "d1", &command.CreateJob{Kind: fsm.DrillJob})
			w.Must(t, "node:n1", &command.FinishJob{
				ID:      "d1",
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Failed, Error: "3 of 20 files differ"},
			})
		}},
		{"a verification found damage", []string{"backups_damaged"}, func(t *testing.T, w *testEnv) {
			w.Must(t, "user:admin", &command.CreateJob{ID: "v1", Kind: fsm.VerifyJob, Repository: "r1"})
			w.Must(t, "plan:place", &command.AssignJob{ID: "v1", From: fsm.Queued, Node: "n1"})
			w.Must(t, "node:n1", &command.FinishJob{
				ID:      "v1",
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Failed, Error: "damaged", DamagedSnapshots: []string{"snap-1"}},
			})
		}},
	}
}
