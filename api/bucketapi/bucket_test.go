package bucketapi_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/health"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// bucketStep is a request, and a text that its response must contain.
type bucketStep struct {
	request string // method, path and body, separated by spaces
	status  int
	want    string
}

func checkSteps(t *testing.T, env *resttest.Env, headers []string, steps ...bucketStep) {
	t.Helper()

	for _, step := range steps {
		method, target, _ := strings.Cut(step.request, " ")
		path, body, _ := strings.Cut(target, " ")
		got := env.Ask(t, method, path, body, headers...)
		if got.Code != step.status || !strings.Contains(got.Body.String(), step.want) {
			t.Errorf("%s: got %d %s, want %d with %s", step.request, got.Code, got.Body, step.status, step.want)
		}
	}
}

// reportCosts reports 2 TB of a repository in the bucket of storage-9, with its use in March and
// February.
func reportCosts(t *testing.T, env *resttest.Env, repository string) {
	t.Helper()

	use := fsm.BucketUse{
		Writes:     9000,
		Lists:      1000,
		Reads:      50_000,
		Deletes:    7,
		Uploaded:   1e12,
		Downloaded: 1e11,
	}

	env.Must(t, "node:s9", &command.ReportUsage{Reports: []fsm.UsageReport{{
		Repository: repository,
		Blobs:      100_000,
		Bytes:      2e12,
		Deleted:    1e12,
		Bucket: fsm.BucketShare{
			Locked:      5e11,
			LockedUntil: resttest.MonthStart(time.April),
			BucketMonths: fsm.BucketMonths{
				Current:  fsm.BucketMonth{Start: resttest.MonthStart(time.March), BucketUse: use, AverageStored: 2e12},
				Previous: fsm.BucketMonth{Start: resttest.MonthStart(time.February), AverageStored: 1e12},
			},
		},
	}}})
}

