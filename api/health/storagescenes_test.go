package api

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

func reportUsage(t *testing.T, w *testEnv, storage string, r fsm.UsageReport) {
	t.Helper()

	r.Repository, r.Blobs = "r1", 3
	w.Must(t, "node:"+storage, &command.ReportUsage{Reports: []fsm.UsageReport{r}})
}

// leaveOldCopy adds a full storage with an old copy that the cluster knows nothing about.
func leaveOldCopy(t *testing.T, w *testEnv) {
	t.Helper()

	w.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	w.Must(t, "node:s9", &command.ReportNode{
		ID:          "s9",
		Understands: fsm.Version,
		Capacity:    fsm.Capacity{Total: 100, Free: 4},
	})

	reportUsage(t, w, "s9", fsm.UsageReport{Bytes: 62e6})
	reportUsage(t, w, "n2", fsm.UsageReport{Bytes: 62e6})
}

func spaceScenes() []scene {
	quota := func(daily ...fsm.UsageReport) func(*testing.T, *testEnv) {
		return func(t *testing.T, w *testEnv) {
			w.Must(t, "user:admin", &command.UpdateRepository{ID: "r1", Quota: new(int64(600e3))})
			for i, r := range daily {
				w.Tick(time.Duration(i) * 24 * time.Hour)
				r.Refusal.At = w.view().At
				reportUsage(t, w, "n2", r)
			}
		}
	}

	released := func(t *testing.T, w *testEnv) {
		leaveOldCopy(t, w)
		w.Must(t, "user:admin", &command.ReleaseCopies{Storage: "s9", Repositories: []string{"r1"}})

		v := w.view()
		countdown := fsm.ReleaseCountdown{Release: v.UsageOf("r1", "s9").Release, Until: v.At.Add(72 * time.Hour)}
		reportUsage(t, w, "s9", fsm.UsageReport{Bytes: 62e6, Countdown: countdown})
	}

	full := []string{"quota_full"}
	nearly := []string{"quota_nearly_full"}

	return []scene{
		{"a full storage keeps an old copy", []string{"old_copies_kept", "storage_nearly_full"}, leaveOldCopy},
		{"a full storage will delete an old copy", []string{"storage_nearly_full"}, released},
		{"the state is older than a move", []string{"data_moved"}, func(t *testing.T, w *testEnv) {
			w.Must(t, "user:admin", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
			w.Must(t, "node:n2", &command.ReportUsage{
				Reports: []fsm.UsageReport{{Repository: "r1", Purged: fsm.Fence{Index: 900}}},
			})
		}},
		{"the only locked bucket is nearly full", []string{"volume_not_added"}, func(t *testing.T, w *testEnv) {
			copyInBucket(t, w, healthy)
			for id, free := range map[string]int64{"n1": 50, "n2": 50, "s9": 14} {
				capacity := fsm.Capacity{Total: 100, Used: 100 - free, Free: free}
				w.Must(t, "node:"+id, &command.ReportNode{ID: id, Understands: fsm.Version, Capacity: capacity})
			}
		}},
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

func TestReclaim(t *testing.T) {
	w := newPopulatedEnv(t)
	w.Must(t, "node:m1", &command.ReportNode{ID: "m1", Version: "test", Understands: fsm.Version})
	w.Must(t, "plan:members", &fsm.RaiseVersion{To: fsm.Version})
	leaveOldCopy(t, w)

	for _, step := range []struct {
		method, path, body string
		status             int
		want               string
	}{
		{"POST", "/v1/nodes/nobody/reclaim", `{}`, 404, "nobody"},
		{"POST", "/v1/nodes/s9/reclaim", `{"repository":"nothing"}`, 422, "no repository"},
		{"POST", "/v1/nodes/n2/reclaim", `{"repository":"r1"}`, 409, "has no old copy"},
		{"POST", "/v1/nodes/n2/reclaim", `{}`, 200, `"repositories":[]`},
		{"GET", "/v1/nodes/s9", "", 200, `"state":"kept","count":1,"bytes":62000000`},
		{"POST", "/v1/nodes/s9/reclaim", `{}`, 200, `"repositories":["`},
		{"GET", "/v1/repositories/r1", "", 200, "storage-9 has not confirmed the deletion yet"},
		{"GET", "/v1/repositories?sort=-used&limit=1", "", 200, `"used":62000000`},
		{"PATCH", "/v1/repositories/r1", `{"quota":1000}`, 200, `"quota_full_in_days":0`},
		{"GET", "/v1/protection", "", 200, `"over_quota":"r1"`},
	} {
		got := w.ask(t, step.method, step.path, step.body)
		if got.Code != step.status || !strings.Contains(got.Body.String(), step.want) {
			t.Errorf("%s %s: got %d %s, want %d with %s",
				step.path, step.body, got.Code, got.Body, step.status, step.want)
		}
	}
}
