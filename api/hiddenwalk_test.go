package api_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"bcm/api/notificationapi"
	"bcm/api/openapi"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// The tests in this file build their requests from the table of routes, so they cover new routes,
// too. Requests name objects only by id. Any hidden name in a response is therefore a leak.

// exceptions are the operations to which access lists don't apply, with the words for them in the
// manual.
var exceptions = map[string]string{
	"followLog":       "the log, profiles, snapshots and recovery kits",
	"getProfile":      "the log, profiles, snapshots and recovery kits",
	"saveSnapshot":    "the log, profiles, snapshots and recovery kits",
	"saveRecoveryKit": "the log, profiles, snapshots and recovery kits",
	"proxyNode":       "requests that are forwarded to a SEP sesam server",
	"passThrough":     "requests that are forwarded to a SEP sesam server",
	"passClient":      "requests that are forwarded to a SEP sesam server",
}

func idsIn[T any](t table.Table[T]) (ids []string) {
	for row := range t.All() {
		ids = append(ids, t.Meta(row).ID)
	}

	return ids
}

// pathValues returns the values to try for each path parameter.
func pathValues(t *testing.T, env *resttest.HiddenEnv) map[string][]string {
	t.Helper()

	v := env.Current()
	alerts, err := notificationapi.CurrentAlerts(env.API, v)
	if err != nil {
		t.Fatal(err)
	}

	values := map[string][]string{
		"{approval}":    idsIn(v.Approvals),
		"{backup}":      idsIn(v.Backups),
		"{certificate}": idsIn(v.Certificates),
		"{client}":      idsIn(v.Clients),
		"{event}":       idsIn(v.Events),
		"{group}":       {"g1", "g-insiders"},
		"{job}":         idsIn(v.Jobs),
		"{kind}":        fsm.ACLNouns(),
		"{node}":        idsIn(v.Nodes),
		"{object}":      slices.Concat(idsIn(v.Clients), idsIn(v.Tasks), idsIn(v.Schedules), idsIn(v.Repositories)),
		"{mount}":       {"m1"},
		"{receiver}":    idsIn(v.Receivers),
		"{repository}":  idsIn(v.Repositories),
		"{schedule}":    idsIn(v.Schedules),
		"{snapshot}":    {"snap-1", "snap-h-good-cl1", "snap-unknown"},
		"{task}":        idsIn(v.Tasks),
		"{token}":       idsIn(v.Tokens),
		"{user}":        {"u-ada", "u-lena"},
	}

	for _, a := range alerts {
		if !strings.Contains(a.ID, resttest.Hush) && !strings.Contains(a.ID, "/") {
			values["{alert}"] = append(values["{alert}"], a.ID)
		}
	}

	return values
}

var pathParameter = regexp.MustCompile(`\{\w+\}`)

// expand returns a path with all combinations of values. Unknown parameters get ids of hidden
// objects.
func expand(path string, values map[string][]string) (paths []string) {
	parameter := pathParameter.FindString(path)
	if parameter == "" {
		return []string{path}
	}

	tried, ok := values[parameter]
	if !ok {
		tried = []string{"h-client", "h-task-cl1", "h-client-repository", "h-agent", "h-good-cl1"}
	}

	for _, value := range tried {
		paths = append(paths, expand(strings.Replace(path, parameter, value, 1), values)...)
	}

	return paths
}

// examplesOf returns queries and bodies for a route: none, the golden ones, and these with hidden
// objects in place of the visible ones.
func examplesOf(r rest.Route) []goldenRequest {
	plain := goldenRequest{}
	if slices.ContainsFunc(r.Params, func(p openapi.Param) bool { return p.Name == "limit" }) {
		plain.path = "?limit=1000"
	}
	if r.Method != http.MethodGet && r.Method != http.MethodDelete {
		plain.body = "{}"
	}

	examples := []goldenRequest{plain}
	for _, q := range goldenRequests() {
		if q.id != r.ID {
			continue
		}

		query := ""
		if at := strings.Index(q.path, "?"); at >= 0 {
			query = q.path[at:]
		}

		examples = append(examples, goldenRequest{path: query, body: q.body})

		for visible, hidden := range map[string]string{
			"c1":       "h-client",
			"files":    "h-task-h-client",
			"backup-1": "h-agent",
			"sesam-3":  "h-agent",
			"nightly":  "h-schedule",
			"snap-0":   "snap-h-good-cl1",
		} {
			swap := strings.NewReplacer(`"`+visible+`"`, `"`+hidden+`"`, "="+visible, "="+hidden)
			other := goldenRequest{path: swap.Replace(query), body: swap.Replace(q.body)}
			if !slices.Contains(examples, other) {
				examples = append(examples, other)
			}
		}
	}

	return examples
}

