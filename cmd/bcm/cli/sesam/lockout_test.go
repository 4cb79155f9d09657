package sesam_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestManagedNamesLockedOutAccounts(t *testing.T) {
	const diff = `{"cluster_mode":"standalone","take_over":["user/otto"],"steps":[
		{"do":"create","kind":"user","name":"ada","wanted":{"enabled":false}},
		{"do":"disable","kind":"user","name":"otto","found":{"enabled":true},"wanted":{}},
		{"do":"disable","kind":"user","name":"a/b","found":{"enabled":true},"wanted":{}}]}`

	for name, c := range map[string]struct {
		flags, typed, says string
		changes            bool
	}{
		"script":    {"", "", "s1: user otto, user a/b.", true},
		"declined":  {"", "n\n", "Continue?", false},
		"confirmed": {"", "y\n", "Continue?", true},
		"yes":       {"--yes", "n\n", "user otto", true},
		"take-over": {"--take-over", "", "s1: user a/b.", true},
	} {
		w := clitest.New(t).On("GET /v1/sync/s1/diff", 200, diff).On("PATCH /v1/nodes/s1", 200, `{}`)
		w.Stdin, w.Terminal = c.typed, c.typed != ""

		got := w.Run(strings.Fields("node mode s1 managed " + c.flags)...)
		changed := strings.HasPrefix(w.LastRequest(), "PATCH")
		if changed != c.changes || (got.Code == 0) != c.changes || !strings.Contains(got.Err, c.says) {
			t.Errorf("%s: got %+v and change %t, want %q and %t", name, got, changed, c.says, c.changes)
		}
	}
}
