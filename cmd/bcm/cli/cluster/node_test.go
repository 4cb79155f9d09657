package cluster_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

const impactRow = `{"node":"storage-1","clients":["db","web"],"without_runner":[],"waiting":["web"],
	"only_copies":[{"repository":"web","clients":["web","mail"]}],"backups":["b1"],"jobs":["j1"],"servers":["sesam-1"]}`

func TestImpact(t *testing.T) {
	w := clitest.New(t).On("GET /v1/nodes/storage-1/impact", 200, impactRow)
	got := w.Run("node", "impact", "storage-1")
	want := `Node                         storage-1
Clients                      db, web
No other backup manager for  -
Backups would wait for       web
Only complete copy of        web (of web, mail)
Only way to servers          sesam-1
Running                      b1
                             j1
`
	if got.Code != 0 || got.Out != want {
		t.Errorf("code %d\n%s%s", got.Code, got.Out, got.Err)
	}
}

// With --force, data that would be lost is listed and the user has to type the node's name.
func TestForcedRemoval(t *testing.T) {
	for _, c := range []struct {
		typed, impact string
		does          bool
	}{
		{"storage-1\n", impactRow, true},
		{"y\n", impactRow, false},
		{"\n", impactRow, false},
		{"", impactRow, true}, // without a terminal
		{"", `{"node":"storage-1","only_copies":[]}`, true},
	} {
		w := clitest.New(t).On("GET /v1/nodes/storage-1/impact", 200, c.impact).
			On("DELETE /v1/nodes/storage-1", 204, "")
		w.Stdin, w.Terminal = c.typed, c.typed != ""
		got := w.Run("node", "remove", "storage-1", "--force", "-y")

		done := w.LastRequest() == "DELETE /v1/nodes/storage-1?force=true"
		if done != c.does || (got.Code == 0) != c.does {
			t.Errorf("typed %q: %v, %+v", c.typed, done, got)
		}
		if named := strings.Contains(got.Err, "web (of web, mail)"); named != (c.impact == impactRow) {
			t.Errorf("said %q", got.Err)
		}
	}
}

func TestDrainWaits(t *testing.T) {
	w := clitest.New(t).On("POST /v1/nodes/n1/drain", 200, clitest.NodeRow).
		On("GET /v1/nodes/n1", 200, `{"mode":"draining","running":2}`).
		On("GET /v1/nodes/n1", 200, `{"mode":"draining","running":0}`).
		On("GET /v1/nodes/n1", 200, `{"mode":"draining","running":0,"drained":true}`)

	got := w.Run("node", "drain", "n1", "--wait")
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	if want := "2 runs left\nnothing is running; its clients and data are moving to other nodes\n"; got.Err != want {
		t.Errorf("got %+v, want the message %q", got, want)
	}
	if want := "node n1 is drained: nothing runs on it, and it has no data\n"; got.Out != want {
		t.Errorf("got %+v, want the output %q", got, want)
	}
}

// The output says why data can't move to another storage.
func TestDrainReportsReason(t *testing.T) {
	const stuck = `{"mode":"draining","running":0,"reason":"no other storage will do"}`
	w := clitest.New(t).On("POST /v1/nodes/n1/drain", 200, stuck).On("GET /v1/nodes/n1", 200, stuck).
		On("GET /v1/nodes/n1", 200, `{"mode":"draining","running":0,"drained":true}`)
	got := w.Run("node", "drain", "n1")
	if got.Code != 0 || got.Err != "no other storage will do\n" {
		t.Errorf("got %+v, want exit code 0 and the message %q", got, "no other storage will do\n")
	}

	got = w.Run("node", "drain", "n1", "--wait")
	if want := "nothing is running, but data is left: no other storage will do\n"; got.Err != want {
		t.Errorf("got %+v, want the message %q", got, want)
	}
}

// The wait ends if somebody reactivates the node.
func TestDrainCancelled(t *testing.T) {
	w := clitest.New(t).On("POST /v1/nodes/n1/drain", 200, clitest.NodeRow).
		On("GET /v1/nodes/n1", 200, `{"mode":"active"}`)
	got := w.Run("node", "drain", "n1", "--wait")
	if got.Code != 1 {
		t.Errorf("got %+v, want exit code 1", got)
	}
	if want := "node n1 is now in mode active"; !strings.Contains(got.Err, want) {
		t.Errorf("got %+v, want %q in the message", got, want)
	}
}
