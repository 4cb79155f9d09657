package backupapi_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"bcm/api/backupapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// stock returns a test environment in which the client c1 has three searchable backups: b1, and two
// later ones of the task.
func stock(t *testing.T) *resttest.Env {
	env := resttest.Populated(t)
	for i := range 2 {
		id := fmt.Sprintf("later-%d", i)
		env.Must(t, "user:admin", &command.CreateBackup{
			ID:     id,
			Client: "c1",
			Source: &fsm.Source{Paths: []string{"/etc"}},
		})

		env.Must(t, "plan:place", &command.AssignBackup{
			ID:       id,
			From:     fsm.Queued,
			Node:     "n1",
			Storages: []string{"n2"},
		})

		env.Must(t, "node:n1", &command.StartBackup{ID: id, Attempt: 1},
			&command.FinishBackup{
				ID:      id,
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id},
			})
	}

	return env
}

func search(t *testing.T, env *resttest.Env, query url.Values) backupapi.FoundFiles {
	t.Helper()
	var page backupapi.FoundFiles
	rec := env.Ask(t, "GET", "/v1/clients/c1/files?"+query.Encode(), "")
	err := json.Unmarshal(rec.Body.Bytes(), &page)
	if err != nil || rec.Code != 200 {
		t.Fatalf("%v: got %d %s, want no error and status 200", query, rec.Code, rec.Body)
	}

	return page
}

// Pages of search results follow each other without gaps, the newest backup first.
func TestFoundFilesInPages(t *testing.T) {
	env := stock(t)
	var got []string
	query := url.Values{"name": {"txt"}, "limit": {"2"}}
	for pages := 0; pages < 10; pages++ {
		page := search(t, env, query)
		switch {
		case page.Total != 9:
			t.Errorf("page.Total = %v, want 9", page.Total)
		case page.Backups != 3:
			t.Errorf("page.Backups = %v, want 3", page.Backups)
		case page.Searched != 3:
			t.Errorf("page.Searched = %v, want 3", page.Searched)
		case page.Partial:
			t.Error("page.Partial = true, want false")
		}

		for _, f := range page.Items {
			got = append(got, f.Backup+f.Path)
			if f.StartedAt.IsZero() {
				t.Errorf("%+v has no start time", f)
			}
		}

		if page.Next == "" {
			break
		}

		query.Set("next", page.Next)
	}

	want := "later-1/a.txt later-1/b.txt later-1/c.txt later-0/a.txt later-0/b.txt later-0/c.txt " +
		"b1/a.txt b1/b.txt b1/c.txt"
	if text := strings.Join(got, " "); text != want {
		t.Errorf("%s\nwant %s", text, want)
	}

	page := search(t, env, url.Values{"name": {"a.txt"}, "task": {"files"}})
	if len(page.Items) != 1 || page.Items[0].Task != "files" {
		t.Errorf("search in one task: got %+v, want len(Items) 1 and page.Items[0].Task files", page)
	}
	page = search(t, env, url.Values{"name": {"a.txt"}, "to": {"2020-01-01T00:00:00Z"}})
	switch {
	case page.Total != 0:
		t.Errorf("search before the first backup: page.Total = %v, want 0", page.Total)
	case page.Backups != 0:
		t.Errorf("search before the first backup: page.Backups = %v, want 0", page.Backups)
	case page.Items == nil:
		t.Error("search before the first backup: page.Items is nil, want a value")
	}
	if page := search(t, env, url.Values{"name": {"partial"}}); !page.Partial {
		t.Errorf("an incomplete search is not marked as partial: %+v", page)
	}
}

func TestBadSearches(t *testing.T) {
	env := stock(t)
	for query, field := range map[string]string{
		"files?name=":                            "name",
		"files?":                                 "name",
		"files?name=a/b":                         "name",
		"files?name=" + strings.Repeat("x", 256): "name",
		"files?name=a&limit=0":                   "limit",
		"files?name=a&limit=1001":                "limit",
		"files?name=a&from=yesterday":            "from",
		"files?name=a&to=1":                      "to",
		"files?name=a&next=bm90aGluZw":           "next",
		"files?name=a&next=%21":                  "next",
		"history?path=":                          "path",
		"history?path=/":                         "path",
		"history?path=/a/../b":                   "path",
		"history?path=%00":                       "path",
		"history?path=/a&to=x":                   "to",
	} {
		p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/clients/c1/"+query, ""))
		switch {
		case p.Status != 422:
			t.Errorf("%s: status %d, want 422: %s", query, p.Status, p.Detail)
		case len(p.Errors) != 1:
			t.Errorf("%s: p.Errors = %+v, want a length of 1", query, p.Errors)
		case p.Errors[0].Field != field:
			t.Errorf("%s: p.Errors[0].Field = %q, want %q", query, p.Errors[0].Field, field)
		}
	}

	if p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/clients/nobody/files?name=a", "")); p.Status != 404 {
		t.Errorf("unknown client: got %+v, want status 404", p)
	}
	rec := env.Ask(t, "GET", "/v1/clients/c1/history?path=/nothing", "")
	if rec.Code != 200 || !strings.Contains(rec.Body.String(), `"items":[]`) {
		t.Errorf("a path without history: got %d %s, want status 200 and %q in the body",
			rec.Code, rec.Body, `"items":[]`)
	}
}
