package health_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func forgetMove(t *testing.T, env *resttest.Env) {
	env.Must(t, "user:admin", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
	env.Must(t, "node:n2", &command.ReportUsage{
		Reports: []fsm.UsageReport{{Repository: "r1", Purged: fsm.Fence{Index: 900}}},
	})
}

func spaceScenes() []scene {
	quota := func(daily ...fsm.UsageReport) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) {
			env.Must(t, "user:admin", &command.UpdateRepository{ID: "r1", Quota: new(int64(600e3))})
			for i, r := range daily {
				env.Tick(time.Duration(i) * 24 * time.Hour)
				r.Refusal.At = env.Current().At
				resttest.ReportUsage(t, env, "n2", r)
			}
		}
	}

	reclaimed := func(t *testing.T, env *resttest.Env) {
		resttest.LeaveOldCopy(t, env)
		env.Must(t, "user:admin", &command.ReclaimCopies{Storage: "s9", Repositories: []string{"r1"}})

		v := env.Current()
		countdown := fsm.ReclaimCountdown{Reclaim: v.UsageOf("r1", "s9").Reclaim, Until: v.At.Add(72 * time.Hour)}
		resttest.ReportUsage(t, env, "s9", fsm.UsageReport{Bytes: 62e6, Countdown: countdown})
	}

	full := []string{"quota_full"}
	nearly := []string{"quota_nearly_full"}

	return []scene{
		{"a full storage keeps an old copy", []string{"old_copies_kept", "storage_nearly_full"}, resttest.LeaveOldCopy},
		{"a full storage will delete an old copy", []string{"storage_nearly_full"}, reclaimed},
		{"a client fills a storage", []string{"storage_nearly_full"}, func(t *testing.T, env *resttest.Env) {
			for day := range int64(4) {
				env.Tick(resttest.Day)
				resttest.ReportUsage(t, env, "n2", fsm.UsageReport{Bytes: (10 + 2*day) << 30})
			}

			capacity := fsm.Capacity{Total: 100, Used: 91, Free: 9}
			env.Must(t, "node:n2", &command.ReportNode{ID: "n2", Understands: fsm.Version, Capacity: capacity})
		}},
		{"the state is older than a move", []string{"data_moved"}, forgetMove},
		{"the client has started afresh since", []string{"data_moved"}, func(t *testing.T, env *resttest.Env) {
			forgetMove(t, env)
			for _, c := range slices.Collect(env.Current().Clients.By("repository", "r1")) {
				env.Must(t, "user:admin", fsmtest.NewRepository(c.ID, "fresh-"+c.ID))
			}
		}},
		{"the only locked bucket is nearly full", []string{"volume_not_added"}, func(t *testing.T, env *resttest.Env) {
			resttest.CopyInBucket(t, env, resttest.Healthy)
			for id, free := range map[string]int64{"n1": 50, "n2": 50, "s9": 14} {
				capacity := fsm.Capacity{Total: 100, Used: 100 - free, Free: free}
				env.Must(t, "node:"+id, &command.ReportNode{ID: id, Understands: fsm.Version, Capacity: capacity})
			}
		}},
		{"an upgraded grid is uneven", []string{"storages_uneven"}, func(t *testing.T, env *resttest.Env) {
			gain := fsm.BalanceGain{Storage: "n2", Before: 200, After: 100}
			gain.Bytes = 3 << 40
			env.Must(t, "plan:balance", &command.NoteBalanceGain{Gain: gain})
		}},
		{"two copies share a machine", []string{"copies_on_one_machine"}, storagesAt("one", "one", "two")},
		{"the grid has only one machine", nil, storagesAt("one", "one", "one")},
		{"a quota is exceeded", full, quota(fsm.UsageReport{Bytes: 550e3, Deleted: 100e3})},
		{"a blob did not fit", full, quota(fsm.UsageReport{Bytes: 4e3, Refusal: fsm.WriteRefusal{Quota: 600e3}})},
		{
			"a quota is nearly used up",
			nearly,
			quota(fsm.UsageReport{Bytes: 570e3, Refusal: fsm.WriteRefusal{Quota: 500e3}}),
		},
		{"a quota fills up", nearly, quota(fsm.UsageReport{Bytes: 100e3}, fsm.UsageReport{Bytes: 190e3})},
	}
}

