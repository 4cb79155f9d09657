package health_test

import (
	"testing"
	"time"

	"bcm/api/backend"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func managerScenes() []scene {
	member := func(m backend.Member) func(*testing.T, *resttest.Env) {
		return func(_ *testing.T, env *resttest.Env) {
			m.ID = "m3"
			m.Name = "manager-3"
			m.Voter = true
			env.ThreeManagers(0)
			env.ClusterStatus.Members[0].Healthy = true
			env.ClusterStatus.Members[1].Healthy = true
			env.ClusterStatus.Members[2] = m
		}
	}

	notice := func(kind fsm.NoticeKind, detail string) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) {
			m, _ := env.Current().Nodes.Get("m1")
			env.Must(t, "plan:members", &command.MarkNode{ID: m.ID, From: m.Status, To: fsm.Online})
			env.Must(t, "system:notice", &command.SetNotice{ID: m.ID, Kind: kind, Detail: detail})
		}
	}

	return []scene{
		{name: "a manager was cloned", kinds: []string{"node_copied"}, do: notice(fsm.NoticeSecondProcess, "10.0.0.9")},
		{name: "old nodes call", kinds: []string{"earlier_cluster"}, do: notice(fsm.NoticeEarlierCluster, "10.0.0.9")},
		{name: "a secret is unknown", kinds: []string{"secret_unknown"}, do: notice(fsm.NoticeUnknownSecret, "t")},
		{name: "a grid has grown", kinds: []string{"short_timeouts"}, do: notice(fsm.NoticeShortTimeouts, "300ms")},
		{name: "files look encrypted", kinds: []string{"files_encrypted"}, do: encryptsFiles},
		{name: "a symlink leads elsewhere", kinds: []string{"folder_undeclared"}, do: followsLink},
		{
			name:  "a link is broken",
			kinds: []string{"link_broken"},
			do: func(_ *testing.T, env *resttest.Env) {
				env.ThreeManagers(1)
				members := env.ClusterStatus.Members
				for i := range members {
					members[i].Healthy = true
				}

				members[1].CutFrom = []string{members[2].Name}
				members[2].CutFrom = []string{members[1].Name}
			},
		},
		{
			name:  "most managers are down",
			kinds: []string{"no_leader"},
			do: func(_ *testing.T, env *resttest.Env) {
				env.ThreeManagers(0)
				env.ClusterStatus.Members[0].Healthy = true
				env.ClusterStatus.Leader = ""
			},
		},
		{name: "one of three managers is down", kinds: []string{"no_failure_tolerance"}, do: member(backend.Member{})},
		{
			name:  "a manager loses large packets",
			kinds: []string{"no_failure_tolerance"},
			do:    member(backend.Member{Running: true}),
		},
		{
			name:  "there is one manager",
			kinds: []string{"single_manager"},
			do: func(_ *testing.T, env *resttest.Env) {
				env.ThreeManagers(0)
				env.ClusterStatus.Members = env.ClusterStatus.Members[:1]
			},
		},
		{
			name:  "a manager has faulty memory",
			kinds: []string{"state_differs"},
			do:    member(backend.Member{Damaged: true}),
		},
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
			do:    func(_ *testing.T, env *resttest.Env) { env.Tick(-26 * time.Minute) },
		},
		{
			name:  "the time has jumped",
			kinds: []string{"clock_unconfirmed"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(t, "plan:clock", &command.SkipTime{Step: 3 * time.Hour})
			},
		},
		{
			name:  "the clock of a node is behind",
			kinds: []string{"node_clock"},
			do: func(_ *testing.T, env *resttest.Env) {
				env.ClockOffsets = map[string]time.Duration{"n1": -10 * time.Minute}
			},
		},
		{
			name:  "a manager has created a second cluster",
			kinds: []string{"other_cluster"},
			do:    member(backend.Member{Address: "10.0.0.3:7444", OtherCluster: true}),
		},
		{
			name:  "an external authority refuses a certificate",
			kinds: []string{"acme_failing"},
			do: func(t *testing.T, env *resttest.Env) {
				env.API.ACME = true
				env.Must(t, "system:acme", &command.RecordACME{
					Directory: "https://ca.example/dir",
					Domains:   []string{"backup.example.org"},
					Error:     "the domain has no address",
				})
			},
		},
		{
			name:  "the mail server is down",
			kinds: []string{"notifications_failing"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(t, "user:admin", &command.PutReceiver{
					ID:      "r1",
					New:     true,
					Name:    "ops",
					Enabled: true,
					Type:    fsm.EmailReceiver,
					To:      []string{"ops@example.org"},
					Rule:    fsm.ReceiverRule{Severity: fsm.SeverityWarning, Report: -1},
				})

				env.Must(t, "system:notify", &command.QueueNotifications{Items: []fsm.NewNotification{{
					ID:       "n1",
					Receiver: "r1",
					Type:     fsm.ReportNotification,
					Report:   "all is well",
				}}})

				for range 5 {
					env.Must(t, "system:notify", &command.RecordNotification{
						ID:    "n1",
						Error: "mail.example.org:587: connection refused",
					})
				}
			},
		},
		{
			name:  "a deletion needs a second person",
			kinds: []string{"approval_pending"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(t, "user:admin", &command.CreateUser{
					ID:       "u-eve",
					Name:     "eve",
					Groups:   []string{fsm.Superusers},
					Password: resttest.AdminHash(),
				})

				env.Want(t, 200, "PATCH", "/v1/settings", `{"approval":{"required":true}}`)
				env.Want(t, 202, "DELETE", "/v1/backups/b1", "")
			},
		},
	}
}

