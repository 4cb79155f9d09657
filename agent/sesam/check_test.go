package sesam_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent/sesam"
	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamcheck"
	"bcm/internal/test/sesamsim/contract"
	"bcm/internal/test/testenv"
)

// startIdleServer starts a server with the demo's data, which only requests change.
func startIdleServer(t *testing.T, args ...string) *server {
	t.Helper()
	return startServer(t, append(args, "--demo", "--schedules=false", "--queue-time=1ms", "--run-time=1ms")...)
}

func (s *server) newClient() *rest.Client {
	s.t.Helper()
	cert, err := rest.Probe(s.t.Context(), s.URL)
	if err != nil {
		s.t.Fatal(err)
	}

	access := fsm.ServerAccess{Name: s.URL, Address: s.URL, Fingerprint: cert.Fingerprint}
	access.Account, access.Password = "Administrator", "sesam"
	return rest.NewClient(access, nil)
}

// listedOnly fails a test whose request is neither proven nor a known guess.
type listedOnly struct {
	t    testing.TB
	next http.RoundTripper
}

func (l listedOnly) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := contract.CheckRequest(r); err != nil {
		l.t.Error(err)
	}
	return l.next.RoundTrip(r)
}

func (s *server) check(o sesam.CheckOptions) sesamcheck.ServerCheck {
	s.t.Helper()
	o.Progress = func(fsm.Progress) {}
	c := s.newClient()
	c.HTTP.Transport = listedOnly{s.t, c.HTTP.Transport}

	return sesam.Check(s.t.Context(), c, o)
}

// steer sends a request to the simulator's controls, and returns the response.
func (s *server) steer(method, path, body string) (answer any) {
	s.t.Helper()
	if status := s.call(method, "/sesamsim/v1/"+path, json.RawMessage(body), &answer); status >= 300 {
		s.t.Fatalf("%s %s: status %d, %v", path, body, status, answer)
	}

	return answer
}

func (s *server) storedData() any { return s.steer(http.MethodGet, "data", "{}") }

// lines returns a report with a line "name status: detail" for each feature.
func lines(report sesamcheck.ServerCheck) string {
	var b strings.Builder
	for _, f := range report.Features {
		fmt.Fprintf(&b, "\n%s %s: %s %s", f.Name, f.Status, f.Detail, f.Error)
	}

	return b.String()
}

func wantFailures(t *testing.T, what string, report sesamcheck.ServerCheck, want string) {
	t.Helper()
	var got []string
	for _, f := range report.Failed() {
		if got = append(got, f.Name); f.Consequence == "" {
			t.Errorf("%s: %s has no consequence", what, f.Name)
		}
	}

	if !slices.Equal(got, strings.Fields(want)) {
		report.Features = report.Failed()
		t.Errorf("%s: got failures %q, want %q:%s", what, got, want, lines(report))
	}
}

func TestCheckOnlyReads(t *testing.T) {
	s := startIdleServer(t)
	before := s.storedData()
	wantFailures(t, "demo", s.check(sesam.CheckOptions{}), "")

	if !reflect.DeepEqual(before, s.storedData()) {
		t.Error("the server's data has changed")
	}

	var requests []struct{ Method, Path string }
	s.call(http.MethodGet, "/sesamsim/v1/requests", nil, &requests)

	var posts []string
	for _, r := range requests {
		if r.Method != http.MethodGet {
			posts = append(posts, strings.TrimPrefix(r.Path, rest.PathV2))
		}
	}

	want := "auth/login licenses/info backups/findTasks backups/find backups/find"
	if strings.Join(posts, " ") != want || !strings.HasSuffix(requests[len(requests)-1].Path, "logout") {
		t.Errorf("got %v, want only the POSTs %s, and a logout", requests, want)
	}
}

func TestCheckLogsInOnce(t *testing.T) {
	for _, flag := range []string{"--password=another", "--session-ttl=1ns"} {
		s := startIdleServer(t, flag)
		var logins int
		c := s.newClient()
		intercept(c, func(r *http.Request) { logins += strings.Count(r.URL.Path, "/login") })

		report := sesam.Check(t.Context(), c, sesam.CheckOptions{})
		if logins != 1 || len(report.Failed()) == 0 {
			t.Errorf("%s: got %d logins, want one and a failure:%s", flag, logins, lines(report))
		}
	}
}

type intercepted struct {
	http.RoundTripper
	after func(*http.Request)
}

