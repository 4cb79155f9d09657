package check_test

import (
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"bcm/agent/storage/bucket/check"
	"bcm/agent/storage/bucket/s3"
	"bcm/internal/test/testenv/s3server"
)

// Garage names its region only in a field, answers for missing lifecycle rules with an empty 404, and
// sends version IDs without keeping versions.
func TestGarage(t *testing.T) {
	t.Parallel()

	b := s3server.Shared(t, s3server.Garage).NewBucket(t, s3server.Plain)
	result := check.Run(t.Context(), b.Client(t, "bcm"), unlocked)
	wantNote(t, result, "")

	if result.Capabilities.Versions || !result.Capabilities.DeleteVersions {
		t.Errorf("got %+v, want deletions and no versions", result.Capabilities)
	}

	wantProblem(t, check.Run(t.Context(), b.Client(t, "bcm"), compliant), check.Unsafe, "keeps no versions")
}

// Cloudflare R2 sends version IDs too, and refuses all requests that are about versions.
func TestR2(t *testing.T) {
	t.Parallel()

	proxy := s3server.NewBucket(t, s3server.Versioned).Proxy(t)
	proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		refused := r.URL.Query().Has("versions") || r.URL.Query().Has("versionId")
		if refused {
			s3server.WriteError(w, http.StatusNotImplemented, "NotImplemented", "not implemented")
		}
		return refused
	})

	client := proxy.Bucket.Client(t, "bcm")
	wantNote(t, check.Run(t.Context(), client, unlocked), "")

	stored, err := client.Put(t.Context(), s3.NewUpload("blob", []byte("data")))
	_, headErr := client.Head(t.Context(), "blob", "of-an-earlier-answer")
	err = errors.Join(err, headErr)
	if err != nil || stored.VersionID != "" {
		t.Errorf("got %v and the version %q, want neither", err, stored.VersionID)
	}
}

func TestOneRefusedListingHidesNoVersions(t *testing.T) {
	t.Parallel()

	var listings atomic.Int32

	proxy := s3server.NewBucket(t, s3server.Versioned).Proxy(t)
	proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		refused := r.URL.Query().Has("versions") && listings.Add(1) == 1
		if refused {
			s3server.WriteError(w, http.StatusNotImplemented, "NotImplemented", "not implemented")
		}
		return refused
	})

	if got := check.Run(t.Context(), proxy.Bucket.Client(t, "bcm"), unlocked).Capabilities; !got.Versions {
		t.Errorf("got %+v, want versions", got)
	}
}

// refuseUploads returns a client whose uploads get an error while refusals is positive.
func refuseUploads(t *testing.T, refusals int32, minSize int64, status int, code, message string) *s3.Client {
	var count atomic.Int32

	proxy := s3server.NewBucket(t, s3server.Plain).Proxy(t)
	proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		refused := r.Method == http.MethodPut && r.ContentLength >= minSize && count.Add(1) <= refusals
		if refused {
			s3server.WriteError(w, status, code, message)
		}
		return refused
	})

	return proxy.Bucket.Client(t, "bcm")
}

func TestLimitsOfProvidersAreNamed(t *testing.T) {
	t.Parallel()

	thorough := unlocked
	thorough.TryLargeUpload = true

	for _, c := range []struct {
		provider      string
		minSize       int64
		status        int
		code, message string
		kind          check.Kind
		want          string
	}{
		{"Wasabi", 0, 403, "RequestRateLimitExceeded", "", check.Unavailable, "throttles requests"},
		{"Wasabi", 0, 403, "AuthenticationLockout", "", check.Unavailable, "throttles requests"},
		{"Wasabi", 0, 410, "ConnectionClosed", "", check.Unavailable, "try again later"},
		{"Garage", 0, 403, "AccessDenied", "Bucket size quota is reached", check.ReadOnly, "raise its quota"},
		{"Backblaze", 0, 403, "AccessDenied", "Cannot upload files, storage cap exceeded.", check.ReadOnly, "is full"},
		{"Backblaze", 0, 403, "AccessDenied", "Transaction cap exceeded", check.Unavailable, "raise it"},
		{"nginx", 1 << 20, 413, "", "", check.ReadOnly, "client_max_body_size"},
	} {
		t.Run(fmt.Sprint(c.provider, " ", c.code), func(t *testing.T) {
			client := refuseUploads(t, 1000, c.minSize, c.status, c.code, c.message)
			wantProblem(t, check.Run(t.Context(), client, thorough), c.kind, c.want)

			if c.kind == check.Unavailable { // a single such answer fails nothing
				client = refuseUploads(t, 1, c.minSize, c.status, c.code, c.message)
				if _, err := client.Put(t.Context(), s3.NewUpload("blob", []byte("data"))); err != nil {
					t.Errorf("got %v, want a second attempt", err)
				}
			}
		})
	}
}

// Amazon first names the bucket's region, and for that signature the region of the endpoint.
func TestEndpointOfAnotherRegion(t *testing.T) {
	t.Parallel()

	var answers atomic.Int32
	proxy := s3server.NewBucket(t, s3server.Plain).Proxy(t)
	proxy.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		if answers.Add(1)%2 == 1 {
			w.Header().Set("X-Amz-Bucket-Region", "eu-central-1")
			s3server.WriteError(w, http.StatusMovedPermanently, "PermanentRedirect", "")
		} else {
			s3server.WriteError(w, http.StatusBadRequest, "AuthorizationHeaderMalformed",
				"the region 'eu-central-1' is wrong; expecting 'us-east-1'")
		}
		return true
	})

	result := check.Run(t.Context(), proxy.Bucket.Client(t, ""), unlocked)
	wantProblem(t, result, check.Unusable, "is in the region eu-central-1")
}

func TestStorageClassesThatMayBeArchives(t *testing.T) {
	t.Parallel()

	const tiers = "<Result><IntelligentTieringConfiguration><Status>%s</Status>" +
		"</IntelligentTieringConfiguration></Result>"

	for _, c := range []struct {
		class, tiers string
		refused      bool
	}{
		{"NEARLINE", "", false},
		{"TAPE", "", true},
		{"INTELLIGENT_TIERING", "Disabled", false},
		{"INTELLIGENT_TIERING", "Enabled", true},
	} {
		proxy := s3server.NewBucket(t, s3server.Plain).Proxy(t)
		proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			switch query := r.URL.Query(); {
			case query.Has("lifecycle"):
				fmt.Fprintf(w, "<LifecycleConfiguration><Rule><Transition><StorageClass>%s</StorageClass>"+
					"</Transition></Rule></LifecycleConfiguration>", c.class)
			case query.Has("intelligent-tiering"):
				fmt.Fprintf(w, tiers, c.tiers)
			default:
				return false
			}
			return true
		})

		if result := check.Run(t.Context(), proxy.Bucket.Client(t, ""), unlocked); c.refused {
			wantProblem(t, result, check.Unsafe, c.class)
		} else {
			wantNote(t, result, "may cost extra")
		}
	}
}
