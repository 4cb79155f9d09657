package check_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage/bucket/check"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

// The patience keeps a busy machine from looking like a silent server.
var (
	unlocked  = check.Options{Patience: s3.Patience{RetryFor: time.Millisecond}}
	compliant = check.Options{Lock: fsm.ComplianceLock, LockFor: 720 * time.Hour, Patience: unlocked.Patience}
)

var allFeatures = fsm.BucketCapabilities{
	ConditionalCreate:  true,
	ConditionalReplace: true,
	Versions:           true,
	ObjectLock:         true,
	SHA256:             true,
	DeleteVersions:     true,
}

func wantProblem(t *testing.T, result check.Result, kind check.Kind, text string) {
	t.Helper()

	if len(result.Problems) != 1 || !result.Has(kind) || !strings.Contains(result.Problems[0].Text, text) {
		t.Errorf("got %+v, want one problem of the kind %d with %q", result.Problems, kind, text)
	}

	t.Log(result.Err())
}

// wantNote checks for a success with a note, or with any notes if text is empty.
func wantNote(t *testing.T, result check.Result, text string) {
	t.Helper()

	if result.Err() != nil || !strings.Contains(strings.Join(result.Notes, "\n"), text) {
		t.Errorf("got %v and the notes %q, want no problem and %q", result.Err(), result.Notes, text)
	}
}

func wantObjects(t *testing.T, b s3server.Bucket, want int) {
	t.Helper()

	if got := b.Versions(t, ""); len(got) != want {
		t.Errorf("got %+v in the bucket, want %d objects", got, want)
	}
}

func TestCheckFindsCapabilities(t *testing.T) {
	t.Parallel()

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		for _, features := range []s3server.Features{s3server.Plain, s3server.Versioned, s3server.Locking} {
			want := allFeatures
			want.Versions, want.ObjectLock = features != s3server.Plain, features == s3server.Locking

			options, remaining := unlocked, 0
			if want.ObjectLock {
				options, remaining = compliant, 1
			}

			b := server.NewBucket(t, features)
			client := b.Writer(t).Client(t, "bcm")

			result := check.Run(t.Context(), client, options)
			wantNote(t, result, "")
			wantObjects(t, b, remaining)

			if result.Capabilities != want || client.Capabilities() != want {
				t.Errorf("got %+v, and %+v in the client, want %+v", result.Capabilities, client.Capabilities(), want)
			}
		}
	})
}

func TestCheckRemovesTheLockedProbeOfAnEarlierOne(t *testing.T) {
	t.Parallel()

	b := s3server.NewBucket(t, s3server.Locking)
	client := b.Client(t, "")

	options := compliant
	options.LockFor = 5 * time.Second

	wantNote(t, check.Run(t.Context(), client, options), "lock_for is only 5s")
	wantObjects(t, b, 1)

	probe := b.Versions(t, "")[0]
	lock, err := client.GetLock(t.Context(), probe.Key, probe.VersionID)
	if err != nil {
		t.Fatal(err)
	}

	backoff.Sleep(t.Context(), time.Until(lock.Until)+10*time.Millisecond)

	wantNote(t, check.Run(t.Context(), client, unlocked), "the storage doesn't use it")
	wantObjects(t, b, 0)
}