// walk returns requests for all routes, except those that the manual excepts and the event stream.
func walk(t *testing.T, env *resttest.HiddenEnv) (reads, changes []goldenRequest) {
	t.Helper()

	values := pathValues(t, env)
	for _, r := range env.API.Routes {
		if exceptions[r.ID] != "" || r.Path == rest.StreamPath {
			continue
		}

		for _, example := range examplesOf(r) {
			for _, path := range expand(r.Path, values) {
				q := goldenRequest{r.ID, r.Method, path + example.path, example.body}
				if r.Method == http.MethodGet {
					reads = append(reads, q)
				} else {
					changes = append(changes, q)
				}
			}
		}
	}

	for _, object := range []string{"tasks/h-task-h-client", "backups/h-good-h-client"} {
		explain := "/v1/access/explain?right=data:read&object=" + object
		reads = append(reads, goldenRequest{"explainAccess", "GET", explain, ""})
	}

	return reads, changes
}

// hiddenName matches the names in the hidden env, but not the same letters in a random id or key.
var hiddenName = regexp.MustCompile(`.{0,80}\b` + resttest.Hush + `[-." ].{0,40}`)

// leakIn returns the first hidden name in the headers or the body of a response with its context,
// or "".
func leakIn(t *testing.T, env *resttest.HiddenEnv, q goldenRequest, authorization string) string {
	t.Helper()

	rec := env.Ask(t, q.method, q.path, q.body, "Authorization", authorization)
	text := fmt.Sprint(rec.Header(), rec.Body)
	if !strings.Contains(text, resttest.Hush) { // much faster than the expression
		return ""
	}

	return hiddenName.FindString(text)
}

func TestNoRouteRevealsHiddenNames(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	reads, _ := walk(t, env)

	revealing := make(map[string]bool) // operations that show hidden names to an administrator
	for _, q := range reads {
		if q.id == "openapi" || q.id == "docs" {
			continue // large, and the same for all states
		}

		revealing[q.id] = revealing[q.id] || leakIn(t, env, q, "Bearer "+env.Token) != ""
		for user, authorization := range env.Outsiders {
			if leak := leakIn(t, env, q, authorization); leak != "" {
				t.Errorf("%s as %s: got %s, want no hidden name", q.path, user, leak)
			}
		}
	}

	for _, id := range strings.Fields(`listClients listTasks listSchedules listRepositories listBackups listJobs
		listNodes getNode listNodeEvents listCertificates getCertificate listJoinTokens listAlerts listNotifications
		listApprovals getApproval listEvents getEvent getStats listProtection listSnapshots listSnapshotFiles
		getJobLog listJobWarnings getNodeImpact listNodeObjects findFilesAnywhere listACLs`) {
		if !revealing[id] {
			t.Errorf("%s as an administrator: got no hidden name, want one; otherwise the test proves nothing", id)
		}
	}

	t.Logf("%d requests as each of %d users", len(reads), len(env.Outsiders))
}

func TestNoSearchFindsHiddenNames(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	values := pathValues(t, env)

	for _, r := range env.API.Routes {
		if !slices.ContainsFunc(r.Params, func(p openapi.Param) bool { return p.Name == "q" }) {
			continue
		}

		for _, path := range expand(r.Path, values) {
			rec := env.Ask(t, "GET", path+"?q="+resttest.Hush, "", "Authorization", env.Outsiders["eve"])

			var found struct{ Total int }
			err := json.Unmarshal(rec.Body.Bytes(), &found)
			if err != nil || found.Total != 0 {
				t.Errorf("%s: got %.300s, want no results", path, rec.Body)
			}
		}
	}
}

