package health_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"bcm/api/health"
	"bcm/api/resttest"
)

// alertsOfGaps has the kinds of alerts that can report each kind of missing evidence.
var alertsOfGaps = map[health.Evidence]string{
	health.HasTask: "client_without_task definitions_lost",
	health.HasBackup: "client_without_backup backup_overdue backups_damaged backups_lost backups_stranded " +
		"backup_unreadable clock_ahead",
	health.ReachableCopy: "node_offline node_degraded node_in_maintenance storage_unreachable storage_disk_missing " +
		"backups_stranded repository_key data_moved",
	health.Recent:       "backup_overdue task_stopped server_backlog",
	health.Accepted:     "backup_odd data_incomplete files_encrypted files_unread source_missing server_backlog",
	health.Intact:       "backups_lost copy_differs repository_key",
	health.AllCopies:    "copy_missing copy_differs copy_behind copy_failed storage_put_back bucket_unreachable",
	health.Drill:        "restore_drill_failed",
	health.Scheduled:    "task_stopped task_without_schedule",
	health.HasLeader:    "no_leader",
	health.HasResults:   "server_unread",
	health.SafeKeys:     "no_state_copies state_copy_failed state_copy_overdue",
	health.SafeSource:   "source_at_risk",
	health.RightMachine: "node_copied",
}

// gapsWithoutAlerts has the reasons for which a gap may have no alert, by a part of its text.
var gapsWithoutAlerts = map[string]string{
	"No node has seen that the storage has all data": "the grid starts a verification by itself",
	"lacks the newest backup":                        "the copy is on its way; copy_behind follows if it isn't",
	"have not been read yet":                         "server_unread follows if the first read fails",
	"is disabled, so its backups are not watched":    "a person has disabled the server",
}

// checkEachGapHasAnAlert compares two judgements of the same facts. Otherwise a client could lose its protection
// without a notification.
func checkEachGapHasAnAlert(t *testing.T, env *resttest.Env, alerts []health.Alert) {
	var protection struct {
		Items []struct {
			Client  string
			Missing []health.Gap
		}
	}
	if err := json.Unmarshal(env.Ask(t, "GET", "/v1/protection", "").Body.Bytes(), &protection); err != nil {
		t.Fatal(err)
	}

	var raised []string
	for _, a := range alerts {
		raised = append(raised, a.Kind)
	}

	for _, client := range protection.Items {
		for _, gap := range client.Missing {
			reports := func(kind string) bool { return slices.Contains(raised, kind) }
			if !slices.ContainsFunc(strings.Fields(alertsOfGaps[gap.Code]), reports) && !needsNoAlert(gap) {
				t.Errorf("%s has the gap %+v, but only the alerts %v", client.Client, gap, raised)
			}
		}
	}
}

func needsNoAlert(gap health.Gap) bool {
	for text := range gapsWithoutAlerts {
		if strings.Contains(gap.Reason, text) {
			return true
		}
	}

	return false
}
