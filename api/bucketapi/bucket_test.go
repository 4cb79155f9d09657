package api

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/health"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

func newBucketEnv(t *testing.T) *testEnv {
	t.Helper()

	w := newPopulatedEnv(t)
	w.Must(t, "node:m1", &command.ReportNode{ID: "m1", Version: "test", Understands: fsm.Version})
	w.Must(t, "plan:members", &fsm.RaiseVersion{To: fsm.Version})

	return w
}

// bucketStep is a request, and a text that its response must contain.
type bucketStep struct {
	request string // method, path and body, separated by spaces
	status  int
	want    string
}

func (w *testEnv) checkSteps(t *testing.T, headers []string, steps ...bucketStep) {
	t.Helper()

	for _, step := range steps {
		q := newWay("", "", step.request)
		got := w.ask(t, q.method, q.path, q.body, headers...)
		if got.Code != step.status || !strings.Contains(got.Body.String(), step.want) {
			t.Errorf("%s: got %d %s, want %d with %s", step.request, got.Code, got.Body, step.status, step.want)
		}
	}
}

func monthStart(month time.Month) table.Time {
	return table.At(time.Date(2026, month, 1, 0, 0, 0, 0, time.UTC))
}

func withPrices(r *fsm.BucketReport) {
	r.Prices = fsm.BucketPrices{
		Currency: "USD",
		Storage:  20,
		Download: 90,
		Writes:   0.005,
		Reads:    0.0004,
	}

	r.Overhead.Current = fsm.BucketMonth{Start: monthStart(time.March), BucketUse: fsm.BucketUse{Lists: 2000}}
}

// reportCosts reports 2 TB of a repository in the bucket of storage-9, with its use in March and
// February.
func (w *testEnv) reportCosts(t *testing.T, repository string) {
	t.Helper()

	use := fsm.BucketUse{
		Writes:     9000,
		Lists:      1000,
		Reads:      50_000,
		Deletes:    7,
		Uploaded:   1e12,
		Downloaded: 1e11,
	}

	w.Must(t, "node:s9", &command.ReportUsage{Reports: []fsm.UsageReport{{
		Repository: repository,
		Blobs:      100_000,
		Bytes:      2e12,
		Deleted:    1e12,
		Bucket: fsm.BucketShare{
			Locked:      5e11,
			LockedUntil: monthStart(time.April),
			BucketMonths: fsm.BucketMonths{
				Current:  fsm.BucketMonth{Start: monthStart(time.March), BucketUse: use, AverageStored: 2e12},
				Previous: fsm.BucketMonth{Start: monthStart(time.February), AverageStored: 1e12},
			},
		},
	}}})
}

func TestBucketCosts(t *testing.T) {
	w := newBucketEnv(t)
	copyInBucket(t, w, withPrices)
	w.reportCosts(t, "r1")
	w.Tick(monthStart(time.March).Time().Add(31 * day / 2).Sub(w.Clock())) // half of March has passed

	const repository = `"stored_bytes":2000000000000,` +
		`"cost":{"amount":29.07,"currency":"USD","storage":20,"requests":0.07,"download":9}`

	w.checkSteps(t, nil, []bucketStep{
		{"GET /v1/bucket-costs", 200, `"month":"2026-03"`},
		{"GET /v1/bucket-costs?repository=c1&bucket=storage-9", 200, repository},
		{"GET /v1/bucket-costs?bucket=vault/bcm&bucket=vault", 200, `"sums":[{"amount":29.08,"currency":"USD"}]`},
		{"GET /v1/bucket-costs?month=previous", 200, `"sums":[{"amount":20,"currency":"USD"}]`},
		{"GET /v1/bucket-costs?month=2026-02&sort=-requests", 200, `"month":"2026-02"`},
		{"GET /v1/bucket-costs?q=nothing", 200, `"items":[],"total":0`},
		{"GET /v1/bucket-costs?month=2026-01", 422, "use current (2026-03) or previous (2026-02)"},
		{"GET /v1/bucket-costs?bucket=pail", 422, `no bucket \"pail\"`},
		{"GET /v1/bucket-costs?repository=c9", 422, `no repository \"c9\"`},
		{"GET /v1/buckets/vault", 200, `"locked_bytes":500000000000,"locked_until":"2026-04-01T00:00:00Z"`},
		{"GET /v1/repositories/c1", 200, `"full_scrub":{"bytes":2000000000000,"cost":{"amount":180.04,`},
		{"GET /metrics", 200, `bcm_bucket_month_cost{bucket="vault/bcm",currency="USD",node="storage-9"} 29.08`},
		{"GET /metrics", 200, `_requests{bucket="vault/bcm",kind="read",node="storage-9",repository="c1"} 50000`},
	}...)

	// The storage reports nothing in April, but the provider still charges for its 3 TB.
	w.Tick(30*day + 12*time.Hour)
	w.checkSteps(t, nil,
		bucketStep{"GET /v1/bucket-costs", 200, `"sums":[{"amount":30,"currency":"USD"}]`},
		bucketStep{"GET /v1/bucket-costs?month=previous", 200, `"sums":[{"amount":49.08,"currency":"USD"}]`})
}