func (i intercepted) RoundTrip(r *http.Request) (*http.Response, error) {
	defer i.after(r)
	return i.RoundTripper.RoundTrip(r)
}

func intercept(c *rest.Client, after func(*http.Request)) {
	c.HTTP.Transport = intercepted{c.HTTP.Transport, after}
}

func TestCheckNamesUnreadableLists(t *testing.T) {
	s := startIdleServer(t)
	for path, feature := range map[string]string{
		"groups": "groups", "users": "users", "externalgroups": "external-groups", "credentials": "credentials",
		"clients": "clients", "backups/findTasks": "tasks", "backupevents": "events", "backupgroups": "events",
		"backupgroups/*/tasks": "events", "schedules": "schedules", "datastores": "datastores", "acls": "acls",
		"backups": "results", "backups/find": "task-filter", "mediapools": "media-pools", "/sep/api/roles": "roles",
		rest.PathRoleRelations: "roles",
	} {
		for _, lack := range strings.Fields(`"status":404 "status":403 "status":500 "form":"wrapped" "form":"html"`) {
			s.steer(http.MethodPut, "lacks", fmt.Sprintf(`{"calls":[{"paths":[%q],%s}]}`, path, lack))
			if got := lines(s.check(sesam.CheckOptions{})); !strings.Contains(got, "\n"+feature+" fails") {
				t.Errorf("%s with %s: want a failure of %s:%s", path, lack, feature, got)
			}
		}
	}
}

func TestCheckNamesLacks(t *testing.T) {
	s := startIdleServer(t)
	before := s.storedData()
	of := func(path, lack string) string { return fmt.Sprintf(`{"calls":[{"paths":[%q],%s}]}`, path, lack) }

	for _, c := range [][2]string{
		{`{"clock":"-20m"}`, "clock"},
		{`{"clock":"3h"}`, "clock results"},
		{`{"licence":{"expired":true}}`, "licence"},
		{of("server/info", `"rename":{"timezone":""}`), "time-zone"},
		{of("backups", `"rename":{"savesetId":"x"}`), "results"},
		{of("backups", `"form":"snake_case"`), "results"},
		{of("backups", `"form":"text_dates"`), "results result-times"},
		{of("backups", `"form":"null"`), "task-states"},
		{of("backups", `"set":{"state":"ODD"}`), "result-states task-states"},
		{of("backups", `"rename":{"dataSize":""}`), "result-sizes"},
		{of("backups", `"rename":{"stopTime":""}`), "result-times"},
		{of("backups", `"limit":-9`), "result-history"},
		{of("backups/find", `"ignore":["sesamDate"]`), "date-filter"},
		{of("backups/find", `"form":"empty"`), "task-filter date-filter"},
		{of("backups/findTasks", `"form":"empty"`), "complete-lists"},
		{of("backups/findTasks", `"rename":{"resultsSts":""}`), "task-states"},
		{of("clients", `"limit":2`), "complete-lists"},
		{of("users", `"form":"empty"`), "users"},
		{of("users", `"rename":{"enabled":"active"}`), "users"},
		{of("backupgroups/*/tasks", `"form":"empty"`), "group-members"},
		{of("backupevents", `"rename":{"mediaPool":"x"}`), "event-pools"},
		{of("schedules", `"set":{"pBase":"CALENDAR"}`), "schedule-times"},
		{of("datastores", `"rename":{"total":"","capacity":""}`), "datastore-space"},
		{of("acls", `"set":{"value":"?"}`), "acl-entries write-acl"},
		{of("users/create", `"status":403`), "write-user"},
		{of("users/update", `"ignore":["password"]`), "password"},
		{of("users/update", `"ignore":["enabled"]`), "disable-user"},
		{of("users/update", `"ignore":["groups"]`), "leave-group"},
		{of("groups/update", `"ignore":["enabled"]`), "write-group"},
		{of("groups/create", `"ignore":["id"]`), "chosen-ids"},
		{of("users/create", `"ignore":["id"]`), "chosen-ids"},
		{of("groups/update", `"ignore":["name"]`), "rename-group"},
		{of(rest.PathRoleRelations+"/*/delete", `"status":403`), "change-roles"},
		{of("acls/update", `"ignore":["value"]`), "write-acl"},
		{of("schedules/create", `"ignore":["exec"]`), "write-schedule"},
		{of("clients/create", `"form":"html"`), "write-client"},
		{of("clients/create", `"set":{"id":1}`), ""}, // the id of another client
		{of("*/delete", `"form":"html"`), ""},
	} {
		s.steer(http.MethodPut, "lacks", c[0])
		wantFailures(t, c[0], s.check(sesam.CheckOptions{Write: true}), c[1])

		if !reflect.DeepEqual(before, s.storedData()) {
			t.Fatalf("%s: the server's data has changed", c[0])
		}
	}
}

