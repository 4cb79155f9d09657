package check_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"bcm/agent/storage/bucket/check"
	"bcm/internal/test/testenv/s3server"
)

func TestCheckNamesMissingRights(t *testing.T) {
	t.Parallel()

	for right, test := range map[string]struct {
		kind      check.Kind // 0 for a note
		remaining int
	}{
		"s3:ListBucket":                       {check.Unusable, 0},
		"s3:GetObject":                        {check.Unusable, 0},
		"s3:PutObject":                        {check.ReadOnly, 0},
		"s3:PutObjectRetention":               {check.Unsafe, 0},
		"s3:GetObjectRetention":               {0, 1},
		"s3:DeleteObject":                     {0, 4},
		"s3:DeleteObjectVersion":              {0, 4},
		"s3:GetLifecycleConfiguration":        {0, 1},
		"s3:GetBucketObjectLockConfiguration": {0, 1},
	} {
		t.Run(right, func(t *testing.T) {
			t.Parallel()

			b := s3server.NewBucket(t, s3server.Locking)
			result := check.Run(t.Context(), b.Writer(t, right).Client(t, "bcm"), compliant)

			if test.kind == 0 {
				wantNote(t, result, right)
			} else {
				wantProblem(t, result, test.kind, "allow "+right+" ")
			}

			wantObjects(t, b, test.remaining)

			if result.Readable() && !result.Capabilities.Versions {
				t.Errorf("got %+v, want versions, also for keys that only read", result.Capabilities)
			}
		})
	}
}

// MinIO derives these rights from others, so the proxy refuses the requests as Amazon does.
func TestCheckNamesMissingRightsOfAmazon(t *testing.T) {
	t.Parallel()

	proxy := s3server.NewBucket(t, s3server.Versioned).Proxy(t)

	for right, needsRight := range map[string]func(*http.Request) bool{
		"s3:ListBucketVersions": func(r *http.Request) bool { return r.URL.Query().Has("versions") },
		"s3:GetObjectVersion": func(r *http.Request) bool {
			return r.URL.Query().Has("versionId") && r.Method != http.MethodDelete
		},
		"s3:ListBucket without a condition": func(r *http.Request) bool {
			return strings.HasSuffix(r.URL.Path, "-missing")
		},
	} {
		proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if needsRight(r) {
				s3server.WriteError(w, http.StatusForbidden, "AccessDenied", "Access Denied")
			}

			return needsRight(r)
		})

		wantProblem(t, check.Run(t.Context(), proxy.Bucket.Client(t, ""), unlocked), check.Unusable, "allow "+right)
		wantObjects(t, proxy.Bucket, 0)
	}
}

func TestPolicyOfTheManualIsEnough(t *testing.T) {
	t.Parallel()

	manual, err := os.ReadFile("../../../../docs/tasks/buckets.md")
	if err != nil {
		t.Fatal(err)
	}

	_, policy, _ := strings.Cut(string(manual), "```json")
	policy, _, _ = strings.Cut(policy, "```")

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		b := server.NewBucket(t, s3server.Locking)
		b = b.WithPolicy(t, strings.ReplaceAll(policy, "company-backups", b.Name))

		result := check.Run(t.Context(), b.Client(t, "bcm"), compliant)
		if result.Err() != nil || result.Capabilities != allFeatures || strings.Contains(fmt.Sprint(result), "s3:") {
			t.Errorf("got %+v, want all features and no missing right", result)
		}

		wantProblem(t, check.Run(t.Context(), b.Client(t, "other"), compliant), check.ReadOnly, "s3:PutObject")
	})
}

func TestCheckAcceptsKeysWithFewRights(t *testing.T) {
	t.Parallel()

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		b := server.NewBucket(t, s3server.Locking).Writer(t, "s3:DeleteObjectVersion", "s3:GetObjectRetention",
			"s3:GetBucketObjectLockConfiguration", "s3:GetLifecycleConfiguration")

		want := allFeatures
		want.DeleteVersions = false

		result := check.Run(t.Context(), b.Client(t, "bcm"), compliant)
		wantNote(t, result, "never freed")

		if result.Capabilities != want {
			t.Errorf("got %+v, want %+v", result.Capabilities, want)
		}
	})
}