func TestCheckExplainsWrongSettings(t *testing.T) {
	t.Parallel()

	b := s3server.NewBucket(t, s3server.Versioned)
	dead := "https://" + testenv.ReserveAddress(t)

	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, "<!doctype html><html><body>Sign in</body></html>")
	}))
	defer web.Close()

	at := func(endpoint string) func(*s3.Config) {
		return func(c *s3.Config) { c.Endpoint, c.AllowHTTP = endpoint, true }
	}

	for want, test := range map[string]struct {
		change func(*s3.Config)
		kind   check.Kind
	}{
		"check access_key":           {func(c *s3.Config) { c.AccessKey = "unknown" }, check.Unusable},
		"check secret_key_file":      {func(c *s3.Config) { c.SecretKey += "x" }, check.Unusable},
		"bucket other doesn't exist": {func(c *s3.Config) { c.Bucket = "other" }, check.Unusable},
		"write region: us-east-1":    {func(c *s3.Config) { c.Region = "mars-1" }, check.Unusable},
		"unknown authority":          {func(c *s3.Config) { c.CA = nil }, check.Unusable},
		"host name that it was":      {at(strings.Replace(b.Endpoint, "127.0.0.1", "localhost", 1)), check.Unusable},
		"answers with plain HTTP":    {at(strings.Replace(web.URL, "http", "https", 1)), check.Unusable},
		"expects HTTPS":              {at(strings.Replace(b.Endpoint, "https", "http", 1)), check.Unavailable},
		"not that of a web console":  {at(web.URL), check.Unavailable},
		"connection refused":         {at(dead), check.Unavailable},
	} {
		config := b.Config("bcm")
		test.change(&config)

		result := check.Run(t.Context(), s3server.NewClient(t, config), unlocked)
		wantProblem(t, result, test.kind, want)

		if strings.Contains(fmt.Sprint(result), b.SecretKey) {
			t.Errorf("got %v, want no secret key in it", result)
		}
	}

	wantProblem(t, check.Run(t.Context(), b.Client(t, ""), compliant), check.Unsafe, "create a bucket with object lock")
	wantObjects(t, b, 0)
}

func TestCheckComparesClocks(t *testing.T) {
	t.Parallel()

	b := s3server.NewBucket(t, s3server.Plain)

	for shift, want := range map[time.Duration]string{10 * time.Minute: "behind", -10 * time.Minute: "ahead"} {
		proxy := b.Proxy(t)
		proxy.SetFaults(s3server.Faults{DateShift: shift})

		wantProblem(t, check.Run(t.Context(), proxy.Bucket.Client(t, ""), unlocked), check.Unsafe, "10 minutes "+want)

		if got := proxy.Counts()[s3server.Put]; got > 0 {
			t.Errorf("got %d uploads, want none", got)
		}
	}
}

func TestCheckRefusesDefaultRetention(t *testing.T) {
	t.Parallel()

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		b := server.NewBucket(t, s3server.Locking)
		b.SetDefaultRetention(t)

		for _, options := range []check.Options{unlocked, compliant} {
			wantProblem(t, check.Run(t.Context(), b.Client(t, ""), options), check.Unsafe, "default retention")
		}

		wantObjects(t, b, 0)

		// Without the right to read the setting, the probe reveals it.
		blind := b.Writer(t, "s3:GetBucketObjectLockConfiguration", "s3:GetObjectRetention")
		wantProblem(t, check.Run(t.Context(), blind.Client(t, ""), compliant), check.Unsafe, "default retention")
	})
}

func TestCheckRefusesRulesThatDelete(t *testing.T) {
	t.Parallel()

	b := s3server.NewBucket(t, s3server.Plain)
	b.SetLifecycle(t, "<Rule><ID>tidy</ID><Status>Enabled</Status><Filter><Prefix>bcm/</Prefix></Filter>"+
		"<Expiration><Days>90</Days></Expiration></Rule>")

	blind := b.Writer(t, "s3:GetLifecycleConfiguration")

	wantProblem(t, check.Run(t.Context(), b.Client(t, "bcm"), unlocked), check.Unsafe, `rule "tidy" deletes`)
	wantProblem(t, check.Run(t.Context(), blind.Client(t, "bcm"), unlocked), check.Unsafe, "a lifecycle rule deletes")
	wantNote(t, check.Run(t.Context(), b.Client(t, "bcm2"), unlocked), "")
	wantObjects(t, b, 0)

	// The header of an upload counts, whatever the server says about its rules.
	proxy := b.Proxy(t)
	for answer, note := range map[string]string{"<LifecycleConfiguration/>": "", "<Other/>": "doesn't show lifecycle"} {
		proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Query().Has("lifecycle") {
				io.WriteString(w, answer)
			}

			return r.URL.Query().Has("lifecycle")
		})

		result := check.Run(t.Context(), proxy.Bucket.Client(t, "bcm"), unlocked)
		wantProblem(t, result, check.Unsafe, "a lifecycle rule deletes")
		wantNote(t, check.Run(t.Context(), proxy.Bucket.Client(t, "bcm2"), unlocked), note)
	}
}