func TestBucketCosts(t *testing.T) {
	env := resttest.Populated(t)
	resttest.CopyInBucket(t, env, resttest.WithPrices)
	reportCosts(t, env, "r1")
	// half of March has passed
	env.Tick(resttest.MonthStart(time.March).Time().Add(31 * resttest.Day / 2).Sub(env.Clock()))

	const repository = `"stored_bytes":2000000000000,` +
		`"cost":{"amount":29.07,"currency":"USD","storage":20,"requests":0.07,"download":9}`

	checkSteps(t, env, nil, []bucketStep{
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
	env.Tick(30*resttest.Day + 12*time.Hour)
	checkSteps(t, env, nil,
		bucketStep{"GET /v1/bucket-costs", 200, `"sums":[{"amount":30,"currency":"USD"}]`},
		bucketStep{"GET /v1/bucket-costs?month=previous", 200, `"sums":[{"amount":49.08,"currency":"USD"}]`})
}

func TestBucketWithoutPricesShowsNoMoney(t *testing.T) {
	env := resttest.Populated(t)
	resttest.CopyInBucket(t, env, resttest.Healthy)
	reportCosts(t, env, "r1")

	money := regexp.MustCompile(`"(cost|prices|amount)"|_month_cost`)
	for _, path := range []string{"/v1/bucket-costs", "/v1/buckets", "/v1/repositories/c1", "/metrics"} {
		got := env.Ask(t, "GET", path, "").Body.String()
		found := money.FindString(got)
		if found != "" || !strings.Contains(got, "vault/bcm") {
			t.Errorf("%s: got %q in %.300s, want the bucket without money", path, found, got)
		}
	}
}

func TestBucketHasNoLimit(t *testing.T) {
	env := resttest.Populated(t)
	env.Must(t, "node:n2", &command.ReportNode{
		ID:          "n2",
		Understands: fsm.Version,
		Capacity:    fsm.Capacity{Total: 100, Used: 40, Free: 60},
	})
	resttest.CopyInBucket(t, env, resttest.Healthy)

	env.Admit(t, "s10", "storage-10", fsm.RoleStorage)
	env.Must(t, "node:s10", &command.ReportNode{
		ID:          "s10",
		Understands: fsm.Version,
		Capacity:    fsm.PendingBucket,
	})

	checkSteps(t, env, nil, []bucketStep{
		{"GET /v1/nodes/s9", 200, `"capacity":{"total":0,"used":3000000000000,"free":0,"unlimited":true}`},
		{"GET /v1/nodes/s9", 200, `"bucket":{"kind":"buckets","id":"store-1","name":"vault/bcm"}`},
		{"GET /v1/nodes/s10", 200, `"capacity":{"total":0,"used":0,"free":0}`},
		{"GET /v1/stats", 200, `"storage":{"used":40,"capacity":100,"free":60,`},
		{"GET /v1/stats", 200, `"unlimited":{"buckets":1,"used":3000000000000}`},
	}...)

	limited := regexp.MustCompile(`bcm_storage_(capacity|free)_bytes\{node="storage-(9|10)"\}.*|storage_nearly_full`)
	for _, path := range []string{"/metrics", "/v1/alerts"} {
		if got := limited.FindString(env.Ask(t, "GET", path, "").Body.String()); got != "" {
			t.Errorf("%s: got %s, want no limit for a bucket", path, got)
		}
	}
}

// bucketAlerts returns the kinds and severities of the alerts about buckets.
func bucketAlerts(t *testing.T, env *resttest.Env) string {
	t.Helper()

	var all health.Alerts
	if err := json.Unmarshal(env.Ask(t, "GET", "/v1/alerts", "").Body.Bytes(), &all); err != nil {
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
	maintenance := func(t *testing.T, env *resttest.Env) {
		env.Want(t, 200, "PATCH", "/v1/nodes/s9", `{"mode":"maintenance"}`)
	}

	for name, c := range map[string]struct {
		event   func(*testing.T, *resttest.Env)
		besides string
	}{
		"running":        {func(*testing.T, *resttest.Env) {}, ""},
		"dead":           {resttest.StopStorage9, ""},
		"in maintenance": {maintenance, ""},
		"removed":        {resttest.RemoveStorage9, ", without_storage warning"},
	} {
		env := resttest.Populated(t)
		resttest.CopyInBucket(t, env, resttest.Healthy)
		c.event(t, env)

		for _, step := range []struct {
			after time.Duration
			want  string
		}{
			{12*resttest.Day + 11*time.Hour, ""},
			{2 * time.Hour, "locks_ending warning"},
			{8 * resttest.Day, "locks_ending critical"},
		} {
			env.Tick(step.after)
			if got, want := bucketAlerts(t, env), strings.TrimPrefix(step.want+c.besides, ", "); got != want {
				t.Errorf("owner %s, %v: got %q, want %q", name, env.Clock(), got, want)
			}
		}
	}
}

func TestAlertAboutShortRetention(t *testing.T) {
	const notice = "retention_short notice"

	env := resttest.Populated(t)
	resttest.CopyInBucket(t, env, func(r *fsm.BucketReport) { r.Prices.MinimumDuration = 90 * resttest.Day })
	env.Want(t, 201, "POST", "/v1/schedules", `{"name":"weekly","cron":"0 3 * * 0"}`)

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
		env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"schedule":"`+c.schedule+`","retention":`+c.retention+`}`)
		if got := bucketAlerts(t, env); got != c.want {
			t.Errorf("%s %s: got %q, want %q", c.schedule, c.retention, got, c.want)
		}
	}
}

func TestAcknowledgeAndGiveUpBucket(t *testing.T) {
	env := resttest.Populated(t)
	resttest.CopyInBucket(t, env, resttest.Tamper)

	checkSteps(t, env, nil, []bucketStep{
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

	if got := bucketAlerts(t, env); got != "" {
		t.Errorf("after acknowledging: got the alerts %q, want none", got)
	}

	other := env.BucketReport()
	other.StoreID, other.Location.Prefix = "store-2", "other/"
	env.Admit(t, "s10", "storage-10", fsm.RoleStorage)
	env.Must(t, "node:s10", &command.ReportBucket{Report: other})
	resttest.RemoveStorage9(t, env)

	if got := env.Ask(t, "GET", "/v1/alerts", "").Body.String(); strings.Contains(got, "copy_missing") {
		t.Errorf("got %s, want no advice to add another copy while the bucket has one", got)
	}

	checkSteps(t, env, nil, []bucketStep{
		{"DELETE /v1/buckets/vault", 409, "use one of their ids: store-1, store-2"},
		{"GET /v1/buckets/storage-9", 200, `"status":"no_storage"`},
		{"DELETE /v1/buckets/store-1", 204, ""},
		{"DELETE /v1/buckets/store-1", 404, "no bucket"},
	}...)
}

func TestBucketsRespectAccessLists(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	resttest.CopyInBucket(t, env.Env, func(r *fsm.BucketReport) {
		resttest.WithPrices(r)
		resttest.Tamper(r)
		r.Prices.MinimumDuration = 90 * resttest.Day
	})

	reportCosts(t, env.Env, "r1")
	reportCosts(t, env.Env, "h-client-repository")

	checkSteps(t, env.Env, nil, []bucketStep{
		{"GET /v1/bucket-costs", 200, `"repository":"hush-client"`},
		{"GET /v1/bucket-costs", 200, `"total":{"writes":18000,`},
		{"GET /v1/alerts", 200, "the retention of task files and hush-task-cl1 is shorter"},
	}...)

	eve := env.Outsiders["eve"]
	checkSteps(t, env.Env, []string{"Authorization", eve}, []bucketStep{
		{"GET /v1/bucket-costs", 200, `"total":{"writes":9000,`},
		{"GET /v1/bucket-costs", 200, `"partial":true`},
		{"GET /v1/bucket-costs?q=hush", 200, `"items":[],"total":0`},
		{"GET /v1/bucket-costs?repository=h-client-repository", 200, `"items":[],"total":0`},
		{"GET /v1/buckets", 200, `"examples":[]`},
		{"GET /v1/buckets/vault", 200, `"examples":[]`},
		{"GET /v1/alerts", 200, "the retention of task files is shorter"},
	}...)

	resttest.RemoveStorage9(t, env.Env)
	checkSteps(t, env.Env, []string{"Authorization", eve},
		bucketStep{"DELETE /v1/buckets/vault", 403, "an access list hides"})
}

func TestBackupsNameTheStorageThatHasTakenOver(t *testing.T) {
	env := resttest.Populated(t)
	env.OwnBucket(t, "n2", env.BucketReport())
	env.Must(t, "plan:fail", &command.MarkNode{ID: "n2", From: fsm.Online, To: fsm.Offline})
	env.Admit(t, "s10", "storage-10", fsm.RoleStorage)
	env.Must(t, "node:s10", &command.ReportBucket{Report: env.BucketReport()})

	b, _ := env.Current().BucketOf("n2")
	env.Must(t, "plan:elect", &command.ElectOwner{ID: b.ID, Node: "s10", From: b.Fence})
	checkSteps(t, env, nil, bucketStep{"GET /v1/backups", 200, `"storages":["storage-10"]`})
}
