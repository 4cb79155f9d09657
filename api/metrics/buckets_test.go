package metrics_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
)

// Managers export the metrics of buckets that operators' own rules may use.
func TestBucketMetrics(t *testing.T) {
	env := resttest.Populated(t)
	resttest.CopyInBucket(t, env, resttest.Healthy)
	exported := env.Ask(t, "GET", "/metrics", "").Body.String()

	names := []string{
		"bcm_bucket_check_problems",
		"bcm_bucket_has_storage",
		"bcm_bucket_lock_end_timestamp_seconds",
		"bcm_bucket_lock_period_seconds",
		"bcm_bucket_reachable",
		"bcm_bucket_tampered",
	}

	for _, name := range names {
		if !strings.Contains(exported, "\n"+name+"{") {
			t.Errorf("got no metric %s", name)
		}
	}
}