// MinIO accepts no transitions to Amazon's classes, so the proxy shows the rules.
func TestCheckJudgesLifecycleRules(t *testing.T) {
	t.Parallel()

	const (
		on         = "<Status>Enabled</Status>"
		expire     = "<Expiration><Days>30</Days></Expiration>"
		noncurrent = "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>"
	)

	move := func(element, class string) string {
		return fmt.Sprintf("<%s><Days>30</Days><StorageClass>%s</StorageClass></%[1]s>", element, class)
	}

	google := func(action, condition string) string {
		return "<Action>" + action + "</Action><Condition>" + condition + "</Condition>"
	}

	proxy := s3server.NewBucket(t, s3server.Locking).Proxy(t)
	client := proxy.Bucket.Client(t, "bcm")

	for _, test := range []struct {
		rule          string
		options       check.Options
		problem, note string
	}{
		{on + move("Transition", "GLACIER"), compliant, "archive class GLACIER", ""},
		{on + move("NoncurrentVersionTransition", "DEEP_ARCHIVE"), compliant, "archive class DEEP_ARCHIVE", ""},
		{on + move("Transition", "GLACIER_IR"), unlocked, "", "may cost extra"},
		{on + "<Prefix>b</Prefix>" + expire, compliant, "deletes objects", ""},
		{on + "<Filter><And><Prefix>bcm/blobs/r1/p</Prefix></And></Filter>" + expire, unlocked, "deletes objects", ""},
		{on + "<Expiration><Date>2040-01-01T00:00:00Z</Date></Expiration>", unlocked, "deletes objects", ""},
		{on + noncurrent, unlocked, "deletes noncurrent versions", ""},
		{on + noncurrent, compliant, "", "deletes noncurrent versions"},
		{on + "<Filter><Prefix>bcm/logs/</Prefix></Filter>" + expire, unlocked, "", ""},
		{on + "<Filter><Tag><Key>old</Key><Value>1</Value></Tag></Filter>" + expire, unlocked, "", ""},
		{on + "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>", unlocked, "", ""},
		{"<Status>Disabled</Status>" + expire, unlocked, "", ""},
		{expire, unlocked, "deletes objects", ""},
		{on + "<Shred><Days>1</Days></Shred>", unlocked, "", "unknown element Shred"},
		{google("<Delete/>", "<Age>7</Age>"), compliant, "deletes objects", ""},
		{google("<Delete/>", "<IsLive>false</IsLive>"), unlocked, "deletes noncurrent versions", ""},
		{google("<Delete/>", "<MatchesPrefix><Prefix>logs/</Prefix></MatchesPrefix>"), unlocked, "", ""},
		{google("<Delete/>", "<MatchesPrefix><Prefix>a</Prefix><Prefix>b</Prefix></MatchesPrefix>"),
			unlocked, "deletes objects", ""},
		{google("<SetStorageClass>NEARLINE</SetStorageClass>", ""), unlocked, "", "may cost extra"},
		{google("<Shred/>", ""), unlocked, "", "unknown element Shred"},
	} {
		proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Query().Has("lifecycle") {
				io.WriteString(w, "<LifecycleConfiguration><Rule>"+test.rule+"</Rule></LifecycleConfiguration>")
			}

			return r.URL.Query().Has("lifecycle")
		})

		result := check.Run(t.Context(), client, test.options)
		if test.problem == "" {
			wantNote(t, result, test.note)
		} else {
			wantProblem(t, result, check.Unsafe, test.problem)
		}
	}
}

