package sesam_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

// Conflicting versions are shown side by side, and the output says if a server doesn't
// report who changed an object.
func TestSyncConflicts(t *testing.T) {
	const answer = `{"total":1,"items":[{"kind":"user","name":"ada","fields":["enabled","exists"],"index":7,
		"sides":[
		{"origin":"cluster","facts":{"enabled":true,"groups":["OPERATOR"],"comment":"","rights":[]},
		"changed_at":null,"changed_by":null},{"origin":"sesam-1","facts":{"enabled":false,"groups":[],"comment":"x",
		"rights":[]},"changed_at":null,"changed_by":null},{"origin":"sesam-2","facts":null,"changed_at":null,
		"changed_by":null}]}]}`

	got := clitest.New(t).On("GET /v1/sync/conflicts", 200, answer).Run("server", "sync", "conflicts")
	want := []string{
		"user ada (enabled, exists)",
		"cluster          enabled; groups: OPERATOR",
		"sesam-1          disabled; comment: x; changed there at an unknown time by unknown",
		"sesam-2          does not have it",
	}

	for _, text := range want {
		if !strings.Contains(got.Out, text) {
			t.Errorf("no %q in\n%s", text, got.Out)
		}
	}

	if got.Code != 3 {
		t.Errorf("exit code %d", got.Code)
	}
}

// A diff shows the present and the wanted state of each change.
func TestSyncDiff(t *testing.T) {
	const answer = `{"node":"sesam-1","cluster_mode":"managed","wanted":7,"stale":false,"take_over":[],"steps":[
		{"do":"change","kind":"user","name":"ada","fields":["groups"],"changed_at":null,"changed_by":null,
		"found":{"enabled":true,"groups":["ADMIN"],"comment":"","rights":[]},"wanted":{"enabled":true,
		"groups":["OPERATOR"],"comment":"","rights":[]}},{"do":"remove","kind":"group","name":"old","fields":[],
		"changed_at":null,"changed_by":"cluster","found":{"enabled":true,"groups":[],"comment":"","rights":[]},
		"wanted":null}]}`

	got := clitest.New(t).On("GET /v1/sync/sesam-1/diff", 200, answer).Run("server", "sync", "diff", "sesam-1")
	const want = `change user ada (groups) changed there at an unknown time by unknown
  server   enabled; groups: ADMIN
  cluster  enabled; groups: OPERATOR
remove group old changed there at an unknown time by the cluster
`
	if got.Out != want {
		t.Errorf("got %+v, want the output %q", got, want)
	}
}

func TestSyncRunAsksIfSomebodyLosesAccess(t *testing.T) {
	const (
		loss = `{"kind":"user","name":"newbie","server":"s1","losses":["login"]}`
		gain = `{"kind":"user","name":"ada","server":"s1","gains":["login"]}`
	)

	for name, c := range map[string]struct {
		people, flags, typed, says string
		code                       int
		syncs                      bool
	}{
		"script":            {loss, "", "", "newbie", 2, false},
		"script with --yes": {loss, "--yes", "", "", 0, true},
		"declined":          {loss, "", "n\n", "newbie", 1, false},
		"confirmed":         {loss, "", "y\n", "newbie", 0, true},
		"dry run":           {loss, "--dry-run", "", "", 0, false},
		"only gains":        {gain, "", "", "", 0, true},
	} {
		answer := `{"diffs":[{"node":"s1","cluster_mode":"managed","people":[` + c.people + `]}]}`
		w := clitest.New(t).On("POST /v1/sync", 200, answer)
		w.Stdin, w.Terminal = c.typed, c.typed != ""

		got := w.Run(strings.Fields("server sync run s1 " + c.flags)...)
		synced := strings.Contains(w.LastRequest(), `"dry_run":false`)
		if got.Code != c.code || synced != c.syncs || !strings.Contains(got.Err, c.says) {
			t.Errorf("%s: got %+v after %q, want %+v", name, got, w.Requests, c)
		}
	}
}
