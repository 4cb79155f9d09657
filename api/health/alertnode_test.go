package health_test

import (
	"slices"
	"testing"
	"time"

	"bcm/api/notificationapi"
	"bcm/api/notify"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

func TestStorageThatLeftIsMissed(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	missed := func(want bool) {
		t.Helper()
		env.Mentions(t, "/v1/alerts", "node_offline", want)
		env.Mentions(t, "/v1/protection", "can't be restored now", true)
	}

	env.Must(t, "node:n2", &command.LeaveNode{ID: "n2"})
	missed(false)
	env.Must(t, "plan:members", &command.MarkNode{ID: "n2", From: fsm.Left, To: fsm.Offline})
	missed(true)

	env.Want(t, 200, "PATCH", "/v1/nodes/n2", `{"site":"cellar"}`)
	missed(true)
	env.Want(t, 200, "PATCH", "/v1/nodes/n2", `{"mode":"maintenance"}`)
	missed(false)
}

func TestRestartOfManagerRaisesNoAlert(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.ThreeManagers(0)
	env.ClusterStatus.Members[1].Healthy = true
	env.ClusterStatus.Members[2].Healthy = true
	env.Must(t, "node:m1", &command.LeaveNode{ID: "m1"})

	missed := func(want bool) {
		t.Helper()
		env.Mentions(t, "/v1/alerts", "no_failure_tolerance", want)
		env.Mentions(t, "/v1/alerts", "node_offline", want)
	}

	missed(false)
	env.Must(t, "plan:members", &command.MarkNode{ID: "m1", From: fsm.Left, To: fsm.Offline})
	missed(true)
	env.Want(t, 200, "PATCH", "/v1/nodes/m1", `{"mode":"maintenance"}`)
	missed(false)
}

// A manager that is back needs a moment to become healthy. That is still part of its reboot.
func TestManagerThatCatchesUpCountsAsRebooting(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.ThreeManagers(0)
	env.ClusterStatus.Members[1].Healthy = true
	env.ClusterStatus.Members[2].Healthy = true
	env.Must(t, "node:m1", &command.LeaveNode{ID: "m1"})
	env.Must(t, "plan:members", &command.MarkNode{ID: "m1", From: fsm.Left, To: fsm.Offline})
	env.Must(t, "plan:members", &command.MarkNode{ID: "m1", From: fsm.Offline, To: fsm.Online})

	for _, wantOutage := range []bool{true, false} {
		alerts, err := notificationapi.CurrentAlerts(env.API, env.Current())
		if err != nil {
			t.Fatal(err)
		}

		i := slices.IndexFunc(alerts, func(a notify.Alert) bool { return a.Kind == "no_failure_tolerance" })
		if i < 0 || alerts[i].Outage != wantOutage {
			t.Errorf("got %+v, want no_failure_tolerance with Outage %v", alerts, wantOutage)
		}
		env.Tick(2 * time.Minute)
	}
}

// A storage that waits for its first copy can't stand in for the one with the data.
func TestEmptyStorageIsNotRead(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	resttest.TwoStorages(t, env)
	env.Must(t, "node:n2", &command.LeaveNode{ID: "n2"})

	env.Mentions(t, "/v1/files?name=a.txt", `"unavailable":["storage-1"]`, true)
	got := dispatch.RepositoryAccess(env.Current(), "r1", "").Storages
	if len(got) != 1 || got[0].ID != "n2" {
		t.Errorf("got the storages %v to read from, want only n2", got)
	}
}

func TestHarmOfOfflineNodes(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.Admit(t, "b8", "backup-8", fsm.RoleBackupManager)
	env.Admit(t, "s8", "storage-8", fsm.RoleStorage)

	for _, id := range []string{"b8", "s8"} {
		env.Must(t, "plan:members", &command.MarkNode{ID: id, From: fsm.Online, To: fsm.Offline})
	}

	env.Mentions(t, "/v1/alerts", "Other storages take the backups instead of storage-8", true)
	env.Mentions(t, "/v1/alerts", "Other nodes run the backups of backup-8", true)

	env.Want(t, 200, "PATCH", "/v1/tasks/t1", `{"nodes":["backup-8"]}`)
	env.Mentions(t, "/v1/alerts", "No other node may run the backups of files: backup-8", true)
}