// The proxy makes MinIO behave like providers that lack features.
func TestCheckAdaptsToProviders(t *testing.T) {
	t.Parallel()

	has := func(names ...string) func(*http.Request) bool {
		return func(r *http.Request) bool {
			return slices.ContainsFunc(names, func(name string) bool { return r.Header.Get(name) != "" })
		}
	}

	for name, test := range map[string]struct {
		matches func(*http.Request) bool
		status  int
		code    string
		change  func(*fsm.BucketCapabilities)
	}{
		"no conditions": {has("If-Match", "If-None-Match"), 501, "NotImplemented", func(c *fsm.BucketCapabilities) {
			c.ConditionalCreate, c.ConditionalReplace = false, false
		}},
		"no checksums": {has("X-Amz-Checksum-Sha256"), 400, "InvalidArgument", func(c *fsm.BucketCapabilities) {
			c.SHA256 = false
		}},
		"unquoted ETags": {
			func(r *http.Request) bool { return strings.HasPrefix(r.Header.Get("If-Match"), `"`) },
			412,
			"PreconditionFailed",
			func(c *fsm.BucketCapabilities) { c.UnquotedETag = true },
		},
	} {
		proxy := s3server.NewBucket(t, s3server.Locking).Proxy(t)
		proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if test.matches(r) {
				s3server.WriteError(w, test.status, test.code, "")
			}

			return test.matches(r)
		})

		want := allFeatures
		test.change(&want)

		result := check.Run(t.Context(), proxy.Bucket.Client(t, ""), compliant)
		if result.Err() != nil || result.Capabilities != want {
			t.Errorf("%s: got %+v and %v, want %+v", name, result.Capabilities, result.Err(), want)
		}
	}
}

func TestCheckDistrustsLocks(t *testing.T) {
	t.Parallel()

	b := s3server.NewBucket(t, s3server.Versioned)
	blind := b.Writer(t, "s3:GetBucketObjectLockConfiguration")

	wantProblem(t, check.Run(t.Context(), blind.Client(t, ""), compliant), check.Unsafe, "object lock doesn't work")
	wantObjects(t, b, 0)

	proxy := s3server.NewBucket(t, s3server.Locking).Proxy(t)
	proxy.Intercept(func(_ http.ResponseWriter, r *http.Request) bool { return r.Method == http.MethodDelete })

	result := check.Run(t.Context(), proxy.Bucket.Client(t, ""), compliant)
	wantProblem(t, result, check.Unsafe, "deleted a locked object")
}

func TestCheckNoticesChangedData(t *testing.T) {
	t.Parallel()

	proxy := s3server.NewBucket(t, s3server.Plain).Proxy(t)
	proxy.SetFaults(s3server.Faults{Rates: map[s3server.Fault]float64{s3server.ChangedDownload: 1}})

	result := check.Run(t.Context(), proxy.Bucket.Client(t, ""), unlocked)
	wantProblem(t, result, check.Unavailable, "returns other data than was stored")
}

func TestCheckIsRightUnderFaults(t *testing.T) {
	t.Parallel()

	for seed := range testenv.Seeds(4, 40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()

			proxy := s3server.NewBucket(t, s3server.Locking).Proxy(t)
			proxy.SetFaults(s3server.Faults{Seed: seed, Rates: s3server.AllFaults(0.05), StallFor: time.Millisecond})

			options := compliant
			options.Patience.RetryFor = time.Minute

			result := check.Run(t.Context(), proxy.Bucket.Client(t, ""), options)
			if result.Err() != nil || result.Capabilities != allFeatures {
				t.Errorf("got %+v after %v, want all features", result, proxy.Injected())
			}

			wantObjects(t, proxy.Bucket, 1)
		})
	}
}
