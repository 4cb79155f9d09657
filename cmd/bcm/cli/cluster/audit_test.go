package cluster_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestAuditBroken(t *testing.T) {
	w := clitest.New(t).On("GET /v1/events/verify", 200, `{"intact":false,"events":5,"broken":"e6"}`)
	got := w.Run("audit", "verify")
	if got.Code != 3 || !strings.Contains(got.Err, "broken at event e6") {
		t.Errorf("got %+v, want exit code 3 and %q in the message", got, "broken at event e6")
	}
}