func TestCheckNamesSwitches(t *testing.T) {
	const capable = "--strict --users --write-deny --write-exec --result-filters --hidden-secrets"
	for _, c := range []struct{ flags, failures, says string }{
		{"--release=5.1 --password-policy=complex --lock-after=1", "", "group's denial wins"},
		{"--local-full-access", "login-required", "gets status 200"},
		{"--denial-wins=false", "", "user's grant wins"},
		{"--separate-task-lists=false", "", "the client and its task"},
		{"--cluster-mode=false", "", "lacks this add-on"},
		{"--strict", "users hidden-secrets task-filter date-filter disable-task denial", "write-event works"},
		{capable, "", "no user who saw the client before"},
		{capable + " --known-roles", "", "inheritance works"},
	} {
		s := startIdleServer(t, strings.Fields(c.flags)...)
		s.steer(http.MethodPost, "api/credentials/create", `{"name":"ldap","type":"LDAP","secret":"s3cret"}`)

		report := s.check(sesam.CheckOptions{Write: true, Backup: "web-files"})
		wantFailures(t, c.flags, report, c.failures)

		got := lines(report)
		if !strings.Contains(got, c.says) || !strings.Contains(got, "backup works") {
			t.Errorf("%s: want %q and a backup:%s", c.flags, c.says, got)
		}
	}
}

func TestCheckReportHasNoNames(t *testing.T) {
	s := startIdleServer(t, "--name=vault", "--hidden-secrets=false")
	s.steer(http.MethodPost, "api/credentials/create", `{"name":"ldap","type":"LDAP","secret":"s3cret"}`)
	s.steer(http.MethodPost, "api/externalgroups/create", `{"externalId":"Ops"}`)
	s.steer(http.MethodPut, "lacks", `{"calls":[{"paths":["externalgroups/*/groups"],"status":500}]}`)

	report := s.check(sesam.CheckOptions{Write: true, Backup: "payroll"})
	wantFailures(t, "names", report, "external-groups hidden-secrets backup")
	report.Anonymise()

	data, err := json.Marshal(report)
	names := regexp.MustCompile(`\b(vault|Ops|s3cret|payroll|ada|otto|Administrator|web-1|mail|MUC|127\.0)\b`)
	if err != nil || names.Match(data) || !strings.Contains(string(data), `"savesetId":["string"]`) {
		t.Errorf("got %v and the names %q in %s", err, names.FindAll(data, -1), data)
	}
}

func TestCheckKeepsObjectsOfLeftoverList(t *testing.T) {
	s := startIdleServer(t, "--users=false")
	s.steer(http.MethodPut, "lacks", `{"calls":[{"paths":["acls/delete"],"status":403}]}`)

	report := s.check(sesam.CheckOptions{Write: true})
	wantFailures(t, "leftovers", report, "users clean-up")

	got := regexp.MustCompile(` bcm-check-\w+`).ReplaceAllString(strings.Join(report.Leftovers, " "), "")
	if got != "acl group client location" {
		t.Errorf("got the leftovers %q, want the list and the objects that it needs", report.Leftovers)
	}
}

func TestCheckNamesLeftoverThatIsNotFound(t *testing.T) {
	s := startIdleServer(t)
	c := s.newClient()
	intercept(c, func(r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "clients/delete") {
			s.steer(http.MethodPut, "lacks", `{"calls":[{"paths":["locations*"],"form":"empty"}]}`)
		}
	})

	report := sesam.Check(t.Context(), c, sesam.CheckOptions{Write: true})
	if len(report.Leftovers) != 1 || !strings.Contains(lines(report), "no longer listed") {
		t.Errorf("got the leftovers %q, want the location:%s", report.Leftovers, lines(report))
	}
}

func TestCheckSparesListOfDeletedClient(t *testing.T) {
	s := startIdleServer(t)
	s.steer(http.MethodPost, "api/acls/create", `{"object":"4","origin":"Clients"}`)
	s.steer(http.MethodPut, "lacks", `{"calls":[{"paths":["clients/create"],"ignore":["id"]}]}`)
	before := s.storedData()

	got := lines(s.check(sesam.CheckOptions{Write: true}))
	if !strings.Contains(got, "write-acl not-tried") || !reflect.DeepEqual(before, s.storedData()) {
		t.Errorf("want the old list untouched:%s", got)
	}
}

