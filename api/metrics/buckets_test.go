package metrics_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"bcm/api/resttest"
)

// Managers export the metrics of buckets that the alert rules use.
func TestBucketMetricsOfRules(t *testing.T) {
	rules, err := os.ReadFile("../../deploy/prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}

	env := resttest.WithBucket(t)
	resttest.CopyInBucket(t, env, resttest.Healthy)
	exported := env.Ask(t, "GET", "/metrics", "").Body.String()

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