// hiddenRows returns the index of each row that belongs to a hidden object.
func hiddenRows(v *fsm.View) map[string]uint64 {
	rows := make(map[string]uint64)
	add := func(m table.Meta, owners ...string) {
		if slices.ContainsFunc(append(owners, m.ID), func(id string) bool {
			return strings.Contains(id, resttest.HiddenID)
		}) {
			rows[m.ID] += m.Index
		}
	}

	eachMeta(v.Clients, add)
	eachMeta(v.Repositories, add)
	eachMeta(v.Schedules, add)
	eachMeta(v.Nodes, add)
	eachMeta(v.Certificates, add)
	eachMeta(v.Tokens, add)
	eachMeta(v.ACLs, add)
	eachMeta(v.Assignments, add)

	for a := range v.KnownAlerts.All() {
		if a.Silence != nil {
			add(table.Meta{ID: a.ID, Index: 1}) // the rest of the row belongs to the receivers
		}
	}

	for t := range v.Tasks.All() {
		add(t.Meta, t.Client, t.Schedule)
	}

	for b := range v.Backups.All() {
		add(b.Meta, b.Client, b.Task)
	}

	for j := range v.Jobs.All() {
		add(j.Meta, j.Repository, j.Backup, j.Snapshot, j.RequestedNode)
	}

	return rows
}

func eachMeta[T any](t table.Table[T], visit func(m table.Meta, owners ...string)) {
	for row := range t.All() {
		visit(*t.Meta(row))
	}
}

func joined(a, b map[string]uint64) map[string]uint64 {
	all := maps.Clone(a)
	maps.Copy(all, b)

	return all
}

func onlyRefusalsSince(v *fsm.View, index uint64) bool {
	for e := range v.Events.Since(index) {
		if e.Result == "" {
			return false
		}
	}

	return true
}

// Each request starts from the same state, and is sent by a user with all rights.
func TestNoRouteChangesHiddenObjects(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	_, changes := walk(t, env)

	start, want := env.Current(), hiddenRows(env.Current())

	var snapshot bytes.Buffer
	if err := start.WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}

	for _, q := range changes {
		if leak := leakIn(t, env, q, env.Outsiders["eve"]); leak != "" {
			t.Errorf("%s %s %s: got %s, want no hidden name", q.method, q.path, q.body, leak)
		}

		got := hiddenRows(env.Current())
		if maps.Equal(got, want) && onlyRefusalsSince(env.Current(), start.Index) {
			continue
		}

		removesServer := q.id == "removeNode" && !env.Current().Servers.Has("v1")
		leavesLists := q.id == "removeUser" || q.id == "removeGroup" || removesServer
		for id := range joined(got, want) {
			if got[id] != want[id] && (!leavesLists || !strings.Contains(id, "/")) {
				t.Errorf("%s %s %s: got %s at index %d, want %d", q.method, q.path, q.body, id, got[id], want[id])
			}
		}

		if err := env.State.Restore(io.NopCloser(bytes.NewReader(snapshot.Bytes()))); err != nil {
			t.Fatal(err)
		}
	}

	t.Logf("%d requests", len(changes))
}

func TestNoStreamRevealsHiddenObjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := resttest.WithOutsiders(t)
		streams := map[string]*resttest.Listener{"admin": env.Listen(t, "")}
		for user, authorization := range env.Outsiders {
			streams[user] = env.Listen(t, "", "Authorization", authorization)
		}

		check := func(step, wanted string) {
			t.Helper()
			synctest.Wait()

			for user, l := range streams {
				events, _ := l.All()
				text := fmt.Sprint(events)
				if !strings.Contains(text, wanted) {
					t.Errorf("%s as %s: got %.300s, want %s in it", step, user, text, wanted)
				}

				got := strings.Contains(text, resttest.Hush+"-") || strings.Contains(text, ":"+resttest.HiddenID)
				if got != (user == "admin") {
					t.Errorf("%s as %s: got hidden objects: %v, want the opposite: %s", step, user, got, text)
				}
			}
		}

		synctest.Wait()
		env.AddHiddenObjects(t)
		env.Must(t, "user:admin",
			env.ClientWithRepository("h-brief", "hush-brief"),
			env.ClientWithRepository("brief", "brief"))
		env.Hide(t, "clients", "h-brief")
		check("creating", "id:brief")

		index := env.Current().Index
		env.Must(t, "user:admin",
			&command.RemoveNode{ID: "h-agent"},
			&command.RemoveClient{ID: "h-brief"},
			&command.RemoveClient{ID: "brief"})

		check("removing", "removed map[id:brief")

		resumed := env.Listen(t, fmt.Sprint("?index=", index), "Authorization", env.Outsiders["olga"])
		_, got := resumed.All()
		if !strings.HasPrefix(got, "reset") || strings.Contains(got, resttest.HiddenID) {
			t.Errorf("resuming before the removals: got %s, want a reset and no hidden id", got)
		}
	})
}
