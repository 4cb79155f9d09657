package health_test

import (
	"slices"
	"testing"
	"time"

	"bcm/api/notificationapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/internal/notify"
)

func TestStorageThatLeftIsMissed(t *testing.T) {
	w, _ := resttest.WithNotifications(t)
	missed := func(want bool) {
		t.Helper()
		w.Mentions(t, "/v1/alerts", "node_offline", want)
		w.Mentions(t, "/v1/protection", "can't be restored now", true)
	}

	w.Must(t, "node:n2", &command.LeaveNode{ID: "n2"})
	missed(false)
	w.Must(t, "plan:members", &command.MarkNode{ID: "n2", From: fsm.Left, To: fsm.Offline})
	missed(true)

	w.Want(t, 200, "PATCH", "/v1/nodes/n2", `{"site":"cellar"}`)
	missed(true)
	w.Want(t, 200, "PATCH", "/v1/nodes/n2", `{"mode":"maintenance"}`)
	missed(false)
}

func TestRestartOfManagerRaisesNoAlert(t *testing.T) {
	w, _ := resttest.WithNotifications(t)
	w.ThreeManagers(0)
	w.ClusterStatus.Members[1].Healthy = true
	w.ClusterStatus.Members[2].Healthy = true
	w.Must(t, "node:m1", &command.LeaveNode{ID: "m1"})

	missed := func(want bool) {
		t.Helper()
		w.Mentions(t, "/v1/alerts", "no_failure_tolerance", want)
		w.Mentions(t, "/v1/alerts", "node_offline", want)
	}

	missed(false)
	w.Must(t, "plan:members", &command.MarkNode{ID: "m1", From: fsm.Left, To: fsm.Offline})
	missed(true)
	w.Want(t, 200, "PATCH", "/v1/nodes/m1", `{"mode":"maintenance"}`)
	missed(false)
}

// A manager that is back needs a moment to become healthy. That is still part of its reboot.
func TestManagerThatCatchesUpCountsAsRebooting(t *testing.T) {
	w, _ := resttest.WithNotifications(t)
	w.ThreeManagers(0)
	w.ClusterStatus.Members[1].Healthy = true
	w.ClusterStatus.Members[2].Healthy = true
	w.Must(t, "node:m1", &command.LeaveNode{ID: "m1"})
	w.Must(t, "plan:members", &command.MarkNode{ID: "m1", From: fsm.Left, To: fsm.Offline})
	w.Must(t, "plan:members", &command.MarkNode{ID: "m1", From: fsm.Offline, To: fsm.Online})

	for _, wantOutage := range []bool{true, false} {
		alerts, err := notificationapi.CurrentAlerts(w.API, w.Current())
		if err != nil {
			t.Fatal(err)
		}

		i := slices.IndexFunc(alerts, func(a notify.Alert) bool { return a.Kind == "no_failure_tolerance" })
		if i < 0 || alerts[i].Outage != wantOutage {
			t.Errorf("got %+v, want no_failure_tolerance with Outage %v", alerts, wantOutage)
		}
		w.Tick(2 * time.Minute)
	}
}

// A storage that waits for its first copy can't stand in for the one with the data.
func TestEmptyStorageIsNotRead(t *testing.T) {
	w, _ := resttest.WithNotifications(t)
	resttest.TwoStorages(t, w)
	w.Must(t, "node:n2", &command.LeaveNode{ID: "n2"})

	w.Mentions(t, "/v1/files?name=a.txt", `"unavailable":["storage-1"]`, true)
	got := dispatch.RepositoryAccess(w.Current(), "r1", "").Storages
	if len(got) != 1 || got[0].ID != "n2" {
		t.Errorf("got the storages %v to read from, want only n2", got)
	}
}

func TestHarmOfOfflineNodes(t *testing.T) {
	w, _ := resttest.WithNotifications(t)
	w.Admit(t, "b8", "backup-8", fsm.RoleBackupManager)
	w.Admit(t, "s8", "storage-8", fsm.RoleStorage)

	for _, id := range []string{"b8", "s8"} {
		w.Must(t, "plan:members", &command.MarkNode{ID: id, From: fsm.Online, To: fsm.Offline})
	}

	w.Mentions(t, "/v1/alerts", "Other storages take the backups instead of storage-8", true)
	w.Mentions(t, "/v1/alerts", "Other nodes run the backups of backup-8", true)

	w.Want(t, 200, "PATCH", "/v1/tasks/t1", `{"nodes":["backup-8"]}`)
	w.Mentions(t, "/v1/alerts", "No other node may run the backups of files: backup-8", true)
}
