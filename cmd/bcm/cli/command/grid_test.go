package command_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestNextManagerIsTried(t *testing.T) {
	w := clitest.New(t).On("GET /v1/nodes", 200, clitest.ListOf(clitest.NodeRow))
	w.Env["BCM_ADDR"] = clitest.UnusedAddress(t) + "," + w.Env["BCM_ADDR"]
	got := w.Run("node", "list", "-q")
	if got.Code != 0 || got.Out != "n1\n" {
		t.Errorf("got %+v, want exit code 0 and the output %q", got, "n1\n")
	}
}

func TestNoManagerAnswers(t *testing.T) {
	w := clitest.New(t)
	one := clitest.UnusedAddress(t)
	two := clitest.UnusedAddress(t)
	w.Env["BCM_ADDR"] = one + "," + two

	got := w.Run("node", "list")
	if got.Code != 1 {
		t.Errorf("got %+v, want exit code 1", got)
	}
	if want := "bcm: no manager answers\n  " + one[len("https://"):] + ": "; !strings.HasPrefix(got.Err, want) {
		t.Errorf("got %+v, want %q at the start of the message", got, want)
	}
	if want := "\n  " + two[len("https://"):] + ": "; !strings.Contains(got.Err, want) {
		t.Errorf("got %+v, want %q in the message", got, want)
	}
	if !strings.Contains(got.Err, "connection refused") {
		t.Errorf("got %+v, want %q in the message", got, "connection refused")
	}
}

func TestUnknownAuthority(t *testing.T) {
	w := clitest.New(t)
	delete(w.Env, "BCM_CACERT")
	got := w.Run("node", "list")
	if got.Code != 1 {
		t.Errorf("got %+v, want exit code 1", got)
	}
	if want := "Give the cluster's CA certificate with --cacert FILE"; !strings.Contains(got.Err, want) {
		t.Errorf("got %+v, want %q in the message", got, want)
	}

	w.Env["BCM_CACERT"] = "/nonexistent"
	got = w.Run("node", "list")
	if got.Code != 1 {
		t.Errorf("got %+v, want exit code 1", got)
	}
	if want := "reading the certificate authority"; !strings.Contains(got.Err, want) {
		t.Errorf("got %+v, want %q in the message", got, want)
	}
}

func TestErrorResponses(t *testing.T) {
	for _, c := range []struct {
		name     string
		status   int
		body     string
		code     int
		wantText string
	}{
		{
			name:   "no right",
			status: 403,
			body: `{"status":403,"code":"denied","detail":"user ada needs the right ` +
				`users:write","request_id":"r1"}`,
			code:     1,
			wantText: "bcm: user ada needs the right users:write\n",
		},
		{
			name:     "logged out",
			status:   401,
			body:     `{"status":401,"code":"unauthorized","detail":"the session has ended","request_id":"r2"}`,
			code:     1,
			wantText: "bcm: the session has ended\nLog in with: bcm login\n",
		},
		{
			name:   "wrong field",
			status: 422,
			body: `{"status":422,"code":"invalid","detail":"groups: ` +
				`no group \"x\"","request_id":"r3","errors":[{"field":"groups","message":"no group \"x\""}]}`,
			code:     2,
			wantText: "bcm: groups: no group \"x\"\n",
		},
		{
			name:   "two wrong fields",
			status: 422,
			body: `{"status":422,"code":"invalid","detail":"two fields are ` +
				`wrong","request_id":"r3","errors":[{"field":"a","message":"x"},{"field":"b","message":"y"}]}`,
			code:     2,
			wantText: "bcm: two fields are wrong\n  a: x\n  b: y\n",
		},
		{
			name:     "conflict",
			status:   409,
			body:     `{"status":409,"code":"conflict","detail":"the name is taken","request_id":"r4"}`,
			code:     1,
			wantText: "bcm: the name is taken\n",
		},
		{
			name:     "fault",
			status:   500,
			body:     `{"status":500,"code":"internal","detail":"a fault of ours","request_id":"r5"}`,
			code:     1,
			wantText: "bcm: a fault of ours\n  (request r5; see the log of the manager)\n",
		},
		{
			name:   "no leader",
			status: 503,
			body:   clitest.NoLeaderResponse,
			code:   1,
			wantText: "bcm: the managers have no leader at the moment; try again\n" +
				"  (request r7; see the log of the manager)\n",
		},
		{
			name:   "perhaps done",
			status: 504,
			body:   `{"status":504,"code":"outcome_unknown","detail":"no answer came in time","request_id":"r8"}`,
			code:   1,
			wantText: "bcm: no answer came in time\n  (request r8; see the log of the manager)\n" +
				"The change may have been made. Check before you try again.\n",
		},
		{
			name:   "another server",
			status: 502,
			body:   `<html>`,
			code:   1,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := clitest.New(t).On("PATCH /v1/users/ada", c.status, c.body)
			got := w.Run("user", "disable", "ada")
			if got.Code != c.code || got.Out != "" {
				t.Errorf("got %+v, want exit code %d and no output", got, c.code)
			}
			if c.wantText != "" && got.Err != c.wantText {
				t.Errorf("got the message %q, want %q", got.Err, c.wantText)
			}
			if got.Err == "" {
				t.Error("said nothing")
			}
		})
	}
}

// Changes are retried during an election.
func TestRetryDuringElection(t *testing.T) {
	w := clitest.New(t).On("PATCH /v1/users/ada", 503, clitest.NoLeaderResponse).
		On("PATCH /v1/users/ada", 503, clitest.NoLeaderResponse).
		On("PATCH /v1/users/ada", 200, clitest.UserRow)
	got := w.Run("user", "disable", "ada")
	if got.Code != 0 || len(w.Requests) != 4 { // the last one asks where the change is pending
		t.Errorf("%+v, asked %q", got, w.Requests)
	}
}
