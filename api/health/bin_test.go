package health_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// afterBackups returns a grid whose task has ended with some outcomes. The last backup is "last".
func afterBackups(t *testing.T, outcomes ...fsm.Outcome) *resttest.Env {
	env := resttest.Populated(t)

	ids := []string{"b2", "last"}
	for i, o := range outcomes {
		if i > 0 {
			env.Tick(fsm.Day)
			env.StartBackup(t, ids[i], "t1")
		}

		o.Snapshot, o.Proved = "snap-"+ids[i], true
		o.Stats.Files, o.Stats.Bytes = 40, 4000
		env.Must(t, "node:n1", &command.FinishBackup{ID: ids[i], Attempt: 1, Outcome: o})
	}

	return env
}

func TestIncompleteBackupProtectsOnceAccepted(t *testing.T) {
	whole := fsm.Outcome{Status: fsm.Succeeded}
	for name, o := range map[string]fsm.Outcome{
		"an unread folder":                      {Omissions: fsm.Omissions{{Path: "/srv/data/accounts"}}},
		"a missing path, from an older agent":   {Missing: 1},
		"an unread folder, from an older agent": {AllWarnings: &fsm.PackedWarnings{Missing: 7, Paths: []string{"a"}}},
	} {
		t.Run(name, func(t *testing.T) {
			o.Status = fsm.Warning
			env := afterBackups(t, whole, o)
			env.Mentions(t, "/v1/protection?status=at_risk", "bcm backup accept last", true)

			env.Want(t, 200, "POST", "/v1/backups/last/accept", "")
			env.Mentions(t, "/v1/protection?status=protected", `"c1"`, true)
			env.Mentions(t, "/v1/alerts", "left out", false)
		})
	}
}

func TestUnpluggedStickIsNotCritical(t *testing.T) {
	paths := []fsm.PathSize{{Path: "/srv/data", Files: 40, Mount: "/"}}
	stick := []fsm.PathSize{{Path: "/srv/data/stick", Files: 1, Bytes: 5}}
	env := afterBackups(t,
		fsm.Outcome{Status: fsm.Succeeded, Sizes: &fsm.Sizes{Paths: paths, Mounts: stick}},
		fsm.Outcome{Status: fsm.Succeeded, Sizes: &fsm.Sizes{Paths: paths}})

	var got []string
	for _, item := range env.Want(t, 200, "GET", "/v1/alerts", "")["items"].([]any) {
		alert := item.(map[string]any)
		if kind := alert["kind"].(string); strings.HasPrefix(kind, "backup_") {
			got = append(got, fmt.Sprint(kind, " ", alert["severity"]))
		}
	}

	if want := []string{"backup_odd warning"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAlertAboutSpaceNamesTheBin(t *testing.T) {
	env := afterBackups(t)
	resttest.ReportUsage(t, env, "n2", fsm.UsageReport{Bytes: 95 << 20})
	env.Want(t, 200, "PATCH", "/v1/repositories/r1", fmt.Sprintf(`{"quota":%d}`, 100<<20))
	env.Mentions(t, "/v1/alerts", "empty-bin", false)

	env.AddToBin(t, "binned")
	env.Mentions(t, "/v1/alerts", "after bcm backup empty-bin, the prunes would free about 1", true)
}
