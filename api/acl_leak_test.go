package api_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/health"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// hiddenWords matches the names and ids of the client c1 and of everything that belongs to it.
// These tests hide them from eve.
var hiddenWords = regexp.MustCompile(`(^|[^a-z0-9-])(c1|cl1|files|t1|b1|b2|b3|j1|j2|j3|r1|a1|a2|snap-1)($|[^a-z0-9.-])`)

// textsIn returns all strings in a JSON document, except object keys and schema URLs.
func textsIn(t *testing.T, body []byte) (texts []string) {
	t.Helper()
	var doc any
	if err := json.Unmarshal(body, &doc); err != nil {
		return []string{string(body)}
	}

	var walk func(any)
	walk = func(v any) {
		switch v := v.(type) {
		case string:
			if !strings.HasPrefix(v, "-----BEGIN") { // base64 may contain any word by chance
				texts = append(texts, v)
			}
		case []any:
			for _, item := range v {
				walk(item)
			}
		case map[string]any:
			for _, item := range v {
				walk(item)
			}
		}
	}

	walk(doc)
	return texts
}

// newACLEnv returns a golden env with alerts. An access list hides the client and
// everything that belongs to it from eve, who may read and change everything else.
func newACLEnv(t *testing.T) (env *resttest.Env, eve string) {
	t.Helper()
	env = resttest.Golden(t)
	env.Must(
		t,
		"node:n1",
		&command.FinishBackup{
			ID:      "b2",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Failed, Error: "c1 is not there"},
		},
		&command.FinishJob{
			ID:      "j3",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Failed, Error: "/srv/data of c1 differs"},
		},
	)

	env.Must(
		t,
		"user:root",
		&command.CreateGroup{
			ID:     "g-eve",
			Name:   "Nearly all",
			Rank:   fsm.ACLExemptRank - 1,
			Rights: []fsm.Right{fsm.AllRights},
		},
		&command.CreateUser{
			ID:       "u-eve",
			Name:     "eve",
			Groups:   []string{"Nearly all"},
			Password: resttest.AdminHash(),
		},
	)

	env.Want(t, 404, "POST", "/v1/backups", `{"task":"none of files"}`)
	env.Must(
		t,
		"node:"+resttest.MonitorOf(t, env, "v1"),
		&command.ObserveObjects{Server: "v1", Kind: fsm.ServerClient, Objects: []fsm.Observed{{Name: "c1"}}},
		&command.ObserveObjects{
			Server: "v1",
			Kind:   fsm.ServerTask,
			Objects: []fsm.Observed{{
				Name:      "files",
				Parent:    "c1",
				State:     "failed",
				Schedules: []string{"LATE"},
				Facts:     fsm.Facts{Enabled: true},
			}},
		},
		&command.ObserveObjects{Server: "v1", Kind: fsm.ServerSchedule, Objects: []fsm.Observed{{Name: "LATE"}}},
		&command.ObserveObjects{Server: "v1", Kind: fsm.ServerACL, Objects: []fsm.Observed{{Name: "clients/c1"}}},
		&command.ObserveObjects{
			Server: "v1",
			Kind:   fsm.ServerResult,
			Objects: []fsm.Observed{
				{Name: "SF1", Parent: "files", State: "succeeded"},
				{Name: "SF2", Parent: "t1", State: "failed"},
			},
		},
	)

	env.Must(t, "user:root", &command.PutACL{Noun: "clients", Object: "c1", Users: []string{"ada"}})
	env.Want(t, 202, "POST", "/v1/nodes/sesam-1/start", `{"task":"files"}`)
	return env, "Bearer " + env.SpeaksFor(t, "u-eve")
}