func TestBucketWithoutPricesShowsNoMoney(t *testing.T) {
	w := newBucketEnv(t)
	copyInBucket(t, w, healthy)
	w.reportCosts(t, "r1")

	money := regexp.MustCompile(`"(cost|prices|amount)"|_month_cost`)
	for _, path := range []string{"/v1/bucket-costs", "/v1/buckets", "/v1/repositories/c1", "/metrics"} {
		got := w.ask(t, "GET", path, "").Body.String()
		found := money.FindString(got)
		if found != "" || !strings.Contains(got, "vault/bcm") {
			t.Errorf("%s: got %q in %.300s, want the bucket without money", path, found, got)
		}
	}
}

func TestBucketHasNoLimit(t *testing.T) {
	w := newBucketEnv(t)
	w.Must(t, "node:n2", &command.ReportNode{ID: "n2", Capacity: fsm.Capacity{Total: 100, Used: 40, Free: 60}})
	copyInBucket(t, w, healthy)

	w.Admit(t, "s10", "storage-10", fsm.RoleStorage)
	w.Must(t, "node:s10", &command.ReportNode{ID: "s10", Capacity: fsm.PendingBucket})

	w.checkSteps(t, nil, []bucketStep{
		{"GET /v1/nodes/s9", 200, `"capacity":{"total":0,"used":3000000000000,"free":0,"unlimited":true}`},
		{"GET /v1/nodes/s9", 200, `"bucket":{"kind":"buckets","id":"store-1","name":"vault/bcm"}`},
		{"GET /v1/nodes/s10", 200, `"capacity":{"total":0,"used":0,"free":0}`},
		{"GET /v1/stats", 200, `"storage":{"used":40,"capacity":100,"free":60,`},
		{"GET /v1/stats", 200, `"unlimited":{"buckets":1,"used":3000000000000}`},
	}...)

	limited := regexp.MustCompile(`bcm_storage_(capacity|free)_bytes\{node="storage-(9|10)"\}.*|storage_nearly_full`)
	for _, path := range []string{"/metrics", "/v1/alerts"} {
		if got := limited.FindString(w.ask(t, "GET", path, "").Body.String()); got != "" {
			t.Errorf("%s: got %s, want no limit for a bucket", path, got)
		}
	}
}

// bucketAlerts returns the kinds and severities of the alerts about buckets.
func (w *testEnv) bucketAlerts(t *testing.T) string {
	t.Helper()

	var all health.Alerts
	if err := json.Unmarshal(w.ask(t, "GET", "/v1/alerts", "").Body.Bytes(), &all); err != nil {
		t.Fatal(err)
	}

	var found []string
	for _, a := range all.Items {
		if kind, ok := strings.CutPrefix(a.Kind, "bucket_"); ok {
			found = append(found, kind+" "+a.Severity)
		}
	}

	slices.Sort(found)

	return strings.Join(found, ", ")
}