func TestCancelledCheckCleansUp(t *testing.T) {
	s := startIdleServer(t)
	before, c := s.storedData(), s.newClient()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	intercept(c, func(r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "users/create") {
			cancel()
		}
	})

	got := lines(sesam.Check(ctx, c, sesam.CheckOptions{Write: true}))
	if ctx.Err() == nil || !reflect.DeepEqual(before, s.storedData()) {
		t.Errorf("want a cancelled check without leftovers:%s", got)
	}
}

func TestCheckOfManagedServer(t *testing.T) {
	s, grid := startIdleServer(t), newCluster(t)
	grid.add("v1", s)
	grid.manage("v1", nil)

	c := s.newClient()
	intercept(c, func(r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "users/create") { // a synchronisation in the middle of the check
			grid.user("zoe", "Zoe-password-1")
			grid.inSync("v1")
		}
	})

	wantFailures(t, "managed", sesam.Check(t.Context(), c, sesam.CheckOptions{Write: true}), "")
}

func TestCheckTellsClonesApart(t *testing.T) {
	pair, err := newCA(t).NewPair([]string{"127.0.0.1"}, time.Now(), 5*fsm.Day)
	cert, key := filepath.Join(t.TempDir(), "cert"), filepath.Join(t.TempDir(), "key")
	err = errors.Join(err, os.WriteFile(cert, pair.CertPEM, 0o600), os.WriteFile(key, pair.KeyPEM(), 0o600))
	if err != nil {
		t.Fatal(err)
	}

	start := func(flags ...string) *server { return startIdleServer(t, append(flags, "-z", cert, "-k", key)...) }
	s := start()
	clones := []*rest.Client{start().newClient(), start("--local-full-access").newClient()}
	wantFailures(t, "clones", s.check(sesam.CheckOptions{Others: clones}), "certificate")

	all := append(clones, s.newClient())
	wantFailures(t, "itself", s.check(sesam.CheckOptions{Others: all}), "certificate identity")
}

func TestCheckOfLargeServer(t *testing.T) {
	testenv.Large(t, "fills a server with 60,000 results")
	s := startIdleServer(t, "--tasks=2000", "--nights=30", "--result-filters=false")
	report := s.check(sesam.CheckOptions{})

	if got := lines(report); !regexp.MustCompile(`results works.*too long(?s:.*)task-filter fails`).MatchString(got) {
		t.Errorf("want a part of the results, and the ignored filter:%s", got)
	}
}

func TestCheckRunsOutOfTime(t *testing.T) {
	c := startIdleServer(t, "--fault-latency=1m", "--fault-paths=/sep/api/v2/groups").newClient()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()

	wantFailures(t, "slow", sesam.Check(ctx, c, sesam.CheckOptions{}), "speed")
}

func TestStartChoosesPool(t *testing.T) {
	s := startIdleServer(t, "--strict")
	wantPool := func(why, want string) {
		t.Helper()
		var sent []struct{ MediaPoolName string }
		c := s.newClient()
		intercept(c, func(r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "backups/start") {
				body, _ := r.GetBody()                  // it is in memory
				_ = json.NewDecoder(body).Decode(&sent) // checked below
			}
		})

		options := sesam.CheckOptions{Backup: "db-dump", Progress: func(fsm.Progress) {}}
		got := lines(sesam.Check(t.Context(), c, options))
		if len(sent) != 1 || sent[0].MediaPoolName != want || !strings.Contains(got, "backup works") {
			t.Errorf("%s: got %v, want a backup in %s:%s", why, sent, want, got)
		}
	}

	s.steer(http.MethodPost, "api/backupevents/create", `{"object":"DAILY","fdiType":"D","mediaPool":"TAPE"}`)
	wantPool("the longest-kept pool of the group", "TAPE")

	s.steer(http.MethodPut, "lacks", `{"calls":[{"paths":["backupevents"],"status":404}]}`)
	wantPool("the pool of the last run", "TAPE")

	s.steer(http.MethodPut, "lacks", `{}`)
	s.steer(http.MethodPost, "api/backupevents/create", `{"object":"db-dump","fdiType":"F","mediaPool":"DISK"}`)
	wantPool("the pool of the level", "DISK")
}
