package sesam_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestResolveAsksUnlessOneVersionIsTaken(t *testing.T) {
	const answer = `{"kind":"user","digest":"d1","decided":[{"name":"ada","server":"s1"}]}`

	for _, c := range []struct {
		args, typed, sent string
		requests, code    int
	}{
		{"ada --take s1", "n\n", `"take":"s1"`, 2, 0},
		{"ada --take s1", "", `"digest":"d1"`, 2, 0},
		{"ada --link s1", "", `"dry_run":true`, 1, 2},
		{"ada bob --link s1 --link s2 --yes", "", `"link":["s1","s2"],"names":["ada","bob"]`, 1, 0},
		{"--all --link *", "y\n", `"digest":"d1"`, 2, 0},
		{"--all --take s1", "n\n", `"dry_run":true`, 1, 1},
		{"ada --local s1 --yes", "n\n", `"local":["s1"]`, 1, 0},
		{"ada --link s1 --dry-run", "n\n", `"dry_run":true`, 1, 0},
		{"ada --link s1 --local s2", "", "", 0, 2},
		{"ada --all --link s1", "", "", 0, 2},
		{"--take s1", "", "", 0, 2},
		{"ada", "", "", 0, 2},
	} {
		w := clitest.New(t).On("POST /v1/sync/conflicts/resolve", 200, answer)
		w.Stdin, w.Terminal = c.typed, c.typed != ""

		got := w.Run(strings.Fields("server sync resolve user " + c.args)...)
		if got.Code != c.code || len(w.Requests) != c.requests || !strings.Contains(w.LastRequest(), c.sent) {
			t.Errorf("got %+v after %q, want %+v", got, w.Requests, c)
		}
	}
}

func TestTakingOneVersionAsksIfSomebodyLosesAccess(t *testing.T) {
	const answer = `{"kind":"user","digest":"d1","decided":[{"name":"ada","server":"s2"}],
		"people":[{"kind":"user","name":"ada","server":"sesam-1","losses":["login"]}]}`

	for name, c := range map[string]struct {
		flags, typed string
		code         int
	}{
		"script":            {"", "", 2},
		"script with --yes": {"--yes", "", 0},
		"declined":          {"", "n\n", 1},
		"confirmed":         {"", "y\n", 0},
	} {
		w := clitest.New(t).On("POST /v1/sync/conflicts/resolve", 200, answer)
		w.Stdin, w.Terminal = c.typed, c.typed != ""

		got := w.Run(strings.Fields("server sync resolve user ada --take s2 " + c.flags)...)
		changed := !strings.Contains(w.LastRequest(), `"dry_run":true`)
		if got.Code != c.code || changed != (c.code == 0) || strings.Count(got.Out+got.Err, "sesam-1") != 1 {
			t.Errorf("%s: got %+v after %q, want exit code %d and the loss", name, got, w.Requests, c.code)
		}
	}
}
