package cli_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

const credentialRow = `{"id":"cr1","name":"ldap","type":"LDAP","url":"ldaps://l","domain":"","user_base":"",
	"base":"","manager":"","rank":0,"enabled":true,"servers":["*"],"has_secret":true,"waiting":["sesam-1"]}`

// commandCase is a command line with the response of the API, the expected request and the
// expected output.
type commandCase struct {
	args     string // | stands for a space within an argument
	on       string
	status   int
	body     string
	requests string
	out      string
}

// operatorCases are the cases for tokens, enrolment and the operation of the cluster.
var operatorCases = []commandCase{
	{
		args:   "token create --roles backup-manager,backup-storage --uses 3 --ttl 2h",
		on:     "POST /v1/join-tokens",
		status: 201,
		body: `{"id":"k","token":"bcm1-a-x","command":"bcm agent --join ` +
			`bcm1-a-x,h:7443","expires_at":"2026-03-01T14:00:00Z"}`,
		requests: `POST /v1/join-tokens {"roles":["backup-manager","backup-storage"],"ttl":"2h0m0s","uses":3}`,
		out:      "bcm agent --join bcm1-a-x,h:7443\n",
	},
	{
		args:     "token create --roles backup-manager -q",
		on:       "POST /v1/join-tokens",
		status:   201,
		body:     `{"id":"k","token":"bcm1-a-x","command":"c","expires_at":"2026-03-01T14:00:00Z"}`,
		requests: `POST /v1/join-tokens {"roles":["backup-manager"],"ttl":"1h0m0s","uses":1}`,
		out:      "bcm1-a-x\n",
	},
	{
		args:     "token create --api --name report --ttl 90d",
		on:       "POST /v1/api-tokens",
		status:   201,
		body:     `{"id":"k","token":"bcmt_x","expires_at":null}`,
		requests: `POST /v1/api-tokens {"name":"report","ttl":"2160h0m0s"}`,
		out:      "bcmt_x\n",
	},
	{
		args:   "client enroll web-1 --path /etc --path /srv --schedule hourly --keep-daily 7 --copies 2",
		on:     "POST /v1/clients/web-1/enroll",
		status: 201,
		body: `{"id":"k","token":"bcm1-a-x","command":"c","service_command":"s",` +
			`"install_command":"curl https://h:7443/v1/install","expires_at":"2026-03-01T13:00:00Z"}`,
		requests: `POST /v1/clients/web-1/enroll {"copies":2,"task":{"paths":["/etc","/srv"],` +
			`"retention":{"daily":7},"schedule":"hourly"},"ttl":"1h0m0s","zone":"UTC"}`,
		out: "curl https://h:7443/v1/install\n",
	},
	{
		args:     "client enroll web-1 --no-task -q",
		on:       "POST /v1/clients/web-1/enroll",
		status:   201,
		body:     `{"id":"k","token":"bcm1-a-x","expires_at":"2026-03-01T13:00:00Z"}`,
		requests: `POST /v1/clients/web-1/enroll {"no_task":true,"ttl":"1h0m0s"}`,
		out:      "bcm1-a-x\n",
	},
	{
		args:     "client update web-1 --no-agent",
		on:       "PATCH /v1/clients/web-1",
		status:   200,
		body:     `{"id":"k"}`,
		requests: `PATCH /v1/clients/web-1 {"node":""}`,
		out:      "client web-1 is changed\n",
	},
	{
		args:     "token revoke k1 -y",
		on:       "DELETE /v1/join-tokens/k1",
		status:   204,
		requests: `DELETE /v1/join-tokens/k1`,
		out:      "token k1 is revoked\n",
	},
	{
		args:     "token revoke k2 --api -y",
		on:       "DELETE /v1/api-tokens/k2",
		status:   204,
		body:     "",
		requests: `DELETE /v1/api-tokens/k2`,
		out:      "token k2 is revoked\n",
	},

	{
		args:     "cert revoke 0a1b -y",
		on:       "POST /v1/certificates/0a1b/revoke",
		status:   200,
		body:     clitest.CertRow,
		requests: `POST /v1/certificates/0a1b/revoke`,
		out:      "certificate 0a1b is revoked\n",
	},
	{
		args:     "operator raft remove-peer m3 -y",
		on:       "DELETE /v1/cluster/members/m3",
		status:   204,
		requests: `DELETE /v1/cluster/members/m3`,
		out:      "manager m3 is no longer a member\n",
	},
	{
		args:     "operator raft transfer-leadership m2",
		on:       "POST /v1/cluster/transfer-leadership",
		status:   204,
		requests: `POST /v1/cluster/transfer-leadership {"to":"m2"}`,
		out:      "manager m2 is now the leader\n",
	},
	{
		args:     "operator raft transfer-leadership",
		on:       "POST /v1/cluster/transfer-leadership",
		status:   204,
		requests: `POST /v1/cluster/transfer-leadership {}`,
		out:      "another manager is now the leader\n",
	},
	{
		args:     "operator gossip keys",
		on:       "GET /v1/cluster/gossip",
		status:   200,
		body:     `{"cluster":"c1","key":"c2VjcmV0","changing":false,"version":0}`,
		requests: `GET /v1/cluster/gossip`,
		out:      "c1 c2VjcmV0\n",
	},
	{
		args:     "operator gossip rotate",
		on:       "POST /v1/cluster/gossip/rotate",
		status:   200,
		body:     `{"cluster":"c1","key":"c2VjcmV0","changing":true,"version":1}`,
		requests: `POST /v1/cluster/gossip/rotate`,
		out:      "the gossip key is being rotated\n",
	},
	{
		args:   "operator clock show",
		on:     "GET /v1/cluster/clock",
		status: 200,
		body: `{"status":"ahead","now":"2026-03-01T12:00:00Z","time":"2026-03-01T14:00:00Z",` +
			`"wrong_clocks":[{"node":"web","ahead_seconds":-600}]}`,
		requests: `GET /v1/cluster/clock`,
		out: "the manager's clock shows 2026-03-01T12:00:00Z\nthe cluster's time is ahead, at 2026-03-01T14:00:00Z; " +
			"if the clock is right, take the time back: bcm operator clock confirm\n" +
			"web: its clock is 10 minutes behind\n",
	},
	{
		args:     "operator clock confirm",
		on:       "POST /v1/cluster/clock/confirm",
		status:   200,
		body:     `{"status":"ok"}`,
		requests: `POST /v1/cluster/clock/confirm {"time":"2026-03-01T12:00:00Z"}`,
		out:      "the time is confirmed: it is 2026-03-01T12:00:00Z\n",
	},
	{
		args:     "audit verify",
		on:       "GET /v1/events/verify",
		status:   200,
		body:     `{"intact":true,"events":12345,"broken":null}`,
		requests: `GET /v1/events/verify`,
		out:      "12,345 events, all intact\n",
	},
}