func nodeScenes() []scene {
	offline := func(id string) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) {
			env.Must(t, "plan:fail", &command.MarkNode{
				ID:     id,
				From:   fsm.Online,
				To:     fsm.Offline,
				Reason: "it has not called for 9s",
			})
		}
	}

	full := func(c fsm.Capacity) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) {
			env.Must(t, "node:n2", &command.ReportNode{
				ID:          "n2",
				Understands: fsm.Version,
				Capacity:    c,
			})
		}
	}

	return []scene{
		{name: "the storage with the only copy is offline", kinds: []string{"node_offline"}, do: offline("n2")},
		{name: "the only backup manager is offline", kinds: []string{"node_offline"}, do: offline("n1")},
		{
			name:  "only the managers don't hear a node",
			kinds: []string{"node_offline"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(t, "plan:members", &command.MarkNode{ID: "n1", From: fsm.Online, To: fsm.Offline})
				env.GossipStatus = map[string]fsm.GossipStatus{"n1": fsm.GossipAlive}
			},
		},
		{
			name:  "a storage was forgotten in maintenance",
			kinds: []string{"run_queued"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Want(t, 200, "PATCH", "/v1/nodes/n2", `{"mode":"maintenance"}`)
				env.Must(t, "user:admin", &command.CreateJob{
					ID:      "j1",
					Kind:    fsm.RestoreJob,
					Backup:  "b1",
					Node:    "n1",
					Restore: fsm.Restore{Target: "/tmp/r"},
				})
				env.Tick(2 * time.Hour)
			},
		},
		{
			name:  "a node has a problem",
			kinds: []string{"node_degraded"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(t, "plan:fail", &command.MarkNode{
					ID:     "n1",
					From:   fsm.Online,
					To:     fsm.Degraded,
					Reason: "its clock is off by 3m",
				})
			},
		},
		{
			name:  "the disk of a storage is read-only",
			kinds: []string{"node_degraded"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(t, "plan:members", &command.MarkNode{
					ID:     "n2",
					From:   fsm.Online,
					To:     fsm.Degraded,
					Reason: "the disk of /srv/bcm is read-only",
					Sick:   true,
				})
			},
		},
		{
			name:  "a node was cloned",
			kinds: []string{"node_copied"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(t, "node:n1",
					&fsm.ClaimNode{ID: "n1", Instance: "i1", Place: "host-1 (10.0.0.1, /var/lib/bcm)"},
					&fsm.ClaimNode{
						ID:       "n1",
						Instance: "i2",
						Before:   "i1",
						Place:    "host-2 (10.0.0.2, /var/lib/bcm)",
					})

				env.Tick(time.Second)
				env.Must(t, "node:n1", &fsm.ClaimNode{ID: "n1", Instance: "i1"})
			},
		},
		{name: "a clone runs in place of a node", kinds: []string{"node_copied"}, do: replaceByClone},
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
		{
			name:  "a disk has lost data",
			kinds: []string{"storage_damaged"},
			do:    full(fsm.Capacity{Total: 100, Free: 100, Lost: 2}),
		},
		{
			name:  "a certificate was not renewed",
			kinds: []string{"certificate_ends"},
			do:    func(_ *testing.T, env *resttest.Env) { env.Tick(22 * time.Hour) },
		},
		{
			name:  "a certificate has expired",
			kinds: []string{"certificate_ended"},
			do:    func(_ *testing.T, env *resttest.Env) { env.Tick(25 * time.Hour) },
		},
	}
}

