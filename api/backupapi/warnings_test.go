package backupapi_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/api/backupapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// warned finishes a restore with warnings, some of which are stored in the list.
func warned(t *testing.T, env *resttest.Env, id string, listed, more int) (texts []string) {
	t.Helper()
	var all []fsm.ListedWarning
	for i := range listed {
		all = append(all, fsm.ListedWarning{Path: fmt.Sprintf("srv/%04d", i), Reason: "no room: quota"})
		texts = append(texts, all[i].Path+": "+all[i].Reason)
	}

	list, err := fsm.PackWarnings(all)
	if err != nil {
		t.Fatal(err)
	}

	list.Omitted = int64(more)
	env.StartJob(t, id, &command.CreateJob{
		Kind:    fsm.RestoreJob,
		Node:    "backup-1",
		Restore: fsm.Restore{Path: "/", Target: "/srv/restore"},
	})

	env.Must(t, "node:n1", &command.FinishJob{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:      fsm.Failed,
			Error:       "no room",
			Stats:       fsm.Stats{Warnings: int64(listed + more)},
			Warnings:    texts[:min(50, len(texts))],
			AllWarnings: &list,
		},
	})

	return texts
}

// All files that could not be restored are listed, page by page, and appear in the job's log.
func TestAllWarningsOfAJob(t *testing.T) {
	env := resttest.Populated(t)
	want := warned(t, env, "r", 301, 7)

	var got []string
	next, pages := "", 0
	for pages == 0 || next != "" {
		var page backupapi.RunWarnings
		rec := env.Ask(t, "GET", "/v1/jobs/r/warnings?limit=100&next="+next, "")
		err := json.Unmarshal(rec.Body.Bytes(), &page)
		switch {
		case err != nil:
			t.Fatalf("got %v, want no error", err)
		case rec.Code != 200:
			t.Fatalf("status %d, want 200: %s", rec.Code, rec.Body)
		case page.Total != 301:
			t.Fatalf("page.Total = %v, want 301", page.Total)
		case page.More != 7:
			t.Fatalf("page.More = %v, want 7", page.More)
		case page.Node != "backup-1":
			t.Fatalf("page.Node = %q, want backup-1", page.Node)
		}

		for _, one := range page.Items {
			got = append(got, one.Path+": "+one.Reason)
		}

		next, pages = page.Next, pages+1
	}

	if !slices.Equal(got, want) || pages != 4 {
		t.Errorf("wrong list: %d warnings on %d pages, want 301 on 4", len(got), pages)
	}

	log := func(query string) string { return env.Ask(t, "GET", "/v1/jobs/r/log"+query, "").Body.String() }
	first := log("")
	if strings.Count(first, "quota") != 50 || !strings.Contains(first, "258 more warnings are in the list of all") {
		t.Errorf("the short log: %s", first)
	}

	all := log("?all")
	if strings.Count(all, "quota") != 301 ||
		!strings.Contains(all, "7 warnings are not kept here; the log of node backup-1 has them") {
		t.Errorf("the complete log: %s", all)
	}

	for query, status := range map[string]int{"?limit=0": 422, "?limit=x": 422, "?next=x": 422, "?next=MC8xMDA": 422} {
		env.Want(t, status, "GET", "/v1/jobs/r/warnings"+query, "")
	}

	env.Want(t, 404, "GET", "/v1/jobs/nope/warnings", "")
	env.Want(t, 404, "GET", "/v1/backups/nope/warnings", "")
	env.Want(t, 422, "GET", "/v1/jobs/r/log?all=maybe", "")
}

// Runs of older versions have no stored list. The API returns their first warnings.
func TestWarningsWithoutAList(t *testing.T) {
	env := resttest.Populated(t)
	env.Must(t, "node:n1", &command.FinishBackup{
		ID:      "b2",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:   fsm.Warning,
			Snapshot: "s",
			Stats:    fsm.Stats{Files: 20, Warnings: 4},
			Warnings: []string{"/srv/a: gone: quite", "/srv/b: denied"},
		},
	})

	out := env.Want(t, 200, "GET", "/v1/backups/b2/warnings", "")
	got := fmt.Sprint(out["items"], out["total"], out["more"])
	if got != "[map[path:/srv/a reason:gone: quite] map[path:/srv/b reason:denied]] 2 2" {
		t.Error(got)
	}
}
