package health_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"bcm/api/health"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

func stats(t *testing.T, env *resttest.Env) (out health.GridStats) {
	t.Helper()
	rec := env.Ask(t, "GET", "/v1/stats", "")
	if err := json.Unmarshal(rec.Body.Bytes(), &out); err != nil {
		t.Fatalf("%v: %s", err, rec.Body)
	}

	return out
}

func TestTimelineCoversLastDay(t *testing.T) {
	env := resttest.New(t)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"c1"}`)
	env.RunBackup(t, "old", fsm.Succeeded)
	env.Tick(2 * time.Hour)
	env.RunBackup(t, "b1", fsm.Failed)
	env.Tick(22*time.Hour + time.Minute)
	env.RunBackup(t, "b2", fsm.Succeeded)
	env.RunBackup(t, "b3", fsm.Warning)

	got := stats(t, env).Backups
	if want := (health.DayStats{Succeeded: 1, Warning: 1, Failed: 1}); got.LastDay != want {
		t.Errorf("the last day is %+v, want %+v", got.LastDay, want)
	}
	spans := got.Timeline
	if len(spans) != 49 {
		t.Fatalf("%d spans, want 49: 24 hours and the half hour that had already begun", len(spans))
	}

	for i, span := range spans {
		if span.From.Minute()%30 != 0 || span.From.Second() != 0 {
			t.Fatalf("span %d begins at %v, want a full or half hour", i, span.From)
		}
		if i > 0 && span.From.Sub(spans[i-1].From) != health.SpanLength {
			t.Fatalf("span %d begins at %v, want %v after %v", i, span.From, health.SpanLength, spans[i-1].From)
		}
	}

	last := spans[48]
	switch {
	case last.Succeeded != 1:
		t.Errorf("last.Succeeded = %v, want 1", last.Succeeded)
	case last.Warning != 1:
		t.Errorf("last.Warning = %v, want 1", last.Warning)
	case last.Failed != 0:
		t.Errorf("last.Failed = %v, want 0", last.Failed)
	}
	if spans[3].Failed+spans[4].Failed != 1 {
		t.Errorf("the failure is not in the span in which it happened: %+v", spans[:6])
	}
}

// The figures of the overview match the lists, including objects of servers.
func TestStatsMatchLists(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	env.Tick(time.Hour) // the alerts of a new server wait for the first read of its results
	var results []fsm.Observed
	for id, state := range map[string]string{"SV1": "succeeded", "SV2": "failed", "SV3": "running", "SV0": "failed"} {
		r := fsm.Observed{
			Name:   id,
			Parent: "far",
			State:  state,
			At:     table.At(env.Clock().Add(-time.Hour)),
		}
		if id == "SV0" {
			r.At = r.At.Add(-24 * time.Hour)
		}

		results = append(results, r)
	}

	before := stats(t, env)
	by := "node:" + resttest.MonitorOf(t, env, "v1")
	for kind, objects := range map[fsm.RemoteKind][]fsm.Observed{
		fsm.ServerClient: {{Name: "far-away"}},
		fsm.ServerTask: {{
			Name:   "far",
			Parent: "far-away",
			State:  "failed",
			Facts:  fsm.Facts{Enabled: true},
		}},
		fsm.ServerUser:   {{Name: "otto"}, {Name: "admin"}},
		fsm.ServerResult: results,
	} {
		env.Must(t, by, &command.ObserveObjects{
			Server:   "v1",
			Kind:     kind,
			Complete: true,
			Objects:  objects,
		})
	}

	alerts := env.Ask(t, "GET", "/v1/alerts", "").Body.String()
	if !strings.Contains(alerts, "The newest data of task far on sesam-1 is not backed up") {
		t.Errorf("the alerts are %s", alerts)
	}

	got := stats(t, env)
	for path, n := range map[string]int{
		"clients":                got.Clients,
		"tasks":                  got.Tasks,
		"users":                  got.Users,
		"backups":                got.Backups.Total,
		"backups?status=failed":  got.Backups.ByStatus["failed"],
		"backups?status=running": got.Backups.ByStatus["running"],
	} {
		if total := env.Want(t, 200, "GET", "/v1/"+path, "")["total"]; total != float64(n) {
			t.Errorf("%s: %d are counted, but %v are listed", path, n, total)
		}
	}

	day := before.Backups.LastDay
	day.Succeeded, day.Failed = day.Succeeded+1, day.Failed+1
	if got.Backups.LastDay != day || got.Backups.Running != before.Backups.Running+1 {
		t.Errorf("the last day is %+v, want %+v; %d backups are running", got.Backups.LastDay, day, got.Backups.Running)
	}
}

func TestCellsAndSites(t *testing.T) {
	env := resttest.New(t)
	site, mode := "fra1", fsm.Draining
	env.Must(t, "user:admin", &command.UpdateNode{ID: "m1", Site: &site, Mode: &mode})
	before := stats(t, env)

	env.Must(t, "plan:members", &command.MarkNode{
		ID:   "m1",
		From: fsm.NodeStatus(only1(t, before.Nodes.ByStatus)),
		To:   fsm.Online,
	})

	env.Must(t, "node:m1", &command.ReportNode{
		ID:          "m1",
		Understands: fsm.Version,
		Capacity:    fsm.Capacity{Total: 100, Used: 40, Free: 60},
	})

	got := stats(t, env)
	want := []health.NodeCell{{
		Site:   "fra1",
		Role:   fsm.RoleManager,
		Status: "draining",
		Nodes:  1,
	}}
	if !reflect.DeepEqual(got.Nodes.Cells, want) {
		t.Errorf("cells: %+v, want %+v", got.Nodes.Cells, want)
	}

	if want := []health.SiteStorage{
		{
			Site:     "fra1",
			Used:     40,
			Capacity: 100,
			Free:     60,
		},
	}; !reflect.DeepEqual(got.Storage.Sites, want) {
		t.Errorf("sites: %+v, want %+v", got.Storage.Sites, want)
	}
}

// only1 returns the key of a map with one entry.
func only1(t *testing.T, m map[string]int) string {
	t.Helper()
	for key := range m {
		return key
	}

	t.Fatal("the map is empty")
	return ""
}

// Backups that were deleted by a retention policy still count in the statistics.
func TestDeletedBackupsCount(t *testing.T) {
	env := resttest.New(t)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"c1"}`)
	env.Ask(t, "GET", "/metrics", "")
	env.RunBackup(t, "good", fsm.Succeeded)
	env.RunBackup(t, "bad", fsm.Failed)
	before := stats(t, env).Backups

	for _, id := range []string{"good", "bad"} {
		env.Tick(time.Minute)
		env.Must(t, "plan:retain", &command.DeleteBackup{ID: id, Job: "forget-" + id})
	}

	got := stats(t, env).Backups.LastDay
	switch {
	case got != before.LastDay:
		t.Errorf("got %+v, want %+v", got, before.LastDay)
	case got.Succeeded != 1:
		t.Errorf("got.Succeeded = %v, want 1", got.Succeeded)
	case got.Failed != 1:
		t.Errorf("got.Failed = %v, want 1", got.Failed)
	}

	for range 2 { // a second scrape must not count them again
		page := env.Ask(t, "GET", "/metrics", "").Body.String()
		for _, line := range []string{
			`bcm_backups_finished_total{status="succeeded"} 1`,
			`bcm_backups_finished_total{status="failed"} 1`,
		} {
			if !strings.Contains(page, "\n"+line) {
				t.Errorf("the metrics lack %s", line)
			}
		}
	}
}

func TestSortingByStatusPutsTheWorstFirst(t *testing.T) {
	env := resttest.New(t)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"c1"}`)

	for id, status := range map[string]fsm.Status{"a": fsm.Succeeded, "b": fsm.Failed, "c": fsm.Warning} {
		env.RunBackup(t, id, status)
	}

	for sort, want := range map[string][]string{"status": {"b", "c", "a"}, "-status": {"a", "c", "b"}} {
		var got []string
		for _, item := range env.Want(t, 200, "GET", "/v1/backups?sort="+sort, "")["items"].([]any) {
			got = append(got, item.(map[string]any)["id"].(string))
		}

		if !reflect.DeepEqual(got, want) {
			t.Errorf("sort=%s returns %v, want %v", sort, got, want)
		}
	}
}
