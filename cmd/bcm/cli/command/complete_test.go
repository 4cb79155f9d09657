package command_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestCompletion(t *testing.T) {
	for _, c := range []struct {
		args     []string
		on       string
		body     string
		want     string
		requests string
	}{
		{
			args:     []string{"node", "show", ""},
			on:       "GET /v1/nodes",
			body:     clitest.ListOf(clitest.NodeRow, clitest.OfflineNodeRow),
			want:     "backup-1\tonline\nbackup-2\toffline\n",
			requests: "GET /v1/nodes?limit=200",
		},
		{
			args:     []string{"node", "show", "ba"},
			on:       "GET /v1/nodes",
			body:     clitest.ListOf(clitest.NodeRow),
			want:     "backup-1\tonline\n",
			requests: "GET /v1/nodes?limit=200&q=ba",
		},
		{
			args: []string{"node", "mode", "backup-1", ""},
			want: "active\ndraining\nmaintenance\nstandalone\nmanaged\n",
		},
		{
			args:     []string{"user", "show", ""},
			on:       "GET /v1/users",
			body:     clitest.ListOf(clitest.UserRow),
			want:     "ada\n",
			requests: "GET /v1/users?limit=200",
		},
		{
			args:     []string{"task", "run", ""},
			on:       "GET /v1/tasks",
			body:     clitest.ListOf(clitest.TaskRow),
			want:     "web-data\n",
			requests: "GET /v1/tasks?limit=200",
		},
		{
			args:     []string{"backup", "restore", ""},
			on:       "GET /v1/backups",
			body:     clitest.ListOf(clitest.SucceededBackupRow),
			want:     "b1\tweb-data succeeded\n",
			requests: "GET /v1/backups?limit=200&status=succeeded&status=warning",
		},
		{
			args:     []string{"backup", "restore", "b1", "--node", ""},
			on:       "GET /v1/nodes",
			body:     clitest.ListOf(clitest.NodeRow),
			want:     "backup-1\tonline\n",
			requests: "GET /v1/nodes?limit=200&role=backup-manager",
		},
		{
			args: []string{"backup", "restore", "b1", "--overwrite", ""},
			want: "never\nalways\nif-newer\nif-encrypted\nbeside\n",
		},
		{
			args: []string{"node", "list", "--status", ""},
			want: "joining\nonline\ndegraded\noffline\nleft\ndisabled\n",
		},
		{args: []string{"node", "show", "x", ""}},
		{
			args:     []string{"user", "show", ""},
			on:       "GET /v1/users",
			body:     "not JSON",
			requests: "GET /v1/users?limit=200",
		},
	} {
		t.Run(strings.Join(c.args, " "), func(t *testing.T) {
			w := clitest.New(t)
			if c.on != "" {
				w.On(c.on, 200, c.body)
			}

			got := w.Run(append([]string{"__complete"}, c.args...)...)
			offers, _, _ := strings.Cut(got.Out, ":")
			if offers != c.want || w.LastRequest() != c.requests {
				t.Errorf("offered %q, wanted %q; asked %s", offers, c.want, w.LastRequest())
			}
		})
	}
}