// The alert comes when a quarter of the period is left, whatever has happened to the owner.
func TestAlertAboutEndingLocks(t *testing.T) {
	maintenance := func(t *testing.T, w *testEnv) { w.want(t, 200, "PATCH", "/v1/nodes/s9", `{"mode":"maintenance"}`) }

	for name, c := range map[string]struct {
		event   func(*testing.T, *testEnv)
		besides string
	}{
		"running":        {func(*testing.T, *testEnv) {}, ""},
		"dead":           {stopStorage9, ""},
		"in maintenance": {maintenance, ""},
		"removed":        {removeStorage9, ", without_storage warning"},
	} {
		w := newBucketEnv(t)
		copyInBucket(t, w, healthy)
		c.event(t, w)

		for _, step := range []struct {
			after time.Duration
			want  string
		}{
			{12*day + 11*time.Hour, ""},
			{2 * time.Hour, "locks_ending warning"},
			{8 * day, "locks_ending critical"},
		} {
			w.Tick(step.after)
			if got, want := w.bucketAlerts(t), strings.TrimPrefix(step.want+c.besides, ", "); got != want {
				t.Errorf("owner %s, %v: got %q, want %q", name, w.Clock(), got, want)
			}
		}
	}
}

func TestAlertAboutShortRetention(t *testing.T) {
	const notice = "retention_short notice"

	w := newBucketEnv(t)
	copyInBucket(t, w, func(r *fsm.BucketReport) { r.Prices.MinimumDuration = 90 * day })
	w.want(t, 201, "POST", "/v1/schedules", `{"name":"weekly","cron":"0 3 * * 0"}`)

	for _, c := range []struct{ schedule, retention, want string }{
		{"nightly", `{"daily":89}`, notice},
		{"nightly", `{"daily":90}`, ""},
		{"nightly", `{"daily":7,"monthly":3}`, ""},
		{"nightly", `{"last":20}`, notice},
		{"weekly", `{"last":20}`, ""},
		{"weekly", `{"daily":12}`, notice},
		{"nightly", `{}`, ""},
		{"", `{"daily":7}`, ""},
	} {
		w.want(t, 200, "PATCH", "/v1/tasks/files", `{"schedule":"`+c.schedule+`","retention":`+c.retention+`}`)
		if got := w.bucketAlerts(t); got != c.want {
			t.Errorf("%s %s: got %q, want %q", c.schedule, c.retention, got, c.want)
		}
	}
}

func TestAcknowledgeAndGiveUpBucket(t *testing.T) {
	w := newBucketEnv(t)
	copyInBucket(t, w, tamper)

	w.checkSteps(t, nil, []bucketStep{
		{"GET /v1/buckets?status=tampered&q=storage-9", 200, "a delete marker hides it"},
		{"GET /v1/buckets?status=ok", 200, `"total":0`},
		{"POST /v1/buckets/pail/acknowledge", 404, "no bucket"},
		{"POST /v1/buckets/storage-9/acknowledge", 200, `"status":"ok"`},
		{"POST /v1/buckets/vault/acknowledge", 409, "nothing to acknowledge"},
		{`POST /v1/repositories/c1/scrub {"full":true,"give_up":true}`, 422, "full"},
		{`POST /v1/repositories/c1/scrub {"full":true}`, 202, `"full":true`},
		{"GET /v1/nodes/s9/impact", 200, `"bucket":"vault/bcm"`},
		{"DELETE /v1/buckets/vault", 409, "storage storage-9 uses bucket vault/bcm"},
	}...)

	if got := w.bucketAlerts(t); got != "" {
		t.Errorf("after acknowledging: got the alerts %q, want none", got)
	}

	other := w.bucketReport()
	other.StoreID, other.Location.Prefix = "store-2", "other/"
	w.Admit(t, "s10", "storage-10", fsm.RoleStorage)
	w.Must(t, "node:s10", &command.ReportBucket{Report: other})
	removeStorage9(t, w)

	if got := w.ask(t, "GET", "/v1/alerts", "").Body.String(); strings.Contains(got, "copy_missing") {
		t.Errorf("got %s, want no advice to add another copy while the bucket has one", got)
	}

	w.checkSteps(t, nil, []bucketStep{
		{"DELETE /v1/buckets/vault", 409, "use one of their ids: store-1, store-2"},
		{"GET /v1/buckets/storage-9", 200, `"status":"no_storage"`},
		{"DELETE /v1/buckets/store-1", 204, ""},
		{"DELETE /v1/buckets/store-1", 404, "no bucket"},
	}...)
}