// storagesAt gives the hosts to the two storages of the repository, and to a further one.
func storagesAt(hosts ...string) func(*testing.T, *resttest.Env) {
	return func(t *testing.T, env *resttest.Env) {
		resttest.TwoStorages(t, env)
		for i, id := range []string{"n2", "s9", "n1"} {
			addresses := fsm.Addresses{Storage: fmt.Sprint(hosts[i], ":", 7446+i)}
			env.Must(t, "node:"+id, &command.ReportNode{ID: id, Understands: fsm.Version, Addresses: addresses})
		}
	}
}

func olderStateScenes() []scene {
	unknown := []string{"repository_unknown"}
	wentBack := []string{"state_went_back"}

	return []scene{
		{"the only manager was reverted to an image", wentBack, func(t *testing.T, env *resttest.Env) {
			env.Admit(t, "s9", "storage-9", fsm.RoleStorage)
			seen := env.Current().Witness()
			seen.Event += "later"
			env.Must(t, "node:s9", &command.ReportRewind{Seen: seen})
		}},
		{"backups wait for a storage", []string{"node_offline"}, awaitOfflineStorage},
		{"backups go on without it", []string{"backups_stranded", "node_offline"}, failOver},
		{"newer backups can't be fetched", []string{"copy_unmerged", "storage_nearly_full"}, failMerge},
		{"a repository is newer than the state", []string{"repository_adopted"}, func(t *testing.T, env *resttest.Env) {
			env.FindRepository(t, "x1", "db-1")
			env.Must(t, "system:adopt", &command.AdoptRepository{ID: "x1"})
		}},
		{"its name is taken", unknown, func(t *testing.T, env *resttest.Env) { env.FindRepository(t, "x1", "c1") }},
		{"it has no description", unknown, func(t *testing.T, env *resttest.Env) { env.FindRepository(t, "x1", "") }},
	}
}

func awaitOfflineStorage(t *testing.T, env *resttest.Env) {
	env.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	env.Must(t, "plan:fail", &command.MarkNode{ID: "n2", From: fsm.Online, To: fsm.Offline},
		&command.InterruptBackup{ID: "b2", Attempt: 1, Reason: "its storage is offline"})
}

func failOver(t *testing.T, env *resttest.Env) {
	awaitOfflineStorage(t, env)
	next := fsm.NewRepository{ID: "next", Password: []byte("sealed")}
	env.Must(t, "plan:failover", &command.FailOver{Repository: "r1", Storage: "n2", Next: next})

	c, _ := env.Current().Clients.Find("c1")
	a, _ := env.Current().Assignments.Get(c.ID)
	from := fsm.ValueOf(a).Index
	env.Must(t, "plan:assign", &command.PutAssignment{Client: c.ID, From: from, Storages: []string{"s9"}})
}

func failMerge(t *testing.T, env *resttest.Env) {
	resttest.LeaveOldCopy(t, env)
	env.Must(t, "user:admin", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
	env.Must(t, "plan:copy", &command.CreateJob{
		ID:         "merge",
		Kind:       fsm.CopyJob,
		Repository: "r1",
		Node:       "n2",
		Storage:    "s9",
		Merge:      true,
	})
	env.Must(t, "plan:place", &command.AssignJob{ID: "merge", From: fsm.Queued, Node: "n2"})

	failed := fsm.Outcome{Status: fsm.Failed, Error: "the quota is used up"}
	env.Must(t, "node:n2", &command.FinishJob{ID: "merge", Attempt: 1, Outcome: failed})
}