// Responses must not reveal hidden objects, unless the request itself names them. The test
// calls every operation that changes nothing, so it covers new ones, too.
func TestResponsesOmitHiddenObjects(t *testing.T) {
	env, eve := newACLEnv(t)
	asks := slices.DeleteFunc(goldenRequests(), func(q goldenRequest) bool {
		if q.id == "listAlertTypes" {
			return true // its fixed texts contain "files", which is also the name of a hidden task
		}

		return q.method != "GET" && !strings.Contains(q.path, "preview") && !strings.Contains(q.path, "explain")
	})

	asks = append(
		asks,
		goldenRequest{"listEvents", "GET", "/v1/events?limit=1000", ""},
		goldenRequest{"listRepositories", "GET", "/v1/repositories?q=c1", ""},
		goldenRequest{"listACLs", "GET", "/v1/acls", ""},
		goldenRequest{"listNodeObjects", "GET", "/v1/nodes/sesam-1/objects", ""},
		goldenRequest{"listTasks", "GET", "/v1/tasks", ""},
		goldenRequest{"listJobs", "GET", "/v1/jobs", ""},
		goldenRequest{
			id:     "previewSchedule",
			method: "POST",
			path:   "/v1/schedules/preview",
			body:   `{"name":"new","cron":"30 2 * * *","zone":"Europe/Berlin"}`,
		},
	)

	told := make(map[string]bool) // operations that show the hidden objects to an administrator
	for _, q := range asks {
		open := env.Ask(t, q.method, q.path, q.body)
		told[q.id] = told[q.id] || slices.ContainsFunc(textsIn(t, open.Body.Bytes()), hiddenWords.MatchString)
		rec := env.Ask(t, q.method, q.path, q.body, "Authorization", eve)
		if rec.Code == 403 && hiddenWords.MatchString(q.path+q.body) {
			continue // the request itself contains the name
		}
		if rec.Code != open.Code {
			t.Errorf("%s %s: status %d, but %d for an administrator", q.method, q.path, rec.Code, open.Code)
		}

		for _, text := range textsIn(t, rec.Body.Bytes()) {
			if hiddenWords.MatchString(strings.ReplaceAll(text, "drill_files", "")) { // a key of the export
				t.Errorf("%s %s reveals %q", q.method, q.path, text)
			}
		}
	}

	for _, id := range []string{
		"listAlerts", "listEvents", "listClients", "listTasks", "listBackups", "listRepositories", "listAssignments",
		"listJobs", "listNodeObjects", "listDrills", "listApprovals", "getNodeImpact", "nextSlots",
		"previewSchedule", "previewRetention",
	} {
		if !told[id] && id != "nextSlots" { // there is only one schedule
			t.Errorf("%s does not show the hidden objects to an administrator either, so the test proves nothing", id)
		}
	}
}

// Objects of a server with a hidden name can't be read by id, and are not counted.
func TestHiddenServerObjects(t *testing.T) {
	env, eve := newACLEnv(t)
	for path, id := range map[string]string{
		"clients": fsm.RemoteObjectID("v1", fsm.ServerClient, "c1"),
		"tasks":   fsm.RemoteObjectID("v1", fsm.ServerTask, "files"),
		"backups": fsm.RemoteObjectID("v1", fsm.ServerResult, "SF1"),
	} {
		env.Want(t, 200, "GET", "/v1/"+path+"/"+id, "")
		env.Want(t, 403, "GET", "/v1/"+path+"/"+id, "", "Authorization", eve)
	}

	env.Want(t, 403, "POST", "/v1/nodes/sesam-1/start", `{"task":"files"}`, "Authorization", eve)
	late := "/v1/schedules/" + fsm.RemoteObjectID("v1", fsm.ServerSchedule, "LATE")
	all, hers := env.Want(t, 200, "GET", late, "")["tasks"],
		env.Want(t, 200, "GET", late, "", "Authorization", eve)["tasks"]
	if all != 1.0 || hers != 0.0 {
		t.Errorf("%v tasks, want 1; eve sees %v, want 0", all, hers)
	}
}