func taskScenes() []scene {
	finish := func(out fsm.Outcome) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) {
			env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: out})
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
			do:    func(_ *testing.T, env *resttest.Env) { env.Tick(50 * time.Hour) },
		},
		{
			name:  "the source of a backup hangs",
			kinds: []string{"run_stalled"},
			do: func(_ *testing.T, env *resttest.Env) {
				env.SetProgress([]fsm.Progress{{
					Run:     "b2",
					Node:    "n1",
					Attempt: 1,
					Phase:   fsm.WaitingPhase,
					Item:    "the file system of /srv/data does not respond",
					Stalled: 12 * time.Minute,
				}})
			},
		},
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
		{
			name:  "all backups of a client were deleted",
			kinds: []string{"client_without_backup"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(
					t,
					"user:admin",
					&command.CancelBackup{ID: "b2"},
					&command.DeleteBackup{ID: "b1", Job: "forget"},
				)
			},
		},
		{
			name:  "an enrolled machine never joins",
			kinds: []string{"client_not_joined"},
			do:    missEnrolment,
		},
		{
			name:  "a client has no task",
			kinds: []string{"client_without_task"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Want(t, 201, "POST", "/v1/clients", `{"name":"db-1"}`)
				env.Tick(25 * time.Hour)
			},
		},
		{
			name:  "a task has no schedule",
			kinds: []string{"task_without_schedule"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"schedule":""}`)
				env.Tick(25 * time.Hour)
			},
		},
		{
			name:  "a service was not started again",
			kinds: []string{"post_command_failed"},
			do: func(t *testing.T, env *resttest.Env) {
				const failure = "the command after the backup, systemctl: exit status 1: Job for shop.service failed"
				env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"post":["systemctl","start","shop"]}`)
				env.Must(t, "node:n1", &command.ReportCleanup{ID: "b2", Attempt: 1, Error: failure})
			},
		},
		{
			name:  "the only node of a task was removed",
			kinds: []string{"task_without_node"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"nodes":["n1"]}`)
				env.Must(t, "user:admin", &command.RemoveNode{ID: "n1", Force: true})
			},
		},
		{
			name:  "a restore drill failed",
			kinds: []string{"restore_drill_failed"},
			do: func(t *testing.T, env *resttest.Env) {
				env.StartJob(t, "d1", &command.CreateJob{Kind: fsm.DrillJob})
				env.Must(t, "node:n1", &command.FinishJob{
					ID:      "d1",
					Attempt: 1,
					Outcome: fsm.Outcome{Status: fsm.Failed, Error: "3 of 20 files differ"},
				})
			},
		},
		{
			name:  "an older node has skipped the check of a drill",
			kinds: []string{"drill_check_not_run"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"drill_check":"false"}`)
				env.FinishDrill(t, "d1", func(*fsm.Report) {})
			},
		},
		{
			name:  "a verification found damage",
			kinds: []string{"backups_damaged"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(t, "user:admin", &command.CreateJob{ID: "v1", Kind: fsm.VerifyJob, Repository: "r1"})
				env.Must(t, "plan:place", &command.AssignJob{ID: "v1", From: fsm.Queued, Node: "n1"})
				env.Must(t, "node:n1", &command.FinishJob{
					ID:      "v1",
					Attempt: 1,
					Outcome: fsm.Outcome{Status: fsm.Failed, Error: "damaged", DamagedSnapshots: []string{"snap-1"}},
				})
			},
		},
	}
}