const settingsRow = `{"maintenance":{"prune_every":"24h0m0s","verify_every":"168h0m0s","verify_percent":5,
	"drill_every":"24h0m0s","drill_files":5,"scrub_every":"0s","auto_balance":false,"auto_extend":true},
	"approval":{"required":true},"zone":"Europe/Berlin","bin":{"keep":"72h0m0s"},
	"renewal":{"percent":10},"audit":{"keep":"9600h0m0s"}}`

const settingsShown = `Prune repositories            every 24h0m0s
Verify repositories           every 168h0m0s
Data read per verification    5 %
Restore drills                every 24h0m0s
Files per restore drill       5
Scrub storages                never
Destructive changes           need approval
Certificates renewed at once  10 % of the servers
Audit trail of users          kept for 400 days
Time zone                     Europe/Berlin
Deleted backups               stay in the bin for 3 days
Balance automatically         no
Extend repositories           when a storage is full
`

const previewed = `BACKUP  STARTED                             SIZE  KEPT  REASONS
b2      2026-03-01T11:00:00Z (1h ago)   2.00 KiB  yes   last 1 of 1
b1      2026-02-28T11:00:00Z (25h ago)         -  no    -
retention 1 last, time zone UTC: 1 kept, 1 to delete
`

// Each command sends the right request and prints the result.
func TestCommands(t *testing.T) {
	for _, c := range slices.Concat(nodeCases, backupCases, operatorCases) {
		t.Run(c.args, func(t *testing.T) {
			w := clitest.New(t).On(c.on, c.status, c.body)
			w.Stdin = "secret word\n"
			got := w.Run(clitest.SplitArgs(c.args)...)
			if got.Code != 0 || got.Out != c.out {
				t.Errorf("code %d, wrote %q, wanted %q; said %q", got.Code, got.Out, c.out, got.Err)
			}
			if !slices.Contains(w.Requests, c.requests) {
				t.Errorf("asked  %s\nwanted %s", strings.Join(w.Requests, "\n       "), c.requests)
			}
		})
	}
}

func TestShow(t *testing.T) {
	for _, c := range []struct{ args, path, body string }{
		{args: "node show backup-1", path: "/v1/nodes/backup-1", body: clitest.NodeRow},
		{args: "user show ada", path: "/v1/users/ada", body: clitest.UserRow},
		{args: "group show Operators", path: "/v1/groups/Operators", body: clitest.GroupRow},
		{args: "credential show ldap", path: "/v1/credentials/ldap", body: credentialRow},
		{args: "client show web-1", path: "/v1/clients/web-1", body: clitest.ClientRow},
		{args: "task show web-data", path: "/v1/tasks/web-data", body: clitest.TaskRow},
		{args: "schedule show nightly", path: "/v1/schedules/nightly", body: clitest.ScheduleRow},
		{args: "backup show b1", path: "/v1/backups/b1", body: clitest.SucceededBackupRow},
		{args: "backup show b2", path: "/v1/backups/b2", body: clitest.RunningBackupRow},
		{args: "backup show b3", path: "/v1/backups/b3", body: clitest.FailedBackupRow},
		{args: "cert show 0a1b", path: "/v1/certificates/0a1b", body: clitest.CertRow},
		{
			args: "whoami",
			path: "/v1/me",
			body: `{"user":` + clitest.UserRow + `,"groups":["Operators"],"rights":["self","backups:run"],"rank":60}`,
		},
	} {
		t.Run(c.args, func(t *testing.T) {
			w := clitest.New(t).On("GET "+c.path, 200, c.body)
			got := w.Run(clitest.SplitArgs(c.args)...)
			if got.Code != 0 || got.Err != "" {
				t.Fatalf("got %+v, want exit code 0 and no error output", got)
			}

			clitest.Golden(t, strings.ReplaceAll(c.args, " ", "-")+".txt", got.Out)
			if got := w.Run(append(clitest.SplitArgs(c.args), "--json")...); !clitest.SameJSON(t, got.Out, c.body) {
				t.Errorf("got %s, want %s", got.Out, c.body)
			}
		})
	}
}