func TestBucketsRespectAccessLists(t *testing.T) {
	w := newHiddenEnv(t)
	copyInBucket(t, w.testEnv, func(r *fsm.BucketReport) {
		withPrices(r)
		tamper(r)
		r.Prices.MinimumDuration = 90 * day
	})

	w.reportCosts(t, "r1")
	w.reportCosts(t, "h-client-repository")

	w.checkSteps(t, nil, []bucketStep{
		{"GET /v1/bucket-costs", 200, `"repository":"hush-client"`},
		{"GET /v1/bucket-costs", 200, `"total":{"writes":18000,`},
		{"GET /v1/alerts", 200, "the retention of task files and hush-task-cl1 is shorter"},
	}...)

	eve := w.outsiders["eve"]
	w.checkSteps(t, []string{"Authorization", eve}, []bucketStep{
		{"GET /v1/bucket-costs", 200, `"total":{"writes":9000,`},
		{"GET /v1/bucket-costs", 200, `"partial":true`},
		{"GET /v1/bucket-costs?q=hush", 200, `"items":[],"total":0`},
		{"GET /v1/bucket-costs?repository=h-client-repository", 200, `"items":[],"total":0`},
		{"GET /v1/buckets", 200, `"examples":[]`},
		{"GET /v1/buckets/vault", 200, `"examples":[]`},
		{"GET /v1/alerts", 200, "the retention of task files is shorter"},
	}...)

	removeStorage9(t, w.testEnv)
	w.checkSteps(t, []string{"Authorization", eve}, bucketStep{"DELETE /v1/buckets/vault", 403, "an access list hides"})
}

// furnishBucket adds a bucket with backups whose storage was removed after somebody tampered with it.
func (m *matrix) furnishBucket(t *testing.T) {
	t.Helper()

	report := m.bucketReport()
	tamper(&report)
	m.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	m.ownBucket(t, "s9", report)

	a, _ := m.view().Assignments.Get("cl1")
	m.Must(t, "plan:assign", &command.PutAssignment{
		Client:   a.ID,
		From:     a.Index,
		Managers: a.Managers,
		Storages: append(slices.Clone(a.Storages), "s9"),
	})

	removeStorage9(t, m.testEnv)
}

func bucketWays() []way {
	return []way{
		newWay("acknowledgeTampering", "changes", "POST /v1/buckets/vault/acknowledge", fsm.NodesWrite),
		newWay("removeBucket", "with backups", "DELETE /v1/buckets/vault", fsm.NodesWrite, fsm.BackupsDelete),
	}
}

// Managers export the metrics of buckets that the alert rules use.
func TestBucketMetricsOfRules(t *testing.T) {
	rules, err := os.ReadFile("../deploy/prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}

	w := newBucketEnv(t)
	copyInBucket(t, w, healthy)
	exported := w.ask(t, "GET", "/metrics", "").Body.String()

	names := regexp.MustCompile(`\bbcm_bucket_[a-z_]+`).FindAllString(string(rules), -1)
	if len(names) == 0 {
		t.Error("got no rules about buckets, want some")
	}

	for _, name := range names {
		if !strings.Contains(exported, "\n"+name+"{") {
			t.Errorf("got no metric %s, want it for the alert rules", name)
		}
	}
}

func TestBackupsNameTheStorageThatHasTakenOver(t *testing.T) {
	w := newBucketEnv(t)
	w.ownBucket(t, "n2", w.bucketReport())
	w.Must(t, "plan:fail", &command.MarkNode{ID: "n2", From: fsm.Online, To: fsm.Offline})
	w.Admit(t, "s10", "storage-10", fsm.RoleStorage)
	w.Must(t, "node:s10", &command.ReportBucket{Report: w.bucketReport()})

	b, _ := w.view().BucketOf("n2")
	w.Must(t, "plan:elect", &command.ElectOwner{ID: b.ID, Node: "s10", From: b.Fence})
	w.checkSteps(t, nil, bucketStep{"GET /v1/backups", 200, `"storages":["storage-10"]`})
}
