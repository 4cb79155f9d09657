package health_test

import (
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func bucketScenes() []scene {
	reported := func(change func(r *fsm.BucketReport)) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) { resttest.CopyInBucket(t, env, change) }
	}

	later := func(d time.Duration, event func(*testing.T, *resttest.Env)) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) {
			resttest.CopyInBucket(t, env, resttest.Healthy)
			event(t, env)
			env.Tick(d)
		}
	}

	ending := []string{"bucket_locks_ending"}

	return []scene{
		{
			name:  "a bucket doesn't answer",
			kinds: []string{"bucket_unreachable"},
			do: reported(func(r *fsm.BucketReport) {
				r.Outage = fsm.BucketOutage{Since: r.Check.At, Reason: "the server is unavailable: connection refused"}
			}),
		},
		{
			name:  "a bucket got a lifecycle rule",
			kinds: []string{"bucket_check_failed"},
			do: reported(func(r *fsm.BucketReport) {
				r.Check.Problems = []string{
					"the rule cold archives objects; remove it",
					"versions are off; enable them",
				}
			}),
		},
		{
			name:  "the keys may not set locks",
			kinds: []string{"bucket_locks_ending", "bucket_locks_missing"},
			do: reported(func(r *fsm.BucketReport) {
				r.Locks.FirstEnd = r.Check.At.Add(7 * resttest.Day)
				r.Locks.Unlocked, r.Locks.Failure = 3, "access denied"
			}),
		},
		{
			name:  "the owner of a bucket has been dead for two weeks",
			kinds: ending,
			do:    later(14*resttest.Day, resttest.StopStorage9),
		},
		{
			name:  "the owner of a bucket was removed three weeks ago",
			kinds: []string{"bucket_locks_ending", "bucket_without_storage"},
			do:    later(21*resttest.Day, resttest.RemoveStorage9),
		},
		{
			name:  "the locks were switched off two weeks ago",
			kinds: []string{"bucket_locks_ending", "bucket_locks_weakened"},
			do: later(14*resttest.Day, func(t *testing.T, env *resttest.Env) {
				report := env.BucketReport()
				report.Locks = fsm.BucketLocks{}
				env.Must(t, "node:s9", &command.ReportBucket{Report: report})
			}),
		},
		{name: "somebody has changed objects", kinds: []string{"bucket_tampered"}, do: reported(resttest.Tamper)},
		{
			name:  "two storages have the same bucket",
			kinds: []string{"bucket_not_owned"},
			do: func(t *testing.T, env *resttest.Env) {
				resttest.CopyInBucket(t, env, resttest.Healthy)
				env.Admit(t, "s10", "storage-10", fsm.RoleStorage)
				env.Must(t, "node:s10", &command.ReportBucket{Report: env.BucketReport()})
			},
		},
		{
			name:  "a week of backups at Wasabi",
			kinds: []string{"bucket_retention_short"},
			do: reported(func(r *fsm.BucketReport) {
				r.Location.Endpoint = "https://s3.eu-central-2.wasabisys.com"
			}),
		},
		{
			name:  "a storage has used its share of a bucket",
			kinds: []string{"storage_nearly_full"},
			do: func(t *testing.T, env *resttest.Env) {
				resttest.CopyInBucket(t, env, resttest.Healthy)
				env.Must(t, "node:s9", &command.ReportNode{
					ID:          "s9",
					Understands: fsm.Version,
					Capacity:    fsm.Capacity{Total: 100, Used: 95, Free: 5},
				})
			},
		},
	}
}