// Statistics count only objects that the user may see.
func TestStatsOmitHiddenObjects(t *testing.T) {
	env, eve := newACLEnv(t)
	env.Must(
		t,
		"user:admin",
		&command.CreateClient{
			ID:         "cl9",
			Name:       "open",
			Repository: fsm.NewRepository{ID: "r9", Password: []byte("sealed")},
		},
		&command.CreateBackup{ID: "b8", Client: "open", Source: &fsm.Source{Paths: []string{"/srv"}}},
	)

	var all, hers health.GridStats
	for token, to := range map[string]*health.GridStats{"Bearer " + env.Token: &all, eve: &hers} {
		err := json.Unmarshal(env.Ask(t, "GET", "/v1/stats", "", "Authorization", token).Body.Bytes(), to)
		if err != nil {
			t.Fatal(err)
		}
	}

	switch {
	case all.Clients != 3:
		t.Errorf("stats for an administrator: all.Clients = %v, want 3", all.Clients)
	case all.Backups.Total != 7:
		t.Errorf("stats for an administrator: all.Backups.Total = %v, want 7", all.Backups.Total)
	case all.Backups.LastDay.Failed != 1:
		t.Errorf("stats for an administrator: all.Backups.LastDay.Failed = %v, want 1", all.Backups.LastDay.Failed)
	case all.Backups.LastDay.Bytes == 0:
		t.Error("stats for an administrator: all.Backups.LastDay.Bytes is 0, want a value")
	}

	b := hers.Backups
	switch {
	case hers.Clients != 1:
		t.Errorf("stats for eve: hers.Clients = %v, want 1", hers.Clients)
	case hers.Tasks != all.Tasks-2:
		t.Errorf("stats for eve: hers.Tasks = %v, want %v", hers.Tasks, all.Tasks-2)
	case b.Total != 1:
		t.Errorf("stats for eve: b.Total = %v, want 1", b.Total)
	case b.Queued != 1:
		t.Errorf("stats for eve: b.Queued = %v, want 1", b.Queued)
	case len(b.ByStatus) != 1:
		t.Errorf("stats for eve: b.ByStatus = %v, want a length of 1", b.ByStatus)
	case b.LastDay != (health.DayStats{}):
		t.Errorf("stats for eve: b.LastDay = %+v, want %+v", b.LastDay, (health.DayStats{}))
	}

	if total := env.Want(t, 200, "GET", "/v1/tasks", "", "Authorization", eve)["total"]; total != float64(hers.Tasks) {
		t.Errorf("%v tasks are listed, but %d are counted", total, hers.Tasks)
	}
}

// A stream reveals neither hidden objects nor their progress. An access list that is created
// while the stream is open applies at once.
func TestStreamOmitsHiddenObjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, eve := newACLEnv(t)
		env.StartBackup(t, "b7", "t1")
		l := env.Listen(t, "?topics=backups,events,approvals,repositories,assignments", "Authorization", eve)
		admin := env.Listen(t, "?topics=backups")
		time.Sleep(time.Second)

		env.SetProgress([]fsm.Progress{{
			Run:     "b7",
			Node:    "n1",
			Attempt: 1,
			Phase:   "upload",
			Files:   10,
		}})

		time.Sleep(time.Second)
		env.Must(t, "node:n1", &command.FinishBackup{
			ID:      "b7",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-7"},
		})

		env.Must(t, "user:admin", &command.CreateClient{
			ID:         "cl9",
			Name:       "open",
			Repository: fsm.NewRepository{ID: "r9", Password: []byte("sealed")},
		})

		env.Must(
			t,
			"user:admin",
			&command.PutACL{Noun: "clients", Object: "open"},
			&command.UpdateRepository{ID: "r9", Quota: new(int64)},
		)

		time.Sleep(time.Second)
		l.Close()
		admin.Close()
		<-l.Done
		<-admin.Done
		synctest.Wait()
		close(l.Events)

		for e := range l.Events {
			text, _ := json.Marshal(e.Data)
			if e.Name != "ready" && e.Name != "" {
				t.Errorf("event %s reveals %s", e.Name, text)
			}
		}

		close(admin.Events)
		progress := 0
		for e := range admin.Events {
			if e.Name == "progress" || e.Name == "backups" {
				progress++
			}
		}

		if progress == 0 {
			t.Error("an administrator gets no progress events either, so the test proves nothing")
		}
	})
}
