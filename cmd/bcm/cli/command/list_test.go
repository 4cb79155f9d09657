package command_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestListQuiet(t *testing.T) {
	w := clitest.New(t).On("GET /v1/backups", 200, clitest.ListOf(clitest.SucceededBackupRow, clitest.RunningBackupRow))
	got := w.Run("backup", "list", "-q")
	if got.Out != "b1\nb2\n" || got.Code != 0 {
		t.Errorf("got %+v, want the output %q and exit code 0", got, "b1\nb2\n")
	}
}

func TestEmptyList(t *testing.T) {
	w := clitest.New(t).On("GET /v1/nodes", 200, `{"items":[],"total":0}`)
	got := w.Run("node", "list")
	if got.Out != "" || got.Err != "no nodes\n" {
		t.Errorf("got %+v, want no output and the message %q", got, "no nodes\n")
	}
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}

	got = w.Run("node", "list", "--json")
	if got.Out != "[]\n" || got.Code != 0 {
		t.Errorf("got %+v, want the output %q and exit code 0", got, "[]\n")
	}
}

func TestListQueries(t *testing.T) {
	for _, c := range []struct {
		args []string
		want string
	}{
		{
			args: []string{
				"node", "list", "--status", "online,offline", "--role", "backup-manager", "--mode",
				"active", "--site", "fra1",
			},
			want: "/v1/nodes?limit=100&mode=active&role=backup-manager&site=fra1&status=online&status=offline",
		},
		{
			args: []string{"node", "list", "--search", "b&1", "--sort", "-name,id", "--limit", "5"},
			want: "/v1/nodes?limit=5&q=b%261&sort=-name%2Cid",
		},
		{
			args: []string{"user", "list", "--enabled", "true", "--search", "ada"},
			want: "/v1/users?enabled=true&limit=100&q=ada",
		},
		{
			args: []string{"user", "list", "--enabled=false", "--group", "Backup users", "--origin", "cluster"},
			want: "/v1/users?enabled=false&group=Backup+users&limit=100&origin=cluster",
		},
		{
			args: []string{"user", "list", "--sync", "drift,waiting"},
			want: "/v1/users?limit=100&sync=drift&sync=waiting",
		},
		{
			args: []string{"task", "list", "--client", "a", "--client", "b", "--schedule", "s"},
			want: "/v1/tasks?client=a&client=b&limit=100&schedule=s",
		},
		{
			args: []string{
				"backup",
				"list",
				"--status",
				"failed",
				"--task",
				"t",
				"--node",
				"n",
				"--from",
				"24h",
				"--to",
				"2026-03-01T00:00:00+01:00",
			},
			want: "/v1/backups?from=2026-02-28T12%3A00%3A00Z&limit=100&node=n&status=failed&" +
				"task=t&to=2026-02-28T23%3A00%3A00Z",
		},
		{
			args: []string{"backup", "list", "--from", "7d", "--limit", "0"},
			want: "/v1/backups?from=2026-02-22T12%3A00%3A00Z&limit=1000",
		},
		{args: []string{"cert", "list", "--node", "n"}, want: "/v1/certificates?limit=100&node=n"},
		{
			args: []string{"audit", "list", "--by", "user:ada", "--action", "user.create"},
			want: "/v1/events?action=user.create&by=user%3Aada&limit=100",
		},
	} {
		t.Run(strings.Join(c.args, " "), func(t *testing.T) {
			path, _, _ := strings.Cut(c.want, "?")
			w := clitest.New(t).On("GET "+path, 200, clitest.ListOf())
			got := w.Run(c.args...)
			if got.Code != 0 || !slices.Contains(w.Requests, "GET "+c.want) {
				t.Errorf("asked %s\nwanted GET %s\n%+v", w.LastRequest(), c.want, got)
			}
		})
	}
}

func TestListFollowsCursors(t *testing.T) {
	pages := func(t *testing.T) *clitest.Harness {
		return clitest.New(t).
			On("GET /v1/nodes", 200, `{"items":[`+clitest.NodeRow+`],"total":3,"next":"p2"}`).
			On("GET /v1/nodes", 200, `{"items":[`+clitest.OfflineNodeRow+`],"total":3,"next":"p3"}`).
			On("GET /v1/nodes", 200, `{"items":[`+clitest.NodeRow+`],"total":3}`)
	}

	for _, all := range []string{"-q --limit 0", "-q", "--json"} {
		w := pages(t)
		got := w.Run(append([]string{"node", "list"}, strings.Fields(all)...)...)
		if strings.Count(got.Out, "n1") < 2 || got.Err != "" {
			t.Errorf("%s: %+v", all, got)
		}
		if len(w.Requests) != 3 || w.Requests[2] != "GET /v1/nodes?limit=1000&next=p3" {
			t.Errorf("%s asked %q", all, w.Requests)
		}
	}

	w := pages(t)
	got := w.Run("node", "list", "--limit", "2")
	if len(w.Requests) != 2 {
		t.Fatalf("got %q, want 2 requests", w.Requests)
	}
	if want := "GET /v1/nodes?limit=1&next=p2"; w.Requests[1] != want {
		t.Errorf("got %q, want the second request %q", w.Requests, want)
	}
	if want := "2 of 3 nodes; use --limit 0 to list all\n"; got.Err != want {
		t.Errorf("said %q, wanted %q", got.Err, want)
	}
}
