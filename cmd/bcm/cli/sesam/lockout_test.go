package sesam_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

func TestManagedNamesLockedOutAccounts(t *testing.T) {
	const diff = `{"cluster_mode":"standalone","take_over":["user/otto"],"steps":[
		{"do":"create","kind":"user","name":"ada","wanted":{"enabled":false}},
		{"do":"disable","kind":"user","name":"otto","found":{"enabled":true},"wanted":{}},
		{"do":"disable","kind":"user","name":"a/b","found":{"enabled":true},"wanted":{}}]}`

	for name, c := range map[string]struct {
		flags, typed, says string
		code               int
	}{
		"script":                {"--take-over=false", "", "s1: user otto, user a/b, all accounts", usage.ExitUsage},
		"script with --yes":     {"--take-over=false --yes", "", "s1: user otto, user a/b, all accounts", 0},
		"declined":              {"--take-over=false", "n\n", "Continue?", 1},
		"confirmed":             {"--take-over=false", "y\n", "Continue?", 0},
		"yes":                   {"--take-over=false --yes", "n\n", "user otto", 0},
		"take-over":             {"--yes", "", "s1: user a/b.", 0},
		"take-over in a script": {"", "", "add --yes", usage.ExitUsage},
	} {
		w := clitest.New(t).On("GET /v1/sync/s1/diff", 200, diff).On("PATCH /v1/nodes/s1", 200, `{}`)
		w.Stdin, w.Terminal = c.typed, c.typed != ""

		got := w.Run(strings.Fields("node mode s1 managed " + c.flags)...)
		changed := strings.HasPrefix(w.LastRequest(), "PATCH")
		if got.Code != c.code || changed != (c.code == 0) || !strings.Contains(got.Err, c.says) {
			t.Errorf("%s: got %+v and change %t, want %q and exit code %d", name, got, changed, c.says, c.code)
		}
	}
}

func TestScriptNeedsNoFlagIfNobodyIsLockedOut(t *testing.T) {
	const diff = `{"cluster_mode":"standalone","take_over":["user/otto"],"steps":[
		{"do":"disable","kind":"user","name":"otto","found":{"enabled":true},"wanted":{}}]}`

	w := clitest.New(t).On("GET /v1/sync/s1/diff", 200, diff).On("PATCH /v1/nodes/s1", 200, `{}`).
		On("GET /v1/nodes/s1", 200, `{"name":"s1","roles":["sesam-server"],"server":{}}`)
	got := w.Run("server", "mode", "s1", "managed", "--take-over")
	if got.Code != 0 || !strings.HasPrefix(w.LastRequest(), "PATCH") {
		t.Errorf("got %+v after %q, want exit code 0 and the change", got, w.Requests)
	}
}

// The last poll can't show that nobody is locked out, because the server may have new accounts since.
func TestAsksBeforeTheClusterBeginsToDisable(t *testing.T) {
	const (
		later   = `{"do":"disable","kind":"user","name":"later","found":{"enabled":true},"wanted":{}}`
		unknown = "s1: all accounts and groups that only the server has."
	)

	for _, c := range []struct {
		mode, policy, steps, flags, says string
		code                             int
	}{
		{"standalone", "repair", "", "", "", 0},
		{"standalone", "repair", "", "--take-over=false", unknown, usage.ExitUsage},
		{"standalone", "repair", "", "--take-over=false --yes", unknown, 0},
		{"managed", "report", later, "--drift repair", "s1: user later, all", usage.ExitUsage},
		{"managed", "adopt", "", "--drift repair", unknown, usage.ExitUsage},
		{"managed", "report", later, "--drift repair --yes", "s1: user later, all", 0},
		{"managed", "report", "", "--drift repair --take-over", "", 0},
		{"managed", "report", later, "--drift adopt", "", 0},
		{"managed", "report", later, "", "", 0},
		{"managed", "repair", "", "--drift repair", "", 0},
	} {
		w := clitest.New(t).On("PATCH /v1/nodes/s1", 200, `{}`).
			On("GET /v1/sync/s1/diff", 200, `{"cluster_mode":"`+c.mode+`","steps":[`+c.steps+`]}`).
			On("GET /v1/nodes/s1", 200, `{"server":{"drift_policy":"`+c.policy+`"}}`)

		got := w.Run(strings.Fields("node mode s1 managed " + c.flags)...)
		changed := strings.HasPrefix(w.LastRequest(), "PATCH")
		if got.Code != c.code || changed != (c.code == 0) || !strings.Contains(got.Err, c.says) {
			t.Errorf("%+v: got %+v and change %t", c, got, changed)
		}
	}
}

func TestAsksBeforeTheClusterMayManageAnotherServer(t *testing.T) {
	for _, c := range []struct {
		mode, policy, flags string
		warns               bool
		code                int
	}{
		{"managed", "repair", "--address https://s2", true, usage.ExitUsage},
		{"managed", "repair", "--fingerprint cd", true, usage.ExitUsage},
		{"managed", "repair", "--address https://s2 --fingerprint cd --yes", true, 0},
		{"managed", "repair", "--address https://s1 --fingerprint ab", false, 0},
		{"managed", "repair", "--user bcm", false, 0},
		{"managed", "report", "--address https://s2", true, usage.ExitUsage},
		{"standalone", "repair", "--address https://s2", false, 0},
	} {
		node := `{"cluster_mode":"` + c.mode + `","server":{"address":"https://s1","fingerprint":"ab",` +
			`"drift_policy":"` + c.policy + `"}}`
		w := clitest.New(t).On("GET /v1/nodes/s1", 200, node).On("PATCH /v1/nodes/s1", 200, `{}`)

		got := w.Run(strings.Fields("node update s1 --wait=false " + c.flags)...)
		changed := strings.HasPrefix(w.LastRequest(), "PATCH")
		if got.Code != c.code || changed != (c.code == 0) || strings.Contains(got.Err, "another server") != c.warns {
			t.Errorf("%+v: got %+v and change %t", c, got, changed)
		}
	}
}
