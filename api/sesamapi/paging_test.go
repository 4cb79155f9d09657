package sesamapi_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/api/listing"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Pages with many objects of the cluster and some of servers follow each other without gaps,
// with and without an index.
func TestPagesIncludeServerObjects(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	const own, seen = listing.MaxRowsToSort + 10, 25
	env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})

	cmds := make([]fsm.Command, own)
	for i := range cmds {
		cmds[i] = &command.CreateBackup{
			ID:     fmt.Sprintf("own-%05d", i),
			Client: "c1",
			Source: &fsm.Source{Paths: []string{"/srv"}},
		}
	}

	env.ApplyMany(t, cmds)
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	now := v.At
	var results []fsm.Observed
	for i := range seen {
		results = append(results, fsm.Observed{
			Name:  fmt.Sprint("SV", i),
			State: "succeeded",
			At:    now.Add(time.Duration(i-seen/2) * time.Hour),
		})
	}

	env.Must(t, "node:"+resttest.MonitorOf(t, env, "v1"), &command.ObserveObjects{
		Server:   "v1",
		Kind:     fsm.ServerResult,
		Complete: true,
		Objects:  results,
	})

	for _, sort := range []string{"-created_at", "status"} {
		got, theirs := make(map[string]bool), 0
		for next := ""; ; {
			page := env.Want(t, 200, "GET", "/v1/backups?limit=1000&sort="+sort+"&next="+next, "")
			items, _ := page["items"].([]any)
			for _, item := range items {
				row, _ := item.(map[string]any)
				if id := row["id"].(string); got[id] {
					t.Fatalf("%s: %s is listed twice", sort, id)
				} else {
					got[id] = true
				}

				if row["origin"] == "sesam-1" {
					theirs++
				}
			}

			if next, _ = page["next"].(string); next == "" {
				total, _ := page["total"].(float64)
				switch {
				case int(total) != len(got):
					t.Errorf("%s: total = %v, want %v", sort, int(total), len(got))
				case len(got) < own+seen:
					t.Errorf("%s: got %v, want at least %v", sort, got, own+seen)
				case theirs != seen:
					t.Errorf("%s: theirs = %v, want %v", sort, theirs, seen)
				}

				break
			}
		}
	}
}
